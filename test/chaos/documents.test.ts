/** A short run of `npm run chaos -- documents`. */
import { expect, test } from '@jest/globals';
import { PAGE, runDocumentsInBrowser } from './runs/documents-in-browser.ts';
import { check, type Note } from './runs/edits.ts';
import { findChromium } from '../browser/chromium.ts';
import { bundle } from '../browser/web-server.ts';
import { spawnFixture } from '../support/child.ts';
import { testWithTmpfs } from './mounts.ts';

const SEED = process.env['SEED'] ?? '1';
const testInBrowser = (await findChromium()) === undefined ? test.skip : test;

testWithTmpfs(`documents lose nothing that was saved, in 6 kills and with full disks (SEED=${SEED})`, async () => {
  const fixture = spawnFixture('chaos/fixtures/documents', ['6', SEED]);
  expect(await fixture.next()).toMatchObject({ ok: true, count: 6, faults: [] });
});

testInBrowser(
  `documents lose nothing that was saved, in 4 closings of a browser's database (SEED=${SEED})`,
  async () => {
    const script = await bundle(PAGE);
    expect(await runDocumentsInBrowser({ count: 4, seed: SEED }, script)).toMatchObject({
      ok: true,
      count: 4,
      faults: [],
    });
  },
);

test('the check finds edits that are missing, repeated or undone', () => {
  const note = (state: Note['state'], number: number): Note => ({ state, doc: 'list', number });
  const notes = [1, 2, 3, 4].flatMap((number) => [note('coming', number), note('there', number)]);
  notes.push(
    note('coming', 5),
    note('leaving', 5),
    note('there', 5),
    note('leaving', 3),
    note('leaving', 4),
    note('gone', 4),
  );
  const faultsOf = (...numbers: number[]): readonly string[] => check(notes, new Map([['list', numbers]])).faults;
  expect([faultsOf(1, 2), faultsOf(1, 2, 3, 5)]).toEqual([[], []]);
  expect(faultsOf(2, 2, 4, 6)).toEqual([
    'list lacks 1, which was saved',
    'list has 2 2 times',
    'list has 4 again, which was deleted',
    'list has 6, which is not its own',
  ]);
});
