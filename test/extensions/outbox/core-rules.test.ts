/** The core's rules hold through an outbox. The relay and all who have not updated run the previous release. */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { refuse, type Effect, type GossipStatus } from '../../../src/index.ts';
import { GESTURE } from '../../../src/pals/messages.ts';
import { Host } from '../../../src/runtime/host/host.ts';
import { next } from '../../support/nodes.ts';
import { Village, type Villager } from './village.ts';
import '../../support/cheap-scrypt.ts';

const OTHER_APP = { app: 'contacts' };
/** The journal keeps about two of these windows. */
const SMALL_LOG = { node: { limits: { maxPayloadWindowBytes: 512 * 1024 } } };
const large = (text: string, bytes = 20_000): string => text.padEnd(bytes);
const lines = (count: number): string[] => Array.from({ length: count }, (_, at) => `line ${at}`);
const mayClose = ({ unconfirmed, isSyncing }: GossipStatus): boolean => unconfirmed === 0 && isSyncing !== true;
const countOf = (losses: readonly string[], kind: string): number =>
  losses.reduce((sum, loss) => sum + (loss.startsWith(kind) ? Number(loss.split(' ').at(-1)) : 0), 0);

const blockAndUnblock = (village: Village, by: Villager, whom: Villager) => async () => {
  await by.node.pals.block(whom.id);
  await village.pass(1_000);
  await by.node.pals.unblock(whom.id);
};

/** Writes 50 kB at a time, and lets the outbox take each part before the journal drops it. */
async function overflow(village: Village, one: Villager, count = 100): Promise<void> {
  for (const text of lines(count)) await one.say(large(text, 50_000)).then(() => village.pass(500));
}

/** Fails one write: the first that begins after `arm`. */
class Failure {
  count = 0;
  #isArmed = false;

