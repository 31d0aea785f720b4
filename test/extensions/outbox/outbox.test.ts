/** Whole nodes with `outbox: true`, of which no two are online together unless a test says so. */
import { describe, expect, test } from '@jest/globals';
import { defineMarks, withGossip, type GossipStatus, type HearsayNode } from '../../../src/index.ts';
import { createNode as createCoreNode } from '../../../src/gossip.ts';
import { checkNodeOptions } from '../../../src/full/check-node-options.ts';
import { HOLD_MS } from '../../../src/extensions/outbox/core/read-position.ts';
import { MAX_GREETING_BYTES } from '../../../src/extensions/outbox/writing/greeting.ts';
import { runList } from '../../node/status/lists.ts';
import { befriend, next } from '../../support/nodes.ts';
import { DAY_MS, named, Town, Visitor } from './visitors.ts';

const PHOTO = 'x'.repeat(20_000);
const storedAt = ({ gauges }: Town) => ({ bytes: gauges().bytes, stores: gauges().stores });

describe('delivery', () => {
  test('small and large lines travel two hops and no further, each once', async () => {
    const town = await new Town().startRelay();
    const [ann, bob, cat, dan] = await town.line(['ann', 'bob', 'cat', 'dan']);
    await town.visit(ann, () => ['hello', PHOTO].forEach((text) => ann.chat.say(text)));
    const { bytes } = storedAt(town);
    for (const one of [bob, cat, dan, bob, cat]) await town.visit(one);
    expect([bob.got, cat.got, dan.got]).toEqual([['hello', PHOTO], ['hello', PHOTO], []]);
    expect(storedAt(town).bytes - bytes).toBeLessThan(PHOTO.length / 2);
  });

  test('a barred friend does not get what it has not read, and reports no loss', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    await town.visit(ann, () => ann.chat.say('regretted'));
    await town.visit(ann, () => ann.app.configure({ tell: { label: 'close' } }));
    await town.visit(ann, () => ann.app.configure({ tell: 'mutuals' }).then(() => ann.chat.say('later')));
    await town.visit(bob);
    expect([bob.got, named(bob, 'missed')]).toEqual([['later'], []]);
  });

  test('a reader who was away too long is told so', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    await town.visit(ann, () => ann.chat.say('old'));
    await town.skipDays(370);
    await town.visit(ann);
    await town.skipDays(33);
    for (const one of [ann, bob]) await town.visit(one);
    expect([bob.got, named(bob, 'missed')]).toMatchObject([[], [{ peer: ann.id, count: 1 }]]);
  });

  test('`missed` counts the messages that the reader has lost, and not their envelopes', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    const burst = (...texts: string[]) => town.visit(ann, () => texts.forEach((text) => ann.chat.say(text)));
    await burst('a', 'b');
    await town.visit(bob);
    await burst('c', 'd', 'e');
    await burst('f', 'g');
    await town.skipDays(390);
    await burst('h', 'i');
    await town.skipDays(13);
    for (const one of [ann, bob]) await town.visit(one);
    expect([bob.got.join(''), named(bob, 'missed'), named(ann, 'outbox-trimmed')]).toMatchObject([
      'abhi',
      [{ count: 5 }],
      [],
    ]);
  });

  test('a peer learns that it was added by id, and gets the name once it has added back', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = [new Visitor('ann'), new Visitor('bob')];
    await town.visit(ann, () => ann.node.pals.meet(bob.id));
    await town.visit(bob, () => bob.node.pals.meet(bob.node.pals.leeches()[0]!));
    await town.visit(ann);
    await town.come(bob);
    expect(bob.node.pals.people()).toMatchObject([{ id: ann.id, name: 'visitor', isMutual: true }]);
  });

  test('an unblock skips no later line, even if `hear` leaves the writer out at that time', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    await town.visit(bob, () =>
      bob.node.pals.block(ann.id).then(() => bob.app.configure({ hear: { label: 'close' } })),
    );
    await town.visit(ann, () => ann.chat.say('during'));
    await town.visit(bob, () => bob.node.pals.unblock(ann.id));
    await town.visit(ann, () => ann.chat.say('after'));
    await town.visit(bob, () => bob.app.configure({ hear: 'mutuals' }));
    expect(bob.got).toEqual(['after']);
  });

  test("after an unblock, an object gets that person's calls through a friend's outbox", async () => {
    const town = await new Town().startRelay();
    const [ann, bob, cat] = await town.line(['ann', 'bob', 'cat']);
    const visit = async (one: Visitor, text?: string) => {
      await town.come(one);
      const { app, list } = await town.until(runList(one.node, undefined, { hops: 2 }));
      if (text !== undefined) await town.until(app.call.add(text));
      await town.pass(10_000);
      await town.leave(one);
      return list.items.length;
    };
    await town.visit(cat, () => cat.node.pals.block(ann.id));
    expect([await visit(ann, 'tea'), await visit(bob), await visit(cat)]).toEqual([1, 1, 0]);
    await town.visit(cat, () => cat.node.pals.unblock(ann.id));
    expect([await visit(cat), await visit(bob), await visit(cat)]).toEqual([0, 1, 1]);
  });

  test('a line that comes by a second way after the seen-set’s usual age is no repeat', async () => {
    const town = await new Town().startRelay();
    const [ann, bob, cat] = await town.line(['ann', 'bob', 'cat']);
    await town.visit(ann, () => ann.node.pals.meet(cat.id));
    await town.visit(cat, () => cat.node.pals.meet(ann.id));
    await town.visit(ann, () => ann.chat.say('once'));
    await town.visit(cat);
    await town.skipDays(25);
    for (const one of [cat, bob, cat]) await town.visit(one);
    expect([bob.got, cat.got]).toEqual([['once'], ['once']]);
  });

  test('a full outbox holds up no link, and catches up in order once there is room', async () => {
    const town = await new Town().startRelay(65_536);
    const [ann, bob, cat] = await town.line(['bob', 'ann', 'cat']).then(([b, a, c]) => [a, b, c] as const);
    await town.come(ann);
    for (const text of [`${PHOTO}1`, `${PHOTO}2`, 'small']) await town.say(ann, text);
    expect(ann.app.status).toMatchObject({ isKeeperFull: true, unconfirmed: 1 });
    await town.visit(cat);
    await town.leave(ann);
    await town.visit(bob);
    expect([bob.got.map(({ length }) => length), cat.got.length]).toEqual([[20_001], 3]);
    await town.until(town.relay.close());
    await town.startRelay();
    for (const one of [ann, bob]) await town.visit(one);
    expect([bob.got, named(bob, 'missed')]).toEqual([[`${PHOTO}1`, `${PHOTO}2`, 'small'], []]);
  });

  test('a friend who is blocked while a message waits for room does not get it afterwards', async () => {
    const town = await new Town().startRelay(65_536);
    const [bob, ann, cat] = await town.line(['bob', 'ann', 'cat']);
    await town.come(ann);
    for (const text of [`${PHOTO}1`, `${PHOTO}2`]) await town.say(ann, text);
    await town.leave(ann);
    await town.visit(bob);
    await town.visit(ann, () => ann.node.pals.block(bob.id));
    await town.startRelay();
    for (const one of [ann, bob, cat]) await town.visit(one);
    expect([bob.got.length, cat.got.length]).toEqual([1, 2]);
  });

  test('introductions to a peer who takes them and never answers back off', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = [new Visitor('ann'), new Visitor('bob')];
    await town.visit(ann, () => ann.node.pals.meet(bob.id));
    const posts = async (): Promise<boolean> => {
      await town.visit(bob);
      const { bytes } = town.gauges();
      await town.visit(ann);
      return town.gauges().bytes > bytes;
    };
    const atOnce = [await posts(), await posts(), await posts()];
    await town.skipDays(1);
    expect([...atOnce, await posts(), await posts()]).toEqual([true, false, false, true, false]);
  });

  test('a body that the relay lacks holds up later lines for an hour, and then the reader is told', async () => {
    const town = await new Town().startRelay(65_536);
    const [ann, bob] = await town.line(['ann', 'bob']);
    await town.come(ann);
    for (const text of [`${PHOTO}1`, `${PHOTO}2`, 'small', 'last']) await town.say(ann, text);
    await town.leave(ann);
    await town.visit(bob);
    await town.skipDays((HOLD_MS - 60_000) / DAY_MS);
    await town.come(bob);
    expect([bob.got.length, named(bob, 'missed')]).toEqual([1, []]);
    await town.pass(60_000);
    expect([bob.got.slice(1), named(bob, 'missed')]).toMatchObject([['small', 'last'], [{ peer: ann.id, count: 1 }]]);
    await town.leave(bob);
    for (const one of [ann, bob]) await town.visit(one);
    expect(bob.got.slice(3)).toEqual([`${PHOTO}2`]);
  });
});

