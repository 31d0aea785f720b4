// Leaves out of the package what no user reaches: comments in JavaScript, and declarations of internal modules.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, posix, sep } from 'node:path';
import ts from 'typescript';

const filesIn = (folder, extension) =>
  readdirSync(folder, { recursive: true })
    .filter((name) => name.endsWith(extension))
    .map((name) => name.replaceAll(sep, '/'));

/** Keeps plain block comments, which are annotations for bundlers. The compiler's `removeComments` would drop them. */
function withoutComments(text) {
  const ends = new Map();
  const visit = (node) => {
    for (const { pos, end } of ts.getLeadingCommentRanges(text, node.pos) ?? [])
      if (text.startsWith('//', pos) || text.startsWith('/**', pos)) ends.set(pos, end);
    ts.forEachChild(node, visit);
  };
  const options = { languageVersion: ts.ScriptTarget.Latest, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };
  visit(ts.createSourceFile('module.js', text, options));
  let kept = '';
  let from = 0;
  for (const [pos, end] of [...ends].sort(([a], [b]) => a - b)) {
    kept += text.slice(from, pos);
    for (from = end; /\s/.test(text[from] ?? '');) from += 1;
  }
  return kept + text.slice(from);
}

/** Editors show the comments of the declarations. Names and line breaks stay, for stack traces. */
export function removeComments(dist) {
  for (const name of filesIn(dist, '.js')) {
    const path = join(dist, name);
    writeFileSync(path, withoutComments(readFileSync(path, 'utf8')));
  }
}

/** Lists the declarations that no entry point imports in `dist/.npmignore`. They stay in `dist`, for the benchmarks. */
export function ignoreInternalDeclarations(dist) {
  const { exports, imports } = JSON.parse(readFileSync(join(dist, '../package.json'), 'utf8'));
  const declarationOf = (path) => path.replace(/^\.\/dist\//, '').replace(/(\.d)?\.[jt]s$/, '.d.ts');
  const reached = new Set(Object.values(exports).flatMap(({ types }) => (types ? declarationOf(types) : [])));
  for (const name of reached)
    for (const { fileName } of ts.preProcessFile(readFileSync(join(dist, name), 'utf8')).importedFiles) {
      const targets = fileName.startsWith('.') ? [posix.join(name, '..', fileName)] : (imports[fileName] ?? []);
      for (const target of Object.values(targets)) reached.add(declarationOf(target));
    }
  const internal = filesIn(dist, '.d.ts').filter((name) => !reached.has(name));
  writeFileSync(join(dist, '.npmignore'), internal.map((name) => `/${name}\n`).join(''));
}
