/** Who gets a message when people have several devices or an `onWatch`, and for how long it waits. */
import { describe, expect, test } from '@jest/globals';
import { defineMarks, refuse, type Agent, type PeerId } from '../../../src/index.ts';
import { ORDER_WAIT_MS } from '../../../src/runtime/exchange/reorder-buffer.ts';
import { Correspondents } from '../items/correspondents.ts';
import { schemas, type Lender, type Setup } from '../items/lenders.ts';
import { envelopesOf } from './circle.ts';

const marks = defineMarks({ answer: String });
const say = (one: Lender, text: string): Promise<unknown> => one.app.publish('answer', text);

class Talkers extends Correspondents {
  readonly #heard = new Map<Lender, string[]>();

  static async open(route: string, given: Setup = {}) {
    const town = new Talkers();
    await town.relay.start();
    const node = route === 'outboxes' ? { outbox: true, keepers: [town.relay.url] } : {};
    return { town, setup: { marks, hops: 1, node, ...given } };
  }

  heard(one: Lender): string[] {
    return this.#heard.get(one) ?? (this.#heard.set(one, []), this.heard(one));
  }

  override async start(one: Lender): Promise<void> {
    await super.start(one);
    one.app.received$.subscribe(({ data }) => typeof data === 'string' && this.heard(one).push(data.trim()));
  }

  override async secondDevice(first: Lender, name: string): Promise<Lender> {
    const link = await this.until(first.node.me.link({ confirm: () => true }));
    const second = await this.lender(name, { ...first.setup, node: { ...first.setup.node, link } });
    second.setup = first.setup;
    await this.settle();
    return second;
  }

  /** The two exchange what they have: over a link, or by a visit each. */
  async pair(one: Lender, other: Lender): Promise<void> {
    if (one.setup.node?.outbox === true) {
      for (const visitor of [one, other]) await this.visit(visitor);
      return;
    }
    for (const visitor of [one, other]) await this.start(visitor);
    await this.pass(20_000);
    await this.stop(one, other);
  }

  override async visit(one: Lender, work?: () => unknown): Promise<string> {
    await this.start(one);
    await this.pass(2_000);
    await this.until(Promise.resolve(work?.()));
    await this.pass(2_000);
    await this.stop(one);
    return '';
  }
}

describe.each(['links', 'outboxes'])('over %s', (route) => {
  test.each([
    ['a short line', 1, marks],
    ['a long line', 5_000, marks],
    ['a line of an app with items', 1, defineMarks(schemas)],
  ])('her other device brings %s to the friend of that moment, and not to a later one', async (_, size, given) => {
    const { town, setup } = await Talkers.open(route, { marks: given });
    const [laptop, bob] = await town.line(['laptop', 'Bob'], setup);
    const phone = await town.secondDevice(laptop, 'phone');
    const cat = await town.lender('Cat', setup);
    await town.stop(bob, phone);
    await say(laptop, 'early'.padEnd(size));
    await town.befriend(laptop, cat);
    await town.stop(cat);
    await say(laptop, 'late');
    await town.until(laptop.app.close());
    // The phone knows Cat before it gets the lines.
    await town.start(phone);
    await town.until(phone.app.close());
    await town.settle();
    await town.stop(laptop, phone);
    await town.pair(phone, cat);
    await town.pair(laptop, phone);
    for (const friend of [bob, cat]) await town.pair(phone, friend);
    expect([phone, bob].map((one) => town.heard(one))).toEqual([
      ['early', 'late'],
      ['early', 'late'],
    ]);
    expect(town.heard(cat)).not.toContain('early');
  });

  test('the answers of `onWatch` for her other device go no further, but the backlog beside them does', async () => {
    const history: string[] = [];
    const own = new Set<PeerId>();
    const agent: Agent = {
      onWatch: (_path, { src }) => (own.has(src) ? history.map((text) => marks.answer('answer', text)) : []),
    };
    const { town, setup } = await Talkers.open(route);
    const [laptop, bob] = [await town.lender('laptop', { ...setup, agent }), await town.lender('Bob', setup)];
    await say(laptop, 'before Bob');
    await town.befriend(laptop, bob);
    const phone = await town.secondDevice(laptop, 'phone');
    own.add(phone.node.id);
    await town.stop(bob, phone);
    history.push('before Bob', 'never published', 'for Bob');
    await say(laptop, 'for Bob');
    await town.stop(laptop);
    await town.pair(laptop, phone);
    await town.pair(phone, bob);
    expect([town.heard(phone).toSorted(), town.heard(bob)]).toEqual([history.toSorted(), ['for Bob']]);
  });
});

