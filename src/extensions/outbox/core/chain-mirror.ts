/**
 * Plans the writes that make one relay's chain equal to the device's own. The chain's mark at the relay has all the
 * progress, so an upload resumes at the next visit, and a lost disk or a backup needs no other record here. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { MAX_WRITE_BYTES, MAX_WRITE_ITEMS } from '../../keepers/outbox-wire.ts';
import { sizeOf, type OwnEnvelope, type OwnChain } from './own-chain.ts';
import { DAY_MS } from './read-position.ts';

/** A chain as a relay reports it. */
export interface RelayedChain {
  readonly last: number;
  readonly mark: string;
}

export interface PlannedWrite {
  /** `null` empties the relay's chain first. */
  readonly after: string | null;
  readonly mark: string;
  /** By ascending serial. */
  readonly envelopes: readonly OwnEnvelope[];
  /** Set for the last write: the highest serial that the chain then has. */
  readonly last: number | undefined;
}

/** The relay has the envelopes that were added up to the revision `added`, with their changes up to `changed`. */
export interface Progress {
  readonly added: number;
  readonly changed: number;
}

/** A relay must not be able to use up a reader's counts (our choice). */
const MAX_SKIPPED = 4_096;

export class ChainMirror {
  readonly #chain: OwnChain;
  /** Slow start after a refusal: a full relay costs little, and a nearly full one takes what fits. */
  #window = MAX_WRITE_ITEMS;

  constructor(chain: OwnChain) {
    this.#chain = chain;
  }

  progressAt({ mark }: RelayedChain): Progress {
    const { epoch, ...progress } = partsOf(mark);
    const { head } = this.#chain;
    return epoch === head.epoch && progress.changed <= head.sent ? progress : { added: 0, changed: 0 };
  }

  /**
   * Call it before adding envelopes. If the relay has some that this device has forgotten, as after a return to a
   * backup, their serials and counts are not used again, and they are deleted.
   * @returns whether that is so
   */
  reconcile({ last, mark }: RelayedChain, newEpoch: () => string, nowMs: number): boolean {
    const { head } = this.#chain;
    const { epoch, changed } = partsOf(mark);
    const unknown = epoch === head.epoch ? changed - head.sent : 0;
    const isAhead = last > head.serial && last <= nowMs + DAY_MS;
    if (unknown <= 0 && !isAhead) return false;
    this.#chain.skipCounts(Math.min(Math.max(unknown, 1), MAX_SKIPPED));
    this.#chain.update({ epoch: newEpoch(), serial: isAhead ? last : head.serial });
    return true;
  }

  /** Deletions and take-backs go first, since they need no room. Additions go in order, so no reader finds a gap. */
  next(relayed: RelayedChain): PlannedWrite | undefined {
    const { epoch, revision, forgotten } = this.#chain.head;
    const progress = this.progressAt(relayed);
    const isSound = relayed.mark === markOf(epoch, progress) && progress.changed >= forgotten;
    if ((isSound || relayed.mark === '') && progress.added === revision) return undefined;
    const { changes, additions } = this.#dueAfter(isSound ? progress : { added: 0, changed: revision });
    const envelopes = changes.length > 0 ? takeBatch(changes, MAX_WRITE_ITEMS) : takeBatch(additions, this.#window);
    const changed = changes[0] === undefined ? revision : changes[0].revision - 1;
    const added = Math.min(changed, (additions[0]?.added ?? Infinity) - 1);
    const last = added < revision ? undefined : ([...this.#chain.envelopes].findLast(isLive)?.serial ?? 0);
    return { after: isSound ? relayed.mark : null, mark: markOf(epoch, { added, changed }), envelopes, last };
  }

  wrote({ envelopes }: PlannedWrite): void {
    if (envelopes.some(isLive)) this.#window = Math.min(2 * this.#window, MAX_WRITE_ITEMS);
  }

  foundNoRoom(): void {
    this.#window = 1;
  }

  /** Records how far a relay is. @param keepers all relays in use */
  confirm(keeper: PeerId, relayed: RelayedChain, keepers: readonly string[]): void {
    const { confirmed, reached = {} } = this.#chain.head;
    const { added } = this.progressAt(relayed);
    if (added === reached[keeper]) return;
    const inUse = Object.fromEntries(Object.entries(reached).filter(([other]) => keepers.includes(other)));
    this.#chain.update({ confirmed: Math.max(confirmed, added), reached: { ...inUse, [keeper]: added } });
  }

  /** A relay may hold envelopes that release 0.7 stored beyond its mark, so a deletion is due wherever it lies. */
  #dueAfter({ added, changed }: Progress): { readonly changes: OwnEnvelope[]; readonly additions: OwnEnvelope[] } {
    const all = [...this.#chain.envelopes];
    const isAddition = (envelope: OwnEnvelope): boolean => envelope.added > added && isLive(envelope);
    const changes = all.filter((envelope) => envelope.revision > changed && !isAddition(envelope));
    return { changes: changes.sort((a, b) => a.revision - b.revision), additions: all.filter(isAddition) };
  }
}

function isLive({ slots }: OwnEnvelope): boolean {
  return slots.length > 0;
}

/** Removes the envelopes of one write from the start of a list. */
function takeBatch(envelopes: OwnEnvelope[], maxItems: number): readonly OwnEnvelope[] {
  let bytes = 0;
  const { length } = envelopes.slice(0, maxItems).filter((envelope) => (bytes += sizeOf(envelope)) <= MAX_WRITE_BYTES);
  return envelopes.splice(0, length).sort((a, b) => a.serial - b.serial);
}

function markOf(epoch: string, { added, changed }: Progress): string {
  return added === changed ? `${epoch}.${changed}` : `${epoch}.${changed}.${added}`;
}

function partsOf(mark: string): Progress & { readonly epoch: string } {
  const [, epoch = '', changed = '0', added = changed] = /^(\w+)\.(\d{1,15})(?:\.(\d{1,15}))?$/.exec(mark) ?? [];
  return { epoch, changed: Number(changed), added: Math.min(Number(added), Number(changed)) };
}
