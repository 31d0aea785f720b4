/**
 * Fails every read and write of a few short stories, as SQLite's tests of I/O errors and crashes do. Each read of each
 * node gives one history, and each write three, and a power cut if unsynced records precede it. The search's model
 * judges them. Nothing is drawn, so no moment is missed.
 */
import type { History, Person, Step } from './history.ts';
import { PEOPLE } from './tables/core.ts';
import { alone } from './tables/outbox.ts';
import type { DiskCounts } from './world/disk-counter.ts';

const FAULTS = ['fails', 'killedBefore', 'killedAfter'] as const;

const story = (settings: History['settings'], ...steps: readonly Step[]): History => ({
  seed: 1,
  settings: { core: true, noOutbox: true, ...settings },
  steps,
});
const says = (by: Person, more?: Partial<Step>): Step => ({
  do: 'say',
  by,
  atOnce: 2,
  hasty: true,
  stays: true,
  ...more,
});
const leaves = (by: Person): Step => ({ do: 'visit', by, hasty: true, briefMs: 1 });
const returns = (by: Person, more?: Partial<Step>): Step => ({ do: 'visit', by, hasty: true, stays: true, ...more });
const changes = (by: Person, change: Omit<Step, 'by'>): Step => ({ by, hasty: true, stays: true, ...change });

