/**
 * Holds each file whose header says "Sans-I/O." to that claim: no I/O, timer, clock, randomness or asynchrony of its
 * own, and none in any function, class or constant that it imports, however indirectly. Types do not count.
 *
 * Deterministic helpers are allowed: the globals and packages listed here, and the cryptographic primitives that draw
 * no random bytes. The check follows names, so a capability that a caller passes in, such as a `Random`, is allowed.
 */
import { posix } from 'node:path';
import { expect, test } from '@jest/globals';
import ts from 'typescript';
import { sources } from '../support/sources.ts';

const GLOBALS = new Set([
  ...['undefined', 'NaN', 'Infinity', 'Object', 'Array', 'String', 'Number', 'Boolean', 'BigInt', 'Symbol', 'RegExp'],
  ...['Map', 'Set', 'WeakMap', 'WeakSet', 'JSON', 'Math', 'Reflect', 'Proxy', 'parseInt', 'parseFloat'],
  ...['Error', 'RangeError', 'TypeError', 'SyntaxError', 'ArrayBuffer', 'DataView', 'Float32Array', 'Float64Array'],
  ...['Uint8Array', 'Uint16Array', 'Uint32Array', 'Int8Array', 'Int16Array', 'Int32Array', 'BigUint64Array'],
  ...['TextEncoder', 'TextDecoder', 'Buffer', 'URL', 'URLSearchParams', 'encodeURIComponent', 'decodeURIComponent'],
]);
const PACKAGES = ['zod', '@noble/', '@scure/', '#primitives'];
const CRYPTO = 'src/base/crypto/';
const RANDOM = /random|generate|keygen/i;
const { Alias } = ts.SymbolFlags;

const headerOf = ({ text }: ts.SourceFile): string =>
  (ts.getLeadingCommentRanges(text, 0) ?? []).map(({ pos, end }) => text.slice(pos, end)).join('\n');
const claims = (file: ts.SourceFile): boolean => headerOf(file).includes('Sans-I/O.');
const isAdapter = (file: ts.SourceFile): boolean => headerOf(file).includes('I/O adapter.');

/** A checker that knows only these files. A name that it cannot resolve is a global, or comes from a package. */
function checkerOf(files: readonly ts.SourceFile[]): ts.TypeChecker {
  const byPath = new Map(files.map((file) => [file.fileName, file]));
  const options = { noLib: true, types: [], moduleResolution: ts.ModuleResolutionKind.Bundler };
  const host: ts.CompilerHost = {
    ...ts.createCompilerHost(options),
    getSourceFile: (path) => byPath.get(path),
    resolveModuleNameLiterals: (names, _path, _reference, _options, importer) =>
      names.map(({ text }) => {
        const resolvedFileName = posix.join(importer.fileName, '..', text);
        const isKnown = text.startsWith('.') && byPath.has(resolvedFileName);
        return { resolvedModule: isKnown ? { resolvedFileName, extension: ts.Extension.Ts } : undefined };
      }),
  };
  return ts.createProgram([...byPath.keys()], options, host).getTypeChecker();
}

/** Whether an identifier reads a variable, as opposed to naming a property, a label or its own declaration. */
function isReference(node: ts.Identifier): boolean {
  const { name, propertyName, label } = node.parent as { name?: ts.Node; propertyName?: ts.Node; label?: ts.Node };
  return ts.isShorthandPropertyAssignment(node.parent) || ![name, propertyName, label].includes(node);
}

function isErased(node: ts.Node): boolean {
  if (ts.isExpressionWithTypeArguments(node)) return ts.isPartOfTypeNode(node);
  return ts.isTypeNode(node) || ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node);
}

