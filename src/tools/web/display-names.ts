/**
 * What friends call themselves. hearsay knows people by their keys, so this agent tells friends a name, and asks for
 * theirs. What our user calls somebody counts more: that is a label of the friend, and stays among our user's devices.
 */
import { Buffer } from '#platform';
import type { Subscription } from 'rxjs';
import { fact, forget, refuse, save, watch } from '../../base/agent.ts';
import type { Agent } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';
import type { App } from '../../node/app.ts';
import type { HearsayNode } from '../../node/hearsay-node.ts';

/** Bytes: with what stands before it, a label of a pal may have 64. */
const MAX_BYTES = 56;
/** Names of peers: more than a node has pals by default. */
const MAX_NAMES = 2_000;
const PATH = '/name';
const AGENT = 'names';
const LABEL = 'name: ';
const RENAMED = 'renamed';

export class DisplayNames {
  readonly #node: HearsayNode;
  readonly #announced = new Map<PeerId, string>();
  #app: App | undefined;
  #friends: Subscription | undefined;

  constructor(node: HearsayNode) {
    this.#node = node;
  }

  /** @param changed called when somebody has another name */
  async start(changed: () => void): Promise<void> {
    const node = this.#node;
    const { pals } = node;
    const agent: Agent = {
      open: { paths: [PATH] },
      onWatch: (_path, { src }) => (pals.targets().includes(src) ? fact([], 'name', node.name) : refuse('forbidden')),
      onPoke: ({ mark, data }) =>
        mark === RENAMED ? fact([PATH], 'name', node.name) : watch('name', data as PeerId, AGENT, PATH),
      onPeek: (_path, { saved }) => [...saved],
      onAgent: (_wire, sign, { src, saved }) => {
        if (sign.type !== 'fact' || typeof sign.data !== 'string') return undefined;
        const name = oneLine(sign.data);
        this.#announced.set(src, name);
        keepNewest(this.#announced, MAX_NAMES);
        changed();
        if (saved.get(src) === name) return undefined;
        const surplus = saved.has(src) || saved.size < MAX_NAMES ? [] : [forget([...saved.keys()][0]!)];
        return [...surplus, save(src, name)];
      },
    };
    const app = await this.#node.run(AGENT, agent);
    for (const [peer, name] of app.peek('/') as readonly (readonly [PeerId, string])[])
      if (!this.#announced.has(peer)) this.#announced.set(peer, name);
    this.#app = app;
    this.#friends = pals.changes$.subscribe({
      next: ({ type, peer }) =>
        void ((type === 'meet' || type === 'near') && app.poke('ask', peer).catch(() => undefined)),
      error: () => undefined, // The node closes.
    });
  }

  /** Tells friends what the node's user is called now. */
  async renamed(): Promise<void> {
    await this.#app?.poke(RENAMED, null);
  }

  /** @param lists with our user's labels for them @param instead what to call somebody who has told us no name */
  of(peer: PeerId, lists: readonly string[] = [], instead: string = peer.slice(0, 6)): string {
    const label = lists.find((list) => list.startsWith(LABEL));
    return label?.slice(LABEL.length) ?? (this.#announced.get(peer) || instead);
  }

  /** Calls a friend something. Nobody else has labels: one would make them a friend. */
  async setNickname(peer: PeerId, name: string): Promise<void> {
    const { pals } = this.#node;
    const friend = pals.people().find(({ devices }) => devices.includes(peer));
    if (friend === undefined)
      throw new HearsayError('HEARSAY_REFUSED', { field: 'peer', message: 'You can only give a name to a friend.' });
    const label = LABEL + oneLine(name);
    const before = friend.lists.filter((list) => list.startsWith(LABEL) && list !== label);
    await pals.meet(peer, [label]);
    if (before.length > 0) await pals.part(peer, before);
  }

  async close(): Promise<void> {
    this.#friends?.unsubscribe();
    await this.#app?.close();
  }
}

/** Characters that could move the text around a name, and gaps of any length. */
const UNSAFE_CHARACTERS = /[\p{Cc}\p{Cs}\p{Z}\u202a-\u202e\u2066-\u2069]+/gu;
/** Joiners and the like: they shape a name, but alone they show nothing. */
const INVISIBLE = /^[\p{Cf}\s]*$/u;

/** Nobody's name may look like two lines, or push others off the page. Empty if it would show nothing. */
export function oneLine(name: string): string {
  let letters = [...name.slice(0, MAX_BYTES).replace(UNSAFE_CHARACTERS, ' ').trim()];
  while (Buffer.byteLength(letters.join('')) > MAX_BYTES) letters = letters.slice(0, -1);
  const text = letters.join('');
  return INVISIBLE.test(text) ? '' : text;
}
