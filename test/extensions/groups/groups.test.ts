import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { filter, firstValueFrom, map, take, toArray } from 'rxjs';
import * as z from 'zod';
import { createNode, type Group, type Person, type Replica } from '../../../src/index.ts';
import { ManualClock } from '../../support/clock.ts';
import { next } from '../../support/nodes.ts';
import { Friends, history, linesOf, people } from './support/friends.ts';

const count =
  (expected: number) =>
  (lines: readonly unknown[]): boolean =>
    lines.length === expected;

describe('messages', () => {
  test('two friends talk, and saying "ok" twice makes two messages', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const heard: string[] = [];
    bob.messages$.subscribe(({ from, data }) => heard.push(`${from.name}: ${data}`));
    const beforeMs = Date.now();
    for (const text of ['I have the tickets', 'ok', 'ok']) await ann.send(text);
    await history(bob, count(3));
    expect(Math.min(...bob.history.map(({ at }) => at))).toBeGreaterThanOrEqual(beforeMs);
    await bob.send('great');
    expect(await history(ann, count(4))).toEqual(['Ann: I have the tickets', 'Ann: ok', 'Ann: ok', 'Bob: great']);
    expect(heard).toEqual(linesOf(ann));
  });

  test('a message stays as it was sent, whatever the app does with its object afterwards', async () => {
    const group = await (await new Friends().node('Ann')).group<{ readonly items: string[] }>('trip');
    const list = { items: ['bread'] };
    const sent = group.send(list);
    list.items.push('milk');
    await sent;
    list.items.push('eggs');
    expect(group.history.map(({ data }) => data)).toEqual([{ items: ['bread'] }]);
  });

  test('a group may have the name of a property that every object has', async () => {
    const friends = new Friends();
    const [ann, bob] = [await friends.node('Ann'), await friends.node('Bob')];
    for (const name of ['constructor', '__proto__']) {
      const group = await ann.group<string>(name);
      await group.send(name);
      expect(linesOf(await bob.accept<string>(await group.invite()))).toEqual([`Ann: ${name}`]);
    }
    expect([ann.groups, bob.groups]).toEqual([
      ['__proto__', 'constructor'],
      ['__proto__', 'constructor'],
    ]);
  });

  test('everyone ends up with the same order, whoever wrote at the same moment', async () => {
    const members = await new Friends().group('Ann', 'Bob', 'Cat');
    await Promise.all(members.flatMap(([, group], i) => Array.from({ length: 20 }, (_, n) => group.send(`${i} ${n}`))));
    const [first, ...others] = await Promise.all(members.map(([, group]) => history(group, count(60))));
    for (const other of others) expect(other).toEqual(first);
  });

  test('a newcomer has the history when `accept` resolves, although its writer is away, and none of it counts as new', async () => {
    const friends = new Friends();
    const [[annNode, ann], [, bob]] = await friends.group('Ann', 'Bob');
    await Promise.all(Array.from({ length: 500 }, (_, i) => ann.send(`${i}`)));
    await history(bob, count(500));
    await annNode.close();
    const cat = await (await friends.node('Cat')).accept<string>(await bob.invite());
    expect([
      cat.history.length,
      cat.history.some(({ isNew }) => isNew),
      cat.people.map(({ name }) => name).sort(),
    ]).toEqual([500, false, ['Ann', 'Bob', 'Cat']]);
    await bob.send('hi Cat');
    await history(cat, count(501));
    expect(cat.history.at(-1)).toMatchObject({
      data: 'hi Cat',
      isNew: true,
      kept: true,
      from: { name: 'Bob', me: false },
    });
  });

  test('a member who was away gets what was missed, and what he wrote alone reaches the others', async () => {
    const friends = new Friends();
    const [[annNode, ann], [bobNode, bob]] = await friends.group('Ann', 'Bob');
    await ann.send('one');
    await history(bob, count(1));
    await bobNode.close();
    await ann.send('two');
    await annNode.close();
    const alone = await (await friends.again(bobNode, 'Bob')).group<string>('trip');
    await alone.send('three');
    const back = await (await friends.again(annNode, 'Ann')).group<string>('trip');
    expect(await history(back, count(3))).toEqual(['Ann: one', 'Ann: two', 'Bob: three']);
    expect(await history(alone, count(3))).toEqual(['Ann: one', 'Ann: two', 'Bob: three']);
  });

  test('two members who never met hear each other', async () => {
    const friends = new Friends();
    const [[annNode], [, bob]] = await friends.group('Ann', 'Bob');
    await annNode.close();
    const cat = await (await friends.node('Cat')).accept<string>(await bob.invite());
    await cat.send('I am Cat');
    const ann = await (await friends.again(annNode, 'Ann')).group<string>('trip');
    expect(await history(ann, count(1))).toEqual(['Cat: I am Cat']);
    await ann.send('hi Cat');
    expect(await history(cat, count(2))).toEqual(['Cat: I am Cat', 'Ann: hi Cat']);
  });

  test('a photo of a megabyte reaches everyone, and a larger one is refused', async () => {
    const friends = new Friends();
    const [[, ann], [, bob], [, cat]] = await friends.group('Ann', 'Bob', 'Cat');
    const photo = new Uint8Array(2 ** 20 - 5).fill(7);
    const album = ann as Group;
    await album.send(photo);
    for (const group of [bob, cat]) {
      await history(group, count(1));
      expect(Buffer.compare((group as Group<unknown>).history[0]!.data as Uint8Array, photo)).toBe(0);
    }
    await expect(album.send(new Uint8Array(2 ** 20))).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  });

  test('past `keep`, whoever wrote most loses the oldest messages, here only', async () => {
    const friends = new Friends();
    const [[, ann], [bobNode, bob]] = await friends.group('Ann', 'Bob');
    await bobNode.group('trip', { retention: { messages: 10 } });
    await bob.send('mine');
    for (let i = 0; i < 20; i += 1) await ann.send(`${i}`);
    expect((await history(bob, (lines) => lines.at(-1) === 'Ann: 19' && lines.length === 10))[0]).toBe('Bob: mine');
    expect(await history(ann, count(21))).toHaveLength(21);
  });
});

