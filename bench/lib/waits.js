/**
 * A visitor, her friends and a relay, as whole nodes in virtual time. Work takes no time there, so a visit lasts as
 * long as it waits. Nobody is online together with a friend.
 */
import { MemoryLevel } from 'memory-level';
import { ShapedLink } from './shaped-link.js';

/** @typedef {import('./shaped-link.js').Shape} Shape */
/** @typedef {{ identity: { id: string }, store: MemoryLevel<any, any> }} Person */
/** @typedef {{ friends: number, small: number, photos?: number }} Scene  each friend's items, with the photos last */

export const LINKS = {
  /** Without a limit on the rate, a visit's time counts its round trips. */
  far: { roundTripMs: 400, kbitPerSecond: Infinity },
  phone: { roundTripMs: 150, kbitPerSecond: 1_000 },
  narrow: { roundTripMs: 150, kbitPerSecond: 200 },
};
const SMALL_BYTES = 250;
export const PHOTO_BYTES = 60_000;

const RELAY = 'memory://relay';
/** As `hearsay relay` sets them. */
const RELAY_LIMITS = { maxBufferedBytes: 128 * 1024, maxStalledBytes: 256 * 1024 };
const MARKS = {
  offer: { schema: (/** @type {unknown} */ data) => data, signed: true, key: 'id', ttlMs: 30 * 86_400_000 },
};
/** A status that stays at rest for so long has ended the visit. */
const CALM_MS = 1_000;
const MAX_VISIT_MS = 3_600_000;

export class Circle {
  #code;
  #time;
  #network;
  #clock;
  #visitor;
  #keeper;
  /** @type {any} */
  #relay;

  /** @param {any} code the exports of hearsay, with `startRelayNode` and `VirtualTime` */
  constructor(code) {
    this.#code = code;
    this.#time = new code.VirtualTime();
    this.#network = new code.MemoryNetwork();
    this.#clock = this.#time.clockOf(0);
    this.#visitor = this.#newPerson();
    this.#keeper = this.#newPerson();
  }

  /** The visitor has met her friends, who have then published. @param {Scene} scene */
  async prepare({ friends: count, small, photos = 0 }) {
    const visitor = this.#visitor;
    const friends = Array.from({ length: count }, () => this.#newPerson());
    const sizes = [...Array(small).fill(SMALL_BYTES), ...Array(photos).fill(PHOTO_BYTES)];
    await this.#startRelay(this.#keeper);
    await this.#visit(visitor, ({ node }) => Promise.all(friends.map(({ identity }) => node.pals.meet(identity.id))));
    for (const friend of friends) await this.#visit(friend, ({ node }) => node.pals.meet(visitor.identity.id));
    for (let visits = 0; visits < 2; visits += 1) await this.#visit(visitor);
    for (const friend of sizes.length > 0 ? friends : [])
      await this.#visit(friend, async ({ app }) => {
        for (const [id, bytes] of sizes.entries()) await app.publish('offer', { id, text: 'x'.repeat(bytes) });
      });
    await this.#time.until(this.#relay.close());
  }

  /**
   * The visitor's next visit, on copies of her store and the relay's. Times are in ms, from her node's start.
   * @param {Shape} shape @param {(link: ShapedLink) => void} [onStart]
   */
  async measure(shape, onStart) {
    await this.#startRelay(await copyOf(this.#keeper));
    const link = new ShapedLink(this.#clock, shape);
    const visitor = await copyOf(this.#visitor);
    const seen = { items: 0, firstMs: NaN, lastMs: NaN };
    const fromMs = this.#time.nowMs;
    onStart?.(link);
    /** @param {readonly unknown[]} items */
    const note = ({ length }) => {
      if (length <= seen.items) return;
      seen.lastMs = this.#time.nowMs - fromMs;
      if (seen.items === 0) seen.firstMs = seen.lastMs;
      seen.items = length;
    };
    const restMs = (await this.#visit(visitor, ({ app }) => app.items$('offer').subscribe(note), link)) - fromMs;
    await this.#time.until(this.#relay.close());
    return { ...seen, restMs, downBytes: link.down.sentBytes, upBytes: link.up.sentBytes };
  }

  /** @returns {Person} */
  #newPerson() {
    return { identity: this.#code.createIdentity(), store: new MemoryLevel() };
  }

  /** @param {Person} keeper */
  async #startRelay(keeper) {
    const place = { ...keeper, clock: this.#clock, transports: [this.#network.transport('relay')], listen: RELAY };
    const options = { ...place, relay: 'anybody', direct: false, storeForAnybody: { maxBytes: 2 ** 32 } };
    this.#relay = (await this.#time.until(this.#code.startRelayNode(options, RELAY_LIMITS, {}))).node;
  }

  /**
   * @param {Person} person @param {(running: { node: any, app: any }) => unknown} [work] @param {ShapedLink} [link]
   * @returns {Promise<number>} since when the status has allowed the page to close
   */
  async #visit(person, work, link) {
    const { createNode, defineMarks, withGossip } = this.#code;
    const time = this.#time;
    const plain = this.#network.transport(person.identity.id.slice(0, 12));
    const place = { ...person, clock: this.#clock, transports: [link?.around(plain) ?? plain] };
    const node = await time.until(
      createNode({ ...place, listen: false, direct: false, keepers: [RELAY], outbox: true }),
    );
    const app = await time.until(node.run('board', withGossip({}, { marks: defineMarks(MARKS), hops: 2 })));
    await time.until(Promise.resolve(work?.({ node, app })));
    const endMs = time.nowMs + MAX_VISIT_MS;
    let calmMs = Infinity;
    app.status$.subscribe((/** @type {import('hearsay').GossipStatus} */ { isSyncing, isKeeperAway }) => {
      calmMs = isSyncing || isKeeperAway ? Infinity : Math.min(calmMs, time.nowMs);
    });
    while (time.nowMs - calmMs < CALM_MS && time.nowMs < endMs) await time.pass(CALM_MS);
    const restMs = calmMs;
    await time.until(node.close());
    return restMs;
  }
}

/** @param {Person} person @returns {Promise<Person>} */
async function copyOf({ identity, store }) {
  const encodings = { keyEncoding: 'view', valueEncoding: 'view' };
  const copy = new MemoryLevel();
  const entries = await store.iterator(encodings).all();
  await copy.batch(
    entries.map(([key, value]) => ({ type: 'put', key, value })),
    encodings,
  );
  return { identity, store: copy };
}
