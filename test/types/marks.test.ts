/**
 * Type tests. Each file in `cases` holds one claim; a line that must not compile names the diagnostic,
 * `// expect: TS2353`. Exactly those lines may fail, with exactly those codes.
 */
import { basename, join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import ts from 'typescript';
import { compileErrors } from '../support/compile.ts';
import { ROOT, sources } from '../support/sources.ts';

const CASES = 'test/types/cases';
const CLAIM = '// expect: ';

const tokensOf = (node: ts.Node): readonly ts.Node[] =>
  ts.isToken(node) ? [node] : node.getChildren().flatMap(tokensOf);

/** The errors that a file claims, each as `line: TSxxxx`. */
function expected(file: ts.SourceFile): string[] {
  return tokensOf(file)
    .flatMap(({ end }) => ts.getTrailingCommentRanges(file.text, end) ?? [])
    .filter(({ pos }) => file.text.startsWith(CLAIM, pos))
    .map(
      ({ pos, end }) =>
        `${file.getLineAndCharacterOfPosition(pos).line + 1}: ${file.text.slice(pos + CLAIM.length, end)}`,
    );
}

describe('types', () => {
  const claims = new Map(sources(CASES).map((file) => [basename(file.fileName), expected(file)]));
  const errors = compileErrors([...claims.keys()].map((name) => join(ROOT, CASES, name)));

  test.each([...claims])('%s has exactly the errors that it claims', (name, claimed) => {
    const found = errors.flatMap((error) => error.split(`${join(ROOT, CASES, name)}:`)[1]?.match(/^\d+: TS\d+/) ?? []);
    expect(found).toEqual(claimed);
  });

  test("the error for a handler's wrong parameter names the event and the cause in its third and last line", () => {
    const lines = errors.find((error) => /everyday\.ts:\d+: TS2769/.test(error))?.split('\n');
    expect(lines?.slice(2)).toEqual([expect.stringContaining('The method for line does not fit its schema (receive')]);
  });

  test('every file except two claims an error', () => {
    const silent = [...claims].filter(([, claimed]) => claimed.length === 0).map(([name]) => name);
    expect(silent.sort()).toEqual(['compiles.ts', 'marks.fixture.ts']);
  });
});
