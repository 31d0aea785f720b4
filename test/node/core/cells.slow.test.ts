/** Each cell of the tables under "What happens to a message" in docs/concepts/guarantees.md has a story here. */
import { readFileSync } from 'node:fs';
import { describe, expect, jest, test } from '@jest/globals';
import { bufferCount, concatMap, filter, firstValueFrom, map, NEVER, pipe, take } from 'rxjs';
import * as z from 'zod';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { turn } from '../../support/until.ts';
import { AUTHOR, circleOf, FOLLOWER, lines, OPEN, type Person, type Program, type Scene } from './circle.ts';

type Reader = 'friend' | 'follower' | 'stranger' | 'friend of a friend';

const ELEVEN_MINUTES_MS = 660_000;
/** More than the log and a window of unacknowledged messages hold. */
const OVERFLOW = 20_000;
const SIGNED = { sworn: { schema: String, signed: true } };
const NOBODY = { label: 'nobody' } as const;

function tableUnder(heading: string): readonly (readonly string[])[] {
  const page = readFileSync(new URL('../../../docs/concepts/guarantees.md', import.meta.url), 'utf8');
  const [table = ''] = /^\|.*\n(\|.*\n)+/m.exec(page.slice(page.indexOf(`### ${heading}\n`))) ?? [];
  const rows = table.trim().split('\n');
  return rows.toSpliced(1, 1).map((row) => row.slice(2, -2).split(' | '));
}

/** Ann writes, and Bob reads. `source` is the one from whom he gets her messages. */
async function sceneOf(reader: Reader, all: Program = {}, bob: Program = {}): Promise<Scene & { source: Person }> {
  const scene = await {
    friend: () => circleOf('ann-bob', { all, bob }),
    follower: () => circleOf('bob>ann', { all, ann: AUTHOR, bob: { ...FOLLOWER, ...bob } }),
    stranger: () => circleOf('bob~ann', { all: { ...OPEN, ...all }, bob }),
    'friend of a friend': () => circleOf('ann-cat bob-cat', { all, bob }),
  }[reader]();
  await scene.ann.say('first');
  await scene.circle.pass(2_000);
  expect(scene.bob.heard.splice(0)).toEqual(['first']);
  return { ...scene, source: scene.cat ?? scene.ann };
}

const hasBacklog = (reader: Reader): boolean => reader.startsWith('friend');

/** What Bob has heard once all has settled. A further line shows that Ann's messages reach him again. */
async function heardInTheEnd({ circle, ann, bob }: Scene): Promise<readonly string[]> {
  await circle.pass(40_000);
  await ann.say('last');
  await circle.pass(2_000);
  expect(bob.heard.at(-1)).toBe('last');
  return bob.heard.slice(0, -1);
}

/** Bob has no link, or a dead one, while Ann writes. */
async function writeUnread({ circle, ann, bob }: Scene, texts: readonly string[] = ['hello']): Promise<void> {
  circle.network.memory.stall(bob.host);
  await ann.say(texts);
  await bob.kill();
}

async function later({ circle }: Scene): Promise<void> {
  circle.clock.advance(ELEVEN_MINUTES_MS);
  await circle.pass(2_000);
}

/** Cat forwards to Bob, who is a stranger or her friend. */
const behindCat = (reader: Reader, edges: string, cat: Program = {}): Promise<Scene> =>
  reader === 'stranger'
    ? circleOf(`${edges} bob~cat`, { cat: { ...OPEN, ...cat }, bob: OPEN })
    : circleOf(`${edges} bob-cat`, { cat });

