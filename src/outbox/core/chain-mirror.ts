/**
 * Plans the writes that make one relay's chain equal to the device's own. The chain's mark at the relay names the
 * revision up to which that relay has all changes. So a lost disk or a backup needs no other record here. Sans-I/O.
 */
import { MAX_WRITE_BYTES, MAX_WRITE_ITEMS } from '../../keepers/outbox-wire.ts';
import { sizeOf, type Letter, type OwnChain } from './own-chain.ts';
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
  readonly letters: readonly Letter[];
  /** Set for the last write: the highest serial that the chain then has. */
  readonly last: number | undefined;
}

/** A relay must not be able to use up a reader's counts (our choice). */
const MAX_SKIPPED = 4_096;

export class ChainMirror {
  readonly #chain: OwnChain;
  /** The revision of each letter that was written since the relay's mark last surprised this mirror. */
  readonly #written = new Map<number, number>();
  #expected: string | undefined;
  /** `forgotten` at the time when this mirror emptied the relay's chain. */
  #emptiedAt: number | undefined;

  constructor(chain: OwnChain) {
    this.#chain = chain;
  }

  /** The revision up to which the relay has all changes. */
  revisionAt({ mark }: RelayedChain): number {
    const [epoch, revision] = partsOf(mark);
    return epoch === this.#chain.head.epoch && revision <= this.#chain.head.sent ? revision : 0;
  }

  /**
   * Call it before adding envelopes. If the relay has some that this device has forgotten, as after a return to a
   * backup, their serials and counts are not used again, and they are deleted.
   * @returns whether that is so
   */
  reconcile({ last, mark }: RelayedChain, newEpoch: () => string, nowMs: number): boolean {
    const { head } = this.#chain;
    const [epoch, revision] = partsOf(mark);
    const unknown = epoch === head.epoch ? revision - head.sent : 0;
    const isAhead = last > head.serial && last <= nowMs + DAY_MS;
    if (unknown <= 0 && !isAhead) return false;
    this.#chain.skipCounts(Math.min(Math.max(unknown, 1), MAX_SKIPPED));
    this.#chain.update({ epoch: newEpoch(), serial: isAhead ? last : head.serial });
    return true;
  }

  /** Deletions go first, since they need no room. The others go in order, so a reader never finds a false gap. */
  next(relayed: RelayedChain): PlannedWrite | undefined {
    const { head } = this.#chain;
    if (relayed.mark === markOf(head.epoch, head.revision) || (relayed.mark === '' && head.revision === 0))
      return undefined;
    const isSound = this.#isSound(relayed);
    if (!isSound) this.#written.clear();
    const base = isSound ? this.revisionAt(relayed) : 0;
    const all = [...this.#chain.letters];
    const due = all.filter(({ serial, revision }) => revision > base && this.#written.get(serial) !== revision);
    const deletions = due.filter(({ slots }) => slots.length === 0);
    const letters = new Set(firstBatch(deletions.length > 0 ? deletions : due));
    const left = due.filter((letter) => !letters.has(letter));
    const revision = left.reduce((least, letter) => Math.min(least, letter.revision - 1), head.revision);
    const last = left.length > 0 ? undefined : (all.findLast(({ slots }) => slots.length > 0)?.serial ?? 0);
    return { after: isSound ? relayed.mark : null, mark: markOf(head.epoch, revision), letters: [...letters], last };
  }

  /** The relay has taken a write. */
  wrote({ after, mark, letters }: PlannedWrite): void {
    const { head } = this.#chain;
    const [epoch, revision] = partsOf(mark);
    this.#expected = mark;
    if (after === null) this.#emptiedAt = head.forgotten;
    for (const letter of letters) this.#written.set(letter.serial, letter.revision);
    if (epoch === head.epoch) this.confirm(revision);
    if (revision >= head.revision) this.#written.clear();
  }

  confirm(revision: number): void {
    if (revision > this.#chain.head.confirmed) this.#chain.update({ confirmed: revision });
  }

  #isSound(relayed: RelayedChain): boolean {
    const { epoch, sent, forgotten } = this.#chain.head;
    if (relayed.mark !== this.#expected) {
      this.#written.clear();
      this.#emptiedAt = undefined;
    }
    const [theirEpoch, revision] = partsOf(relayed.mark);
    return theirEpoch === epoch && revision <= sent && (revision >= forgotten || this.#emptiedAt === forgotten);
  }
}

function firstBatch(letters: readonly Letter[]): readonly Letter[] {
  let bytes = 0;
  return letters.slice(0, MAX_WRITE_ITEMS).filter((letter) => (bytes += sizeOf(letter)) <= MAX_WRITE_BYTES);
}

function markOf(epoch: string, revision: number): string {
  return `${epoch}.${revision}`;
}

function partsOf(mark: string): readonly [epoch: string, revision: number] {
  const [, epoch = '', revision = '0'] = /^(\w+)\.(\d{1,15})$/.exec(mark) ?? [];
  return [epoch, Number(revision)];
}
