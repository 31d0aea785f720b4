/**
 * A scene for each bound of the core. It fills a bot's node to some size, and then measures the same work, whatever
 * that size. Every fifth answer of the bot is for an absent friend, so only a part of its log waits.
 */
import { MemoryLevel } from 'memory-level';

/** @typedef {(row: string, work: () => Promise<unknown>, units?: number) => Promise<void>} Measure */
/** @typedef {{ code: any, time: any, network: any }} World */
/** @typedef {{ limits?: object, config?: { pass: boolean, hops: number }, events?: object }} Setup */

const ABSENT = 10;
const BURST = 500;
const HOUR_MS = 3_600_000;
const ignore = () => undefined;
const same = (/** @type {unknown} */ data) => data;
const EVENTS = {
  line: same,
  answer: { schema: same, audience: (/** @type {any} */ { to }) => ({ to: [{ person: to }] }) },
};

class Member {
  got = 0;
  /** While it is set, the handler waits for it. @type {Promise<unknown> | undefined} */
  gate;
  /** @type {any} */
  node;
  /** @type {any} */
  app;

  /** @param {World} world @param {Setup} setup */
  constructor(world, setup = {}) {
    this.world = world;
    this.setup = setup;
    this.remains = { identity: world.code.createIdentity(), store: new MemoryLevel() };
  }

  async open() {
    const { code, time, network } = this.world;
    const name = this.remains.identity.id.slice(0, 12);
    const place = { clock: time.clockOf(0), transports: [network.transport(name)], listen: `memory://${name}` };
    const limits = { handlerTimeoutMs: HOUR_MS, ...this.setup.limits };
    const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
    this.node = await time.until(code.createNode({ ...this.remains, ...place, limits, logger, direct: false }));
    return this;
  }

  async run() {
    const { code, time } = this.world;
    const target = code.handlers(
      { onText: () => ((this.got += 1), this.gate) },
      { line: { receive: 'onText' }, answer: { receive: 'onText' } },
    );
    const options = { events: { ...EVENTS, ...this.setup.events }, hops: 1, ...this.setup.config };
    this.app = await time.until(this.node.run('bot', code.withGossip(target, options)));
    return this;
  }

  /** @param {Setup} [setup] */
  async addFriend(setup) {
    const { time } = this.world;
    const friend = await (await new Member(this.world, setup).open()).run();
    await time.until(friend.node.pals.redeem(await time.until(this.node.pals.invite())));
    return friend;
  }

  close() {
    return this.world.time.until(this.node.close());
  }
}

/** Ann's bot, her friend Bob, and friends who have subscribed and gone. */
class Hub {
  /** @param {World} world @param {Member} ann @param {Member} bob @param {Member[]} absent */
  constructor(world, ann, bob, absent) {
    this.world = world;
    this.ann = ann;
    this.bob = bob;
    this.absent = absent;
  }

  /** @param {World} world @param {Bound} bound */
  static async start(world, { ann: own, bob: his }) {
    const ann = await (await new Member(world, own).open()).run();
    const bob = await ann.addFriend(his);
    const absent = [];
    while (absent.length < ABSENT) absent.push(await ann.addFriend());
    await world.time.pass(2_000);
    for (const friend of absent) await friend.close();
    return new Hub(world, ann, bob, absent);
  }

  /** Makes calls in bursts, 60 ms apart. One beyond a bound may be refused. @param {(at: number) => unknown} call */
  async repeat(/** @type {number} */ count, call, burst = BURST) {
    for (let at = 1; at <= count; at += 1) {
      Promise.resolve(call(at)).catch((error) => {
        if (!['HEARSAY_OVERLOADED', 'HEARSAY_TOO_LARGE'].includes(error.code)) throw error;
      });
      if (at % burst === 0) await this.world.time.pass(60);
    }
    await this.world.time.pass(200);
  }

  /** @param {number} count */
  answer(count, { bytes = 100, burst = BURST } = {}) {
    const to = (/** @type {number} */ at) => (at % 5 === 0 ? this.absent[(at / 5) % ABSENT] : this.bob)?.node.id;
    const text = 'x'.repeat(bytes);
    // A message for one friend cannot be passed.
    const mark = this.ann.setup.config?.pass === true ? 'line' : 'answer';
    return this.repeat(count, (at) => this.ann.app.publish(mark, { to: to(at), text }), burst);
  }

