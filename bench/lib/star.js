/** A user whose friends know only that user: whole nodes and a relay on a network in memory, in simulated time. */
import { MemoryLevel } from 'memory-level';
import { DAY, loadBuild } from './visits.js';

const RELAY = 'memory://relay';
const LATENCY_MS = 25;
const POLL_MS = 150;

const any = (/** @type {unknown} */ data) => data;
export const MARKS = { post: any, offer: { schema: any, signed: true, key: 'id', ttlMs: 30 * DAY } };

/** @typedef {{ code: any, time: any, network: any }} World */

export class Person {
  /** Since the latest start: the bytes of all connections and of the database, the dials, and the app's messages. */
  counts = { down: 0, up: 0, written: 0, dials: 0, failed: 0, received: 0 };
  /** @type {any} */
  node;
  /** @type {any} */
  app;
  #world;
  #store = new MemoryLevel();

  /** @param {World} world */
  constructor(world) {
    this.#world = world;
    this.identity = world.code.createIdentity();
    this.#store.on('write', (changes) => {
      for (const { value } of changes) this.counts.written += value?.length ?? 0;
    });
  }

  async open() {
    const { code, time } = this.#world;
    this.counts = { down: 0, up: 0, written: 0, dials: 0, failed: 0, received: 0 };
    const own = {
      identity: this.identity,
      store: this.#store,
      clock: time.clockOf(0),
      transports: [this.#transport()],
    };
    this.node = await time.until(
      code.createNode({ ...own, listen: false, direct: false, keepers: [RELAY], outbox: true }),
    );
    this.app = await time.until(
      this.node.run('board', code.withGossip({}, { marks: code.defineMarks(MARKS), hops: 2 })),
    );
    this.app.received$.subscribe(() => (this.counts.received += 1));
    // A page follows its status, which costs CPU.
    this.app.status$.subscribe(() => undefined);
    await this.#settle();
  }

  async close() {
    await this.#world.time.until(this.node.close());
    this.node = undefined;
    this.app = undefined;
    return this.counts;
  }

  /** @param {((person: Person) => Promise<unknown>)[]} steps */
  async visit(...steps) {
    await this.open();
    for (const step of steps) {
      await this.#world.time.until(step(this));
      await this.#settle();
    }
    return this.close();
  }

  async #settle() {
    for (let calm = 0, polls = 0; calm < 2; polls += 1) {
      if (polls > 4_000) throw new Error(`The status stays ${JSON.stringify(this.app.status)}.`);
      await this.#world.time.pass(POLL_MS);
      calm = this.app.status.isSyncing || this.app.status.isKeeperAway ? 0 : calm + 1;
    }
  }

  #transport() {
    const inner = this.#world.network.transport(this.identity.id.slice(0, 12));
    const dial = async (/** @type {unknown[]} */ ...given) => {
      this.counts.dials += 1;
      try {
        return this.#counted(await inner.dial(...given));
      } catch (error) {
        this.counts.failed += 1;
        throw error;
      }
    };
    return { schemes: inner.schemes, listen: inner.listen.bind(inner), dial };
  }

  /** @param {import('hearsay').Connection} connection */
  #counted(connection) {
    const send = connection.send.bind(connection);
    const listen = connection.listen.bind(connection);
    connection.send = (message) => {
      this.counts.up += message.length;
      send(message);
    };
    connection.listen = (listener) =>
      listen({
        ...listener,
        onClose: (...given) => listener.onClose(...given),
        onMessage: (message) => {
          this.counts.down += message.length;
          listener.onMessage(message);
        },
      });
    return connection;
  }
}

/**
 * @param {string} checkout @param {number} count
 * @param {((friend: Person) => Promise<unknown>)[]} steps of each friend's first visit
 */
export async function star(checkout, count, ...steps) {
  const code = await loadBuild(checkout);
  const time = new code.VirtualTime();
  const network = new code.MemoryNetwork({
    schedule: (/** @type {() => void} */ run) => time.after(LATENCY_MS, 0, run),
  });
  const own = { identity: code.createIdentity(), store: new MemoryLevel(), transports: [network.transport('relay')] };
  const roles = { listen: RELAY, relay: 'anybody', direct: false, storeForAnybody: { maxBytes: 2 ** 32 } };
  await time.until(code.createNode({ ...own, ...roles, clock: time.clockOf(0) }));
  const person = () => new Person({ code, time, network });
  const [hub, reader, author] = [person(), person(), person()];
  const others = Array.from({ length: count - 2 }, person);
  const friends = [reader, author, ...others];
  await hub.visit(({ node }) => Promise.all(friends.map(({ identity }) => node.pals.meet(identity.id))));
  for (const friend of friends) await friend.visit(({ node }) => node.pals.meet(hub.identity.id), ...steps);
  await hub.visit();
  await reader.visit();
  return { time, hub, reader, author, others };
}