describe('what only matters now', () => {
  test('messages of one moment with `ephemeral: true` have ids of their own, which are the same at all members', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const ids = [ann, bob].map((group) => {
      const two$ = group.messages$.pipe(
        take(2),
        map(({ id }) => id),
        toArray(),
      );
      return firstValueFrom(two$);
    });
    await Promise.all(['one', 'two'].map((text) => ann.send(text, { ephemeral: true })));
    const [here, there] = await Promise.all(ids);
    expect(new Set(here).size).toBe(2);
    expect(there).toEqual(here);
  });

  test('a message with `ephemeral: true` reaches those who are online, and nobody stores it', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const heard = [ann, bob].map((group) => firstValueFrom(group.messages$.pipe(take(2), toArray())));
    await ann.send('typing', { ephemeral: true });
    await ann.send('done');
    for (const messages of await Promise.all(heard))
      expect(messages.map(({ data, kept }) => [data, kept])).toEqual([
        ['typing', false],
        ['done', true],
      ]);
    expect(linesOf(bob)).toEqual(['Ann: done']);
  });

  test('a status is seen until its owner goes offline, also by those who come later', async () => {
    const friends = new Friends();
    const [[annNode, ann], [, bob]] = await friends.group('Ann', 'Bob');
    await ann.show({ cursor: 3 });
    const isAnn =
      (status: unknown) =>
      (all: readonly Person[]): boolean =>
        all.some(({ name, status: theirs }) => name === 'Ann' && JSON.stringify(theirs) === JSON.stringify(status));
    await people(bob, isAnn({ cursor: 3 }));
    const cat = await (await friends.node('Cat')).accept<string>(await bob.invite());
    await people(cat, isAnn({ cursor: 3 }));
    await annNode.close();
    await people(cat, (all) => all.some(({ name, online, status }) => name === 'Ann' && !online && status === null));
  });

  test('a member that comes back sees at once what its neighbours show', async () => {
    const friends = new Friends();
    const [[annNode, trip]] = await friends.group('Ann');
    // Time stands still, so nobody gives a later heartbeat.
    const clock = new ManualClock(Date.now());
    const bob = await (await friends.node('Bob', { clock })).accept<string>(await trip.invite());
    await bob.show('busy');
    await annNode.close();
    const ann = await (await friends.node('Ann', { clock }, annNode.remains)).group<string>('trip');
    await people(ann, (all) => all.some(({ name, status }) => name === 'Bob' && status === 'busy'));
  });

  test('600 cursor moves in a row are a few messages, and the last one arrives', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    await Promise.all(Array.from({ length: 600 }, (_, at) => ann.show(at)));
    await people(bob, (all) => all.some(({ status }) => status === 599));
  });
});

