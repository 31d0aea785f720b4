/**
 * Puts in one fault at a time. Most steps are what `--mutant <name> --shrink` made of the seed that found it. They
 * fail with the fault, and hold without it.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { firstOrFurther } from '../../support/nightly.ts';
import { expectToHold, ROOT } from './expect-to-hold.ts';
import type { Step } from './history.ts';
import { MUTANTS } from './mutants.ts';
import { Pool } from '../pool.ts';

/** Ann's group with Bob and Cat, for the faults of protocol v3. */
const TRIO: readonly Step[] = [
  ['add', { device: 'Ann' }],
  ['add', { device: 'Bob' }],
  ['add', { device: 'Cat' }],
  ['open', { by: 'Ann', group: 'trip' }],
  ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
  ['join', { by: 'Ann', group: 'trip', who: 'Cat' }, 3000],
];
const REMOVAL: readonly Step[] = [
  ...TRIO,
  ['remove', { by: 'Ann', group: 'trip', whom: 'Cat', force: true }],
  ['settle', { n: 100000 }],
];
const TAKE_BACK: readonly Step[] = [
  ['send', { by: 'Ann', group: 'trip', n: 1 }, 30000],
  ['takeBack', { by: 'Ann', group: 'trip', of: 1 }, 3000],
];

/** Ann removes Cat, whose last call only Bob has. Then Bob hears of it. */
const UNSEEN_REMOVAL: readonly Step[] = [
  ['runInGroups', { as: 'object' }],
  ...TRIO,
  ['settle', {}],
  ['partition', { island: ['Ann'] }],
  ['callInGroup', { by: 'Cat', group: 'trip', n: 1 }, 3000],
  ['remove', { by: 'Ann', group: 'trip', whom: 'Cat', force: true }],
  ['partition', { island: ['Cat'] }, 20000],
];