  /** Bob sends lines while Ann's handler waits. @param {number} count @param {unknown} data */
  async overtake(count, data) {
    /** @type {(value?: unknown) => void} */
    let open = ignore;
    this.ann.gate = new Promise((resolve) => (open = resolve));
    await this.repeat(count, () => this.bob.app.publish('line', data));
    this.ann.gate = undefined;
    open();
    await this.world.time.pass(1_000);
  }

  /** Ann runs an agent that performs one effect for each poke. @param {(at: number) => unknown} effectOf */
  async perform(/** @type {number} */ count, effectOf) {
    const agent = { onPoke: (/** @type {any} */ { data }) => effectOf(data) };
    const app = await this.world.time.until(this.ann.node.run('tool', agent));
    await this.repeat(count, (at) => app.poke('do', at).catch(ignore));
  }

  /** A peer id that no node has. It is random, since making a key would take longer than what is measured. */
  newId() {
    return Buffer.from(crypto.getRandomValues(new Uint8Array(32))).toString('hex');
  }
}

/**
 * @typedef {object} Bound
 * @property {string} what
 * @property {number} bound
 * @property {number} [beyond] by default a fifth more than the bound
 * @property {Setup} [ann]
 * @property {Setup} [bob]
 * @property {(hub: Hub, size: number) => Promise<unknown>} fill
 */

const POINTS = Array.from({ length: 100 }, (_, x) => [x, x]);

/** @type {Record<string, Bound>} */
const BOUNDS = {
  log: { what: 'answers in the log', bound: 16_384, beyond: 40_000, fill: (hub, size) => hub.answer(size) },
  cache: { what: 'answers of 2 KiB in RAM', bound: 4_096, fill: (hub, size) => hub.answer(size, { bytes: 2_048 }) },
  journal: {
    what: 'answers of 16 KiB in the journal',
    bound: 4_096,
    beyond: 10_000,
    fill: (hub, size) => hub.answer(size, { bytes: 16_384, burst: 100 }),
  },
  ids: {
    what: 'ids, with that `maxSeen`',
    bound: 10_000,
    beyond: 15_000,
    ann: { limits: { maxSeen: 10_000 } },
    fill: (hub, size) => hub.repeat(size, () => hub.bob.app.publish('line', 'hi')),
  },
  window: {
    what: 'answers in flight',
    bound: 2_048,
    beyond: 4_000,
    fill: (hub, size) => hub.answer(size, { burst: size }),
  },
  queue: { what: 'queued events', bound: 10_000, fill: (hub, size) => hub.answer(size, { burst: size }) },
  behind: { what: 'messages behind a handler', bound: 16_384, fill: (hub, size) => hub.overtake(size, 'hi') },
  parsed: {
    what: 'lists of 100 points behind a handler',
    bound: 1_100,
    beyond: 2_000,
    fill: (hub, size) => hub.overtake(size, POINTS),
  },
  offered: {
    what: 'messages of a backlog, half of them large',
    bound: 4_096,
    async fill(hub, size) {
      await hub.ann.close();
      await hub.repeat(size, (at) => hub.bob.app.publish('line', 'x'.repeat(at % 2 === 0 ? 6_000 : 20)));
      await (await hub.ann.open()).run();
      await hub.world.time.pass(10_000);
      if (hub.ann.got !== size) throw new Error(`Ann got ${hub.ann.got} of ${size} messages.`);
    },
  },
  held: {
    what: 'messages held for `pass`',
    bound: 1_000,
    ann: { config: { pass: true, hops: 2 } },
    fill: (hub, size) => hub.repeat(size, () => hub.ann.app.publish('line', 'hi'), size),
  },
  quarantine: {
    what: 'messages of an unknown mark',
    bound: 1_000,
    beyond: 2_000,
    bob: { events: { later: same } },
    fill: (hub, size) => hub.repeat(size, () => hub.bob.app.publish('later', 'hi')),
  },
  unread: {
    what: 'unread messages of a topic',
    bound: 1_000,
    beyond: 2_000,
    async fill(hub, size) {
      const join = (/** @type {Member} */ { node }) => hub.world.time.until(node.join({ name: 'news' }));
      const [ann, bob] = [await join(hub.ann), await join(hub.bob)];
      ann.subscribe();
      await hub.world.time.pass(1_000);
      await hub.repeat(size, (at) => bob.gossip(Buffer.from(String(at))));
    },
  },
  echoes: {
    what: 'deliveries that await their echo',
    bound: 16_384,
    async fill(hub, size) {
      const { code, time } = hub.world;
      const port = () => ({ echoes: true, subscribe: () => ({ unsubscribe: ignore }), next: ignore });
      const run = (/** @type {Member} */ { node }) =>
        time.until(node.run('port', code.withGossip(port(), { events: { line: same } })));
      const [, bob] = [await run(hub.ann), await run(hub.bob)];
      await time.pass(1_000);
      await hub.repeat(size, (at) => bob.publish('line', at));
    },
  },
  friends: {
    what: 'absent friends',
    bound: 1_200,
    beyond: 1_300,
    fill: (hub, size) => hub.repeat(size, () => hub.ann.node.pals.meet(hub.newId()), 50),
  },
  pals: {
    what: 'pals, with that `maxPals`',
    bound: 2_000,
    ann: { limits: { maxPals: 2_000 } },
    fill: (hub, size) => hub.repeat(size, () => hub.ann.node.pals.meet(hub.newId()), 50),
  },
  links: {
    what: 'linked friends, with that `maxLinks`',
    bound: 100,
    ann: { limits: { maxLinks: 100 } },
    async fill(hub, size) {
      for (let at = 0; at < size; at += 1) await hub.ann.addFriend().catch(ignore);
    },
  },
  blocks: {
    what: 'blocked devices',
    bound: 10_000,
    beyond: 10_500,
    fill: (hub, size) => hub.repeat(size, () => hub.ann.node.pals.block(hub.newId())),
  },
  invites: {
    what: 'invites',
    bound: 1_000,
    fill: (hub, size) => hub.repeat(size, () => hub.ann.node.pals.invite(), 50),
  },
  timers: {
    what: 'timers',
    bound: 10_000,
    fill: (hub, size) => hub.perform(size, (at) => hub.world.code.wait(`/${at}`, HOUR_MS + at)),
  },
  pokes: {
    what: 'unanswered pokes',
    bound: 1_000,
    fill: (hub, size) =>
      hub.perform(size, (at) => hub.world.code.poke(`/${at}`, hub.absent[0]?.node.id, 'tool', 'do', at)),
  },
  watches: {
    what: 'watches of one peer',
    bound: 1_000,
    async fill(hub, size) {
      await hub.world.time.until(hub.bob.node.run('tool', { open: { paths: ['/'] }, onWatch: ignore }));
      await hub.perform(size, (at) => hub.world.code.watch(`/${at}`, hub.bob.node.id, 'tool', '/'));
    },
  },
  saved: {
    what: 'saved values of 4 KiB',
    bound: 16_384,
    fill: (hub, size) => hub.perform(size, (at) => hub.world.code.save(String(at), new Uint8Array(4_096))),
  },
};