describe('types', () => {
  const line = z.object({ text: z.string() });

  test('a message that does not fit the schema is not sent, and one that comes is reported and hidden', async () => {
    const friends = new Friends();
    const [[annNode], [, bob]] = await friends.group('Ann', 'Bob');
    const typed = await annNode.group('trip', { schema: line });
    await expect((typed as Group).send(3)).rejects.toMatchObject({
      code: 'HEARSAY_BAD_DATA',
      message: 'Expected data to fit the schema of "trip": Invalid input: expected object, received number',
    });
    const invalid = next(typed.events$);
    await bob.send('no object');
    expect(await invalid).toMatchObject({ name: 'invalid', person: bob.people.find(({ me }) => me)?.id });
    await (bob as Group<unknown>).send({ text: 'fits' });
    await firstValueFrom(typed.history$.pipe(filter(count(1))));
    // Another version of the app understands both.
    const wider = await annNode.group('trip', { schema: z.union([line, z.string()]) });
    expect(wider.history).toHaveLength(2);
  });

  test('each opener sends and edits with its own schema, and schemas that are built alike give one object', async () => {
    const [[annNode], [, bob]] = await new Friends().group('Ann', 'Bob');
    const open = (more: z.ZodRawShape = {}) =>
      annNode.group('trip', { schema: z.object({ text: z.string(), ...more }) });
    const narrow = await open();
    const wide = await open({ place: z.string() });
    const loose = await annNode.group('trip', { schema: z.looseObject({ text: z.string() }) });
    const row = { text: 'hi', place: 'home', pin: 1 };
    for (const group of [narrow, wide, loose, loose]) await group.send(row);
    await narrow.edit(narrow.history[3]!.id, row);
    const got = await firstValueFrom(bob.history$.pipe(filter((all) => all[3]?.edited === true)));
    expect(got.map(({ data }) => data)).toEqual([{ text: 'hi' }, { text: 'hi', place: 'home' }, row, { text: 'hi' }]);
    expect(await open()).toBe(narrow);
    expect(await open({ place: z.string() })).toBe(wide);
  });

  test.each([
    ['lazy', (keys: string[]) => z.lazy(() => z.object(Object.fromEntries(keys.map((key) => [key, z.string()]))))],
    [
      'transforming',
      (keys: string[]) =>
        z.record(z.string(), z.string()).transform((row) => Object.fromEntries(keys.map((key) => [key, row[key]]))),
    ],
  ])('%s schemas with the same code are not taken for the same schema', async (_, schemaOf) => {
    const [[annNode]] = await new Friends().group('Ann');
    const narrow = await annNode.group('trip', { schema: schemaOf(['text']) });
    expect(await annNode.group('trip', { schema: schemaOf(['text', 'place']) })).not.toBe(narrow);
  });

  const text = z.string();
  const only = (...keys: string[]): z.ZodType =>
    z.looseObject({}).overwrite((row) => Object.fromEntries(keys.map((key) => [key, row[key]])));
  const row = { text: 'long', pin: 1 };

  test.each<[string, z.ZodType, z.ZodType, readonly unknown[]]>([
    ['a length', z.object({ text: text.max(3) }), z.object({ text: text.max(9) }), [{ text: 'long' }]],
    ['a pattern', z.object({ text: text.regex(/a/) }), z.object({ text: text.regex(/o/) }), [{ text: 'long' }]],
    ['what their code closes over', only('text'), only('text', 'pin'), [{ text: 'long' }, row]],
  ])('schemas that differ in %s each guard their opener', async (_, narrow, wide, sent) => {
    const [[annNode], [, bob]] = await new Friends().group('Ann', 'Bob');
    const groups = [await annNode.group('trip', { schema: narrow }), await annNode.group('trip', { schema: wide })];
    for (const group of groups) await group.send(row).catch(() => undefined);
    await history(bob, count(sent.length));
    expect(bob.history.map(({ data }) => data)).toEqual(sent);
    expect(await annNode.group('trip', { schema: narrow })).toBe(groups[0]);
  });

  test('a render loop gets the same object in the end, which sends only what all its schemas agree on', async () => {
    const [[annNode]] = await new Friends().group('Ann');
    const groups = [];
    for (let i = 0; i < 17; i += 1) groups.push(await annNode.group('trip', { schema: only('text') }));
    expect(new Set(groups).size).toBe(16);
    const shared = await annNode.group('trip', { schema: only('text', 'pin') });
    expect(shared).toBe(groups[16]);
    await expect(shared.send(row)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
    await shared.send({ text: 'agreed' });
    expect(shared.history.map(({ data }) => data)).toEqual([{ text: 'agreed' }]);
  });

  test.each<[string, object]>([
    ['options', line],
    ['shema', { shema: line }],
    ['type', { type: line }],
    ['validate', { validate: () => true }],
    ['create', { create: 'false' }],
  ])('a guard that would not apply as `%s` is refused', async (field, options) => {
    const [[annNode]] = await new Friends().group('Ann');
    await expect(annNode.group('new', options)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field });
    if (field !== 'create') await expect(annNode.accept('', options)).rejects.toMatchObject({ field });
    expect(annNode.groups).toEqual(['trip']);
  });
});

