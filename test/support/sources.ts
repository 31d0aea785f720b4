/** The syntax trees of `src`, for tests that compare the code with its documents or hold it to a convention. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const parsed = new Map<string, ts.SourceFile>();

/** @returns the TypeScript files below a folder, as paths from the root */
export function pathsIn(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') || name.endsWith('.tsx'))
    .map((name) => `${folder}/${name.replaceAll(sep, '/')}`);
}

/** @param paths of files or folders, from the root */
export function sources(...paths: readonly string[]): ts.SourceFile[] {
  return paths
    .flatMap((path) => (path.endsWith('.ts') ? path : pathsIn(path)))
    .map((path) => {
      const file =
        parsed.get(path) ??
        ts.createSourceFile(path, readFileSync(join(ROOT, path), 'utf8'), ts.ScriptTarget.Latest, true);
      parsed.set(path, file);
      return file;
    });
}

/** @returns all nodes of one kind in these trees, in the order of the text */
export function find<T extends ts.Node>(trees: readonly ts.Node[], is: (node: ts.Node) => node is T): T[] {
  const found: T[] = [];
  const visit = (node: ts.Node): void => {
    if (is(node)) found.push(node);
    ts.forEachChild(node, visit);
  };
  trees.forEach(visit);
  return found;
}

/** @returns the one type, interface or constant of this name at the top level of a file or of a folder's files */
export function declaration(path: string, name: string): ts.Node {
  const found = sources(path)
    .flatMap(({ statements }) => statements)
    .flatMap<ts.Node>((each) => (ts.isVariableStatement(each) ? each.declarationList.declarations : each))
    .filter((each) => (each as ts.NamedDeclaration).name?.getText() === name);
  if (found.length !== 1) throw new Error(`${path} declares ${name} ${found.length} times, not once.`);
  return found[0]!;
}

/** @returns the distinct string literals in these trees, both values and types */
export function stringsIn(...trees: readonly ts.Node[]): string[] {
  return [...new Set(find(trees, ts.isStringLiteral).map(({ text }) => text))];
}

/** @returns the distinct strings that these expressions can yield: literals, also in branches of `?:` */
function literals(expressions: readonly (ts.Expression | undefined)[]): string[] {
  const valuesOf = (node: ts.Expression | undefined): string[] => {
    if (node === undefined) return [];
    if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse].flatMap(valuesOf);
    return ts.isStringLiteral(node) ? [node.text] : [];
  };
  return [...new Set(expressions.flatMap(valuesOf))];
}

/** The last name of `f` or `a.b.f`. */
const lastName = (node: ts.Node): string => (ts.isPropertyAccessExpression(node) ? node.name : node).getText();

/** @returns the calls of a function, method or constructor of one of these names */
export function callsOf(trees: readonly ts.Node[], ...names: readonly string[]): ts.CallExpression[] {
  return find(trees, ts.isCallOrNewExpression).filter(({ expression }) =>
    names.includes(lastName(expression)),
  ) as ts.CallExpression[];
}

/** @returns the strings that such calls get as their argument number `at`, from 0 */
export function stringsPassed(trees: readonly ts.Node[], names: readonly string[], at = 0): string[] {
  return literals(callsOf(trees, ...names).map((call) => call.arguments?.[at]));
}

/** @returns the strings that a property of this name gets, in object literals or by assignment, or has as its type */
export function stringsAssigned(trees: readonly ts.Node[], name: string): string[] {
  const named = (node: ts.Node): boolean => lastName(node) === name;
  const assignments = find(trees, ts.isBinaryExpression).filter(
    ({ left, operatorToken: { kind } }) =>
      kind >= ts.SyntaxKind.FirstAssignment && kind <= ts.SyntaxKind.LastAssignment && named(left),
  );
  const values = literals([
    ...find(trees, ts.isPropertyAssignment).flatMap((each) => (named(each.name) ? each.initializer : [])),
    ...assignments.map(({ right }) => right),
  ]);
  const types = find(trees, ts.isPropertySignature)
    .flatMap((each) => (named(each.name) ? (each.type ?? []) : []))
    .flatMap((type) => (ts.isUnionTypeNode(type) ? type.types : type))
    .filter(ts.isLiteralTypeNode);
  return [...new Set([...values, ...stringsIn(...types)])];
}

/** @returns the names of the members of an interface or an object type, in order */
export function membersOf(type: ts.Node): string[] {
  if (!ts.isInterfaceDeclaration(type) && !ts.isTypeLiteralNode(type)) throw new Error(`No members: ${type.getText()}`);
  return type.members.flatMap(({ name }) => name?.getText() ?? []);
}

/** @returns the text of each comment that stands before a node of a file */
export function commentsIn(file: ts.SourceFile): string[] {
  const starts = new Set(find([file], (_node): _node is ts.Node => true).map(({ pos }) => pos));
  return [...starts]
    .flatMap((pos) => ts.getLeadingCommentRanges(file.text, pos) ?? [])
    .map(({ pos, end }) => file.text.slice(pos, end));
}