const BY_READER: Record<string, (reader: Reader) => Promise<void>> = {
  async 'The reader is away, or the link breaks'(reader) {
    const scene = await sceneOf(reader);
    await scene.bob.close();
    await scene.ann.say(lines(300));
    await scene.circle.pass(2_000);
    await scene.bob.start();
    expect(await heardInTheEnd(scene)).toEqual(reader === 'follower' ? [] : lines(300));
    expect(scene.ann.named('stranded')).toHaveLength(reader === 'follower' ? 1 : 0);
    if (reader !== 'stranger') return;
    // Those have had a neighbour by now, so a newcomer gets only the latest.
    const dan = await scene.circle.add('dan', OPEN, scene.ann);
    await scene.circle.pass(20_000);
    expect(dan.heard).toHaveLength(256);
  },

  async 'The sender is killed before the message has left'(reader) {
    const scene = await sceneOf(reader);
    await writeUnread(scene);
    await scene.circle.pass(1_000);
    for (const one of new Set([scene.ann, scene.source])) {
      await one.kill();
      await one.start();
    }
    await scene.bob.start();
    expect(await heardInTheEnd(scene)).toEqual(reader === 'follower' ? [] : ['hello']);
    expect(scene.ann.counted('stranded')).toBe(reader === 'follower' ? 1 : 0);
  },

  async 'The reader restarts, with the message on its disk'(reader) {
    const handle = (text: string) => (text === 'first' ? undefined : scene.circle.nap(20_000));
    const scene: Scene = await sceneOf(reader, {}, { handle });
    await scene.ann.say(lines(3));
    await scene.circle.pass(2_000);
    for (const one of scene.circle.people) await one.kill();
    await scene.bob.start({ handle: undefined });
    await scene.circle.pass(2_000);
    expect(scene.bob.heard).toEqual(lines(3));
  },

  async "The sender's log overflows"(reader) {
    const { circle, ann, bob, source } = await sceneOf(reader);
    circle.network.memory.stall(bob.host);
    const all = lines(OVERFLOW + 4_096);
    // The clock stands still, so that the link outlasts the burst.
    for (let at = 0; at < all.length; at += 1_000) {
      await Promise.all(all.slice(at, at + 1_000).map((line) => ann.app.publish('line', line)));
      while (source !== ann && source.heard.length <= Math.min(at + 999, all.length - 1)) await turn();
    }
    circle.network.memory.unstall(bob.host);
    await circle.pass(10_000);
    const lost = all.length - bob.heard.length;
    expect(lost).toBeGreaterThan(0);
    expect([bob.counted('missed'), source.named('dropped').length > 0]).toEqual([lost, true]);
  },

  async 'The sender narrows `tell`'(reader) {
    const scene = await sceneOf(reader);
    const { circle, ann, bob, source } = scene;
    const { tell } = await firstValueFrom(source.app.config$);
    await (reader === 'follower' ? writeUnread(scene) : bob.close().then(() => ann.say('hello')));
    await circle.pass(2_000);
    for (const one of [NOBODY, tell]) await circle.until(source.app.configure({ tell: one }));
    await bob.start();
    expect(await heardInTheEnd(scene)).toEqual([]);
    expect(ann.counted('stranded')).toBe(source === ann ? 1 : 0);
  },

  async 'The reader narrows `hear`'(reader) {
    const scene = await sceneOf(reader);
    const { circle, ann, bob } = scene;
    const { hear } = await firstValueFrom(bob.app.config$);
    await circle.until(bob.app.configure({ hear: NOBODY }));
    await circle.pass(2_000);
    await ann.say('hello');
    await later(scene);
    await circle.until(bob.app.configure({ hear }));
    expect(await heardInTheEnd(scene)).toEqual(hasBacklog(reader) ? ['hello'] : []);
  },

  async 'The reader drops the sender'(reader) {
    const scene = await sceneOf(reader);
    const { circle, ann, bob, source } = scene;
    await circle.until(bob.node.pals.part(source.id));
    await circle.pass(2_000);
    await ann.say('hello');
    await circle.pass(2_000);
    await circle.until(bob.node.pals.meet(source.id));
    expect(await heardInTheEnd(scene)).toEqual([]);
    expect(ann.counted('stranded') > 0).toBe(source === ann);
  },

  async 'The reader blocks the sender'(reader) {
    const scene = await sceneOf(reader, { marks: SIGNED });
    const { circle, ann, bob, source } = scene;
    await circle.until(bob.node.pals.block(ann.id));
    await circle.pass(2_000);
    await ann.say('hello', 'sworn');
    await later(scene);
    await circle.until(bob.node.pals.unblock(ann.id));
    expect(await heardInTheEnd(scene)).toEqual([]);
    expect(ann.counted('stranded')).toBe(source === ann ? 1 : 0);
  },

  async 'The reader blocks the forwarder, while the message waits for the app'(reader) {
    const handle = (text: string) => (text === 'first' ? scene.circle.nap(10_000) : undefined);
    const all = { marks: SIGNED, ...(reader === 'follower' && { ...AUTHOR, ...FOLLOWER }) };
    const edge = { friend: 'bob-cat bob-ann', follower: 'bob>cat bob>ann', stranger: 'bob~cat' }[reader as string];
    const open = reader === 'stranger' ? OPEN : {};
    const scene: Scene = await circleOf(`ann-cat ${edge ?? 'bob-cat'}`, { all, cat: open, bob: { ...open, handle } });
    const { circle, ann, bob, cat } = scene;
    await cat.say('first');
    // The clock stands still, so that Cat's copies come before a new link.
    circle.network.memory.cut(ann.host, bob.host);
    await Promise.all([ann.app.publish('sworn', 'signed'), ann.app.publish('line', 'unsigned')]);
    for (let left = 100; left > 0; left -= 1) await turn();
    await circle.until(bob.node.pals.block(cat.id));
    await circle.pass(40_000);
    const isAdded = reader === 'friend' || reader === 'follower';
    expect([bob.heard, bob.counted('missed')]).toEqual(isAdded ? [['first', 'signed'], 1] : [['first'], 2]);
  },

  async 'The forwarder has `hops: 0`'(reader) {
    const scene = await behindCat(reader, 'ann-cat', { hops: 0 });
    await scene.ann.say('hello');
    await scene.circle.pass(20_000);
    expect([scene.cat.heard, scene.bob.heard, scene.ann.told('stranded')]).toEqual([['hello'], [], []]);
  },

  async 'The message took a detour, and over 2,048 others came before [its shorter path](../reference/delivery.md#detours)'(
    reader,
  ) {
    const { circle, ann, bob, cat } = await behindCat(reader, 'ann-cat ann-dan cat-dan');
    await cat.close();
    await ann.say(lines(1_050));
    await ann.say(lines(1_050, 'more'));
    await circle.pass(2_000);
    await ann.close();
    await cat.start();
    await circle.pass(40_000);
    expect([cat.heard.length, bob.heard.length]).toEqual([2_100, 0]);
    await ann.start();
    await circle.pass(40_000);
    expect(bob.heard).toContain('more 1049');
    expect([bob.heard.includes('line 0'), bob.told('missed')]).toEqual([false, []]);
  },

  async 'The message is addressed to the reader'(reader) {
    const schema = z.object({ to: z.string(), text: z.string() });
    const note = { schema, audience: ({ to }: { to: string }) => ({ to: [{ person: to }] }) };
    const scene = await sceneOf(reader, { marks: { note } });
    const call = scene.ann.say({ to: scene.bob.id, text: 'hello' }, 'note');
    await (reader === 'friend' ? call : expect(call).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' }));
    expect(await heardInTheEnd(scene)).toEqual(reader === 'friend' ? ['hello'] : []);
  },
};

/** Ann writes, Bob reads, and Cat gets what he forwards. */
const inLine = (bob: Program = {}, ann: Program = {}): Promise<Scene> => circleOf('ann-bob bob-cat', { ann, bob });

async function settled({ circle, bob, cat }: Scene): Promise<readonly (readonly string[])[]> {
  await circle.pass(40_000);
  return [bob.heard, cat.heard];
}

const HOLDING = concatMap(() => new Promise<Message>(() => undefined));

/** How many messages Bob is told of as dropped, if his app ends while it holds one. */
async function droppedAt(end: 'close' | 'kill', bob: Program): Promise<number> {
  const scene = await circleOf('ann-bob', { all: { form: bob.form ?? 'handlers' }, bob });
  await scene.ann.say('hello');
  await scene.circle.pass(2_000);
  await scene.ann.close();
  await scene.bob[end]();
  await scene.bob.start();
  await scene.circle.pass(2_000);
  expect(scene.bob.heard).toEqual([]);
  return scene.bob.counted('operator-dropped');
}

function failAt(text: string): void {
  if (text === 'bad') throw new Error('cannot take it');
}

const AT_EITHER_END: Record<string, () => Promise<void>> = {
  async 'The reader lacks the mark'() {
    const scene = await circleOf('ann-bob bob-cat', { ann: { marks: SIGNED }, cat: { marks: SIGNED } });
    await scene.ann.say('hello', 'sworn');
    expect([await settled(scene), scene.bob.told('unknown-mark')]).toEqual([[[], ['hello']], ['1']]);
    await scene.bob.close();
    await scene.bob.start({ marks: SIGNED });
    expect(await settled(scene)).toEqual([['hello'], ['hello']]);
  },

  async "The reader's schema refuses the message"() {
    const scene = await inLine({ marks: { line: { schema: z.string().max(4) } } });
    await scene.ann.say(['too long', 'fits']);
    expect([await settled(scene), scene.bob.told('invalid-data')]).toEqual([[['fits'], ['fits']], ['1']]);
  },

  async "Only one side's mark has `repeat` or `signed`"() {
    for (const [schema, heard, told] of [
      [z.string(), 0, ['1']],
      [z.unknown(), 1, []],
    ] as const) {
      const [ann, bob] = [{ marks: { line: { schema, repeat: true } } }, { marks: { line: { schema } } }];
      const scene = await circleOf('ann-bob', { all: { form: 'agent' }, ann, bob });
      await scene.ann.say('hello');
      await scene.circle.pass(2_000);
      expect([scene.bob.heard.length, scene.bob.told('invalid-data')]).toEqual([heard, told]);
    }
  },

  async 'The reader has a lower `limits.maxPayloadBytes`'() {
    const scene = await inLine({ limits: { maxPayloadBytes: 2_000 } });
    await scene.ann.say(['large'.padEnd(5_000), 'small']);
    expect([await settled(scene), scene.bob.told('bad-rumor')]).toEqual([[['small'], ['small']], ['1']]);
    expect(scene.ann.app.status.unconfirmed).toBe(0);
  },

  async "The sender's update drops the mark, or lowers `limits.maxPayloadBytes`"() {
    const scene = await circleOf('ann-bob bob-cat', { all: { marks: SIGNED } });
    await scene.bob.close();
    await scene.ann.say('signed', 'sworn');
    await scene.ann.say('large'.padEnd(5_000));
    await scene.ann.close();
    await scene.ann.start({ marks: {}, limits: { maxPayloadBytes: 2_000 } });
    await scene.bob.start();
    expect((await settled(scene))[0]).toEqual(['signed', 'large']);
  },

  async "The sender's update makes its schema refuse a message that waits for a proxy"() {
    const scene = await circleOf('ann-bob bob-cat', {
      all: { pass: 'stem', marks: { short: { schema: z.string() } } },
    });
    const { ann, bob } = scene;
    await bob.close();
    await ann.say('hello', 'short');
    await ann.close();
    await ann.start({ marks: { short: { schema: z.string().max(2) } } });
    await bob.start();
    expect([await settled(scene), ann.counted('held-spoilt')]).toEqual([[[], []], 1]);
  },

  async 'An update sets `durable: false`'() {
    const scene = await inLine();
    const { ann, bob } = scene;
    await bob.close();
    await ann.say('hello');
    await ann.close();
    ann.events.length = 0;
    await ann.start({ durable: false });
    await bob.start();
    expect([await settled(scene), ann.told('stranded')]).toEqual([[['hello'], ['hello']], []]);
    await ann.close();
    await ann.start({ durable: true });
    expect(await settled(scene)).toEqual([['hello'], ['hello']]);
  },

  async "The reader's update adds `signed: true`"() {
    const scene = await inLine();
    await scene.bob.close();
    await scene.ann.say('hello');
    await scene.bob.start({ marks: { line: SIGNED.sworn } });
    expect([await settled(scene), scene.bob.told('invalid-data')]).toEqual([[[], []], ['1']]);
  },

  async 'The node starts with another `network` or `password`'() {
    const { circle, ann, bob } = await circleOf('ann-bob', { all: OPEN });
    await bob.close();
    await ann.say('hello');
    await ann.close();
    await ann.start({ network: 'other' });
    const dan = await circle.add('dan', { ...OPEN, network: 'other' }, ann);
    await ann.say('welcome');
    await circle.pass(20_000);
    expect(dan.heard).toEqual(['welcome']);
    await bob.start({ network: 'other' });
    await circle.pass(40_000);
    expect(bob.heard).toEqual(expect.arrayContaining(['hello', 'welcome']));
  },

  async "The sender's write fails"() {
    const scene = await inLine();
    const { circle, ann } = scene;
    ann.disk.isFull = true;
    ann.send('emitted');
    await expect(ann.say('published')).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    await circle.pass(2_000);
    ann.disk.isFull = false;
    await ann.say('published');
    expect([await settled(scene), ann.told('store-failed')]).toEqual([[['published'], ['published']], ['1']]);
  },

  async "The write of the sender's block fails"() {
    for (const isConnected of [true, false]) {
      const scene = await inLine();
      const { circle, ann, bob } = scene;
      if (isConnected) circle.network.memory.stall(bob.host);
      else await bob.close();
      await ann.say('waiting');
      ann.disk.isFull = true;
      await expect(circle.until(ann.node.pals.block(bob.id))).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
      ann.disk.isFull = false;
      if (isConnected) await bob.kill();
      await bob.start();
      const fate = [await heardInTheEnd(scene), ann.told('stranded')];
      expect(fate).toEqual(isConnected ? [[], ['blocked 1']] : [['waiting'], []]);
    }
  },

  async 'The reader or the forwarder cannot write the message'() {
    const scene = await inLine();
    scene.bob.disk.isFull = true;
    await scene.ann.say('hello');
    expect([await settled(scene), scene.ann.app.status.unconfirmed]).toEqual([[[], []], 1]);
    scene.bob.disk.isFull = false;
    expect(await settled(scene)).toEqual([['hello'], ['hello']]);
  },

  async 'The disk fails to read a waiting message'() {
    const scene = await inLine();
    const { circle, ann, bob } = scene;
    await bob.close();
    // With this many, the stop writes a checkpoint, and the next run reads each message only when it needs it.
    await ann.say(lines(600));
    await ann.close();
    await ann.start();
    const unreadable = { all: () => Promise.reject(new Error('EIO')) };
    const reads = jest.spyOn(ann.disk, 'iterator').mockReturnValue(unreadable as never);
    await bob.start();
    await circle.pass(20_000);
    expect(bob.heard).toEqual([]);
    reads.mockRestore();
    expect(await settled(scene)).toEqual([lines(600), lines(600)]);
  },

  async 'The write that follows the handler fails'() {
    const scene: Scene = await inLine({ handle: () => void (scene.bob.disk.isFull = scene.bob.heard.length === 0) });
    await scene.ann.say('hello');
    expect((await settled(scene))[0]).toEqual(['hello']);
    scene.bob.disk.isFull = false;
    expect(await settled(scene)).toEqual([['hello', 'hello'], ['hello']]);
  },

  async 'A handler or `incoming` throws, or a handler hangs'() {
    const hangs = (text: string) => (text === 'bad' ? new Promise(() => undefined) : undefined);
    const incoming = map((message: Message) => (failAt(message.data as string), message));
    for (const bob of [{ handle: failAt }, { incoming }, { handle: hangs }]) {
      const scene = await inLine(bob);
      await scene.ann.say(['bad', 'good']);
      expect(await settled(scene)).toEqual([['good'], ['bad', 'good']]);
      expect(scene.bob.named('failed')).toHaveLength(1);
    }
  },

  async '`incoming` filters the message'() {
    const scene = await inLine({ incoming: filter(({ data }: Message) => data !== 'bad') });
    await scene.ann.say(['bad', 'good']);
    expect(await settled(scene)).toEqual([['good'], ['bad', 'good']]);
  },

  async '`accept` refuses the message, or throws'() {
    const refusing = await inLine({ accept: ({ data }: Message) => data !== 'bad' });
    await refusing.ann.say(['bad', 'good']);
    expect([await settled(refusing), refusing.bob.told('not-accepted')]).toEqual([[['good'], ['good']], ['1']]);
    const scene = await inLine({ accept: ({ data }: Message) => (failAt(data as string), true) });
    await scene.ann.say(['bad', 'good']);
    expect([await settled(scene), scene.bob.told('failed')]).toEqual([[['good'], ['good']], ['1']]);
  },

  async "The sender's `onWatch` fails"() {
    let isBroken = true;
    const agent = { onWatch: () => failAt(isBroken ? 'bad' : 'good') };
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, ann: { agent } });
    await ann.say('hello');
    expect([bob.heard, ann.named('failed').length > 0]).toEqual([[], true]);
    isBroken = false;
    await circle.pass(15_500);
    expect(bob.heard).toEqual(['hello']);
  },

  async '`outgoing` has ended'() {
    const scene = await inLine({}, { outgoing: take(1) });
    await scene.ann.say('first');
    await expect(scene.ann.say('second')).rejects.toMatchObject({ value: 'operator-ended' });
    expect([(await settled(scene))[0], scene.ann.told('operator-ended')]).toEqual([['first'], ['1']]);
  },

  async 'An operator holds the message at a close or a crash'() {
    for (const end of ['close', 'kill'] as const) expect(await droppedAt(end, { incoming: HOLDING })).toBe(1);
  },

  async 'The message waits in an Observable that `onAgent` has returned, or in an operator of an app with `durable: false`'() {
    const programs: Program[] = [
      { form: 'agent', agent: { onAgent: () => NEVER } },
      { incoming: HOLDING, durable: false },
    ];
    for (const program of programs)
      expect([await droppedAt('close', program), await droppedAt('kill', program)]).toEqual([1, 0]);
  },

  async "An operator's output may stem from several messages, whose readers or senders matter"() {
    const merged = pipe(
      bufferCount<Message>(2),
      map((all) => ({ mark: 'line', data: all.map(({ data }) => data).join() })),
    );
    const scene = await inLine({ incoming: merged });
    await scene.ann.say(lines(2));
    expect([await settled(scene), scene.bob.counted('failed')]).toEqual([[[], lines(2)], 1]);
  },

  async '`incoming` has ended'() {
    const scene = await inLine({ incoming: take(1) });
    await scene.ann.say(lines(2));
    expect([(await settled(scene))[0], scene.bob.told('operator-ended')]).toEqual([lines(1), ['1']]);
    await scene.bob.close();
    await scene.bob.start();
    expect((await settled(scene))[0]).toEqual(lines(2));
  },

  async 'Nobody listens yet'() {
    for (const form of ['emitter', 'bare'] as const) {
      const all = { form, listens: false, limits: { maxUnread: 2 } };
      const { circle, ann, bob } = await circleOf('ann-bob', { all });
      await ann.say('unheard');
      await bob.close();
      await ann.say(lines(3));
      await bob.start();
      await circle.pass(10_000);
      bob.listen();
      await circle.pass(2_000);
      expect([bob.heard, bob.counted('unheard'), bob.counted('lagged')]).toEqual([['unheard', ...lines(3)], 0, 0]);
    }
  },

  async "The reader's `handlers` have no receiving method for the event"() {
    const scene = await inLine({ listens: false });
    await scene.ann.say('hello');
    expect([await settled(scene), scene.bob.told('unheard')]).toEqual([[[], ['hello']], ['1']]);
  },

  async 'The app publishes data that it has heard, without `repeat`'() {
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' } });
    await ann.say('hello');
    await circle.pass(2_000);
    await bob.say(['hello', 'other']);
    await circle.pass(2_000);
    expect([ann.heard, bob.named('failed')]).toEqual([['other'], []]);
  },

  async 'The app publishes its own data again, without `repeat`'() {
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, ann: { tell: NOBODY } });
    await ann.say('hello');
    await circle.until(ann.app.configure({ tell: 'mutuals' }));
    await circle.pass(20_000);
    await expect(ann.say('hello')).rejects.toMatchObject({ value: 'repeated' });
    await ann.say('other');
    await circle.pass(2_000);
    expect([bob.heard, ann.told('stranded')]).toEqual([['other'], ['no-reader 1']]);
  },
};

