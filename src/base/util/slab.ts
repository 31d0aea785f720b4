/**
 * A bump allocator: small byte arrays are views of a large slab. For 300 bytes, creating a view takes 60 ns and
 * allocating an array 600 ns, and each rumor needs several arrays. Sans-I/O.
 */

const SLAB_BYTES: number = 64 * 1024;
/** Longer arrays get their own buffer, since allocating one then takes less time than filling it. */
export const MAX_SHARED_BYTES: number = 4 * 1024;

/**
 * A slab stays in memory as long as any of its views. So use one `Slab` per purpose, for arrays that live equally long.
 * Never give a view to an app: the app could read the rest of the slab through `.buffer`.
 */
export class Slab {
  #bytes: Uint8Array<ArrayBuffer> = new Uint8Array(0);
  #used = 0;

  /** Allocates `length` zeroed bytes. */
  take(length: number): Uint8Array {
    if (length > MAX_SHARED_BYTES) return new Uint8Array(length);
    if (this.#used + length > this.#bytes.length) {
      this.#bytes = new Uint8Array(SLAB_BYTES);
      this.#used = 0;
    }
    const taken = new Uint8Array(this.#bytes.buffer, this.#used, length);
    this.#used += length;
    return taken;
  }

  copy(bytes: Uint8Array): Uint8Array {
    const copied = this.take(bytes.length);
    copied.set(bytes);
    return copied;
  }
}
