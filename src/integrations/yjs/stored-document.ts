/**
 * The replica by which a group syncs a Yjs document, open or not. A closed document is only its summary, and is loaded
 * when a member or a keeper turns out to have another state.
 */
import type { DocumentGroup } from '../../extensions/groups/api/group-internals.ts';
import type { Shared } from '../../extensions/groups/group-types.ts';
import type { Replica } from '../../extensions/groups/sync/anti-entropy.ts';

/** A Yjs state vector, which covers only insertions, and a hash that also covers deletions. */
export type Summary = readonly [vector: Uint8Array, state: string];

export interface LoadedDocument extends Pick<Replica, 'missing' | 'merge'> {
  summary(): Summary;
  isOpen(): boolean;
}

export class StoredDocument implements Replica {
  /** The document in memory, or the summary of the one on disk. */
  state: LoadedDocument | Summary;
  shared: Shared | undefined;
  readonly #load: () => LoadedDocument;

  /** The group's replica of that name, if it is a document. A second copy of this module may have made it. */
  static in(group: DocumentGroup, name: string): StoredDocument | undefined {
    const replica = group.replicas.all.get(name);
    return replica !== undefined && 'isClosedDocument' in replica ? (replica as StoredDocument) : undefined;
  }

  constructor(state: LoadedDocument | Summary, load: () => LoadedDocument) {
    this.state = state;
    this.#load = load;
  }

  get isClosedDocument(): boolean {
    return !('isOpen' in this.state && this.state.isOpen());
  }

  readonly summary = (): Summary => ('summary' in this.state ? this.state.summary() : this.state);

  lacks(theirs: unknown): boolean {
    return Array.isArray(theirs) && theirs[1] !== this.summary()[1];
  }

  missing(theirs: unknown, maxBytes: number): Uint8Array | undefined {
    return Array.isArray(theirs) && !this.lacks(theirs) ? undefined : this.#load().missing(theirs, maxBytes);
  }

  merge(bytes: Uint8Array): boolean {
    return this.#load().merge(bytes);
  }
}
