/** Brings about each cell of the two tables of "Where a message is", and lets the search's model judge the result. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { History, Person, Step } from './history.ts';
import { openSearch, runOrShrink, type SearchPool } from './search-pool.ts';
import type { Column } from './world/places.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

const now = (by: Person, step: Omit<Step, 'by'>): Step => ({ by, hasty: true, stays: true, ...step });
const says = (by: Person, briefMs: number, more?: Partial<Step>): Step => now(by, { do: 'say', briefMs, ...more });
const bobLeaves: Step = { do: 'visit', by: 'Bob', hasty: true, briefMs: 0 };

/** Each leaves a message in its place at Bob's node. */
const PLACES: Readonly<Record<string, readonly [History['settings'], ...Step[]]>> = {
  'a received message in The log': [{ handlerOfBob: 'slow' }, says('Ann', 300, { atOnce: 4 })],
  "a received message in The runner's queue": [{ handlerOfBob: 'slow', formOfBob: 'handlers' }, says('Ann', 300)],
  'a received message in `incoming`': [{ incomingOfBob: 'delays' }, says('Ann', 200)],
  'a received message in An open Observable': [{ handlerOfBob: 'observes' }, says('Ann', 200)],
  'a received message in The buffer for a late listener': [
    { formOfBob: 'emitter', lateOfBob: true },
    bobLeaves,
    says('Ann', 300),
    now('Bob', { do: 'visit', briefMs: 2_000 }),
  ],
  'a received message in Proxy passing': [{ pass: 'stem' }, says('Ann', 300, { atOnce: 4 })],
  'a received message in The quarantine': [{ versionOfBob: 'without' }, says('Ann', 300, { extra: true })],
  "an own message in The runner's queue": [
    { handlerOfBob: 'slow', eventsPerTurn: 2 },
    says('Ann', 300),
    // A call passes a waiting handler, but no earlier poke.
    now('Bob', { do: 'tick', briefMs: 1, unawaited: true }),
    says('Bob', 1, { unawaited: true }),
  ],
  'an own message in `outgoing`': [{ outgoingOfBob: 'delays' }, says('Bob', 50)],
  'an own message in Proxy passing': [{ pass: 'stem' }, says('Bob', 1)],
  'an own message in The log, not on disk yet': [{ writeMsOfBob: 30 }, says('Bob', 5, { unawaited: true })],
};

const COLUMNS: Readonly<Record<Column, Step>> = {
  'a block': now('Bob', { do: 'block', whom: 'Ann' }),
  'a close': bobLeaves,
  'a crash': { ...bobLeaves, killed: true },
  'a failed write': now('Bob', { do: 'say', failWrite: 1, atOnce: 8 }),
};

let pool: SearchPool;
beforeAll(async () => void (pool = await openSearch(ROOT)));
afterAll(() => pool.close());

describe.each(Object.entries(PLACES))('%s', (place, [settings, ...steps]) => {
  test.each(Object.entries(COLUMNS))('meets %s, and every promise holds', async (column, step) => {
    const history = { seed: 1, settings: { core: true, noOutbox: true, ...settings }, steps: [...steps, step] };
    expect((await runOrShrink(pool, history as History)).cells).toContain(`${place}: ${column}`);
  });
});

test('the tables have these rows and columns, and no empty cell', () => {
  const [, section = ''] = readFileSync(`${ROOT}src/runtime/README.md`, 'utf8').split(
    /## Where a message is|## Why gossip/,
  );
  const cells = (section.match(/(^\|.*\n)+/gm) ?? []).flatMap((table) => {
    const [[subject, ...columns] = [], , ...rows] = table
      .trim()
      .split('\n')
      .map((row) => row.slice(2, -2).split(' | '));
    return rows.flatMap(([place, ...results]) =>
      columns.map((one, at) => results[at] && `${subject} ${place}: ${one}`),
    );
  });
  expect(cells).toEqual(Object.keys(PLACES).flatMap((place) => Object.keys(COLUMNS).map((one) => `${place}: ${one}`)));
});