const SHRUNK: Readonly<Record<string, readonly Step[]>> = {
  'nobody-holds': [...UNSEEN_REMOVAL, ['settle', {}]],
  'silent-revocation': [
    ...UNSEEN_REMOVAL.slice(0, -2),
    ['remove', { by: 'Ann', group: 'trip', whom: 'Cat', force: true, revoke: true }],
    ['settle', {}],
  ],
  'generous-last': [
    ['add', { device: 'Kim', isKeeper: true }],
    ...UNSEEN_REMOVAL.slice(0, 2),
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ...UNSEEN_REMOVAL.slice(2, -1),
    ['goOffline', { device: 'Ann' }],
    ['stop', { device: 'Kim' }],
    ['partition', { island: ['Cat'] }, 20000],
    ['callInGroup', { by: 'Cat', group: 'trip', n: 2 }],
    ['stop', { device: 'Ann' }],
    ['stop', { device: 'Bob' }],
    ['start', { device: 'Kim' }, 20000],
    ['settle', {}],
  ],
  'key-before-removal': [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['add', { device: 'Dan' }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Dan' }],
    ['stop', { device: 'Ann' }],
    ['start', { device: 'Ann' }],
    ['stop', { device: 'Ann' }],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Dan', force: true }],
    ['settle', { n: 100000 }],
  ],
  'leaver-reads-on': [
    ['add', { device: 'Ann' }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann2', group: 'trip' }, 3000],
    ['leave', { by: 'Ann', group: 'trip' }],
    ['settle', { n: 100000 }],
  ],
  'backup-returns': [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob', latest: 3 }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['close', { by: 'Bob', group: 'trip', opensAgain: false }],
    ['backup', { by: 'Bob', file: 1 }],
    ['restore', { device: 'Bob2', file: 1 }, 300],
    ['remove', { by: 'Ann', group: 'trip', whom: 'Bob', force: true }],
  ],
  'sleeping-phone': [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['keepApart', {}],
    ['open', { by: 'Ann', group: 'home' }],
    ['join', { by: 'Ann', group: 'home', who: 'Bob2' }],
    ['remove', { by: 'Ann', group: 'home', whom: 'Bob2', force: true }],
  ],
  'lost-device-stays': [
    ['add', { device: 'Ann', keep: 8 }],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['close', { by: 'Ann', group: 'trip', opensAgain: true }],
    ['lose', { by: 'Ann', device: 'Ann2' }],
  ],
  'absence-splits': [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['befriend', { by: 'Bob', whom: 'Kim' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['absence', { visitors: [], everyDays: 22, times: 1 }],
    ['absence', { visitors: ['Bob'], everyDays: 25, times: 3 }],
    ['takeTurns', { n: 1300 }],
  ],
  'notes-leak': [
    ['add', { device: 'Ann', keep: 8, keeps: true }],
    ['add', { device: 'Bob', latest: 3, keeps: true }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }, 300],
    ['keepApart', {}],
    ['link', { by: 'Ann', device: 'Ann2' }],
    ['open', { by: 'Ann', group: 'home' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Ann2', as: 'trip' }],
    ['join', { by: 'Ann2', group: 'home', who: 'Bob2', as: 'home' }],
    ['open', { by: 'Bob', group: 'home' }],
    ['send', { by: 'Bob', group: 'home', n: 10 }],
    ['settle', { n: 100000 }],
  ],
  'stale-handle': [
    ['add', { device: 'Ann', keeps: true }],
    ['add', { device: 'Bob', keeps: true }],
    ['link', { by: 'Bob', device: 'Bob2' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['close', { by: 'Bob', group: 'trip', opensAgain: true }],
    ['stop', { device: 'Bob2' }],
    ['link', { by: 'Bob', device: 'Bob3' }],
  ],
  'left-group-returns': [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Cat' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['join', { by: 'Bob', group: 'trip', who: 'Cat' }],
    ['backup', { by: 'Cat', file: 13 }],
    ['leave', { by: 'Cat', group: 'trip' }],
  ],
  'refused-file-kept': [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['keepApart', {}],
    ['sendPhoto', { by: 'Ann', group: 'trip', n: 1, kiB: 45 }],
    ['sendPhoto', { by: 'Bob', group: 'trip', n: 2, kiB: 45 }],
    ['sendPhoto', { by: 'Ann', group: 'trip', n: 9, kiB: 45 }],
    ['sendPhoto', { by: 'Ann', group: 'trip', n: 11, kiB: 30 }],
    ['sendPhoto', { by: 'Ann', group: 'trip', n: 12, kiB: 45 }, 1000],
    ['sendPhoto', { by: 'Ann', group: 'trip', n: 15, kiB: 45 }],
    ['sendPhoto', { by: 'Ann', group: 'trip', n: 16, kiB: 45 }, 3000],
    ['sendPhoto', { by: 'Ann', group: 'trip', n: 19, kiB: 45 }],
    ['sendPhoto', { by: 'Ann', group: 'trip', n: 21, kiB: 45 }],
    ['takeTurns', { n: 4500 }],
  ],
  'unread-by-position': [
    ['add', { device: 'Ann' }],
    ['add', { device: 'Bob' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['join', { by: 'Ann', group: 'trip', who: 'Bob' }],
    ['crashAtWrite', { device: 'Ann', write: 2, isWritten: false }, 3000],
    ['send', { by: 'Bob', group: 'trip', n: 8 }],
    ['send', { by: 'Bob', group: 'trip', n: 10 }],
    ['markRead', { by: 'Bob', group: 'trip' }],
    ['crashAtWrite', { device: 'Bob', write: 4, isWritten: false }],
    ['backup', { by: 'Bob', file: 17 }],
    ['start', { device: 'Ann' }],
    ['send', { by: 'Ann', group: 'trip', n: 18 }],
    ['settle', { n: 100000 }],
  ],
  'admin-cannot-remove': [
    ...TRIO,
    ['setRole', { by: 'Ann', group: 'trip', whom: 'Bob', role: 'admin' }],
    ['leave', { by: 'Ann', group: 'trip' }],
    ['settle', {}],
    ['remove', { by: 'Bob', group: 'trip', whom: 'Cat', force: true }],
    ['settle', { n: 100000 }],
  ],
  'handover-demotes': [
    ...TRIO,
    ['setRole', { by: 'Ann', group: 'trip', whom: 'Bob', role: 'admin' }],
    ['handOver', { by: 'Ann', group: 'trip', whom: 'Cat' }],
    ['settle', {}],
  ],
  'reader-writes-on': [
    ...TRIO,
    ['goOffline', { device: 'Cat' }],
    ['setRole', { by: 'Ann', group: 'trip', whom: 'Cat', role: 'reader' }],
    ['send', { by: 'Cat', group: 'trip', n: 1 }],
    ['settle', {}],
  ],
  'removed-keep-key': REMOVAL,
  'sealed-with-old-key': REMOVAL,
  'backup-keeps-text': [...TRIO, ...TAKE_BACK, ['backup', { by: 'Bob', file: 2 }]],
  'journal-keeps-text': [...TRIO, ...TAKE_BACK, ['send', { by: 'Bob', group: 'trip', n: 2 }, 70000]],
  'keeper-keeps-text': [
    ...TRIO,
    ['add', { device: 'Kim', isKeeper: true }],
    ['befriend', { by: 'Ann', whom: 'Kim' }],
    ['stop', { device: 'Cat' }, 30000],
    ...TAKE_BACK,
    ['settle', {}],
  ],
  'upgrade-stays-local': [...TRIO, ['upgrade', { by: 'Bob', group: 'trip' }], ['settle', {}]],
  'closed-document-stays': [
    ...TRIO,
    ['goOffline', { device: 'Bob' }],
    ['writeDocument', { by: 'Bob', group: 'trip', name: 'list', n: 1, closes: true }],
    ['stop', { device: 'Bob' }],
    ['openDocument', { by: 'Ann', group: 'trip', name: 'list' }],
    ['settle', {}],
  ],
  'unopened-group-stays': [
    ...TRIO,
    ['goOffline', { device: 'Ann' }],
    ['send', { by: 'Bob', group: 'trip', n: 1 }],
    ['readAlone', { by: 'Ann', group: 'trip', name: 'list' }],
  ],
  'unsent-evicted': [
    ['add', { device: 'Ann', keep: 3 }],
    ...TRIO.slice(1),
    ['goOffline', { device: 'Ann' }],
    ...[1, 2, 3, 4, 5, 6].map((n): Step => ['send', { by: 'Ann', group: 'trip', n }]),
    ['settle', {}],
  ],
  'named-keeper-refuses': [['add', { device: 'Ray', isKeeper: true, isForAnybody: true }], ...TRIO, ['settle', {}]],
  'closed-store-expires': [
    ['add', { device: 'Ray', isKeeper: true, isForAnybody: true, quotaBytes: 65536 }],
    ['add', { device: 'Ann' }],
    ['open', { by: 'Ann', group: 'trip' }],
    ['inviteFor', { by: 'Ann', group: 'trip', link: 1001, person: 'Pat' }],
    ['openLink', { link: 1001 }],
    ['inviteFor', { by: 'Pat2', group: 'trip', link: 2, person: 'Rae' }],
    ['passMonths', { days: 32 }],
    ['start', { device: 'Pat2' }, 5000],
    ['vanish', { device: 'Pat2', afterMs: 41 }],
    ['inviteFor', { by: 'Pat2', group: 'trip', link: 5 }, 300],
    ['passMonths', { days: 32 }],
    ['audit', { first: 2 }],
  ],
  'wait-forgotten': [
    ...TRIO.slice(0, -1),
    ['joinLater', { by: 'Ann', group: 'trip', who: 'Cat', hours: 0, restart: 'kill' }],
  ],
};

test('the sources have the code that each mutant changes', () => {
  const changes = Object.values(MUTANTS).flatMap((mutant) => mutant.changes);
  expect(changes.filter(({ file, code }) => !readFileSync(ROOT + file, 'utf8').includes(code))).toEqual([]);
});

/** Other ids and latencies, in case a change of the sources has shifted a race. */
const WORLDS = 8;

test.each(firstOrFurther(Object.keys(MUTANTS)))('the checkers notice the fault %s', async (name) => {
  const steps = SHRUNK[name]!;
  const { changes, checker, ignored = [], seed } = MUTANTS[name]!;
  const pool = await Pool.open(ROOT, changes);
  const found: unknown[] = [];
  try {
    while (!found.includes(checker) && found.length < WORLDS)
      found.push((await pool.run({ seed: seed + found.length, steps, ignored })).violation?.checker);
  } finally {
    pool.close();
  }
  expect(found).toContain(checker);
  await expectToHold(seed, steps);
});
