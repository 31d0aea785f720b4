/** A process of bench/relay/relay.js, with many circles of friends who share a list. Their databases are in RAM. */
import { setTimeout as after } from 'node:timers/promises';
import { MemoryLevel } from 'memory-level';
import { createIdentity, createNode, withGossip } from '../../dist/index.js';
import { serve } from './child.js';

const ARRIVAL_MS = 60_000;

/** @param {string} url */
async function startUser(url) {
  const options = { identity: createIdentity(), store: new MemoryLevel(), storeForFriends: false };
  const node = await createNode({ ...options, listen: false, direct: false, bootstrap: [url] });
  const list = {
    items: /** @type {string[]} */ ([]),
    add: (/** @type {string} */ item) => void list.items.push(item),
  };
  const app = await node.run(
    'list',
    withGossip(list, { methods: { add: String }, reset: () => (list.items = []), adopt: () => [], hops: 1 }),
  );
  return { node, list, app };
}

export class Circles {
  /** @type {Awaited<ReturnType<typeof startUser>>[][]} */
  #circles = [];
  #linkDowns = 0;

  /** @param {{ url: string, size: number }} circle */
  async add({ url, size }) {
    /** @type {Awaited<ReturnType<typeof startUser>>[]} */
    const circle = [];
    while (circle.length < size) {
      const user = await startUser(url);
      user.node.events$.subscribe(({ type }) => type === 'link-down' && (this.#linkDowns += 1));
      for (const { node } of circle) await user.node.pals.redeem(await node.pals.invite());
      circle.push(user);
    }
    this.#circles.push(circle);
  }

  /** Each user makes a call. @returns how many arrived at friends */
  async call() {
    let arrived = 0;
    for (const circle of this.#circles) {
      await Promise.all(circle.map(({ app }) => app.call.add('milk')));
      const endMs = Date.now() + ARRIVAL_MS;
      while (circle.some(({ list }) => list.items.length < circle.length) && Date.now() < endMs) await after(10);
      for (const { list } of circle) arrived += list.items.length - 1;
    }
    return arrived;
  }

  links() {
    const ends = this.#circles.flatMap((circle) =>
      circle.flatMap(({ node }) => circle.filter((other) => node.peers.includes(other.node.id))),
    );
    return { linked: ends.length / 2, lost: Math.ceil(this.#linkDowns / 2) };
  }

  async stop() {
    await Promise.all(this.#circles.flat().map(({ node }) => node.close()));
  }
}

serve(new Circles());
