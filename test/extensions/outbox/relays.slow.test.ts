/** Outboxes at relays that are full, silent, replaced, or known by two URLs. */
import { describe, expect, test } from '@jest/globals';
import { runList } from '../../node/status/lists.ts';
import { newRemains } from '../../support/nodes.ts';
import { named, Relay, Town, Visitor } from './visitors.ts';

const QUOTA_BYTES = 65_536;
const PHOTO = 'x'.repeat(20_000);
const AT_REST = { connection: expect.any(String), online: [], unconfirmed: 0 };
const reasonOf = ({ app }: Visitor, id: string) => app.explain(id)?.peers[0]?.reason;

/** Ann and Bob, who are friends at these relays, and have never had a link. */
async function friendsAt(count: 1 | 2) {
  const town = await new Town().startRelay();
  const spare = await new Relay(town, 'spare').start();
  town.keepers = [town.main.url, spare.url].slice(0, count);
  const [ann, bob] = [new Visitor('ann'), new Visitor('bob')];
  for (const one of [ann, bob]) one.options = { outbox: true, listen: false, direct: false };
  await town.invite(ann, bob);
  let said = 0;
  /** Each line takes about 1,650 bytes at a relay. */
  const sayMany = async (lines: number) => {
    for (const end = said + lines; said < end; said += 1) await town.say(ann, `${said}`.padEnd(850));
  };
  return { town, spare, ann, bob, sayMany };
}

/** Another user leaves photos at the relay, whose store then has no room. */
async function fill(town: Town, relay: Relay, quotaBytes = QUOTA_BYTES): Promise<void> {
  const other = new Visitor('other');
  other.options = { outbox: true, keepers: [relay.url] };
  other.sharing = { tell: 'targets' };
  await town.visit(other, async () => {
    await other.node.pals.meet(new Visitor('absent').id);
    for (let at = 0; at < 60; at += 1) other.chat.say(`${at}${PHOTO}`);
  });
  await relay.start({ maxBytes: 2 ** 20, quotaBytes });
}

describe('a relay that others have filled', () => {
  test.each([3, 34])('erases none of %i confirmed lines, and the new ones wait for room', async (count) => {
    const { town, ann, bob, sayMany } = await friendsAt(1);
    await town.visit(ann, () => sayMany(count));
    await fill(town, town.main);
    await town.come(ann);
    await sayMany(8);
    expect(ann.app.status).toMatchObject({ unconfirmed: 8, isKeeperFull: true });
    expect([named(ann, 'keeper-refused').length, named(ann, 'outbox-trimmed')]).toEqual([1, []]);
    await town.leave(ann);
    await town.startRelay();
    for (const one of [ann, bob]) await town.visit(one);
    expect(bob.got).toHaveLength(count + 8);
  });

  test('takes a line back from a blocked friend while newer ones wait', async () => {
    const { town, ann, bob, sayMany } = await friendsAt(1);
    const cat = new Visitor('cat');
    await town.invite(ann, cat);
    await town.visit(ann, () => sayMany(1));
    await fill(town, town.main);
    await town.visit(ann, () => sayMany(1).then(() => ann.node.pals.block(bob.id)));
    for (const one of [bob, cat]) await town.visit(one);
    expect([bob.got.length, cat.got.length]).toEqual([0, 1]);
  });

  test('lets no waiting line expire without a word to its writer', async () => {
    const { town, ann, sayMany } = await friendsAt(1);
    await fill(town, town.main);
    await town.visit(ann, () => sayMany(2));
    await town.skipDays(403);
    await town.visit(ann);
    expect(named(ann, 'outbox-trimmed')).toMatchObject([{ agent: 'chat', reason: 'age', count: 2 }]);
  });

  test('gets the first answers that it had refused, while their writer stays online', async () => {
    const { town, ann, bob } = await friendsAt(1);
    await fill(town, town.main);
    await town.come(ann);
    const { app, add } = await town.until(runList(ann.node, undefined, { tell: { label: 'list' } }));
    await town.until(add(50).then(() => ann.node.pals.meet(bob.id, ['list'])));
    await town.pass(10_000);
    expect(app.status).toMatchObject({ isKeeperFull: true, isSyncing: true });
    await town.startRelay();
    await town.pass(60_000);
    await town.leave(ann);
    await town.come(bob);
    const { list } = await town.until(runList(bob.node));
    await town.pass(10_000);
    expect(list.items).toHaveLength(50);
  });
});