  constructor({ disk }: Villager) {
    disk.beforeWrite = () => {
      if (!this.#isArmed || this.count > 0) return;
      this.count += 1;
      throw new Error('No space left on device');
    };
  }

  arm(): void {
    this.#isArmed = true;
  }
}

afterEach(() => void jest.restoreAllMocks());

describe('the log decides whom a message is owed', () => {
  test('a block and an unblock while the app was closed lose no line', async () => {
    const { village, ann, bob } = await Village.of('ann-bob');
    await village.visit(ann, () => ann.say('a', 'b'));
    await village.visit(ann, blockAndUnblock(village, ann, bob), OTHER_APP);
    ann.update();
    await village.visit(ann, () => ann.say('c'));
    await village.visit(bob);
    expect([bob.heard, bob.losses, ann.losses]).toEqual([['a', 'b', 'c'], [], []]);
  });

  test('an erased outbox is filled again, and the reader gets no line twice', async () => {
    const { village, ann, bob } = await Village.of('ann-bob');
    await village.visit(ann, () => ann.say('read'));
    await village.visit(bob);
    await village.visit(ann, () => ann.say('unread'));
    await village.visit(ann, undefined, { ...OTHER_APP, node: { outbox: false } });
    ann.update();
    await village.visits(ann, bob, ann, bob);
    expect(bob.heard).toEqual(['read', 'unread']);
  });

  test('a line that a refused invite takes back is unconfirmed until the friend is admitted', async () => {
    const { village, ann, bob } = await Village.of('');
    let link = '';
    await village.visit(ann, async () => ann.node.pals.uninvite((link = await ann.node.pals.invite())));
    bob.update();
    await village.come(bob);
    await village.until(bob.node.pals.meet(ann.id));
    bob.node.pals.redeem(link, { wait: true }).catch(() => undefined);
    await village.pass(3_000);
    await village.until(bob.say('hello'));
    await village.pass(3_000);
    const before = bob.app.status.unconfirmed;
    await village.visit(ann);
    await village.pass(3_000);
    expect([before, bob.app.status.unconfirmed]).toEqual([0, 1]);
    await village.leave(bob);
    await village.visit(ann, () => ann.node.pals.meet(bob.id));
    expect((await village.visit(bob)).unconfirmed).toBe(0);
    await village.visit(ann);
    expect(ann.heard).toEqual(['hello']);
  });

  test('the writer is told of the lines that were taken back after they had left the log', async () => {
    const { village, ann, bob } = await Village.of('ann-bob');
    await village.updateRelay();
    ann.update(SMALL_LOG);
    await village.visit(ann, () => overflow(village, ann));
    await village.visit(ann, blockAndUnblock(village, ann, bob), OTHER_APP);
    await village.visits(ann, bob);
    expect(bob.heard.length).toBeLessThan(100);
    expect(countOf(ann.losses, 'stranded unacknowledged')).toBe(100 - bob.heard.length);
  });

  const ENDS = {
    'a block': (ann: Villager, bob: Villager) => ann.node.pals.block(bob.id),
    '`part`': (ann: Villager, bob: Villager) => ann.node.pals.part(bob.id),
    'a narrower `tell`': (ann: Villager) => ann.app.configure({ tell: { label: 'close' } }),
  };

  test.each(Object.entries(ENDS))('%s counts each line once, also those that only the outbox had', async (_, end) => {
    const { village, ann, bob } = await Village.of('ann-bob');
    await village.updateRelay();
    ann.update(SMALL_LOG);
    await village.visit(ann, () => overflow(village, ann));
    await village.visit(ann, () => end(ann, bob));
    await village.visit(ann);
    expect(countOf(ann.losses, 'stranded')).toBe(100);
  });

  test('a block while the app is closed counts the dropped lines, except those that a link has brought', async () => {
    const { village, ann, bob } = await Village.of('ann-bob');
    await village.updateRelay();
    ann.update(SMALL_LOG);
    await village.come(bob);
    await village.visit(ann, () => ann.say('arrived'));
    await village.leave(bob);
    await village.visit(ann, () => ann.say(large('photo', 65_000), 'after'));
    await village.visit(ann, () => overflow(village, ann), OTHER_APP);
    await village.visit(ann, () => ann.node.pals.block(bob.id), OTHER_APP);
    ann.events.length = 0;
    await village.visits(ann, ann);
    expect([bob.heard, ann.losses]).toEqual([['arrived'], ['stranded blocked 2']]);
  });

  test('a friend who answers late is told of the lines that the log has dropped', async () => {
    const { village, ann, bob } = await Village.of('ann-cat');
    await village.updateRelay();
    ann.update(SMALL_LOG);
    await village.visit(ann, () => ann.node.pals.meet(bob.id).then(() => overflow(village, ann)));
    await village.visit(bob, () => bob.node.pals.meet(ann.id));
    await village.visits(ann, bob, ann, bob);
    expect(bob.heard.length).toBeLessThan(100);
    expect(countOf(bob.losses, 'missed')).toBe(100 - bob.heard.length);
  });

  test('a new outbox tells a friend of the lines that the log has dropped before', async () => {
    const { village, ann, bob } = await Village.of('');
    const before = { node: { ...SMALL_LOG.node, outbox: false } };
    for (const one of [ann, bob]) await village.come(one, before);
    await village.until(ann.node.pals.invite().then((link) => bob.node.pals.redeem(link)));
    await village.leave(bob);
    await village.until(overflow(village, ann));
    await village.leave(ann);
    await village.updateRelay();
    ann.update(SMALL_LOG);
    await village.visits(ann, bob, ann, bob);
    expect(bob.heard.length).toBeLessThan(100);
    expect(countOf(bob.losses, 'missed')).toBe(100 - bob.heard.length);
  });

  test('a new outbox takes a backlog of any age', async () => {
    const { village, ann, bob } = await Village.of('');
    for (const one of [ann, bob]) await village.come(one, { node: { outbox: false } });
    await village.until(ann.node.pals.invite().then((link) => bob.node.pals.redeem(link)));
    await village.leave(bob);
    await village.until(ann.say('old'));
    await village.leave(ann);
    await village.skipDays(35);
    ann.update();
    await village.visits(ann, bob, ann, bob);
    expect(bob.heard).toEqual(['old']);
  });
});

describe('a failed write', () => {
  /** Fails each write of one visit in turn, until a visit has fewer. @returns what `judge` makes of each history */
  async function sweep<Scene extends { village: Village; subject: Villager }, Result>(
    setUp: () => Promise<Scene>,
    judge: (scene: Scene & { status: GossipStatus }) => Promise<Result> | Result,
  ): Promise<readonly Result[]> {
    const results: Result[] = [];
    for (let number = 1; ; number += 1) {
      const scene = await setUp();
      const { village, subject } = scene;
      let left = number;
      subject.update();
      await village.stopRelay();
      await village.come(subject);
      subject.disk.beforeWrite = () => {
        if ((left -= 1) === 0) throw new Error('No space left on device');
      };
      await village.startRelay();
      await village.pass(40_000);
      subject.disk.beforeWrite = undefined;
      const { status } = subject.app;
      await village.leave(subject);
      if (left > 0) return results;
      results.push(await judge({ ...scene, status }));
    }
  }

  test('loses no gesture', async () => {
    const setUp = async () => {
      const { village, ann, bob } = await Village.of('');
      await village.visit(bob, () => bob.node.pals.meet(ann.id));
      return { village, subject: ann };
    };
    const leeches = await sweep(setUp, async ({ village, subject }) => {
      await village.come(subject);
      return subject.node.pals.leeches().length;
    });
    expect(new Set(leeches)).toEqual(new Set([1]));
  });

  test.each(['gesture', 'device list'])('of a %s lets no line overtake the removal of its device', async (kind) => {
    const { village, person, ann, bob } = await Village.of('ann-bob');
    const phone = person('phone');
    for (const one of [ann, bob, phone]) one.update();
    await village.visit(bob, async () => (phone.program = { node: { backup: await bob.node.me.backup() } }));
    await village.visit(bob, () => bob.say('from the thief'));
    await village.visit(phone, () => phone.node.me.remove(bob.id));
    const failure = new Failure(ann);
    const { poked } = Host.prototype;
    jest.spyOn(Host.prototype, 'poked').mockImplementation(function (this: Host, ...given) {
      if (given[1] === phone.id && (given[2] === GESTURE) === (kind === 'gesture')) failure.arm();
      poked.apply(this, given);
    });
    await village.come(ann);
    await village.pass(10_000);
    expect([failure.count, ann.heard, ann.losses]).toEqual([1, [], ['missed device-removed 1']]);
  });

  async function offered() {
    const scene = await Village.of('ann-bob');
    const { village, ann, bob } = scene;
    for (const one of [ann, bob]) one.program = { hasItems: true };
    await village.visit(ann, () => ann.app.publish('offer', { id: 'drill', what: 'drill' }));
    return { ...scene, ask: () => bob.app.reply(bob.app.items('offer')[0]!.address, 'answer', 'Friday?') };
  }

  test('leaves no reply waiting that the relay has', async () => {
    const setUp = async () => {
      const { village, bob, ask } = await offered();
      await village.visit(bob);
      await village.stopRelay();
      await village.visit(bob, ask);
      await village.startRelay();
      return { village, subject: bob };
    };
    const counts = await sweep(setUp, ({ status }) => status.unconfirmed);
    expect(new Set(counts)).toEqual(new Set([0]));
  });
});

describe('`onWatch`', () => {
  async function club() {
    const scene = await Village.of('ann-bob ann-cat');
    const members = new Set([scene.cat.id]);
    scene.ann.program = { onWatch: (peer, answer) => (members.has(peer) ? answer('history') : refuse('members only')) };
    return { ...scene, members };
  }

  test('keeps out a friend whom it has refused before an update, until it approves', async () => {
    const { village, ann, bob, cat, members } = await club();
    await village.visit(ann);
    ann.update();
    await village.visit(ann, () => ann.say('a'));
    await village.visits(bob, cat);
    expect([bob.heard, cat.heard]).toEqual([[], ['history', 'a']]);
    await village.visit(ann, async () => {
      await ann.say('b');
      await village.pass(1_000);
      members.add(bob.id);
      await village.pass(16_000);
      await village.stopRelay();
    });
    await village.startRelay();
    await village.visit(bob);
    expect([bob.heard, bob.losses]).toEqual([['history', 'a', 'b'], []]);
  });

  test('is asked again as the node closes', async () => {
    const { village, ann, bob, members } = await club();
    ann.update();
    await village.come(ann);
    await village.until(ann.say('a'));
    members.add(bob.id);
    await village.leave(ann);
    await village.visit(bob);
    expect(bob.heard).toEqual(['history', 'a']);
  });

  test('ends its consent by a refusal on a link', async () => {
    const { village, ann, cat, members } = await club();
    ann.update();
    await village.visits(ann, cat);
    members.clear();
    await village.come(ann);
    await village.visit(cat, () => ann.say('for members'));
    await village.leave(ann);
    await village.visit(cat);
    expect(cat.heard).toEqual(['history']);
  });

  test('runs again after it has thrown, and the status waits for that', async () => {
    const { village, ann, bob } = await Village.of('ann-bob');
    let calls = 0;
    ann.update({
      onWatch(_peer, answer) {
        if ((calls += 1) === 1) throw new Error('The database is busy');
        return answer('history');
      },
    });
    await village.come(ann);
    expect(ann.app.status.isSyncing).toBe(true);
    await village.until(ann.say('a').then(() => next(ann.app.status$, mayClose)));
    await village.leave(ann);
    await village.visit(bob);
    expect([calls, bob.heard]).toEqual([2, ['history', 'a']]);
  });
});

describe('an agent that is slow to give first answers', () => {
  /** Ann's `onWatch` is due for Bob, behind a handler that hangs at Cat's line. */
  async function hanging() {
    const scene = await Village.of('ann-bob ann-cat');
    const { village, ann, bob, cat } = scene;
    let open = (): void => undefined;
    const database = new Promise<void>((resolve) => (open = resolve));
    let isMember = false;
    ann.update({
      onWatch: (peer, answer) => (peer !== bob.id || isMember ? answer('history', 'own') : refuse('not yet')),
    });
    await village.visit(ann, () => ann.say('first'));
    await village.visit(cat, () => cat.say('hangs'));
    await village.come(ann, { handle: () => database });
    isMember = true;
    await village.pass(16_000);
    return { ...scene, open };
  }

  test('holds up no upload of another app, and its own lines still follow its first answers', async () => {
    const { village, ann, bob, open } = await hanging();
    const slow = ann.app;
    const other = await village.until(ann.run({ ...OTHER_APP, onWatch: () => [] }));
    await village.until(ann.say('other'));
    await village.pass(6_000);
    expect([mayClose(other.status), mayClose(slow.status)]).toEqual([true, false]);
    open();
    await village.until(next(slow.status$, mayClose));
    await village.leave(ann);
    await village.visit(bob, undefined, OTHER_APP);
    await village.visit(bob);
    expect(bob.heard).toEqual(['other', 'history', 'first']);
  });

  test('is asked once for each friend, however long it takes', async () => {
    const { village, ann, bob, cat } = await Village.of('ann-bob ann-cat');
    let calls = 0;
    ann.update({
      onWatch(_peer, answer) {
        calls += 1;
        return new Promise<Effect>((resolve) => village.clock.after(5_000, () => resolve(answer('history'))));
      },
    });
    await village.visit(ann, () => next(ann.app.status$, mayClose));
    await village.visits(bob, cat);
    expect([calls, bob.heard, cat.heard]).toEqual([2, ['history'], ['history']]);
  });

  test('is asked again about a friend who was barred while it answered', async () => {
    const { village, ann, bob } = await Village.of('ann-bob');
    let history = 'before the block';
    ann.update({
      onWatch(_peer, answer) {
        const effect = answer(history);
        return new Promise<Effect>((resolve) => village.clock.after(20_000, () => resolve(effect)));
      },
    });
    await village.come(ann);
    await village.pass(3_000);
    await village.until(ann.node.pals.block(bob.id));
    await village.pass(3_000);
    history = 'after the block';
    await village.until(ann.node.pals.unblock(bob.id));
    await village.until(next(ann.app.status$, mayClose));
    await village.leave(ann);
    await village.visit(bob);
    expect(bob.heard).toEqual(['after the block']);
  });

  test('is awaited by a node that closes', async () => {
    const { village, ann, bob } = await Village.of('ann-bob');
    let isMember = false;
    const later = () => new Promise<void>((resolve) => village.clock.after(4_000, resolve));
    ann.update({
      node: { limits: { closeTimeoutMs: 10_000 } },
      onWatch: (_peer, answer) => (isMember ? later().then(() => answer('history')) : refuse('not yet')),
    });
    await village.come(ann);
    await village.until(ann.say('first'));
    isMember = true;
    await village.leave(ann);
    await village.visit(bob);
    expect(bob.heard).toEqual(['history', 'first']);
  });
});

describe('a closed app', () => {
  test('adds no envelope for a friend who is blocked during its upload', async () => {
    const { village, ann, bob } = await Village.of('ann-bob');
    ann.update();
    await village.come(ann);
    village.network.memory.stall('relay');
    await village.until(ann.say(large('photo')));
    await village.pass(1_000);
    await village.until(ann.app.close().then(() => ann.node.pals.block(bob.id)));
    village.network.memory.unstall('relay');
    await village.pass(5_000);
    await village.leave(ann);
    await village.visit(bob);
    expect(bob.heard).toEqual([]);
  });

  test('says that a line has not left, also if earlier ones have, and sends it at its next start', async () => {
    const { village, ann, bob } = await Village.of('ann-bob');
    ann.update();
    await village.come(ann);
    await village.until(ann.say('a')).then(() => village.pass(3_000));
    await village.until(village.pass(0).then(() => ann.say('b').then(() => ann.app.close())));
    await village.leave(ann);
    expect(ann.losses).toEqual(['stranded closed-unheard 1']);
    await village.visits(ann, bob);
    expect(bob.heard).toEqual(['a', 'b']);
  });
});

describe('reading', () => {
  test.each([true, false])('waits for a slow handler, and holds up no other app (target: %s)', async (isTarget) => {
    const { village, ann, bob } = await Village.of('ann-bob');
    await village.updateRelay();
    ann.update({ isTarget });
    // More than a log keeps in RAM.
    await village.visit(ann, () => overflow(village, ann, 220));
    await village.visit(ann, () => ann.say('other'), OTHER_APP);
    let open = (): void => undefined;
    const database = new Promise<void>((resolve) => (open = resolve));
    bob.update({ ...SMALL_LOG, isTarget, sharing: { hops: 0 } });
    await village.come(bob, { handle: () => database });
    const slow = bob.app;
    const other = await village.until(bob.run(OTHER_APP));
    await village.pass(5_000);
    expect([bob.heard, mayClose(other.status), mayClose(slow.status)]).toEqual([['other'], true, false]);
    open();
    await village.until(next(slow.status$, mayClose));
    expect([bob.heard.slice(1), bob.losses]).toEqual([lines(220), []]);
  });

  test('is covered by the status until the outbox has a line whose reach has grown', async () => {
    const { village, person, ann, bob, cat } = await Village.of('ann-bob bob-cat ann-cat');
    const dan = person('dan');
    await village.invite(cat, dan);
    await village.visits(cat, dan, cat);
    for (const one of [ann, bob, cat]) one.program = { sharing: { hops: 2 } };
    await village.visit(cat, () => cat.node.pals.meet(bob.id, ['close']));
    await village.visit(cat, () => cat.app.configure({ hear: { label: 'close' } }));
    await village.visit(ann, () => ann.say('far'));
    await village.visit(bob);
    cat.update();
    await village.come(cat);
    const envelopes = (): number => cat.node.metrics().outbox?.envelopes ?? 0;
    const before = envelopes();
    const closing = async (): Promise<number> => {
      await cat.app.configure({ hear: 'mutuals' });
      await next(cat.app.status$, (status) => !mayClose(status));
      return new Promise((resolve) => cat.app.status$.subscribe((status) => mayClose(status) && resolve(envelopes())));
    };
    // The answer comes between two attempts at a round, so that the round ends ahead of the longer reach.
    village.network.memory.stall('relay');
    const atClose = closing();
    for (let step = 0; step < 8; step += 1) await village.step(20);
    village.network.memory.unstall('relay');
    // Finer steps than those of `until`, which would pass both pauses at once.
    for (let step = 0; step < 40; step += 1) await village.step(20);
    expect(await village.until(atClose)).toBe(before + 1);
  });
});

describe('a large message that the relay lacks', () => {
  /** The relay had no room for Ann's second photo, and Bob has read up to it. */
  async function heldUp() {
    const scene = await Village.of('ann-bob', 65_536);
    const { village, ann, bob } = scene;
    await village.visit(ann, async () => {
      for (const text of [large('p'), large('q'), 'a', 'b']) await ann.say(text).then(() => village.pass(2_000));
    });
    bob.update();
    await village.visit(bob);
    return scene;
  }

  test("shows in the reader's status and explanation until it comes", async () => {
    const { village, ann, bob } = await heldUp();
    await village.come(bob);
    expect([bob.heard, bob.app.status]).toEqual([
      ['p'],
      { connection: expect.any(String), online: [], unconfirmed: 0, heldUp: 3 },
    ]);
    expect(await village.until(bob.app.explain())).toMatch(/relay lacks a large message from .*wait: 3/);
    await village.leave(bob);
    await village.startRelay();
    await village.visit(ann);
    expect((await village.visit(bob)).heldUp).toBeUndefined();
    expect([bob.heard, bob.losses]).toEqual([['p', 'q', 'a', 'b'], []]);
  });

  test('is counted by an unblock, with the lines that it holds up', async () => {
    const { village, ann, bob } = await heldUp();
    await village.visit(bob, blockAndUnblock(village, bob, ann));
    expect(bob.losses).toEqual(['missed unblocked 3']);
  });

  test('holds up nothing once its writer has erased the outbox', async () => {
    const { village, ann, bob } = await heldUp();
    await village.visit(ann, undefined, { node: { outbox: false } });
    await village.visit(bob);
    expect([bob.heard, bob.losses]).toEqual([['p', 'a', 'b'], ['missed overtaken 1']]);
  });

  /** Another app pushes Ann's photo out of her journal, and the relay then loses it. */
  async function lost() {
    const scene = await Village.of('ann-bob ann-cat');
    const { village, ann } = scene;
    await village.updateRelay();
    ann.update(SMALL_LOG);
    await village.visit(ann, () => ann.say(large('photo', 65_000), 'after'));
    await village.visit(ann, () => overflow(village, ann), OTHER_APP);
    await village.wipeRelay();
    await village.visit(ann);
    return scene;
  }

  test('holds up nothing once its writer has lost it too, for a reader of either release', async () => {
    const { village, bob, cat } = await lost();
    bob.update();
    await village.visits(bob, cat);
    for (const { heard, losses } of [bob, cat]) expect([heard, losses]).toEqual([['after'], ['missed not-at-relay 1']]);
  });

  test('is given up once a forwarder who has lost it too has read the request for it', async () => {
    const { village, ann, bob, cat } = await Village.of('ann-bob bob-cat');
    for (const one of [ann, bob, cat]) one.program = { sharing: { hops: 2 } };
    await village.updateRelay();
    bob.update(SMALL_LOG);
    for (const one of [ann, cat]) one.update();
    await village.visit(ann, () => ann.say(large('photo', 65_000), 'after'));
    await village.visit(bob);
    await village.visit(bob, () => overflow(village, bob), OTHER_APP);
    await village.wipeRelay();
    await village.visits(bob, cat);
    expect(cat.heard).toEqual([]);
    await village.visits(bob, cat);
    expect([cat.heard, cat.losses]).toEqual([['after'], ['missed not-at-relay 1']]);
  });
});
