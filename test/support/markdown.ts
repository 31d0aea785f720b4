/** Reads the repository's Markdown files, and parses their code blocks, tables and headings. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './sources.ts';

export interface CodeBlock {
  readonly path: string;
  /** The number of the line with the opening fence, from 1. */
  readonly line: number;
  readonly language: string;
  readonly code: string;
}

/** Consecutive lines that start with `|`. A well-formed table has the headings first, and the delimiters second. */
export interface Table {
  readonly line: number;
  readonly rows: readonly (readonly string[])[];
}

export interface Heading {
  readonly line: number;
  readonly level: number;
  readonly title: string;
}

export interface Page {
  readonly path: string;
  /** The text, with empty lines in place of the code blocks. */
  readonly prose: string;
  readonly blocks: readonly CodeBlock[];
  readonly tables: readonly Table[];
  readonly headings: readonly Heading[];
}

/** Folders of installed or generated files. */
/** `config` has the generated report of the API, which is no page. */
const SKIPPED = new Set(['node_modules', 'dist', 'build', 'coverage', '.git', 'config']);
const FENCED = /^( *)(`{3,}|~{3,})(.*)\n([^]*?)^ *\2$/gm;

export function parsePage(path: string, text: string): Page {
  const blocks = [...text.matchAll(FENCED)].map(({ index, 1: indent = '', 3: language = '', 4: code = '' }) => ({
    path,
    line: lineAt(text, index),
    language,
    code: code.replace(new RegExp(`^${indent}`, 'gm'), ''),
  }));
  const prose = text.replace(FENCED, (block) => block.replace(/.+/g, ''));
  const tables = [...prose.matchAll(/(?:^ *\|.*\n?)+/gm)].map(({ index, 0: lines }) => ({
    line: lineAt(prose, index),
    rows: lines.trim().split('\n').map(cellsOf),
  }));
  const headings = [...prose.matchAll(/^(#+) (.*)$/gm)].map(({ index, 1: hashes = '', 2: title = '' }) => ({
    line: lineAt(prose, index),
    level: hashes.length,
    title,
  }));
  return { path, prose, blocks, tables, headings };
}

/** Every Markdown file of the repository, and llms.txt. */
export function readPages(folder: string = ''): Page[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = folder === '' ? entry.name : `${folder}/${entry.name}`;
    if (entry.isDirectory()) return SKIPPED.has(entry.name) ? [] : readPages(path);
    return path.endsWith('.md') || path === 'llms.txt' ? [parsePage(path, readFileSync(join(ROOT, path), 'utf8'))] : [];
  });
}

/** The content of each inline code span. */
export function spansIn(text: string): string[] {
  return [...text.matchAll(/(`+)(.+?)\1(?!`)/g)].map(({ 2: span = '' }) => span);
}

function lineAt(text: string, index: number): number {
  return text.slice(0, index).split('\n').length;
}

/** As on GitHub, a pipe ends a cell even inside a code span, unless it is escaped. */
function cellsOf(line: string): string[] {
  return line
    .trim()
    .replace(/^\||(?<!\\)\|$/g, '')
    .split(/(?<!\\)\|/)
    .map((cell) => cell.trim());
}