const [[, ...readers] = [], ...byReader] = tableUnder('By reader');
const atEitherEnd = ['When versions or options differ', 'When a disk fails', "In your app's code"].flatMap((heading) =>
  tableUnder(heading).slice(1),
);

test('the tables have exactly the rows that have stories', () => {
  expect(byReader.map(([title]) => title)).toEqual(Object.keys(BY_READER));
  expect(atEitherEnd.map(([title]) => title)).toEqual(Object.keys(AT_EITHER_END));
});

describe.each(byReader)('%s', (title = '', ...cells) => {
  const cases = readers.map((reader, at) => [reader as Reader, cells[at]] as const).filter(([, cell]) => cell !== '–');
  test.each(cases)('for a %s: %s', (reader) => BY_READER[title]!(reader));
});

test.each(atEitherEnd)('%s: %s', (title = '') => AT_EITHER_END[title]!());

test('a message that is too large is reported, also after others of that friend for which `accept` has thrown', async () => {
  const accept = ({ data }: Message) => (failAt(data as string), true);
  const scene = await inLine({ accept, limits: { maxPayloadBytes: 2_000 } });
  await scene.ann.say(['bad', 'bad', 'large'.padEnd(5_000)]);
  await settled(scene);
  expect(scene.bob.named('bad-rumor').map(({ reason }) => reason)).toEqual(['failed', 'failed', 'too-large']);
});

test("a topic's member learns what a neighbour's log has dropped", async () => {
  const { circle, ann, bob } = await circleOf('bob~ann');
  const join = ({ node }: Person) => circle.until(node.join({ name: 'news' }));
  const [atAnn, atBob] = [await join(ann), await join(bob)];
  const counts = { read: 0, missed: 0 };
  atBob.messages$.subscribe(() => (counts.read += 1));
  atBob.events$.subscribe((event) => (counts.missed += event.type === 'Missed' ? event.count : 0));
  await circle.pass(10_000);
  circle.network.memory.stall(bob.host);
  const all = lines(OVERFLOW).map((line) => new TextEncoder().encode(line));
  for (let at = 0; at < all.length; at += 500)
    await Promise.all(all.slice(at, at + 500).map((one) => atAnn.gossip(one)));
  circle.network.memory.unstall(bob.host);
  await circle.pass(10_000);
  expect(counts.missed).toBeGreaterThan(0);
  expect(counts.read + counts.missed).toBe(OVERFLOW);
});