/** @param {Bound} bound @param {World} world @param {number} size @param {Measure} measure */
async function run(bound, world, size, measure) {
  const hub = await Hub.start(world, bound);
  const { ann, bob, absent } = hub;
  await measure('filling, for each 100', () => bound.fill(hub, size), size / 100);
  const before = bob.got;
  await measure('500 answers', () => hub.answer(500, { burst: 50 }));
  const status = ann.app.status$.subscribe();
  await measure('an answer with a subscriber of `status$`', () => hub.answer(20, { burst: 1 }), 20);
  status.unsubscribe();
  if (ann.setup.config?.pass === true) await world.time.pass(120_000);
  if (bob.got - before < 416) throw new Error(`Bob got ${bob.got - before} of 416 answers.`);
  await measure('`node.metrics()`', async () => ann.node.metrics());
  await measure('`node.close()`', () => ann.close());
  await measure('`createNode`', () => ann.open());
  await measure('`node.run`', () => ann.run());
  await measure("a friend's return, and 5 s", async () => {
    await (await absent[0]?.open())?.run();
    await world.time.pass(5_000);
  });
}

export const BOUND_SCENES = Object.fromEntries(
  Object.entries(BOUNDS).map(([name, bound]) => [
    name,
    {
      what: bound.what,
      sizes: [Math.round(bound.bound / 10), bound.beyond ?? Math.round(bound.bound * 1.2)],
      run: run.bind(undefined, bound),
    },
  ]),
);
