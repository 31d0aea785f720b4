import { afterEach, describe, expect, test } from '@jest/globals';
import { filter, firstValueFrom, map } from 'rxjs';
import { Awareness, encodeAwarenessUpdate } from 'y-protocols/awareness';
import * as Y from 'yjs';
import { implementationOf } from '../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../src/extensions/groups/api/group-handle.ts';
import type { Group, GroupEvent } from '../../../src/index.ts';
import { AwarenessSync } from '../../../src/integrations/yjs/awareness-sync.ts';
import { Friends } from '../../extensions/groups/support/friends.ts';

const awarenesses: Awareness[] = [];
afterEach(() => awarenesses.splice(0).forEach((awareness) => awareness.destroy()));

interface Desk {
  readonly group: GroupHandle;
  readonly awareness: Awareness;
  readonly cursors: AwarenessSync;
}

/** Opens a document without its text. */
function open(group: Group<string>, { name = 'doc/notes', doc = new Y.Doc(), state }: Options = {}): Desk {
  const awareness = new Awareness(doc);
  awarenesses.push(awareness);
  const cursors = new AwarenessSync(implementationOf(group) as GroupHandle, name, awareness);
  if (state !== undefined) awareness.setLocalState(state);
  return { group: implementationOf(group) as GroupHandle, awareness, cursors };
}

interface Options {
  readonly name?: string;
  readonly doc?: Y.Doc;
  readonly state?: Record<string, unknown>;
}

/** The cursors of the others, in any order. */
function seen({ awareness }: Desk): unknown[] {
  const others = [...awareness.getStates()].filter(([client]) => client !== awareness.clientID);
  return others.map(([, state]) => state).sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
}

/** Resolves when somebody sees exactly these cursors. */
function sees(desk: Desk, ...cursors: unknown[]): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => {
      if (JSON.stringify(seen(desk)) !== JSON.stringify(cursors)) return;
      desk.awareness.off('change', check);
      resolve();
    };
    desk.awareness.on('change', check);
    check();
  });
}

/** Resolves when everything that waits to be sent has arrived: all documents wait equally long. */
async function arrived(from: Group<string>, to: Group<string>): Promise<void> {
  const heard = firstValueFrom(
    (implementationOf(to) as GroupHandle).ephemeral$.pipe(
      filter(({ kind, data }) => kind === 'see/doc/last' && data instanceof Uint8Array),
    ),
  );
  const last = open(from, { name: 'doc/last', state: { is: 'here' } });
  await heard;
  await last.cursors.leave();
}