test('a copy from a friend does not let her other device forward a line to a later friend', async () => {
  const { town, setup } = await Talkers.open('links', { hops: 2 });
  const [laptop, bob] = await town.line(['laptop', 'Bob'], setup);
  const phone = await town.secondDevice(laptop, 'phone');
  const cat = await town.lender('Cat', setup);
  await town.stop(phone);
  await say(laptop, 'early');
  await town.settle();
  await town.stop(laptop, bob);
  await town.start(phone);
  await town.befriend(phone, cat);
  await town.stop(phone, cat);
  for (const other of [bob, laptop, cat]) await town.pair(other, phone);
  expect([town.heard(phone), town.heard(cat)]).toEqual([['early'], []]);
});

test("both of her devices get a guest's first line", async () => {
  const { town, setup } = await Talkers.open('outboxes');
  const laptop = await town.lender('laptop', setup);
  const phone = await town.secondDevice(laptop, 'phone');
  const invite = await town.until(laptop.node.pals.invite());
  await town.stop(laptop, phone);
  const cat = await town.lender('Cat', setup);
  cat.node.pals.redeem(invite, { wait: true }).catch(() => undefined);
  await town.pass(1_000);
  await say(cat, 'Hi');
  await town.settle();
  await town.stop(cat);
  for (const one of [laptop, phone, cat, phone]) await town.visit(one);
  expect([town.heard(laptop), town.heard(phone)]).toEqual([['Hi'], ['Hi']]);
});

test("both of her devices get a guest's first line over links, too", async () => {
  const { town, setup } = await Talkers.open('links');
  const laptop = await town.lender('laptop', setup);
  const phone = await town.secondDevice(laptop, 'phone');
  await town.stop(phone);
  const cat = await town.lender('Cat', setup);
  const redeeming = cat.node.pals.redeem(await town.until(laptop.node.pals.invite()));
  await town.until(Promise.all([redeeming, say(cat, 'Hi')]));
  await town.settle();
  await town.stop(cat, laptop);
  for (const other of [laptop, cat]) await town.pair(other, phone);
  expect([town.heard(laptop), town.heard(phone)]).toEqual([['Hi'], ['Hi']]);
});

describe("a friend's new device that has a link at once", () => {
  /** Bob's first line waits in his outbox for Cat's laptop. */
  async function meeting(hasOutbox = true) {
    const { town, setup } = await Talkers.open('outboxes');
    const [bob, laptop] = await town.line(['Bob', 'laptop'], setup);
    await town.settle();
    await town.stop(laptop);
    await say(bob, 'first');
    await town.settle();
    await town.stop(bob);
    await town.start(laptop);
    if (!hasOutbox) laptop.setup = { ...setup, node: { keepers: [town.relay.url] } };
    const phone = await town.secondDevice(laptop, 'phone');
    await town.stop(phone);
    const missed = () => phone.events.filter(({ name }) => name === 'missed').map(({ value }) => value);
    /** Bob writes as soon as he knows the phone. */
    const meet = async (text: string): Promise<void> => {
      await town.start(bob);
      await say(bob, text);
      await town.start(phone);
      await town.pass(20_000);
    };
    return { town, bob, phone, missed, meet };
  }

  test('gets the lines that it inherits before those of the link', async () => {
    const { town, phone, missed, meet } = await meeting();
    await meet('second');
    expect([town.heard(phone), missed()]).toEqual([['first', 'second'], []]);
  });

  test('waits for a relay that is down, also across restarts of both', async () => {
    const { town, bob, phone, missed, meet } = await meeting();
    await town.relay.stop();
    await meet('second');
    await town.stop(bob, phone);
    await meet('third');
    expect(town.heard(phone)).toEqual([]);
    await town.relay.start();
    await town.pass(30_000);
    expect([town.heard(phone), missed()]).toEqual([['first', 'second', 'third'], []]);
  });

  test('waits for that relay only a minute and only once, and says so', async () => {
    const { town, bob, phone, missed, meet } = await meeting();
    await town.relay.stop();
    await meet('second');
    await town.pass(ORDER_WAIT_MS);
    expect([town.heard(phone), missed()]).toEqual([['second'], ['overtaken']]);
    await town.stop(bob, phone);
    await meet('third');
    expect(town.heard(phone)).toEqual(['second', 'third']);
    await town.relay.start();
    await town.pass(120_000);
    expect([town.heard(phone), missed()]).toEqual([['second', 'third', 'first'], ['overtaken']]);
  });

  test('does not wait for envelopes that it has read', async () => {
    const { town, bob, phone, missed, meet } = await meeting();
    for (const one of [bob, phone]) await town.visit(one);
    await town.relay.stop();
    await meet('second');
    expect([town.heard(phone), missed()]).toEqual([['first', 'second'], []]);
  });

  test('does not wait if it has no outbox', async () => {
    const { town, phone, missed, meet } = await meeting(false);
    await meet('second');
    expect([town.heard(phone), missed()]).toEqual([['second'], []]);
  });
});