describe('people', () => {
  test('muting hides a person here only, and brings everything back', async () => {
    const [[, ann], [bobNode, bob], [, cat]] = await new Friends().group('Ann', 'Bob', 'Cat');
    await bob.send('one');
    await history(ann, count(1));
    await ann.mute(bobNode.id);
    expect([linesOf(ann), ann.people.find(({ id }) => id === bobNode.id)?.muted]).toEqual([[], true]);
    await bob.send('two');
    await history(cat, count(2));
    await cat.send('three');
    expect(await history(ann, count(1))).toEqual(['Cat: three']);
    const late = firstValueFrom(ann.messages$.pipe(filter(({ data }) => data === 'two')));
    await ann.mute(bobNode.id, false);
    expect(await history(ann, count(3))).toEqual(['Bob: one', 'Bob: two', 'Cat: three']);
    expect(await late).toMatchObject({ data: 'two' });
  });

  test('whoever mutes two people at once hears neither', async () => {
    const friends = new Friends();
    const [[, ann], [bobNode], [catNode]] = await friends.group('Ann', 'Bob', 'Cat');
    await Promise.all([ann.mute(bobNode.id), ann.mute(catNode.id)]);
    expect(ann.people.filter(({ muted }) => muted)).toHaveLength(2);
  });

  test('a removed person keeps what is there, and neither reads nor writes what follows', async () => {
    const friends = new Friends();
    const [[, ann], [, bob], [malNode, mal]] = await friends.group('Ann', 'Bob', 'Mal');
    await mal.send('hello');
    for (const group of [ann, bob]) await history(group, count(1));
    const removed = next(mal.events$, ({ name }) => name === 'removed');
    await ann.remove(malNode.id);
    await removed;
    await people(bob, count(2));
    await expect(mal.send('still here')).rejects.toMatchObject({
      code: 'HEARSAY_NOT_A_MEMBER',
      message: 'You are no longer in "trip".',
    });
    await expect(mal.invite()).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
    await bob.send('she is gone');
    expect(await history(ann, count(2))).toEqual(['Mal: hello', 'Bob: she is gone']);
    const cat = await (await friends.node('Cat')).accept<string>(await bob.invite());
    expect([linesOf(cat), linesOf(mal)]).toEqual([['Mal: hello', 'Bob: she is gone'], ['Mal: hello']]);
  });

  test('a member who leaves is gone for the others, forgets the group, and can come back', async () => {
    const [[, ann], [bobNode, bob]] = await new Friends().group('Ann', 'Bob');
    await bob.send('one');
    await history(ann, count(1));
    await bob.leave();
    await people(ann, count(1));
    expect(bobNode.groups).toEqual([]);
    await ann.send('two');
    const again = await bobNode.accept<string>(await ann.invite());
    expect(linesOf(again)).toEqual(['Bob: one', 'Ann: two']);
    await again.send('three');
    expect(await history(ann, count(3))).toEqual(['Bob: one', 'Ann: two', 'Bob: three']);
  });

  test('a group that `accept` is still opening can be used, as the page does with every new one', async () => {
    const friends = new Friends();
    const [[, ann]] = await friends.group('Ann');
    const dir = mkdtempSync(join(tmpdir(), 'hearsay-groups-'));
    // A disk that takes a moment, as that of a browser does.
    const bob = await createNode({
      dir,
      durability: 'power',
      transports: [friends.network.memory.transport('Bob')],
      listen: 'memory://bob',
    });
    const accepted = bob.accept(await ann.invite());
    while (!bob.groups.includes('trip')) await new Promise(setImmediate);
    expect(await bob.group('trip')).toBe(await accepted);
    await bob.close();
    rmSync(dir, { recursive: true });
  });

  test('a second device is the same person', async () => {
    const friends = new Friends();
    const [[annNode, ann], [, bob]] = await friends.group('Ann', 'Bob');
    const phone = await (await friends.node('Ann')).accept<string>(await ann.invite({ device: true }));
    await phone.send('from my phone');
    expect(await history(bob, count(1))).toEqual(['Ann: from my phone']);
    await people(bob, count(2));
    await history(ann, count(1));
    expect([ann.history[0]!.from, phone.history[0]!.from]).toEqual([
      { id: annNode.id, name: 'Ann', me: true },
      { id: annNode.id, name: 'Ann', me: true },
    ]);
  });

  test('a lost device can be removed by any other of its person, who stays, and no friend can do that', async () => {
    const friends = new Friends();
    const [[laptop, ann], [, bob]] = await friends.group('Ann', 'Bob');
    const phone = await friends.node('Ann');
    const onPhone = await phone.accept<string>(await ann.invite({ device: true }));
    const hasDevices =
      (count: number) =>
      (all: Group['people']): boolean =>
        all.find(({ id }) => id === laptop.id)?.devices.length === count;
    await Promise.all([ann, bob, onPhone].map((group) => people(group, hasDevices(2))));
    expect(ann.people.find(({ me }) => me)!.devices).toEqual([laptop.id, phone.id]);
    await expect(bob.remove(laptop.id)).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
    const removed = next(ann.events$, ({ name }) => name === 'removed');
    await onPhone.remove(laptop.id);
    await removed;
    expect(await people(bob, hasDevices(1))).toEqual(['Ann', 'Bob']);
    await onPhone.send('my laptop is gone');
    expect(await history(bob, count(1))).toEqual(['Ann: my laptop is gone']);
    expect(ann.history).toEqual([]);
  });

  test('a new name shows on old messages, too', async () => {
    const friends = new Friends();
    const [[, ann], [bobNode, bob]] = await friends.group('Ann', 'Bob');
    await bob.send('hi');
    await history(ann, count(1));
    await bobNode.close();
    await (await friends.again(bobNode, 'Robert')).group('trip');
    expect(await history(ann, (lines) => lines[0] === 'Robert: hi')).toHaveLength(1);
  });
});