/** Together they cover the columns of the guarantees' table, and each form at each end. */
export const STORIES: Readonly<Record<string, History>> = {
  'a friend and a friend of a friend are online': story({}, says('Ann')),
  'an author writes while her disk is busy': story(
    { hops: 1, writeMsOfAnn: 30, tellOfAnn: 'targets', hearOfBob: 'pals' },
    // The news that Bob has dropped her is the first to need the disk.
    changes('Bob', { do: 'part', whom: 'Ann', briefMs: 25 }),
    says('Ann', { briefMs: 5, unawaited: true }),
    says('Ann', { unawaited: true }),
  ),
  'a friend returns to a backlog': story(
    { hops: 1, formOfAnn: 'handlers', formOfBob: 'handlers', handlerOfBob: 'slow' },
    leaves('Bob'),
    says('Ann'),
    returns('Bob'),
  ),
  'an author restarts before her friend returns': story(
    { hops: 1 },
    leaves('Bob'),
    says('Ann', { bytes: 2_000, count: 2, atOnce: 1 }),
    leaves('Ann'),
    returns('Ann'),
    returns('Bob'),
  ),
  'another app fills the journal of a closed one': story(
    { hops: 1, maxPayloadWindowBytes: 65_536 },
    leaves('Bob'),
    says('Ann', { atOnce: 1 }),
    leaves('Ann'),
    { do: 'otherApp', by: 'Ann', kiB: 300, hasty: true },
  ),
  'a reader is killed while a line waits for its handler': story(
    { hops: 1, handlerOfBob: 'slow' },
    says('Ann', { atOnce: 1, briefMs: 300 }),
    { ...leaves('Bob'), killed: true },
    returns('Bob'),
  ),
  'a forwarder is online without its reader': story(
    { formOfAnn: 'emitter', formOfBob: 'stream', formOfCat: 'emitter', lateOfCat: true },
    leaves('Cat'),
    { do: 'say', by: 'Ann', atOnce: 2, hasty: true },
    returns('Cat'),
  ),
  'a follower reads equal data once': story(
    { byContent: true, hops: 1, oneWay: 'Ann drops Bob', tellOfAnn: 'pals', hearOfBob: 'targets' },
    says('Ann'),
  ),
  "a burst overflows the log of a follower's author": story(
    { hops: 1, oneWay: 'Ann drops Bob', MAX_RUMORS: 64 },
    says('Ann', { atOnce: 70 }),
  ),
  'a stranger comes after the message': story(
    { open: true, asleep: true, hops: 1, hearOfBob: 'mutuals', hearOfCat: 'mutuals' },
    says('Dan'),
    returns('Ann'),
  ),
  "the manual's agent greets a newly admitted friend": story(
    {
      byContent: true,
      formOfAnn: 'offering',
      formOfBob: 'offering',
      schemaOfBob: 'defaults',
      hops: 1,
      tellOfAnn: 'work',
    },
    says('Ann'),
    changes('Ann', { do: 'tell', whos: 'mutuals' }),
  ),
  "an update narrows the schema of the manual's agent": story(
    { byContent: true, formOfBob: 'offering', hops: 1 },
    says('Ann', { atOnce: 1 }),
    { do: 'update', by: 'Bob', version: 'strict' },
    returns('Bob'),
  ),
  "the manual's agent offers addressed lines, and keeps one local": story(
    { addressed: 'lines', formOfAnn: 'offering', outgoingOfAnn: 'local' },
    says('Ann'),
    leaves('Bob'),
    returns('Bob'),
  ),
  'addressed lines go ahead of a new label': story(
    { addressed: 'lines', formOfBob: 'handlers' },
    changes('Bob', { do: 'label', whom: 'Cat', label: 'family', burst: 3 }),
  ),
  'a narrower `tell` ends a backlog': story(
    { hops: 1 },
    leaves('Cat'),
    changes('Bob', { do: 'tell', whos: 'family', burst: 2 }),
  ),
  'a friend is added while lines wait for the app': story(
    { hops: 1, oneWay: 'Bob drops Cat', tellOfBob: 'targets', handlerOfBob: 'slow' },
    says('Ann', { atOnce: 4, briefMs: 300 }),
    says('Bob', { briefMs: 1 }),
    changes('Bob', { do: 'part', whom: 'Cat' }),
  ),
  'a block meets waiting lines': story(
    { handlerOfCat: 'slow', formOfCat: 'handlers' },
    says('Ann', { briefMs: 300 }),
    changes('Cat', { do: 'block', whom: 'Bob' }),
  ),
  "a block meets a stranger's waiting lines": story(
    {
      open: true,
      unsigned: true,
      hops: 1,
      hearOfBob: 'mutuals',
      hearOfCat: 'mutuals',
      formOfAnn: 'handlers',
      handlerOfAnn: 'slow',
    },
    says('Dan', { briefMs: 300 }),
    changes('Ann', { do: 'block', whom: 'Dan' }),
  ),
  'a proxy passes a line on': story(
    { pass: 'coin', passOfAnn: 'stem', handlerOfBob: 'slow' },
    says('Ann', { atOnce: 1 }),
    returns('Bob'),
  ),
  'an update reads a quarantined line': story(
    { versionOfBob: 'without', acceptOfBob: 'all', handlerOfBob: 'slow' },
    says('Ann', { atOnce: 1, briefMs: 300 }),
    says('Ann', { extra: true }),
    { do: 'update', by: 'Bob', version: 'strict' },
    returns('Bob'),
  ),
  'operators delay at both ends': story(
    { hops: 1, outgoingOfAnn: 'delays', incomingOfBob: 'delays', versionOfBob: 'strict' },
    says('Ann'),
  ),
  'an asynchronous `incoming` reads a backlog for an Observable': story(
    { hops: 1, eventsPerTurn: 2, incomingOfBob: 'awaits', handlerOfBob: 'emits' },
    leaves('Bob'),
    says('Ann', { atOnce: 4 }),
    returns('Bob'),
  ),
  "the manual's agent without a log closes while an Observable is open": story(
    { byContent: true, hops: 1, formOfBob: 'offering', handlerOfBob: 'observes', durableOfBob: false },
    says('Ann', { atOnce: 1, briefMs: 300 }),
    leaves('Bob'),
  ),
  '`outgoing` delays one line of two by a microtask': story({ hops: 1, outgoingOfAnn: 'overtakes' }, says('Ann')),
  'a close gives up on a slow write': story(
    { hops: 1, formOfAnn: 'emitter', writeMsOfAnn: 500, closeTimeoutMsOfAnn: 50 },
    { do: 'say', by: 'Ann', hasty: true, briefMs: 1 },
  ),
  "a reader blocks a follower's waiting lines, and is killed": story(
    { hops: 1, unsigned: true, oneWay: 'Bob drops Ann', handlerOfBob: 'slow' },
    says('Ann', { briefMs: 300 }),
    changes('Bob', { do: 'block', whom: 'Ann', briefMs: 1 }),
    { ...leaves('Bob'), killed: true },
  ),
  'a late subscriber reads a backlog': story(
    { hops: 1, formOfBob: 'stream', lateOfBob: true, durableOfCat: false },
    leaves('Bob'),
    says('Ann'),
    returns('Bob'),
    says('Cat'),
  ),
};

