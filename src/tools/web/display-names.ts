/**
 * The names that the page shows. A nickname that the user gives a pal comes first: it is stored as a pal label, and
 * shared only among the user's devices. Then comes the name that the node knows. An agent exchanges names with the
 * pages of people who are not friends yet.
 */
import { Buffer } from '#platform';
import type { Subscription } from 'rxjs';
import { fact, forget, refuse, save, watch, type Agent } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { App } from '../../node/api/app-types.ts';
import type { HearsayNode } from '../../full/hearsay-node.ts';

/** The longest display name in UTF-8 bytes. With `LABEL`, a nickname must fit the 64 bytes of a pal label. */
const MAX_BYTES = 56;
/** The most display names of peers that are retained: more than a node has pals by default. */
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

  /** @param changed called when a peer announces its name */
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
      error: () => undefined, // The stream fails when the node closes, which needs no handling.
    });
  }

  /** Announces the user's new name to subscribed pals. */
  async renamed(): Promise<void> {
    await this.#app?.poke(RENAMED, null);
  }

  /** @param known the name that the node knows */
  of(peer: PeerId, lists: readonly string[] = [], instead: string = peer.slice(0, 6), known: string = ''): string {
    const label = lists.find((list) => list.startsWith(LABEL));
    return label?.slice(LABEL.length) ?? (oneLine(known) || this.#announced.get(peer) || instead);
  }

  /** Sets a friend's nickname. Other peers are refused, because adding a label would make them pals. */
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

/**
 * Matches the characters that a display name must not contain: control characters, lone surrogates, bidirectional
 * overrides, and runs of spaces.
 */
const UNSAFE_CHARACTERS = /[\p{Cc}\p{Cs}\p{Z}\u202a-\u202e\u2066-\u2069]+/gu;
/** Matches a name of only format characters, such as joiners, and spaces, which renders as nothing. */
const INVISIBLE = /^[\p{Cf}\s]*$/u;

/** Sanitises a name to one line of bounded length. Returns '' if it would render as nothing. */
export function oneLine(name: string): string {
  let letters = [...name.slice(0, MAX_BYTES).replace(UNSAFE_CHARACTERS, ' ').trim()];
  while (Buffer.byteLength(letters.join('')) > MAX_BYTES) letters = letters.slice(0, -1);
  const text = letters.join('');
  return INVISIBLE.test(text) ? '' : text;
}