test('everyone ends up with shared data: with a change, and with all of it after an absence', async () => {
  /** A set of words. */
  class Words implements Replica {
    words = new Set<string>();
    waiting: (() => void)[] = [];
    summary = (): unknown => [...this.words];
    lacks = (theirs: unknown): boolean => (theirs as string[]).some((word) => !this.words.has(word));
    missing = (theirs: unknown): Uint8Array | undefined => {
      const rest = [...this.words].filter((word) => !(theirs as string[]).includes(word));
      return rest.length === 0 ? undefined : Buffer.from(rest.join(' '));
    };
    merge = (bytes: Uint8Array): boolean => {
      for (const word of Buffer.from(bytes).toString().split(' ')) this.words.add(word);
      for (const wake of this.waiting.splice(0)) wake();
      return true;
    };
    async has(size: number): Promise<string[]> {
      while (this.words.size < size) await new Promise<void>((resolve) => this.waiting.push(resolve));
      return [...this.words].sort();
    }
  }
  const friends = new Friends();
  const [[, ann], [, bob]] = await friends.group('Ann', 'Bob');
  const [hers, his, cats] = [new Words(), new Words(), new Words()];
  hers.words.add('milk');
  const shared = ann.share('list', hers);
  bob.share('list', his);
  expect(await his.has(1)).toEqual(['milk']);
  hers.words.add('eggs');
  shared.changed();
  expect(await his.has(2)).toEqual(['eggs', 'milk']);
  (await (await friends.node('Cat')).accept<string>(await bob.invite())).share('list', cats);
  expect(await cats.has(2)).toEqual(['eggs', 'milk']);
  shared();
  cats.words.add('bread');
  expect(hers.words.size).toBe(2);
});

test('closing a group stops it until it is opened again, and the node lists its groups', async () => {
  const friends = new Friends();
  const node = await friends.node('Ann');
  await using trip = await node.group<string>('trip');
  await node.group('cinema');
  await trip.send('one');
  const over = firstValueFrom(trip.messages$.pipe(toArray()));
  await trip.close();
  expect((await over).map(({ data }) => data)).toEqual(['one']);
  await expect(trip.send('two')).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  expect(node.groups).toEqual(['cinema', 'trip']);
  expect(linesOf(await node.group<string>('trip'))).toEqual(['Ann: one']);
});
