/** The parts of `share` that need no browser. test/browser has the others. */
import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../src/base/ids.ts';
import { barStatus, type Situation } from '../../src/integrations/share/bar/bar-status.ts';
import { newWarnings } from '../../src/integrations/share/page/status-warnings.ts';
import { changeRows } from '../../src/integrations/share/bar/change-rows.ts';
import { offersFreshStart, offersSecondStart, statusNotes } from '../../src/integrations/share/bar/status-notes.ts';
import { share, type ShareOptions } from '../../src/integrations/share/index.ts';
import { rolesToGive } from '../../src/integrations/share/page/page-people.ts';
import { SelfSaveWatch } from '../../src/integrations/share/page/self-save-watch.ts';
import { textOfError, textsOf } from '../../src/integrations/share/texts.ts';

const OPTIONS = { name: 'todos', relay: 'wss://relay.example', keys: ['todos'] };

test('on a server, `share` returns an app that never starts', async () => {
  const { app, invite } = share(OPTIONS);
  expect([app.status, app.canUndo]).toEqual([
    { connection: 'connecting', online: [], unconfirmed: 0, isCaughtUp: false },
    false,
  ]);
  await expect(invite('Bob')).rejects.toMatchObject({ code: 'HEARSAY_NOT_SUPPORTED' });
});

test.each<[field: string, change: object]>([
  ['name', { name: '' }],
  ['name', { name: 'é'.repeat(31) }],
  ['relay', { relay: undefined }],
  ['keys', { keys: undefined }],
  ['keys', { state: () => undefined, store: {} }],
  ['store', { keys: undefined, state: () => undefined }],
  ['refresh', { refresh: true }],
  ['refresh', { keys: undefined, state: {}, refresh: () => undefined }],
  ['update', { update: true }],
  ['user', { user: 7 }],
  ['removals', { removals: false }],
  ['invites', { invites: 'twice' }],
  ['confirmJoin', { confirmJoin: true }],
  ['bar', { bar: 'no' }],
  ['texts', { texts: 'de' }],
])('`share` refuses a bad `%s`: %j', (field, change) => {
  expect(() => share({ ...OPTIONS, ...change } as ShareOptions)).toThrow(
    expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field }),
  );
});

describe('the bar', () => {
  const say = textsOf();
  const status = { connection: 'alone' as const, online: [], unconfirmed: 0, isCaughtUp: true };
  const calm: Situation = {
    status,
    names: '',
    isJoining: false,
    isReady: true,
    hasFailed: false,
    isShared: true,
    isOffline: false,
    isLate: false,
    isCutOff: false,
    isEmpty: false,
  };

  test.each<[expected: string, change: Partial<Situation>]>([
    ['Loading…', { isReady: false }],
    ['Joining…', { isReady: false, isJoining: true }],
    ['Only on this device', { isShared: false, status: { ...status, unconfirmed: 3 } }],
    ['Nobody else is online', {}],
    ['Only on this device / Were you invited? Open your link.', { isShared: false, isEmpty: true }],
    ['No connection / This may be out of date.', { isCutOff: true }],
    ['No connection: check the date / This may be out of date.', { status: { ...status, hasClockSkew: true } }],
    [
      'No connection / 1 change only on this device',
      { isCutOff: true, isLate: true, status: { ...status, unconfirmed: 1 } },
    ],
    ['Online: Bob / Sending…', { names: 'Bob', status: { ...status, unconfirmed: 2 } }],
    [
      'Online: Bob / 2 changes only on this device',
      { names: 'Bob', isLate: true, status: { ...status, unconfirmed: 2 } },
    ],
    ['Online: Bob / Catching up… 25%', { names: 'Bob', status: { ...status, progress: { done: 1, total: 4 } } }],
    ['You are offline / 1 change only on this device', { isOffline: true, status: { ...status, unconfirmed: 1 } }],
    ['Nobody else is online / 1 of your things was changed or removed: Tea', { gone: { count: 1, title: 'Tea' } }],
    ['Nobody else is online / 2 of your things were changed or removed', { gone: { count: 2, title: 'Tea' } }],
    ['Your changes are not being saved', { status: { ...status, isStorageFull: true } }],
    ['You were removed', { names: 'Ann', status: { ...status, isRemoved: true } }],
    ['Your changes are not being saved', { isOffline: true, status: { ...status, needsReload: true } }],
    ['Your changes are not being saved', { isReady: false, hasFailed: true }],
    ['Nobody else is online / 2 files only on this device', { status: { ...status, notKept: [{}, {}] as never } }],
  ])('says "%s"', (expected, change) => {
    const { text, detail } = barStatus(say, { ...calm, ...change });
    expect(detail === undefined ? text : `${text} / ${detail}`).toBe(expected);
  });

  test.each([
    ['full', 'noRoomForFiles'],
    ['too-large', 'filesTooLarge'],
    ['not-here', 'filesNotKept'],
  ] as const)('explains a file that the relay lacks for the reason `%s` by the note %s', (reason, note) => {
    expect(statusNotes({ ...status, notKept: [{}] as never, notKeptReasons: [reason] }, false)).toEqual([note]);
  });

  test('takes a name as it is, also if it looks like a placeholder', () => {
    expect(say('largeRemoval', { name: '{count} $&', count: 7 })).toBe('{count} $& removed 7 things.');
  });

  test('blames the connection only while the browser is online', () => {
    const error = { code: 'HEARSAY_UNREACHABLE' };
    expect([textOfError(error, true), textOfError(error, false), textOfError(null, true)]).toEqual([
      'errorUnreachable',
      'offline',
      'errorOther',
    ]);
  });

  test("joins one person's typing into a row, and nothing else", () => {
    const changes = [
      ['a', 0, 1],
      ['a', 1, 0],
      ['a', 2, 0],
      ['b', 3, 0],
      ['b', 60, 0],
    ] as const;
    const rows = changeRows(
      changes.map(([by, seconds, added], id) => ({
        id: `${id}`,
        by: by as PeerId,
        at: seconds * 1_000,
        added,
        removed: 0,
        changed: 1,
        gone: [],
      })),
    );
    expect(rows.map((row) => row.map(({ id }) => id).join())).toEqual(['4', '3', '2,1', '0']);
  });

  // Each change is an author, a sign for what it did, and an item. They are 20 s apart.
  test.each<[what: string, changes: string, rows: string, breaks: string[]]>([
    ['two people who type in turns', 'a-z a~x b~y a~x b~y', '4,2 3,1 0', []],
    ['two people in one item', 'a~x b~x a~x', '2,0 1', []],
    ['two items with one id', 'a~x a~y', '1 0', []],
    ['an item that is added, edited and removed', 'a+x a~x a~x a-x', '3 2,1 0', []],
    ['edits around a restoration', 'a~x a+x a~x', '2 1 0', []],
    ['a long pause', 'a~x b~y b~y a~x', '3 2,1 0', []],
    ['a row and its revert', 'a~x a~x a~x', '2 1,0', ['1']],
  ])('makes rows of %s', (_, text, rows, breaks) => {
    const changes = text.split(' ').map(([by, sign, address], id) => {
      const action = sign === '+' ? 'added' : sign === '-' ? 'removed' : 'edited';
      const item = { id: '1', address: address!, action } as const;
      return { id: `${id}`, by: by as PeerId, at: id * 20_000, added: 0, removed: 0, changed: 1, item, gone: [] };
    });
    expect(changeRows(changes, breaks).map((row) => row.map(({ id }) => id).join())).toEqual(rows.split(' '));
  });
});