describe('a new friend of a store', () => {
  type Running = Awaited<ReturnType<typeof runList>>;

  /** Ann has the entries, and each friend has visited since she added it. @param bytes of each entry */
  async function metAfter(count: number, bytes: number, names = ['bob']) {
    const town = await new Town().startRelay();
    const [ann, friends] = [new Visitor('ann'), names.map((name) => new Visitor(name))];
    const visit = async (one: Visitor, work?: (list: Running) => unknown) => {
      await town.come(one);
      const list = await town.until(runList(one.node));
      await town.until(Promise.resolve(work?.(list)));
      await town.pass(60_000);
      const { status } = list.app;
      await town.leave(one);
      return { status, length: list.list.items.length };
    };
    await visit(ann, async ({ app }) => {
      for (let made = 0; made < count; made += 1) await app.call.add(`${made}`.padEnd(bytes, '.'));
      for (const { id } of friends) await ann.node.pals.meet(id);
    });
    for (const friend of friends) await visit(friend, () => friend.node.pals.meet(ann.id));
    return { town, ann, friends, bob: friends[0]!, visit };
  }

  test('gets its long log, also if another friend has used up the round', async () => {
    const { ann, friends, visit } = await metAfter(600, 2_000, ['bob', 'cat']);
    await visit(ann);
    for (const friend of friends) {
      const { status, length } = await visit(friend);
      expect([length, status.needsMeeting]).toEqual([600, undefined]);
    }
  });

  test('gets nothing of a log whose upload `hops: 0` has interrupted, and all of it afterwards', async () => {
    const { town, ann, bob, visit } = await metAfter(100, 50_000);
    await visit(ann, async ({ app }) => {
      while (storedAt(town).bytes < 100_000) await new Promise(setImmediate);
      await app.configure({ hops: 0 });
    });
    expect((await visit(bob)).length).toBe(0);
    await visit(ann, ({ app }) => app.configure({ hops: 1 }));
    expect((await visit(bob)).length).toBe(100);
  });

  test('gets no second copy through the relay of a log that a link has brought', async () => {
    const { town, ann } = await metAfter(5, 20_000, []);
    const bob = new Visitor('bob');
    for (const one of [ann, bob]) await town.come(one);
    await town.main.stop();
    const [, { list }] = await town.until(Promise.all([runList(ann.node), runList(bob.node)]));
    await town.until(befriend(ann.node, bob.node));
    await town.pass(5_000);
    await (await town.startRelay()).pass(60_000);
    await town.leave(bob);
    await town.pass(60_000);
    expect(list.items).toHaveLength(5);
    expect(storedAt(town).bytes).toBeLessThan(50_000);
  });

  test('asks for the log again after a gap, and so gets a call that has expired at the relay', async () => {
    const { town, ann, bob, visit } = await metAfter(1, 10);
    for (const one of [ann, bob]) await visit(one);
    await visit(ann, ({ app }) => app.call.add('expires'));
    await town.skipDays(370);
    await visit(ann);
    await town.skipDays(33);
    await visit(ann);
    expect((await visit(bob)).length).toBe(1);
    await visit(ann);
    expect((await visit(bob)).length).toBe(2);
  });

  test('is told that a longer log needs a meeting', async () => {
    const { ann, bob, visit } = await metAfter(Math.ceil(MAX_GREETING_BYTES / 60_000) + 5, 60_000);
    await visit(ann);
    expect((await visit(bob)).status).toMatchObject({ needsMeeting: true, isCaughtUp: false });
  });
});