describe("the user's own quota", () => {
  test('reports at the next start what a close has shed, once', async () => {
    const { town, ann, bob, sayMany } = await friendsAt(1);
    await town.startRelay(QUOTA_BYTES);
    await town.come(ann);
    await sayMany(45);
    const before = named(ann, 'outbox-trimmed').length;
    for (const text of 'abc') ann.chat.say(text.padEnd(900));
    await town.leave(ann);
    for (const one of [bob, ann, ann]) await town.visit(one);
    const count = 48 - before - bob.got.length;
    expect(named(ann, 'outbox-trimmed').slice(before)).toMatchObject([{ agent: 'chat', reason: 'quota', count }]);
  });

  test('sheds the oldest lines, as few as needed, and tells both ends how many', async () => {
    const { town, ann, bob, sayMany } = await friendsAt(1);
    await town.startRelay(QUOTA_BYTES);
    await town.visit(ann, () => sayMany(45));
    expect(ann.node.metrics().outbox!.bytes).toBeGreaterThan(0.85 * QUOTA_BYTES);
    await town.visit(bob);
    const count = 45 - bob.got.length;
    expect(bob.got.map(Number)).toEqual([...Array(45).keys()].slice(count));
    expect(named(ann, 'outbox-trimmed')).toMatchObject(Array(count).fill({ agent: 'chat', reason: 'quota', count: 1 }));
    expect(named(bob, 'missed')).toMatchObject([{ count }]);
  });

  test('at one relay removes nothing from another that is away', async () => {
    const { town, spare, ann, bob, sayMany } = await friendsAt(2);
    await town.startRelay(QUOTA_BYTES);
    await spare.stop();
    await town.visit(ann, () => sayMany(45));
    await spare.start();
    for (const one of [ann, bob]) await town.visit(one);
    expect([bob.got.length, named(ann, 'outbox-trimmed')]).toEqual([45, []]);
  });
});

describe('a second relay', () => {
  test('that is full is named once, and changes nothing in the status', async () => {
    const { town, spare, ann, sayMany } = await friendsAt(2);
    await fill(town, spare);
    await town.come(ann);
    await sayMany(3);
    expect(ann.app.status).toEqual(AT_REST);
    expect(named(ann, 'keeper-refused')).toMatchObject([{ peer: spare.node.id, reason: 'full' }]);
  });

  test('that is silent holds up no photo, and gets it once it answers again', async () => {
    const { town, spare, ann, bob } = await friendsAt(2);
    await town.come(ann);
    town.network.memory.stall(spare.host);
    await town.say(ann, PHOTO.repeat(2));
    await town.pass(3_000);
    expect(ann.app.status).toEqual(AT_REST);
    town.network.memory.unstall(spare.host);
    await town.pass(30_000);
    await town.leave(ann);
    await town.main.stop();
    await town.visit(bob);
    expect(bob.got).toEqual([PHOTO.repeat(2)]);
  });

  test('that is silent keeps the status open if a friend reads only there', async () => {
    const { town, spare, ann, bob } = await friendsAt(2);
    bob.options = { ...bob.options, keepers: [spare.url] };
    await town.visit(bob);
    await town.come(ann);
    town.network.memory.stall(spare.host);
    const id = await town.say(ann, 'hello');
    await town.pass(3_000);
    expect([ann.app.status, reasonOf(ann, id)]).toEqual([{ ...AT_REST, isSyncing: true }, 'keeper-away']);
    town.network.memory.unstall(spare.host);
    await town.pass(30_000);
    expect([ann.app.status, reasonOf(ann, id)]).toEqual([AT_REST, 'at-keeper']);
  });

  test('that has missed an expiry gets only that change, and is not asked for the bodies that it has', async () => {
    const { town, spare, ann, sayMany } = await friendsAt(2);
    await town.visit(ann, () => sayMany(1));
    await town.skipDays(20);
    await town.visit(ann, async () => {
      for (let at = 0; at < 100; at += 1) ann.chat.say(`${at}`.padEnd(1_100));
      await sayMany(10);
    });
    await town.skipDays(11);
    await spare.stop();
    await town.visit(ann);
    await spare.start();
    await town.come(ann);
    await town.pass(10_000);
    expect(ann.node.metrics().sentBytes).toBeLessThan(6_000);
  });

  test('that is the first one under another URL shares its session', async () => {
    const { town, ann, sayMany } = await friendsAt(1);
    town.keepers = [town.main.url, 'memory://new-domain'];
    await town.main.start({ listen: town.keepers });
    await town.come(ann);
    await sayMany(2);
    const shown: unknown[] = [];
    ann.app.status$.subscribe((status) => shown.push(status));
    await town.pass(10_000);
    expect([shown, ann.node.metrics().outbox?.keepers.map(({ state }) => state)]).toEqual([
      [AT_REST],
      ['ready', 'ready'],
    ]);
  });
});