/** @returns the forbidden things that the code of a file can reach, each with the names that lead to it */
function effectsOf(file: ts.SourceFile, checker: ts.TypeChecker): string[] {
  const effects = new Set<string>();
  const reached = new Map<ts.Node, readonly string[]>([[file, []]]);

  const follow = (symbol: ts.Symbol | undefined, name: string, path: readonly string[]): string | undefined => {
    const [first] = symbol?.declarations ?? [];
    if (symbol === undefined || first === undefined) return GLOBALS.has(name) ? undefined : name;
    if (symbol.flags & Alias) {
      const statement = ts.findAncestor(first, (node) => ts.isImportDeclaration(node) || ts.isExportDeclaration(node));
      const from = ((statement as ts.ImportDeclaration).moduleSpecifier as ts.StringLiteral | undefined)?.text ?? '.';
      if (from.startsWith('.')) return follow(checker.getImmediateAliasedSymbol(symbol), name, path);
      if (from === '#platform' && name === 'Buffer') return undefined;
      return PACKAGES.some((each) => from.startsWith(each)) && !RANDOM.test(name) ? undefined : `${name} of ${from}`;
    }
    // A local variable is part of a function that the check has reached.
    if (ts.findAncestor(first.parent, ts.isFunctionLike) !== undefined) return undefined;
    const home = first.getSourceFile();
    if (isAdapter(home)) return `${name} of the I/O adapter ${home.fileName}`;
    // A file with the label answers for itself.
    if (claims(home)) return undefined;
    for (const each of symbol.declarations ?? []) if (!reached.has(each)) reached.set(each, [...path, name]);
    return undefined;
  };

  /** Whether a member draws on a global, an import or the cryptographic primitives, and not on an argument. */
  const isRandom = (owner: ts.Node, member: string): boolean => {
    if (!RANDOM.test(member)) return false;
    if (ts.isIdentifier(owner) && (checker.getSymbolAtLocation(owner)?.flags ?? Alias) & Alias) return true;
    const declared = checker.getTypeAtLocation(owner).getProperty(member)?.valueDeclaration;
    return declared?.getSourceFile().fileName.startsWith(CRYPTO) === true;
  };

  const effectOf = (node: ts.Node, path: readonly string[]): string | undefined => {
    if (node.kind === ts.SyntaxKind.AsyncKeyword || ts.isAwaitExpression(node)) return 'async';
    if (node.kind === ts.SyntaxKind.ImportKeyword) return 'import()';
    if (ts.isPropertyAccessExpression(node) && isRandom(node.expression, node.name.text)) return node.getText();
    if (ts.isBindingElement(node) && isRandom(node.parent, (node.propertyName ?? node.name).getText()))
      return node.getText();
    if (!ts.isIdentifier(node) || !isReference(node)) return undefined;
    const isShorthand = ts.isShorthandPropertyAssignment(node.parent) && node.parent.name === node;
    const symbol = isShorthand
      ? checker.getShorthandAssignmentValueSymbol(node.parent)
      : checker.getSymbolAtLocation(node);
    return follow(symbol, node.text, path);
  };

  for (const [declaration, path] of reached) {
    const visit = (node: ts.Node): void => {
      if (isErased(node) || ts.isImportDeclaration(node) || ts.isTypeOnlyImportOrExportDeclaration(node)) return;
      const effect = ts.isExportSpecifier(node)
        ? follow(checker.getSymbolAtLocation(node.name), node.name.text, path)
        : effectOf(node, path);
      if (effect !== undefined) effects.add([...path, effect].join(' → '));
      if (!ts.isExportSpecifier(node)) ts.forEachChild(node, visit);
    };
    visit(declaration);
  }
  return [...effects];
}

function breachesIn(files: readonly ts.SourceFile[]): string[] {
  const checker = checkerOf(files);
  return files.filter(claims).flatMap((file) => effectsOf(file, checker).map((each) => `${file.fileName}: ${each}`));
}

test('each file that claims to be sans-I/O is', () => {
  const files = sources('src');
  expect(files.filter(claims).length).toBeGreaterThan(150);
  expect(breachesIn(files)).toEqual([]);
});

test.each([
  ['export const now = Date.now();', 'Date'],
  ['export const timers = { setTimeout };', 'setTimeout'],
  ['export const coin = Math.random();', 'Math.random'],
  ['export async function later() {}', 'async'],
  ["export const code = import('./helper.ts');", 'import()'],
  ["import { readFileSync } from 'node:fs'; readFileSync('');", 'readFileSync of node:fs'],
  ["import { randomBytes } from '#primitives'; randomBytes(1);", 'randomBytes of #primitives'],
  ["import { crypto } from './base/crypto/index.ts'; crypto().randomBytes();", 'crypto().randomBytes'],
  ["import { crypto } from './base/crypto/index.ts'; const { randomBytes } = crypto();", 'randomBytes'],
  ["import { stamp } from './helper.ts'; stamp();", 'stamp → clock → Date'],
  ["export { stamp } from './helper.ts';", 'stamp → clock → Date'],
  ["import { Disk } from './disk.ts'; class Mine extends Disk {}", 'Disk of the I/O adapter src/disk.ts'],
  ["import { twice } from './helper.ts'; import type { Disk } from './disk.ts'; twice(1 as Disk);", undefined],
  ['export const at = (Date: number, clock: { now(): Date }) => [Date, clock.now()];', undefined],
])('in `%s` the check finds %s', (code, effect) => {
  const files = Object.entries({
    'src/core.ts': `/** Sans-I/O. */ ${code}`,
    'src/helper.ts': 'const clock = () => Date.now(); export const stamp = () => clock(), twice = (n) => 2 * n;',
    'src/base/crypto/index.ts': 'export declare function crypto(): { randomBytes(): number };',
    'src/disk.ts': '/** I/O adapter. */ export class Disk {}',
  }).map(([path, text]) => ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true));
  expect(breachesIn(files)).toEqual(effect === undefined ? [] : [`src/core.ts: ${effect}`]);
});
