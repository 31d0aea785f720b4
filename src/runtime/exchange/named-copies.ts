/**
 * The readers that the user's other devices have named for their latest Rumors and Offers. A copy can take effect long
 * after its record, when a Want is answered or an earlier rumor has come. Sans-I/O.
 */
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { Peer } from './peer.ts';
import { readersNamedBy } from './reader-names.ts';
import { ANY_READERS, keyOf, OFFER, READERS, type RumorFrameReader } from './rumor-frame-format.ts';
import { MAX_IN_FLIGHT } from './send-window.ts';

/** The full windows of four devices (our choice). */
const MAX_NAMED_COPIES = 4 * MAX_IN_FLIGHT;

export class NamedCopies {
  readonly #mayName: (from: Peer) => boolean;
  /** By subscription or stored frame: the readers of its next records. */
  readonly #current = new WeakMap<object, readonly string[]>();
  readonly #byCopy = new Map<string, readonly string[]>();
  #hasCurrent = false;

  /** @param mayName a friend's names count for nothing, or it could keep the rumors of others from going on */
  constructor(mayName: (from: Peer) => boolean) {
    this.#mayName = mayName;
  }

  get isEmpty(): boolean {
    return this.#byCopy.size === 0;
  }

  /** Call it for each record. @param scope the subscription or the stored frame that has it */
  read(from: Peer, scope: object, record: RumorFrameReader): void {
    if (record.kind === READERS && this.#mayName(from)) {
      this.#current.set(scope, readersNamedBy(record.other));
      this.#hasCurrent = true;
    } else if (record.kind === ANY_READERS) this.#current.delete(scope);
    if (!this.#hasCurrent || record.kind > OFFER || (record.length === 0 && record.kind !== OFFER)) return;
    const readers = this.#current.get(scope);
    if (readers === undefined && !this.#mayName(from)) return;
    const key = from.id + keyOf(record.bytes, record.idAt);
    if (readers === undefined) this.#byCopy.delete(key);
    // An answer takes nothing from a copy of the sender's log, nor does a backlog that has ended since the Offer.
    else if (readers.length > (this.#byCopy.get(key)?.length ?? -1))
      keepNewest(this.#byCopy.set(key, readers), MAX_NAMED_COPIES);
  }

  /** `undefined` if the peer's copy of this rumor is for anybody. */
  readersOf(from: Peer, bytes: Uint8Array, idAt: number): readonly string[] | undefined {
    return this.isEmpty ? undefined : this.#byCopy.get(from.id + keyOf(bytes, idAt));
  }
}
