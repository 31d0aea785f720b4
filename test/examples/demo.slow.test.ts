import { renameSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { verdict } from '../../examples/demo/verdict.ts';
import { builtFile, spawnModule } from '../support/child.ts';

/** Two hops reach Cat, and four reach everybody. Bob hears nothing twice. Once Dan is gone, lines stop at Cat. */
const TABLE = [
  '  who  line               ann  bob  cat  dan  eve',
  '  ann  two hops           ·    1    1    0    0    ok',
  '  cat  cat was here       1    1    ·    1    1    ok',
  '  ann  four hops          ·    1    1    1    1    ok',
  '  ann  welcome back       ·    1    1    1    1    ok',
  '  cat  glad you are here  1    1    ·    1    1    ok',
  '  ann  where is dan?      ·    1    1    0    0    ok',
  '  cat  gone               1    1    ·    0    0    ok',
  '  eve  here with me       0    0    0    1    ·    ok',
];

describe('the demo', () => {
  test('ends with exit code 0 when every line reached the right friends', async () => {
    const demo = spawnModule('build/examples/demo/demo.js');
    const ending = await demo.ended;
    expect(demo.output.slice(-TABLE.length - 2)).toEqual([...TABLE, '', 'Everything worked as it should.']);
    expect([ending, demo.errors]).toEqual([{ code: 0, signal: null }, '']);
    expect(demo.output).toContain('Bob has heard 3 lines. His process is killed, and starts again.');
  });

  test('ends with exit code 1 when a friend hears a line twice', async () => {
    renameSync(builtFile('build/examples/demo/friend.js'), builtFile('build/examples/demo/true-friend.js'));
    const stutter = `
      const send = process.send.bind(process);
      process.send = (news) => (news.what === 'gone' && send(news), send(news));
      await import('./true-friend.js');`;
    writeFileSync(builtFile('build/examples/demo/friend.js'), stutter);
    const demo = spawnModule('build/examples/demo/demo.js');
    expect(await demo.ended).toEqual({ code: 1, signal: null });
    expect(demo.output).toContain('  cat  gone               2!   2!   ·    0    0    WRONG');
    expect(demo.output.at(-1)).toBe('Something went wrong.');
  });
});

describe('the verdict', () => {
  const rows = [{ line: 'hi', by: 'ann', reach: ['bob'] }];
  test.each([
    {
      name: 'a line that is heard once by the right friend',
      heard: { ann: [], bob: ['hi'], cat: [] },
      ok: true,
      cells: '·    1    0    ok',
    },
    {
      name: 'a line that is not heard',
      heard: { ann: [], bob: [], cat: [] },
      ok: false,
      cells: '·    0!   0    WRONG',
    },
    {
      name: 'a line that is heard twice',
      heard: { ann: [], bob: ['hi', 'hi'], cat: [] },
      ok: false,
      cells: '·    2!   0    WRONG',
    },
    {
      name: 'a line that reaches another friend too',
      heard: { ann: [], bob: ['hi'], cat: ['hi'] },
      ok: false,
      cells: '·    1    1!   WRONG',
    },
    {
      name: 'a line that returns to its sender',
      heard: { ann: ['hi'], bob: ['hi'], cat: [] },
      ok: false,
      cells: '1!   1    0    WRONG',
    },
    {
      name: 'a line that nobody sent',
      heard: { ann: [], bob: ['hi', 'what?'], cat: [] },
      ok: false,
      cells: '·    1    0    ok',
    },
  ])('the verdict on $name is $ok', ({ heard, ok, cells }) => {
    expect(verdict(rows, new Map(Object.entries(heard)))).toEqual({
      ok,
      table: ['who  line  ann  bob  cat', `ann  hi    ${cells}`],
    });
  });
});