describe('an invite', () => {
  async function invited() {
    const town = await new Town().startRelay();
    const [ann, bob] = [new Visitor('ann'), new Visitor('bob')];
    let link = '';
    await town.visit(ann, async () => (link = await ann.node.pals.invite({ ttlMs: DAY_MS })));
    const redeem = (guest: Visitor) =>
      town.visit(guest, () => void guest.node.pals.redeem(link, { wait: true }).catch(() => undefined));
    await redeem(bob);
    return { town, ann, bob, redeem };
  }
  const friendsOf = ({ pals }: HearsayNode) => [pals.targets(), pals.mutuals(), pals.waiting()];

  test('that the inviter has accepted counts, even if the guest returns after its expiry', async () => {
    const { town, ann, bob } = await invited();
    await town.visit(ann, () => ann.chat.say('welcome'));
    await town.skipDays(2);
    await town.come(bob);
    expect([...friendsOf(bob.node), bob.got]).toEqual([[ann.id], [ann.id], [], ['welcome']]);
  });

  test("brings the guest's first line to the inviter's next visit", async () => {
    const { town, ann, bob } = await invited();
    await town.visit(bob, () => bob.chat.say('hi'));
    await town.visit(ann);
    expect(ann.got).toEqual(['hi']);
  });

  test('brings the line that follows `redeem` at once, and none from before it', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = [new Visitor('ann'), new Visitor('bob')];
    let link = '';
    await town.visit(ann, async () => (link = await ann.node.pals.invite()));
    await town.visit(bob, () => {
      bob.chat.say('before');
      bob.node.pals.redeem(link, { wait: true }).catch(() => undefined);
      bob.chat.say('after');
    });
    for (const one of [ann, bob, ann]) await town.visit(one);
    expect(ann.got).toEqual(['after']);
  });

  test('brings a line that the guest has written while the relay was away', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = [new Visitor('ann'), new Visitor('bob')];
    let link = '';
    await town.visit(ann, async () => (link = await ann.node.pals.invite()));
    await town.until(town.relay.close());
    await town.come(bob);
    bob.node.pals.redeem(link, { wait: true }).catch(() => undefined);
    await town.pass(500);
    await town.say(bob, 'hi');
    expect(bob.app.status).toMatchObject({ unconfirmed: 1, isSyncing: true });
    await town.leave(bob);
    await town.startRelay();
    for (const one of [bob, ann]) await town.visit(one);
    expect(ann.got).toEqual(['hi']);
  });

  test('that has expired before the inviter returns is refused, and leaves no pal', async () => {
    const { town, ann, bob } = await invited();
    await town.skipDays(2);
    await town.visit(ann, () => expect(friendsOf(ann.node)[0]).toEqual([]));
    await town.come(bob);
    expect(friendsOf(bob.node)).toEqual([[], [], []]);
    expect(named(bob, 'invite-failed')).toMatchObject([{ error: { code: 'HEARSAY_INVITE_EXPIRED' } }]);
  });

  test('for one person refuses a second holder', async () => {
    const { town, ann, bob, redeem } = await invited();
    const cat = new Visitor('cat');
    await redeem(cat);
    await town.visit(ann, () => expect(ann.node.pals.targets()).toEqual([bob.id]));
    await town.come(cat);
    expect([friendsOf(cat.node), named(cat, 'invite-failed').length]).toEqual([[[], [], []], 1]);
  });
});

