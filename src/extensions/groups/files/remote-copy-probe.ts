/**
 * Finds out whether a member has a complete copy of a file. The protocol has no such query, so this requests one byte
 * of each chunk, which a member grants only for a chunk that it has verified, and for the last one only once the whole
 * file is synced. I/O adapter.
 */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import { chunksOf } from './chunk-layout.ts';
import { BUSY, encodeChunkRequest } from './chunk-request.ts';
import type { FilesPort } from './file-api-interfaces.ts';
import { KEY_BYTES, preferredCipher } from './transfer-encryption.ts';

/** The most requests that are in flight to one member (our choice). That covers 4 MiB of a file in one round trip. */
const WINDOW = 16;

type Port = Pick<FilesPort, 'bulkTransfers' | 'tell'>;

export class RemoteCopyProbe {
  readonly #port: Port;
  readonly #peer: PeerId;
  /** For each file that was probed, how many of its leading chunks the member has confirmed. */
  readonly #confirmed = new Map<string, number>();

  constructor(port: Port, peer: PeerId) {
    this.#port = port;
    this.#peer = peer;
  }

  hasProbed(file: string): boolean {
    return this.#confirmed.has(file);
  }

  /** Probes the next unconfirmed chunks. `partial`: more remain to be probed. `loading`: the member still downloads. */
  async next(file: string): Promise<'whole' | 'partial' | 'loading' | 'absent'> {
    const first = this.#confirmed.get(file) ?? 0;
    const length = Math.min(WINDOW, chunksOf(file) - first);
    const refusals = await Promise.all(Array.from({ length }, (_, i) => this.#ask(file, first + i)));
    const refused = refusals.findIndex((reason) => reason !== undefined);
    this.#confirmed.set(file, first + (refused < 0 ? length : refused));
    if (refused >= 0) return refusals[refused] === BUSY ? 'loading' : 'absent';
    return first + length === chunksOf(file) ? 'whole' : 'partial';
  }

  /** @returns the reason if the member refuses the request */
  #ask(file: string, chunk: number): Promise<string | undefined> {
    const { bulkTransfers, tell } = this.#port;
    // Only the acknowledgement matters, so reserve a request number and let the transport discard the byte.
    const number = bulkTransfers.expect(this.#peer, () => undefined);
    bulkTransfers.forget(number);
    const key = primitives().randomBytes(KEY_BYTES);
    const request = encodeChunkRequest({ file, chunk, at: 0, bytes: 1, number, key, form: preferredCipher() });
    return new Promise((resolve) => tell(this.#peer, request, resolve));
  }
}
