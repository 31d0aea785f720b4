/** Decides when this node signs its link state and its value, and numbers them. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import type { Random } from '../../base/random.ts';
import { isCopy } from '../effects/is-copy.ts';
import { LINK_STATE, signedPartOf, VALUE, type Kind, type MemberRecord } from './member-record.ts';
import type { Roster } from './roster.ts';

/** The least time between two link states, since links change in bursts (our choice). */
const STATE_GAP_MS = 1_000;
/** The least time between two values (our choice: 20 Hz suits a pointer). */
export const MIN_VALUE_GAP_MS = 50;
/** Each member who changes its value adds this to the gap, so a room carries 100 values a second (our choice). */
const VALUE_GAP_EACH_MS = 10;
export const MOVER_WINDOW_MS = 3_000;
/** An epoch rises by a random step below this, so that a restored disk does not repeat one that others have. */
const EPOCH_STEP = 2 ** 16;

export interface OwnRecordsPort {
  readonly our: PeerId;
  readonly random: Random;
  readonly roster: Pick<Roster, 'addOwn' | 'countMovers' | 'ownEpoch'>;
  sign(message: Uint8Array): Uint8Array;
}

interface Slot {
  /** The body that was last signed in this epoch. */
  body: Uint8Array | undefined;
  freeMs: number;
}

export class OwnRecords {
  readonly #port: OwnRecordsPort;
  readonly #slots: readonly [state: Slot, value: Slot] = [
    { body: undefined, freeMs: 0 },
    { body: undefined, freeMs: 0 },
  ];
  #epoch: number;
  #count = 0;

  /** @param epoch the last one that was saved */
  constructor(epoch: number, port: OwnRecordsPort) {
    this.#epoch = epoch;
    this.#port = port;
  }

  /** Whether others have records of this identity that would beat its next ones. */
  get isBehind(): boolean {
    return this.#port.roster.ownEpoch > this.#epoch;
  }

  /** Voids the earlier value. @returns the epoch, which must be saved before any of its records leaves */
  beginEpoch(): number {
    const { roster, random } = this.#port;
    this.#epoch = Math.max(this.#epoch, roster.ownEpoch) + 1 + random.below(EPOCH_STEP);
    roster.ownEpoch = this.#epoch;
    for (const slot of this.#slots) slot.body = undefined;
    return this.#epoch;
  }

  /**
   * @param isAlone it names no link. The link state with the first one then follows at once
   * @returns when to offer it again
   */
  offerLinkState(body: Uint8Array, wholeAddress: Uint8Array | undefined, isAlone: boolean, nowMs: number): number {
    return this.#offer(LINK_STATE, body, wholeAddress, () => (isAlone ? 0 : STATE_GAP_MS), nowMs);
  }

  /** @returns when to offer it again */
  offerValue(body: Uint8Array, nowMs: number): number {
    const movers = (): number => this.#port.roster.countMovers(nowMs - MOVER_WINDOW_MS);
    return this.#offer(VALUE, body, undefined, () => Math.max(MIN_VALUE_GAP_MS, VALUE_GAP_EACH_MS * movers()), nowMs);
  }

  #offer(kind: Kind, body: Uint8Array, wholeAddress: Uint8Array | undefined, gap: () => number, nowMs: number): number {
    const slot = this.#slots[kind];
    if (isCopy(body, slot.body)) return Infinity;
    if (nowMs < slot.freeMs) return slot.freeMs;
    slot.body = body;
    slot.freeMs = nowMs + gap();
    this.#count += 1;
    const { our, sign, roster } = this.#port;
    const unsigned: Omit<MemberRecord, 'signature'> = { id: our, kind, epoch: this.#epoch, count: this.#count, body };
    roster.addOwn({ ...unsigned, wholeAddress, signature: sign(signedPartOf(unsigned)) }, nowMs);
    return Infinity;
  }
}