describe('the option', () => {
  test('leaves nothing at the relay while it is off, and then needs no meeting', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob'], {});
    await town.visit(ann, () => ann.chat.say('before'));
    expect(storedAt(town)).toMatchObject({ bytes: 0 });
    for (const one of [ann, bob]) one.options = { outbox: true };
    await town.visit(ann, () => ann.chat.say('after'));
    await town.visit(bob);
    expect(bob.got).toContain('after');
  });

  test('stores nothing for an app with `durable: false`, or for an open topic', async () => {
    const town = await new Town().startRelay();
    const [ann] = await town.line(['ann', 'bob']);
    await town.come(ann);
    const before = storedAt(town);
    const app = await town.until(
      ann.node.run('typing', withGossip({}, { marks: defineMarks({ key: String }), durable: false })),
    );
    const topic = await town.until(ann.node.join({ name: 'weather' }));
    await town.until(Promise.all([app.publish('key', 'a'), topic.gossip(Uint8Array.of(1))]));
    await town.pass(10_000);
    expect(storedAt(town)).toEqual(before);
  });

  test('erases the outbox and its bodies when it is turned off', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    await town.visit(ann, () => ['hello', PHOTO].forEach((text) => ann.chat.say(text)));
    for (const one of [ann, bob]) {
      one.options = {};
      await town.visit(one);
    }
    expect([bob.got, storedAt(town)]).toMatchObject([[], { stores: 0 }]);
  });

  test('is refused by a node of `hearsay/gossip` until it is erased, since a block there would not reach it', async () => {
    const town = await new Town().startRelay();
    const [ann] = await town.line(['ann', 'bob']);
    await town.visit(ann, () => ann.chat.say('hello'));
    const openCore = async (): Promise<void> => {
      const transports = [town.network.memory.transport('ann')];
      await (await createCoreNode({ ...ann.remains, transports })).close();
    };
    await expect(openCore()).rejects.toMatchObject({
      code: 'HEARSAY_NOT_SUPPORTED',
      message: expect.stringMatching(/holds an outbox.*without `outbox`.*from 'hearsay'/),
    });
    ann.options = {};
    await town.visit(ann);
    await openCore();
  });

  test('lifts `seenRetentionMs`, since a copy can outlast it in an outbox', async () => {
    const given = { dir: 'ann', keepers: ['ws://127.0.0.1:1'], limits: { seenRetentionMs: DAY_MS } };
    const checked = await Promise.all([false, true].map((outbox) => checkNodeOptions({ ...given, outbox })));
    expect(checked.map(({ limits }) => limits.seenRetentionMs)).toEqual([DAY_MS, Number.MAX_SAFE_INTEGER]);
  });

  test('needs `keepers`', async () => {
    await expect(new Town().node('ann', undefined, { outbox: true })).rejects.toMatchObject({
      code: 'HEARSAY_BAD_CONFIG',
    });
  });
});

