/**
 * Numbers this node's events in an open network. Signed and unsigned events have a stream each, since a common one
 * would name the author of the unsigned ones. A count is saved in the write of its event.
 */
import { save, type Bowl, type Effect } from '../../base/agent.ts';
import { primitives } from '../../base/crypto/index.ts';
import { readHex, type PeerId } from '../../base/ids.ts';
import { OWN_STREAM_KEYS } from '../saved/reserved-names.ts';
import { MAX_COUNT, MAX_PAUSE_MS, nonceOf, SALT_BYTES, STREAM_BYTES } from './event-place.ts';

interface SavedStream {
  /** A backup can bring the saved values to another device, which needs a stream of its own. */
  readonly our: PeerId;
  readonly stream: string;
  readonly count: number;
  readonly atMs: number;
}

export class OwnPlaces {
  readonly #streams = new Map<string, SavedStream & { readonly salt: string }>();
  readonly #unsaved = new Map<string, SavedStream>();
  readonly #isStored: boolean;

  /** @param isStored with `false`, each start begins new streams */
  constructor(isStored: boolean) {
    this.#isStored = isStored;
  }

  /** Runs `encode` with the next nonce. If that throws, it leaves no gap for readers to wait for. */
  place<T>(isSigned: boolean, bowl: Pick<Bowl, 'our' | 'now' | 'saved'>, encode: (nonce: Uint8Array) => T): T {
    const key = OWN_STREAM_KEYS[isSigned ? 'signed' : 'unsigned'];
    const known = this.#streams.get(key) ?? (this.#isStored ? (bowl.saved.get(key) as SavedStream) : undefined);
    const last = known?.our === bowl.our && known.count < MAX_COUNT ? known : undefined;
    const salt = this.#streams.get(key)?.salt ?? randomHex(SALT_BYTES);
    const stream = last?.stream ?? randomHex(STREAM_BYTES);
    const next = { our: bowl.our, stream, count: (last?.count ?? 0) + 1, atMs: bowl.now };
    const pauseMs = last === undefined ? MAX_PAUSE_MS : bowl.now - last.atMs;
    const encoded = encode(nonceOf({ stream, salt, count: next.count, pauseMs }));
    this.#streams.set(key, { ...next, salt });
    if (this.#isStored) this.#unsaved.set(key, next);
    return encoded;
  }

  /** Adds to the effects of a publication those that save the counts. */
  withSaves(effects: readonly Effect[]): readonly Effect[] {
    if (this.#unsaved.size === 0) return effects;
    const saves = Array.from(this.#unsaved, ([key, stream]) => save(key, stream));
    this.#unsaved.clear();
    return [...effects, ...saves];
  }
}

function randomHex(bytes: number): string {
  return readHex(primitives().randomBytes(bytes), 0, bytes);
}
