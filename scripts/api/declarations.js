// Reads the entries of a table from a declaration and its docstrings: options, values of a union, or items of a list.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { code, markdownOf, ownersOf } from './markdown.js';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** The docstring of a value that shares the row of the one before it. */
const SHARED = 'As above.';

export const read = (path) => readFileSync(join(ROOT, path), 'utf8');
export const parse = (file) => ts.createSourceFile(file, read(file), ts.ScriptTarget.Latest, true);

/** The compiler attaches no docstring to a member of a union, so this reads the last one between two positions. */
function docstringIn({ text, fileName }, from, to) {
  const [, raw = ''] = [...text.slice(from, to).matchAll(/\/\*\*([^]*?)\*\//g)].at(-1) ?? [];
  const [comment, ...tags] = raw
    .replace(/^ *\* ?/gm, '')
    .replace(/\{@link (\S+)\}/g, '`$1`')
    .split(/(?<=^|\s)@(?=\w)/);
  const tag = (name) => tags.find((one) => one.startsWith(name))?.slice(name.length);
  return {
    paragraphs: markdownOf(comment, fileName).split('\n\n'),
    defaultValue: markdownOf(tag('defaultValue') ?? '', fileName),
    isAdvanced: tag('category')?.trim() === 'Advanced',
    isBeta: tag('beta') !== undefined,
    isInternal: tag('internal') !== undefined,
  };
}

export const docstringOf = (node) => docstringIn(node.getSourceFile(), node.pos, node.getStart());

export function declarationOf(file, name) {
  const isOwn = (node) => !ts.isImportSpecifier(node) && !ts.isTypeElement(node);
  const named = (node) => (node.name?.text === name && isOwn(node) ? node : node.forEachChild(named));
  const declaration = named(parse(file));
  if (declaration === undefined) throw new Error(`${file} does not declare ${name}, as a table in docs says.`);
  return declaration;
}

/** An option, and the options inside it that have docstrings. A function shows its parameters. */
function optionsOf(member, prefix = '') {
  const name = prefix + member.name.text;
  const parameters = (member.parameters ?? member.type?.parameters)?.map((one) => one.name.getText());
  const nested = (member.type?.members ?? []).filter((one) => one.jsDoc).flatMap((one) => optionsOf(one, `${name}.`));
  const names = [parameters === undefined ? name : `${name}(${parameters.join(', ')})`];
  const errorCode = member.initializer?.elements?.[0]?.text;
  return [{ names, isRequired: member.questionToken === undefined, errorCode, ...docstringOf(member) }, ...nested];
}

/** The options that a method declares in its last parameter. */
function argumentsOf({ name, parameters }) {
  return parameters
    .at(-1)
    .type.members.flatMap((member) => optionsOf(member))
    .map((entry) => ({ ...entry, names: [`${name.text}({ ${entry.names[0]} })`] }));
}

/** The literals of a union, or its cases by their first field. Its other members are types with tables of their own. */
function valuesOf(union, isQuoted) {
  return union.types.flatMap((type, at) => {
    const docstring = docstringIn(union.getSourceFile(), union.types[at - 1]?.end ?? union.pos, type.getStart());
    const nameOf = ({ literal }) => (isQuoted ? literal.getText() : (literal.text ?? literal.getText()));
    if (ts.isLiteralTypeNode(type)) return { names: [nameOf(type)], ...docstring };
    const [tag, ...fields] = type.members?.filter((member) => !docstringOf(member).isInternal) ?? [];
    const literals = (tag?.type.types ?? [tag?.type]).filter((one) => one && ts.isLiteralTypeNode(one));
    if (literals.length === 0) return [];
    return { names: literals.map(nameOf), fields: fields.map(({ name }) => name.text), ...docstring };
  });
}

/** The items of the form "- `a`, `b`: text" in a docstring, for values that no type lists. */
function itemsOf(node) {
  const items = docstringOf(node)
    .paragraphs.join('\n')
    .matchAll(/^- `(.*?)`: (.*)/gm);
  return [...items].map(([, names, text]) => ({ names: names.split('`, `'), paragraphs: [text] }));
}

function entriesIn(node, isQuoted) {
  if (ts.isMethodSignature(node)) return argumentsOf(node);
  const { type, members, initializer } = node;
  if (type?.types) return valuesOf(type, isQuoted);
  const { properties, elements } = initializer?.expression ?? initializer ?? {};
  if (elements) return elements.map((element) => ({ names: [element.text], ...docstringOf(element) }));
  return (members ?? properties).flatMap((member) => optionsOf(member));
}

/**
 * @param source a file, and the name of a declaration in it, perhaps with a member: `src/base/agent.ts Reach.who`. The
 *   further word `list` takes the items of its docstring
 * @param earlier the table's entries so far, which need no second docstring
 */
export function entriesOf(source, { isQuoted = false, earlier = [] } = {}) {
  const [file, path, form] = source.split(' ');
  const [name, memberName] = path.split('.');
  const declaration = declarationOf(file, name);
  const node = declaration.members?.find((one) => one.name.text === memberName) ?? declaration;
  const entries = form === 'list' ? itemsOf(node) : entriesIn(node, isQuoted);
  const rows = [];
  for (const entry of entries.filter(({ isInternal }) => !isInternal)) {
    const place = `${code(entry.names[0])} in ${file}`;
    const isOfCore = entry.paragraphs.some((paragraph) => ownersOf(paragraph).folders.length === 0);
    if (entry.paragraphs[0] === '') {
      if (earlier.some(({ names }) => names.includes(entry.names[0]))) continue;
      throw new Error(`${place} needs a docstring, which becomes its row in the reference.`);
    }
    if (entry.paragraphs[0] === SHARED) rows.at(-1).names.push(...entry.names);
    else if (isOfCore && (entry.isBeta || name.startsWith('Extension')))
      throw new Error(`Begin each paragraph on ${place} with its extension, as in "Stores: ".`);
    else rows.push(entry);
  }
  return rows;
}
