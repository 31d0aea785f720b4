// Leaves out of the package what no user reaches: comments in JavaScript, and declarations of internal types.
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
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

/** The unit that is kept or removed as a whole: one name in an import or export, or else a top-level statement. */
const unitOf = (node) =>
  ts.findAncestor(node, (one) => ts.isImportOrExportSpecifier(one) || ts.isSourceFile(one.parent));
const specifiersOf = ({ importClause, exportClause }) => (importClause?.namedBindings ?? exportClause)?.elements ?? [];

/** @returns the entry points, and every file and unit that their types mention, directly or through others */
function reachedFrom(entries, checker) {
  const reached = new Set(entries);
  const follow = (symbol) => {
    for (const declaration of symbol?.declarations ?? [])
      reached.add(ts.isSourceFile(declaration) ? declaration : unitOf(declaration));
  };
  const visit = (node) => {
    if (ts.isIdentifier(node) || ts.isStringLiteral(node)) follow(checker.getSymbolAtLocation(node));
    ts.forEachChild(node, visit);
  };
  for (const unit of reached)
    if (ts.isImportOrExportSpecifier(unit))
      follow(checker.getImmediateAliasedSymbol(checker.getSymbolAtLocation(unit.name)));
    // A whole file is reached by `export *`, by `import *`, or as an entry point.
    else if (ts.isSourceFile(unit))
      for (const statement of unit.statements)
        for (const part of specifiersOf(statement).length > 0 ? specifiersOf(statement) : [statement])
          reached.add(part);
    else visit(unit);
  return reached;
}

/** @returns the reached part of a statement with its comments, or `''` */
function reachedText(statement, reached) {
  const all = specifiersOf(statement);
  if (all.length === 0) return reached.has(statement) ? statement.getFullText() : '';
  const names = all.filter((one) => reached.has(one)).map((one) => one.getText());
  if (names.length === 0) return '';
  const { text } = statement.getSourceFile();
  return `${text.slice(statement.pos, all.pos)} ${names.join(', ')}${text.slice(all.end, statement.end)}`;
}

/** The docstring of a union's first or further member. No editor shows it, and the reference has its text. */
const OF_A_VALUE = /(?<=[=:] ?\n *)\/\*\*[^]*?\*\/\s*|\/\*\*(?:(?!\*\/)[^])*\*\/\s*(?=\|)/g;

/**
 * Tree-shakes the `.d.ts` files, from the `types` in package.json. Whole files are too coarse: a public interface often
 * stands beside its implementation, whose imports lead to all internals.
 */
export function removeInternalDeclarations(dist) {
  const { exports } = JSON.parse(readFileSync(join(dist, '../package.json'), 'utf8'));
  const paths = filesIn(dist, '.d.ts').map((name) => join(dist, name));
  const program = ts.createProgram(paths, { module: ts.ModuleKind.NodeNext, noLib: true, noResolve: true, types: [] });
  const entries = Object.values(exports).flatMap(({ types }) =>
    types ? program.getSourceFile(join(dist, '..', types)) : [],
  );
  const reached = reachedFrom(entries, program.getTypeChecker());
  for (const path of paths) {
    const file = program.getSourceFile(path);
    if (reached.has(file)) continue;
    const text = file.statements.map((statement) => reachedText(statement, reached)).join('');
    if (text === '') rmSync(path);
    // Without `export {}`, a `.d.ts` file also exports its private declarations.
    else writeFileSync(path, `${text.replace(OF_A_VALUE, '').trimStart()}\nexport {};\n`);
  }
}