describe('`onWatch`', () => {
  async function pair(onWatch: NonNullable<Agent['onWatch']>) {
    const { town, setup } = await Talkers.open('outboxes');
    const [ann, bob] = [await town.lender('Ann', { ...setup, agent: { onWatch } }), await town.lender('Bob', setup)];
    await town.befriend(ann, bob);
    await town.stop(bob, ann);
    await town.visit(ann);
    return { town, ann, bob };
  }

  test('is asked at each start, and a refused friend gets his backlog once it accepts him again', async () => {
    let isMember = true;
    const { town, ann, bob } = await pair(() => (isMember ? [] : refuse('members only')));
    isMember = false;
    await town.visit(ann, () => say(ann, 'for members'));
    await town.visit(bob);
    expect(town.heard(bob)).toEqual([]);
    isMember = true;
    await town.pair(ann, bob);
    expect(town.heard(bob)).toEqual(['for members']);
  });

  test('has its answers uploaded again only if they have changed by more than the backlog', async () => {
    const answers = ['state 1'];
    const { town, ann, bob } = await pair(() => answers.map((text) => marks.answer('answer', text)));
    const counts: number[] = [];
    const visit = (work?: () => unknown) =>
      town.visit(ann, async () => (counts.push(envelopesOf(ann)), await work?.()));
    await visit();
    await visit(() => (answers.push('line'), say(ann, 'line')));
    await visit(() => (answers[0] = 'state 2'));
    await visit();
    await visit();
    expect(counts.map((count) => count - counts[0]!)).toEqual([0, 0, 1, 2, 2]);
    await town.visit(bob);
    expect(town.heard(bob)).toEqual(['state 1', 'line', 'state 2']);
  });

  test("decides on a guest's first line, too", async () => {
    const { town, setup } = await Talkers.open('outboxes');
    const ann = await town.lender('Ann', setup);
    const invite = await town.until(ann.node.pals.invite());
    await town.stop(ann);
    let isMember = false;
    const cat = await town.lender('Cat', { ...setup, agent: { onWatch: () => (isMember ? [] : refuse('no')) } });
    cat.node.pals.redeem(invite, { wait: true }).catch(() => undefined);
    await town.pass(1_000);
    await say(cat, 'Hi');
    await town.settle();
    await town.stop(cat);
    for (const one of [ann, cat, ann]) await town.visit(one);
    expect(town.heard(ann)).toEqual([]);
    isMember = true;
    await town.pair(cat, ann);
    expect(town.heard(ann)).toEqual(['Hi']);
  });
});

test('own lines wait for a year, also long ones, and a forward beside them for 30 days', async () => {
  const { town, setup } = await Talkers.open('outboxes', { hops: 2 });
  const [cat, ann, bob] = await town.line(['Cat', 'Ann', 'Bob'], setup);
  await town.settle();
  await town.stop(bob, ann, cat);
  await town.visit(cat, () => say(cat, 'forward'.padEnd(5_000)));
  await town.start(ann);
  await Promise.all([say(ann, 'short'), say(ann, 'long'.padEnd(5_000))]);
  await town.settle();
  await town.stop(ann);
  for (const days of [200, 3, 160, 3]) {
    await town.skipDays(days);
    for (const one of [ann, cat]) await town.visit(one);
  }
  await town.visit(bob);
  expect(town.heard(bob)).toEqual(['short', 'long']);
  expect(bob.events.filter(({ name }) => name === 'missed')).toMatchObject([{ count: 1 }]);
});
