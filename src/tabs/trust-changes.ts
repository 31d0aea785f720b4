/**
 * The calls of `tab.pals`, and those that an entry point adds, as data. They have a stash of their own, which the tab
 * with the node reads before any app starts. The stash of each app names them too, in their places among its messages.
 * A receipt makes each happen once.
 */
import { expect } from '../base/errors.ts';
import { implementationOf } from '../base/util/public-api-facade.ts';
import { copyPlain } from '../marks/deep-copy.ts';
import type { GossipNode } from '../node/api/gossip-node.ts';
import { changeEntryOf, newId, readEntry, type Change } from './action-entries.ts';
import type { Stash, TabPals, Tabs } from './tab-types.ts';

const METHODS: readonly (keyof TabPals)[] = ['meet', 'part', 'block', 'unblock', 'uninvite'];

/** A further call that narrows trust: a member of the node, and its method. */
export type AddedCall = `${string}.${string}`;

export interface TrustChangesPort {
  readonly added: readonly AddedCall[];
  /** @param isOwn whether it stems from this page. Otherwise it precedes all of this page's work */
  run(work: (node: GossipNode) => Promise<unknown>, change: Change, isOwn: boolean): Promise<unknown>;
  hasWaitingUse(): boolean;
  /** Another page's change has been refused. */
  failed(error: Error): void;
}

export class TrustChanges {
  readonly facade: TabPals;
  readonly #tabs: Pick<Tabs<never>, 'mayEnd' | 'receipts'> | undefined;
  readonly #stash: Stash | undefined;
  readonly #port: TrustChangesPort;
  /** The changes that are not saved yet, by id. */
  readonly #unsaved = { inherited: new Map<string, Change>(), own: new Map<string, Change>() };

  constructor(tabs: Pick<Tabs<never>, 'mayEnd' | 'receipts' | 'stashOf'> | undefined, port: TrustChangesPort) {
    this.#tabs = tabs;
    this.#stash = tabs?.stashOf('trust');
    this.#port = port;
    const methods = METHODS.map((method) => [method, (...given: unknown[]) => this.call(method, given)]);
    this.facade = Object.freeze(Object.fromEntries(methods)) as TabPals;
  }

  /** Only with the node: takes the changes of other pages. */
  inherit(): void {
    const inherited = this.#stash?.read();
    const read = inherited?.calls.flatMap((entry) => readEntry(entry, () => undefined) ?? []) ?? [];
    for (const one of read) if ('method' in one) this.adopt(one);
    if (read.length > 0) this.stash();
    inherited?.taken();
  }

  /** Makes another page's change, unless a tab has done so. */
  adopt(change: Change): void {
    const { inherited, own } = this.#unsaved;
    if (inherited.has(change.id) || own.has(change.id) || this.#tabs?.receipts.has(change.id) === true) return;
    this.#make(change, false).catch((error: Error) => this.#port.failed(error));
  }

  stash(): void {
    const { inherited, own } = this.#unsaved;
    // An entry that another tab has taken is gone, so `put` must not count on it.
    this.#stash?.taken();
    this.#stash?.put({ edits: [], calls: [...inherited.values(), ...own.values()].map(changeEntryOf) });
  }

  async call(method: string, given: readonly unknown[]): Promise<unknown> {
    // In JSON, a missing argument would become `null`.
    const args = copyPlain(given.slice(0, given.findLastIndex((one) => one !== undefined) + 1)) as unknown[];
    expect(isJson(args), method, 'to get ids, labels, links and flags', 'other data');
    return this.#make({ id: newId(), method, args }, true);
  }

  async #make(change: Change, isOwn: boolean): Promise<unknown> {
    const { id, method, args } = change;
    const unsaved = isOwn ? this.#unsaved.own : this.#unsaved.inherited;
    // Another tab may make the change while this one sleeps, and so ahead of a `use` that would undo it.
    const isBehindUse = isOwn && this.#port.hasWaitingUse();
    const work = async (node: GossipNode): Promise<unknown> => {
      const isKnown = [...METHODS, ...this.#port.added].some((one) => one === method);
      if (!isKnown || (!isBehindUse && this.#tabs?.receipts.has(id) === true)) return undefined;
      const [member, name] = (method.includes('.') ? method.split('.') : ['pals', method]) as [string, string];
      const target = Reflect.get(implementationOf(node), member) as Record<string, (...given: unknown[]) => unknown>;
      const result = await target[name]!(...args);
      this.#tabs?.receipts.add(id);
      return result;
    };
    unsaved.set(id, change);
    if (this.#tabs?.mayEnd === true) this.stash();
    try {
      return await this.#port.run(work, change, isOwn);
    } finally {
      unsaved.delete(id);
      if (this.#stash?.isEmpty === false) this.stash();
    }
  }
}

function isJson(data: unknown): boolean {
  try {
    return JSON.stringify(data) !== undefined;
  } catch {
    return false;
  }
}
