/** The references by which one app lists bodies: its own uploads, and those that friends have listed. Sans-I/O. */
import type { ConfirmedTime } from '../../../base/confirmed-time.ts';
import type { PeerId } from '../../../base/ids.ts';
import { RUMOR_LIFE_MS } from './read-position.ts';

/** `due`: some relay may lack the body. `erasing`: some relay may still have it. */
export type UploadState = 'due' | 'stored' | 'erasing' | 'gone';

export interface BodyReference {
  readonly key: Uint8Array;
  readonly untilMs: number;
  /** Set for an own upload. */
  readonly upload?: UploadState | undefined;
  /** The relays that have taken an own upload, or its erasure. Release 0.7 did not record them. */
  readonly at?: readonly PeerId[] | undefined;
  /** For another's upload: this device has fetched the body, and it was the rumor. */
  readonly isChecked?: boolean | undefined;
  /** An own rumor is listed with this body, which no relay has had. */
  readonly isUnconfirmed?: boolean | undefined;
  /** Envelopes list the rumor under a placeholder, since no relay had room. `own`: it was unconfirmed then. */
  readonly withheld?: 'own' | 'forward' | undefined;
}

/** The most references to the uploads of others (our choice: as many as a log has rumors). */
export const MAX_FOREIGN = 16_384;

export class BodyReferences {
  /** By rumor id. The relay's quota bounds the own ones, and the log those that it has refused. */
  readonly #own = new Map<string, BodyReference>();
  /** Least recently listed first. */
  readonly #foreign = new Map<string, BodyReference>();
  readonly #unsettled = new Set<string>();
  readonly #withheld = new Set<string>();
  readonly #changed: (id: string) => void;
  #expiresMs = Infinity;

  constructor(saved: Iterable<readonly [string, BodyReference]>, changed: (id: string) => void) {
    for (const [id, reference] of [...saved].sort(([, a], [, b]) => a.untilMs - b.untilMs)) this.#put(id, reference);
    this.#changed = changed;
  }

  get own(): ReadonlyMap<string, BodyReference> {
    return this.#own;
  }

  get ids(): readonly string[] {
    return [...this.#own.keys(), ...this.#foreign.keys()];
  }

  /** The own uploads that are `due` or `erasing`. */
  get unsettled(): readonly string[] {
    return [...this.#unsettled];
  }

  /** The ids whose keys may replace their placeholders, since a relay has the body or its erasure. */
  get toList(): readonly string[] {
    return [...this.#withheld].filter((id) => !this.#unsettled.has(id));
  }

  get unconfirmed(): number {
    return this.unsettled.filter((id) => this.of(id)?.isUnconfirmed === true).length;
  }

  of(id: string): BodyReference | undefined {
    return this.#own.get(id) ?? this.#foreign.get(id);
  }

  set(id: string, reference: BodyReference | undefined): void {
    for (const known of [this.#own, this.#foreign, this.#unsettled, this.#withheld]) known.delete(id);
    if (reference !== undefined) this.#put(id, reference);
    this.#changed(id);
    const [oldest] = this.#foreign.keys();
    if (oldest !== undefined && this.#foreign.size > MAX_FOREIGN) this.set(oldest, undefined);
  }

  update(id: string, change: Partial<BodyReference>): void {
    const before = this.of(id);
    if (before !== undefined) this.set(id, { ...before, ...change });
  }

  /** A friend has listed a body. A reference that was checked replaces one that was not. */
  learn(id: string, key: Uint8Array, isChecked: boolean, nowMs: number): void {
    const known = this.of(id);
    if (known === undefined || (isChecked && known.upload === undefined))
      this.set(id, { key, isChecked, untilMs: untilOf(1, nowMs) });
  }

  /** The rumor is over, so an own upload must be erased. */
  retract(id: string): void {
    const upload = this.of(id)?.upload;
    if (upload === 'due' || upload === 'stored') this.update(id, { upload: 'erasing', at: [], isUnconfirmed: false });
    else if (this.#foreign.has(id)) this.set(id, undefined);
  }

  /** A relay has less than it once had. */
  doubt(keeper: PeerId): void {
    for (const [id, { at = [] }] of [...this.#own]) this.update(id, { at: at.filter((other) => other !== keeper) });
  }

  /** Makes the uploads and erasures due that a relay has missed. */
  catchUp(keeper: PeerId, state: 'stored' | 'gone'): void {
    for (const [id, { upload, at }] of [...this.#own])
      if (upload === state && at?.includes(keeper) === false)
        this.update(id, { upload: state === 'gone' ? 'erasing' : 'due' });
  }

  /** These relays have taken an upload or an erasure. */
  settle(id: string, upload: 'stored' | 'gone', keepers: readonly PeerId[]): void {
    this.update(id, { upload, isUnconfirmed: false, at: [...new Set([...(this.of(id)?.at ?? []), ...keepers])] });
  }

  /** Forgets the old references to the uploads of others. @returns the ids of the own ones that are over */
  expire(nowMs: ConfirmedTime): readonly string[] {
    if (nowMs < this.#expiresMs) return [];
    for (const [id, { untilMs }] of [...this.#foreign]) if (untilMs <= nowMs) this.set(id, undefined);
    const all = [...this.#own.values(), ...this.#foreign.values()];
    this.#expiresMs = all.reduce((first, { untilMs }) => Math.min(first, untilMs), Infinity);
    return [...this.#own].filter(([, { untilMs }]) => untilMs <= nowMs).map(([id]) => id);
  }

  #put(id: string, reference: BodyReference): void {
    (reference.upload === undefined ? this.#foreign : this.#own).set(id, reference);
    if (reference.upload === 'due' || reference.upload === 'erasing') this.#unsettled.add(id);
    if (reference.withheld !== undefined) this.#withheld.add(id);
    this.#expiresMs = Math.min(this.#expiresMs, reference.untilMs);
  }
}

/**
 * A body outlasts the envelopes of all who may forward its reference.
 * @param hops those left at the reader
 * @param lifeMs that of this device's envelope
 */
export function untilOf(hops: number, nowMs: number, lifeMs: number = RUMOR_LIFE_MS): number {
  return nowMs + lifeMs + hops * RUMOR_LIFE_MS;
}