describe('friends who have never met', () => {
  test.each([
    ['at their relay', {}],
    ['after its move to a new domain', { listen: 'memory://new-domain' }],
    ['after it has lost its seed and its store', { identity: newRemains('').identity, store: newRemains('').store }],
  ])('get a link %s', async (_, change) => {
    const { town, ann, bob } = await friendsAt(1);
    Object.assign(town.main.remains, change);
    town.keepers = [(await town.main.start()).url];
    for (const one of [ann, bob]) await town.come(one);
    await town.pass(10_000);
    expect(ann.app.status.online).toMatchObject([{ id: bob.id }]);
  });

  test('get a link although both listen, and so would need no relay address', async () => {
    const town = await new Town().startRelay();
    const [ann, bob] = [new Visitor('ann'), new Visitor('bob')];
    await town.invite(ann, bob);
    for (const one of [ann, bob]) await town.come(one);
    expect(ann.app.status.online).toMatchObject([{ id: bob.id }]);
  });

  test.each([
    ['with', 2, 'at-keeper', 2],
    ['without', 1, 'no-outbox', 1],
  ])('lose nothing in a move %s an overlap, and `explain` is true meanwhile', async (_, count, reason, early) => {
    const { town, spare, ann, bob } = await friendsAt(1);
    await town.visit(ann, () => ann.chat.say('before'));
    ann.options = { ...ann.options, keepers: [spare.url, town.main.url].slice(0, count) };
    await town.come(ann);
    expect(reasonOf(ann, await town.say(ann, PHOTO))).toBe(reason);
    await town.leave(ann);
    await town.visit(bob);
    expect(bob.got).toHaveLength(early);
    await town.main.stop();
    town.keepers = [spare.url];
    await town.visit(bob);
    await town.come(ann);
    expect([bob.got, reasonOf(ann, await town.say(ann, 'after'))]).toEqual([['before', PHOTO], 'at-keeper']);
  });
});

test('an invite without a common relay warns at once, and fails a day after its expiry', async () => {
  const { town, spare, ann, bob } = await friendsAt(1);
  const cat = new Visitor('cat');
  cat.options = { outbox: true, keepers: [spare.url] };
  let link = '';
  await town.visit(ann, async () => (link = await ann.node.pals.invite()));
  await town.visit(cat, () => {
    cat.node.pals.redeem(link, { wait: true }).catch(() => undefined);
    expect([named(cat, 'invite-elsewhere'), named(bob, 'invite-elsewhere')]).toMatchObject([[{ peer: ann.id }], []]);
  });
  await town.skipDays(7.5);
  await town.visit(cat, () => expect(cat.node.pals.waiting()).toEqual([link]));
  await town.skipDays(1);
  await town.come(cat);
  expect([cat.node.pals.waiting(), cat.node.pals.targets()]).toEqual([[], []]);
  expect(named(cat, 'invite-failed')).toMatchObject([{ error: { code: 'HEARSAY_INVITE_EXPIRED' } }]);
});