describe('cursors', () => {
  test('who opens a document sees the cursors of those who sit still, without showing one', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const atAnn = open(ann, { state: { name: 'Ann' } });
    await arrived(ann, bob);
    await sees(open(bob), { name: 'Ann' });
    expect(seen(atAnn)).toEqual([]);
  });

  test('a member that does not ask gets the cursors as the answer to its own', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    open(ann, { state: { name: 'Ann' } });
    await arrived(ann, bob);
    const atBob = implementationOf(bob) as GroupHandle;
    const answer = firstValueFrom(atBob.ephemeral$.pipe(filter(({ kind }) => kind === 'see/doc/notes')));
    const awareness = new Awareness(new Y.Doc());
    awarenesses.push(awareness);
    awareness.setLocalState({ name: 'Bob' });
    const data = encodeAwarenessUpdate(awareness, [awareness.clientID]);
    await atBob.command((core) => core.sendEphemeral('see/doc/notes', data));
    expect(await answer).toMatchObject({ kind: 'see/doc/notes', data: expect.any(Uint8Array) });
  });

  test('a device says that its cursor is gone before its group closes', async () => {
    const friends = new Friends();
    const [[, ann], [, bob]] = await friends.group('Ann', 'Bob');
    const tablet = await friends.node('Tablet');
    const atTablet = await tablet.accept<string>(await ann.invite({ device: true }));
    const atBob = open(bob);
    open(ann, { state: { on: 'the laptop' } });
    await sees(atBob, { on: 'the laptop' });
    open(atTablet, { state: { on: 'the tablet' } });
    await sees(atBob, { on: 'the laptop' }, { on: 'the tablet' });
    // Ann stays online, with the laptop.
    await tablet.close();
    await sees(atBob, { on: 'the laptop' });
  });

  test('a cursor goes when the group sees its person go offline, and comes back with the person', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const atBob = open(bob);
    const atAnn = open(ann, { state: { name: 'Ann' } });
    await sees(atBob, { name: 'Ann' });
    await atAnn.group.command((core) => core.sendEphemeral('gone', null));
    await sees(atBob);
    await atAnn.group.show('back');
    atAnn.awareness.setLocalState({ name: 'Ann, again' });
    await sees(atBob, { name: 'Ann, again' });
  });

  test('the cursor of a device that goes offline goes at once, also while its person is there on another', async () => {
    const friends = new Friends();
    const [[, ann], [, bob]] = await friends.group('Ann', 'Bob');
    const tablet = await friends.node('Tablet');
    const atTablet = await tablet.accept<string>(await ann.invite({ device: true }));
    const atBob = open(bob);
    open(ann, { state: { on: 'the laptop' } });
    await sees(atBob, { on: 'the laptop' });
    const atLast = open(atTablet, { state: { on: 'the tablet' } });
    await sees(atBob, { on: 'the laptop' }, { on: 'the tablet' });
    await atLast.group.command((core) => core.sendEphemeral('gone', null));
    await sees(atBob, { on: 'the laptop' });
  });

  test('a cursor that rests stays for as long as its device is online, and costs nothing', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const atBob = open(bob);
    // Whoever opens a document asks for cursors, and everybody answers.
    await arrived(bob, ann);
    const { awareness } = open(ann, { state: { name: 'Ann' } });
    await sees(atBob, { name: 'Ann' });
    await arrived(ann, bob);
    const heard: unknown[] = [];
    atBob.group.ephemeral$.pipe(filter(({ kind }) => kind === 'see/doc/notes')).subscribe((each) => heard.push(each));
    // As Yjs does every 15 s. It drops states that were updated more than 30 s ago.
    awareness.setLocalState(awareness.getLocalState());
    await arrived(ann, bob);
    expect(heard).toEqual([]);
    expect(atBob.awareness.meta.get(awareness.clientID)?.lastUpdated).toBeGreaterThan(Date.now() + 1e9);
  });

  test('a cursor goes when its tab closes, and comes back if the user stays', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const atBob = open(bob);
    const tab = new EventTarget();
    Object.assign(globalThis, {
      addEventListener: tab.addEventListener.bind(tab),
      removeEventListener: tab.removeEventListener.bind(tab),
    });
    const { awareness, cursors } = open(ann, { state: { at: 1 } });
    await sees(atBob, { at: 1 });
    tab.dispatchEvent(new Event('beforeunload'));
    await sees(atBob);
    awareness.setLocalState({ at: 2 });
    await sees(atBob, { at: 2 });
    await cursors.leave();
    Object.assign(globalThis, { addEventListener: undefined, removeEventListener: undefined });
  });

  test('the cursor of a muted person is not shown, and comes back at once when you hear the person again', async () => {
    const [[, ann], [mal, atMal]] = await new Friends().group('Ann', 'Mallory');
    const atAnn = open(ann);
    const { awareness } = open(atMal, { state: { says: 'rude words' } });
    await sees(atAnn, { says: 'rude words' });
    await ann.mute(mal.id);
    expect(seen(atAnn)).toEqual([]);
    const heard = firstValueFrom(atAnn.group.ephemeral$);
    awareness.setLocalState({ says: 'more rude words' });
    await heard;
    expect(seen(atAnn)).toEqual([]);
    await ann.mute(mal.id, false);
    await sees(atAnn, { says: 'more rude words' });
  });

  test('a document that is opened again shows its cursor with the first move', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const atBob = open(bob);
    const doc = new Y.Doc();
    const before = open(ann, { doc });
    for (let at = 1; at <= 30; at += 1) before.awareness.setLocalState({ at });
    await sees(atBob, { at: 30 });
    await before.cursors.leave();
    await sees(atBob);
    open(ann, { doc, state: { at: 1 } });
    await sees(atBob, { at: 1 });
  });

  test('a late farewell of the old document does not take away the cursor in the new one', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const atBob = open(bob);
    // Whoever opens a document asks for cursors, and everybody answers.
    await arrived(bob, ann);
    const old = open(ann, { state: { at: 'old' } });
    await sees(atBob, { at: 'old' });
    open(ann, { state: { at: 'new' } });
    await sees(atBob, { at: 'new' });
    const heard = firstValueFrom(atBob.group.ephemeral$);
    void old.cursors.leave();
    await heard;
    expect(seen(atBob)).toEqual([{ at: 'new' }]);
  });

  test('documents with long names have cursors, too', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const name = `doc/${'é'.repeat(100)}`;
    const atBob = open(bob, { name });
    const other = open(bob, { name: `${name}2` });
    const kind = firstValueFrom((implementationOf(bob) as GroupHandle).ephemeral$.pipe(map((passing) => passing.kind)));
    open(ann, { name, state: { name: 'Ann' } });
    await sees(atBob, { name: 'Ann' });
    expect(seen(other)).toEqual([]);
    // Version 0.1.0 drops longer ones.
    expect((await kind).length).toBeLessThanOrEqual(80);
  });

  test('a device that shows nothing sends nothing when Yjs renews its state', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const heard: unknown[] = [];
    (implementationOf(bob) as GroupHandle).ephemeral$
      .pipe(filter(({ kind }) => kind === 'see/doc/notes'))
      .subscribe(({ data }) => heard.push(data));
    const { awareness } = open(ann);
    awareness.setLocalState(awareness.getLocalState());
    await arrived(ann, bob);
    // It asked for the others' cursors.
    expect(heard).toEqual([null]);
  });

  test.each([
    ['is too large', 'x'.repeat(70_000), 'too-large', /^Others do not see .* in doc\/notes: it has 7\d+ bytes/],
    ['is no JSON', 1n, 'invalid', /^Others do not see .* in doc\/notes: .*BigInt/],
  ])('the app hears once that what it shows %s, and the group runs on', async (_, avatar, name, reason) => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const [atAnn, atBob] = [open(ann), open(bob)];
    const events: GroupEvent[] = [];
    ann.events$.subscribe((event) => events.push(event));
    for (let at = 0; at < 3; at += 1) {
      atAnn.awareness.setLocalState({ avatar, at });
      await arrived(ann, bob);
    }
    atAnn.awareness.setLocalState({ avatar: 'small' });
    await sees(atBob, { avatar: 'small' });
    expect(events).toEqual([{ name, reason: expect.stringMatching(reason) }]);
  });

  test('a node with a small limit for payloads also reports once what it cannot send', async () => {
    const ann = await new Friends().node('Ann', { limits: { maxPayloadBytes: 4_096 } });
    const group = await ann.group<string>('trip');
    const reasons: string[] = [];
    group.events$.subscribe(({ reason }) => reasons.push(reason.split(':')[0]!));
    const reports = (about: string): Promise<unknown> =>
      firstValueFrom(group.events$.pipe(filter(({ reason }) => reason.includes(about))));
    const first = reports('doc/notes');
    const { awareness } = open(group, { state: { avatar: 'x'.repeat(5_000) } });
    await first;
    awareness.setLocalState({ avatar: 'x'.repeat(5_001) });
    const last = reports('doc/last');
    open(group, { name: 'doc/last', state: { avatar: 'x'.repeat(5_000) } });
    await last;
    expect(reasons).toEqual(['doc/notes', 'doc/last'].map((name) => `Others do not see what you show in ${name}`));
  });
});
