/** Keeps test/rules.md and the tests that cite it in step. A citation reads `test/rules.md#w1, #w2 and #loops`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { commentsIn, ROOT, sources, stringsIn } from '../support/sources.ts';

const page = readFileSync(join(ROOT, 'test/rules.md'), 'utf8');
const matches = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, one = '']) => one);
const rules = matches(page, /<a id="([\w-]+)">/g);
const headings = matches(page, /^#+ (.*)$/gm).map((title) => title.toLowerCase().replaceAll(' ', '-'));

/** The citations in comments, and in strings such as the titles of tests. */
const citations = sources('src', 'test')
  .filter(({ fileName, text }) => text.includes('rules.md#') && fileName !== 'test/repository/rules.test.ts')
  .flatMap((file) =>
    [...commentsIn(file), ...stringsIn(file)]
      .flatMap((text) => [...text.matchAll(/([\w/]*rules\.md)(#[\w-]+(?:(?:,|\s|\*|and)+#[\w-]+)*)/g)])
      .flatMap(([, to, list = '']) => matches(list, /#([\w-]+)/g).map((rule) => ({ from: file.fileName, to, rule }))),
  );

test('every rule that the code cites exists in test/rules.md', () => {
  const anchors = [...rules, ...headings];
  expect(citations.filter(({ to, rule }) => to !== 'test/rules.md' || !anchors.includes(rule))).toEqual([]);
});

test('every rule is cited by a test', () => {
  const cited = citations.filter(({ from }) => from.endsWith('.test.ts')).map(({ rule }) => rule);
  expect(rules.length).toBeGreaterThan(70);
  expect(rules.filter((rule) => !cited.includes(rule))).toEqual([]);
});