test.each([
  { page: 'ticks each second', gapMs: 1_000, isTyped: false, found: ['timer.left'] },
  { page: 'saves each minute', gapMs: 60_000, isTyped: false, found: [] },
  { page: 'saves what its user types', gapMs: 1_000, isTyped: true, found: [] },
])('a page that $page is warned of $found', ({ gapMs, isTyped, found }) => {
  const watch = new SelfSaveWatch();
  const paths = Array.from({ length: 100 }, (_, tick) => {
    if (isTyped) watch.touched();
    return watch.edited([`laps.${tick}`, 'timer.left'], tick * gapMs) ?? [];
  });
  expect(paths.flat()).toEqual(found);
});

test.each<[fields: Partial<Situation['status']>, notes: string[], offers: boolean]>([
  [{}, [], false],
  [{ isKeeperNearlyFull: true }, ['relayNearlyFull'], true],
  [{ isLogNearlyFull: true, isKeeperFull: true }, ['relayFull'], true],
  [{ isFileQuotaNearlyFull: true }, ['filesNearlyFull'], false],
  [{ isStorageFull: true }, ['browserFull'], false],
  [{ isStorageBlocked: true, needsReload: true }, ['storageBlocked'], false],
  [{ isIncomplete: true }, ['incompleteBody'], false],
  [{ isLogFull: true, isOutdated: true }, ['outdated', 'logFull'], false],
  [{ isLogFull: true, isRemoved: true }, ['removedBody'], false],
  [{ isLogFull: true, movedBy: { id: 'ann' as PeerId, name: 'Ann', me: false } }, ['moved'], false],
])('at the status %j, the bar has the notes %j, and offers a fresh start: %j', (fields, notes, offers) => {
  const status = { connection: 'alone' as const, online: [], unconfirmed: 0, isCaughtUp: true, ...fields };
  expect([statusNotes(status, false), offersFreshStart(status)]).toEqual([notes, offers]);
});

test.each<[fields: Partial<Situation['status']>, offers: boolean]>([
  [{}, true],
  [{ isReadOnly: true }, false],
  [{ isOutdated: true }, false],
])('in a group that has moved, People offers a second start at the status %j: %j', (fields, offers) => {
  const movedBy = { id: 'ann' as PeerId, name: 'Ann', me: true };
  expect(
    offersSecondStart({ connection: 'alone', online: [], unconfirmed: 0, isCaughtUp: true, movedBy, ...fields }),
  ).toBe(offers);
});

test('a user whose switch awaits an update is not told to ask for a link', () => {
  const status = { isOutdated: true, movedBy: { name: 'Ann' } };
  expect(statusNotes(status as never, false, true)).toEqual(['updateToSwitch']);
});

test('a group that has moved gets no advice to start afresh', () => {
  const status = { isLogFull: true, isKeeperFull: true, movedBy: { name: 'Ann' } };
  expect(newWarnings(undefined, status as never).map(([name]) => name)).toEqual(['moved']);
});

test.each([
  ['owner', 'admin', ['reader', 'member', 'admin']],
  ['admin', 'reader', ['reader', 'member']],
  ['admin', 'admin', []],
  ['member', 'member', []],
] as const)('the role %s may change the role %s to %j', (role, theirs, roles) => {
  expect(rolesToGive({ role } as never, theirs)).toEqual(roles);
});
