/**
 * The visitor's friends and theirs, as nodes in this process, who come one after another. Each friend of a friend knows
 * three friends. Nobody is online together with the visitor.
 */
import { randomBytes } from 'node:crypto';
import { importBuild } from '../baseline.js';
import { untilSteady } from './phone.js';
import { RELAY_URL } from './servers.js';

const PHOTO_BYTES = 40_000;
const AT_ONCE = 4;
/** Nobody hears the visitor, which saves much time. */
const HEARD = 'heard';

/** @import { GossipApp, HearsayNode, PeerId } from 'hearsay' */

/** So many of all offers are by friends, and the others by friends of friends. @param {number} offers */
export const byFriends = (offers) => Math.round(offers / 3);

export class Friends {
  #options;
  #near;
  #far;

  /** @param {{ checkout: string, dir: string, friends: number, photos: boolean, limits: object }} options */
  constructor(options) {
    this.#options = options;
    this.#near = Array.from({ length: options.friends }, (_, at) => `friend${at}`);
    this.#far = Array.from({ length: Math.ceil(options.friends / 3) }, (_, at) => `far${at}`);
  }

  /** @param {(friends: PeerId[]) => Promise<string>} meetVisitor resolves with the visitor's id */
  async befriend(meetVisitor) {
    const idOf = async (/** @type {string} */ name) => {
      const node = await this.#open(name, {});
      await node.close();
      return node.id;
    };
    const [near, far] = [await each(this.#near, idOf), await each(this.#far, idOf)];
    const visitor = /** @type {PeerId} */ (await meetVisitor(near));
    await this.#visits(this.#near, ({ pals }, _, at) =>
      Promise.all([pals.meet(visitor), pals.meet(/** @type {PeerId} */ (far[at % far.length]), [HEARD])]),
    );
    await this.#visits(this.#far, ({ pals }, _, at) =>
      Promise.all(near.filter((_, friend) => friend % far.length === at).map((id) => pals.meet(id, [HEARD]))),
    );
  }

  /** @param {number} offers */
  async publish(offers) {
    await this.#publishAs(this.#far, offers - byFriends(offers));
    await this.#publishAs(this.#near, byFriends(offers));
  }

  /** @param {string[]} names @param {number} offers */
  #publishAs(names, offers) {
    return this.#visits(names, async (_, app, first) => {
      for (let at = first; at < offers; at += names.length)
        await app.publish('offer', {
          id: randomBytes(8).toString('hex'),
          name: names[first],
          what: 'A ladder',
          note: 'Three metres, and light. '.repeat(4),
          isTaken: false,
          ...(this.#options.photos && { photo: new Uint8Array(randomBytes(PHOTO_BYTES)) }),
        });
    });
  }

  /** @param {string[]} names @param {(node: HearsayNode, app: GossipApp, at: number) => Promise<unknown>} work */
  async #visits(names, work) {
    const { defineMarks, withGossip } = await importBuild(this.#options.checkout);
    const marks = defineMarks({
      offer: { schema: Object, signed: true, key: 'id', ttlMs: 30 * 86_400_000 },
      answer: { schema: Object, signed: true },
    });
    await each(names, async (name, at) => {
      const node = await this.#open(name, { keepers: [RELAY_URL], outbox: true });
      /** @type {any} */
      const app = await node.run('lend', withGossip({}, { marks, hops: 2, maxHops: 3, hear: { label: HEARD } }));
      await work(node, app, at);
      await untilSteady(() => !app.status.isSyncing && !app.status.isKeeperAway, 25);
      await node.close();
    });
  }

  /** @param {string} name @param {object} more @returns {Promise<HearsayNode>} */
  async #open(name, more) {
    const { checkout, dir, limits } = this.#options;
    const { createNode } = await importBuild(checkout);
    return createNode({ dir: `${dir}/${name}`, name, listen: false, direct: false, limits, ...more });
  }
}

/** @template T @param {string[]} names @param {(name: string, at: number) => Promise<T>} work */
async function each(names, work) {
  const waiting = names.entries();
  /** @type {T[]} */
  const results = [];
  const lane = async () => {
    for (const [at, name] of waiting) results[at] = await work(name, at);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, lane));
  return results;
}
