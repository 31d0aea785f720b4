/** A test of an earlier release takes its whole file out of `npm test`, so it must not share one with other tests. */
import { posix } from 'node:path';
import { expect, test } from '@jest/globals';
import ts from 'typescript';
import { find, ROOT, sources } from '../support/sources.ts';

interface Tiers {
  readonly DEFAULT_TIERS: readonly string[];
  readonly tierOf: (reached: readonly string[]) => string;
  readonly testFilesIn: (root: string) => readonly { path: string; tier: string; reached: readonly string[] }[];
}

const VERSION = 'test/support/version.ts';

const mentions = (node: ts.Node, names: ReadonlySet<string>): boolean =>
  find([node], ts.isIdentifier).some(({ text }) => names.has(text));

/** The calls in a list of statements, such as `test.each(rows)(title, body)`, by the name with which they begin. */
function callsIn(statements: readonly ts.Statement[], ...names: readonly string[]): ts.CallExpression[] {
  return statements
    .flatMap((statement) => (ts.isExpressionStatement(statement) ? statement.expression : []))
    .filter(ts.isCallExpression)
    .filter((call) => names.includes(call.getFirstToken()!.getText()));
}

/** @returns `known`, and the names that these statements declare with their help */
function namesBuiltOn(known: ReadonlySet<string>, statements: readonly ts.Statement[]): Set<string> {
  const names = new Set(known);
  const declarations = statements.flatMap<ts.NamedDeclaration>((one) => {
    if (ts.isVariableStatement(one)) return one.declarationList.declarations;
    return ts.isFunctionDeclaration(one) || ts.isClassDeclaration(one) ? one : [];
  });
  for (let size = 0; size < names.size;) {
    size = names.size;
    for (const { name } of declarations.filter((one) => mentions(one, names)))
      for (const { text } of find(name ? [name] : [], ts.isIdentifier)) names.add(text);
  }
  return names;
}

/** @returns the names at the top level of a file that need an earlier release */
function releaseNamesIn(file: ts.SourceFile): Set<string> {
  const imported = file.statements.filter(ts.isImportDeclaration).flatMap((one) => {
    const path = posix.join(file.fileName, '..', (one.moduleSpecifier as ts.StringLiteral).text);
    if (!/^test\/.*\.ts$/.test(path) || one.importClause?.phaseModifier === ts.SyntaxKind.TypeKeyword) return [];
    const names = find([one], ts.isImportSpecifier);
    const theirs = path === VERSION ? undefined : releaseNamesIn(sources(path)[0]!);
    return names.filter(({ name, propertyName = name }) => theirs?.has(propertyName.text) ?? true);
  });
  return namesBuiltOn(new Set(imported.map(({ name }) => name.text)), file.statements);
}

/** @returns the titles of the tests that use none of these names, neither through a hook nor through a table */
function testsWithout(outer: ReadonlySet<string>, statements: readonly ts.Statement[]): string[] {
  const names = namesBuiltOn(outer, statements);
  if (callsIn(statements, 'beforeAll', 'beforeEach').some((hook) => mentions(hook, names))) return [];
  const own = callsIn(statements, 'test').filter((call) => !mentions(call, names));
  const bodies = callsIn(statements, 'describe')
    .filter(({ expression }) => !mentions(expression, names))
    .flatMap((call) => find(call.arguments.slice(-1), ts.isBlock).slice(0, 1));
  return [
    ...own.map((call) => call.arguments[0]!.getText()),
    ...bodies.flatMap((body) => testsWithout(names, body.statements)),
  ];
}

const ordinaryTestsIn = (file: ts.SourceFile): string[] => testsWithout(releaseNamesIn(file), file.statements);

test('a test is ordinary unless it uses an earlier release itself, or through a helper, a hook or a table', () => {
  const text = `import { PREVIOUS, versionOf } from './support/version.ts';
    const start = () => load();
    function load() { return versionOf(PREVIOUS); }
    test('direct', () => versionOf(PREVIOUS));
    test('helper', () => start());
    test('plain', () => 1);
    describe.each([PREVIOUS])('table', (commit) => { test('row', () => commit); });
    describe('hook', () => { beforeAll(start); test('after', () => 1); });
    describe('none', () => { test.each([1])('nested', () => 1); });`;
  const file = ts.createSourceFile('test/mixed.test.ts', text, ts.ScriptTarget.Latest, true);
  expect(ordinaryTestsIn(file)).toEqual(["'plain'", "'nested'"]);
});

test('no ordinary test is outside `npm test` only because its file also tests an earlier release', async () => {
  const url = new URL('../support/tiers.js', import.meta.url);
  const { DEFAULT_TIERS, tierOf, testFilesIn } = (await import(url.href)) as Tiers;
  const paths = testFilesIn(ROOT)
    .filter(({ tier }) => tier === 'releases')
    .filter(({ reached }) => DEFAULT_TIERS.includes(tierOf(reached.filter((path) => path !== VERSION))))
    .map(({ path }) => path);
  expect(paths.length).toBeGreaterThan(10);
  const titles = sources(...paths).flatMap((file) => ordinaryTestsIn(file).map((one) => `${file.fileName}: ${one}`));
  expect(titles).toEqual([]);
});