/** The friends have outboxes, and are never online together. */
const apart = (settings: History['settings'], ...steps: readonly Step[]): History => ({
  seed: 1,
  settings: { apart: true, ...settings },
  steps,
});

export const STEMS = apart(
  { core: true, asleep: true, pass: 'stem', onWatchOfAnn: 'refuses' },
  { do: 'changeClosed', by: 'Bob', whom: 'Cat', change: 'blocked' },
  { do: 'say', by: 'Ann' },
  alone('Cat', { do: 'say' }),
  { do: 'block', by: 'Bob', whom: 'Cat', hasty: true },
);

export const OUTBOX_STORIES: Readonly<Record<string, History>> = {
  'an invite is redeemed through the mailbox': apart(
    { neverMet: true },
    alone('Ann', { do: 'invite' }),
    alone('Ann', { do: 'say' }),
    alone('Cat', { do: 'say' }),
  ),
  'an item is answered and withdrawn through outboxes': apart(
    { neverMet: true },
    alone('Ann', { do: 'post' }),
    alone('Bob', { do: 'reply' }),
    alone('Ann', { do: 'withdraw' }),
    alone('Bob'),
  ),
  'a large line passes an absent forwarder with a slow handler': apart(
    { core: true, asleep: true, handlerOfBob: 'slow', formOfBob: 'handlers' },
    alone('Ann', { do: 'say', bytes: 2_000, atOnce: 2 }),
    alone('Bob'),
    alone('Cat'),
  ),
  'a closed app is blocked and unblocked while lines are at the relay': apart(
    { core: true, asleep: true, hops: 1 },
    alone('Bob', { do: 'say' }),
    { do: 'changeClosed', by: 'Bob', whom: 'Cat', change: 'blocked', andBack: true },
    alone('Bob', { do: 'say' }),
  ),
  '`onWatch` approves a friend whose lines have waited': apart(
    { core: true, asleep: true, hops: 1, onWatchOfAnn: 'refuses' },
    alone('Ann', { do: 'say' }),
    { do: 'approve', by: 'Ann' },
    alone('Bob'),
  ),
  'lines wait for a proxy whom one author refuses, and who has blocked the other': STEMS,
};

/** @param counts those of the story without a fault */
export function faultsOf(history: History, { reads, writes, afterDeferred = [] }: DiskCounts): readonly History[] {
  const each = (counts: DiskCounts['reads']) =>
    [...PEOPLE, 'Relay' as const].flatMap((faultAt) =>
      Array.from({ length: counts[faultAt] ?? 0 }, (_, at) => [faultAt, at + 1] as const),
    );
  return [
    ...each(reads).map(([faultAt, faultRead]) => ({ faultAt, faultRead })),
    ...each(writes).flatMap(([faultAt, faultWrite]) => FAULTS.map((fault) => ({ fault, faultAt, faultWrite }))),
    ...afterDeferred.map(([faultAt, faultWrite]) => ({ fault: 'losesPower' as const, faultAt, faultWrite })),
  ].map((fault) => ({ ...history, settings: { ...history.settings, ...fault } }));
}
