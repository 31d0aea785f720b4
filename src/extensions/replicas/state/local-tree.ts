/** The tree as this device sees it: the log up to an entry, and then this version's defaults. */
import type { Entry } from '../layer/change-log.ts';
import type { ReplicaPort } from '../layer/replica.ts';
import { copyOf, hash, Invalid } from '../layer/values.ts';
import { applyChange, defaultsFor, type Defaults } from './changes.ts';
import type { SharedStore } from './shared-store.ts';
import type { StateChange, TreeFollower } from './tree-follower.ts';
import type { Tree } from './tree.ts';

/** The defaults as the first line of a change. `key` stands for their shape and their audience. */
export interface DefaultsLine {
  readonly text: string;
  readonly key: string;
}

export class LocalTree {
  /** The key of the defaults that this device has logged, or is about to. */
  loggedDefaults: unknown;
  /** Whether the store had only `initial` at the start. */
  showsInitial = false;
  readonly #follower: TreeFollower;
  readonly #store: SharedStore;
  readonly #port: ReplicaPort;
  /** The defaults that the store shows, and an entry whose tree has them all. */
  #defaults: Defaults | undefined;
  #heldAt: string | undefined;
  #hashed: { readonly source: string; readonly key: string } | undefined;

  constructor(follower: TreeFollower, store: SharedStore, port: ReplicaPort) {
    this.#follower = follower;
    this.#store = store;
    this.#port = port;
  }

  at(end: Entry<StateChange>): Tree {
    const { initial } = this.#store;
    const tree = this.#follower.follow(end);
    if (this.#holdsDefaults) return tree;
    this.#defaults = defaultsFor(tree, initial);
    // An app that reads its storage into `initial` has its user's data there.
    if (this.#defaults.hasDroppedItems && this.showsInitial && this.loggedDefaults === undefined)
      this.#port.report({ name: 'state-replaced', reason: 'defaults', previous: copyOf(initial) }, 'defaults');
    if (this.#applyDefaults(tree) && tree.journal.length === 0) this.#heldAt = end.history;
    return tree;
  }

  /** The tree on which friends apply the next own change, and the defaults that they need for it. */
  forChange(end: Entry<StateChange>): { readonly tree: Tree; readonly defaults: DefaultsLine | undefined } {
    const [tree, { text, shape }] = [this.#follower.follow(end), this.#defaults!];
    // Each device logs its own defaults, since a friend may hear nobody else.
    const source = shape + this.#port.audience() + (this.#store.versions.current || '');
    if (this.#hashed?.source !== source) this.#hashed = { source, key: hash(source) };
    const { key } = this.#hashed;
    if (key === this.loggedDefaults && this.#holdsDefaults) return { tree, defaults: undefined };
    this.#applyDefaults(tree);
    return { tree, defaults: { text, key } };
  }

  get hasDefaultValues(): boolean {
    return this.#defaults?.hasValues === true;
  }

  get #holdsDefaults(): boolean {
    return this.#heldAt !== undefined && this.#follower.refusalsAt(this.#heldAt) !== undefined;
  }

  /** Defaults are valid alone, but may not be on top of the log. */
  #applyDefaults(tree: Tree): boolean {
    try {
      applyChange(tree, this.#store.schemas, this.#defaults!.text);
      return true;
    } catch (error) {
      if (error instanceof Invalid) return false;
      throw error;
    }
  }
}