describe('the user can tell', () => {
  const reasonAt = async ({ app }: Visitor, id: string) =>
    (await app.explain(id as never))?.peers.find(({ state }) => state === 'away')?.reason;

  test('that a line is unconfirmed until the relay has it, and that it then waits there', async () => {
    const town = await new Town().startRelay();
    const [ann] = await town.line(['ann', 'bob']);
    await town.until(town.relay.close());
    await town.come(ann);
    const id = await town.say(ann, 'hello');
    expect([ann.app.status, await reasonAt(ann, id)]).toMatchObject([
      { unconfirmed: 1, isKeeperAway: true },
      'keeper-away',
    ]);
    await town.startRelay();
    await town.until(next(ann.app.status$, ({ unconfirmed }) => unconfirmed === 0));
    expect([ann.app.status.isKeeperAway, await reasonAt(ann, id)]).toEqual([undefined, 'at-keeper']);
    expect(ann.node.metrics().outbox).toMatchObject({ keepers: [{ state: 'ready' }], pals: 1, readers: 1 });
  });

  test('that a block has not reached the relay, and that nothing else waits for it', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    await town.come(ann);
    await town.say(ann, 'regretted');
    await town.until(town.relay.close());
    await town.pass(5_000);
    expect(ann.app.status).toEqual({ connection: expect.any(String), online: [], unconfirmed: 0, isKeeperAway: true });
    await town.until(ann.node.pals.block(bob.id));
    await town.pass(5_000);
    expect(ann.app.status.isSyncing).toBe(true);
    await town.startRelay();
    await town.until(next(ann.app.status$, ({ isSyncing }) => isSyncing === undefined));
    await town.visit(bob);
    expect(bob.got).toEqual([]);
  });

  test('not to close from the moment of a send, and until a backlog is handled', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    const mayClose = ({ unconfirmed, isSyncing }: GossipStatus): boolean => unconfirmed === 0 && !isSyncing;
    const shown: boolean[] = [];
    await town.visit(ann, async () => {
      ann.app.status$.subscribe((status) => shown.push(mayClose(status)));
      for (let line = 0; line < 20; line += 1) ann.chat.say(`line ${line}`);
      await Promise.resolve();
      expect(shown).toEqual([true, false]);
      await new Promise<void>((done) => town.clock.after(3_000, done));
      expect(shown.slice(2).indexOf(true)).toBe(shown.length - 3);
    });
    bob.handlingMs = 1_000;
    await town.come(bob);
    await town.until(next(bob.app.status$, mayClose));
    expect(bob.got).toHaveLength(20);
  });

  test('a friend from the relay, which `explain` leaves out', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    await town.come(ann);
    const { peers } = ann.app.explain(await town.say(ann, 'hello'))!;
    expect([ann.node.peers, peers.map(({ peer }) => peer)]).toEqual([[town.relay.id], [bob.id]]);
  });

  test('after a close that a line has not left', async () => {
    const town = await new Town().startRelay();
    const [ann] = await town.line(['ann', 'bob']);
    await town.until(town.relay.close());
    await town.visit(ann, () => ann.chat.say('hello'));
    expect(ann.app.status).toMatchObject({ online: [], unconfirmed: 1 });
  });

  test('that a friend does not read outboxes', async () => {
    const town = await new Town().startRelay();
    const [ann] = await town.line(['ann', 'bob'], {});
    ann.options = { outbox: true };
    await town.come(ann);
    expect(await reasonAt(ann, await town.say(ann, 'hello'))).toBe('no-outbox');
  });

  test('that a friend has turned the option off, and on again', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    const reasons = [];
    for (const outbox of [false, true]) {
      bob.options = { outbox };
      await town.visit(bob);
      await town.come(ann);
      reasons.push(await reasonAt(ann, await town.say(ann, `${outbox}`)), ann.node.metrics().outbox?.readers);
      await town.leave(ann);
    }
    expect(reasons).toEqual(['no-outbox', 0, 'at-keeper', 1]);
  });

  test('once that `pass` has no proxy, and the lines stay out of the outbox', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = await town.line(['ann', 'bob']);
    await town.visit(ann, async () => {
      await ann.app.configure({ pass: true });
      for (let line = 0; line < 20; line += 1) ann.chat.say(`line ${line}`);
      await town.pass(120_000);
    });
    await town.visit(bob);
    expect([bob.got.length, named(ann, 'no-proxy').length]).toEqual([0, 1]);
  });
});
