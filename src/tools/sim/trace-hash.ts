/**
 * A running 64-bit hash of a simulation's events, to check that two runs are identical. It is FNV-1a on two lanes, and
 * not collision-resistant. Sans-I/O.
 */

const OFFSET_HIGH = 0xcbf29ce4;
const OFFSET_LOW = 0x84222325;
const PRIME_HIGH = 0x85ebca6b;
const PRIME_LOW = 0x01000193;

// The `Math` functions are bound once, because global look-ups dominate the cost in a test runner's sandbox.
const { floor, imul } = Math;

/** A cache of the hashes of event names. */
const codes = new Map<string, number>();

export class TraceHash {
  #high = OFFSET_HIGH;
  #low = OFFSET_LOW;

  /** @param value an integer from 0 to 2^53 - 1 */
  add(value: number): void {
    const low = value >>> 0;
    const high = floor(value / 2 ** 32) ^ this.#low;
    this.#low = imul(this.#low ^ low, PRIME_LOW);
    this.#high = imul(this.#high ^ low ^ high, PRIME_HIGH) ^ (this.#high >>> 15);
  }

  /** Adds an event name. Names are cached for ever, so there should be few distinct ones. */
  addName(name: string): void {
    let code = codes.get(name);
    if (code === undefined) codes.set(name, (code = codeOf(name)));
    this.add(code);
  }

  addHash(other: TraceHash): void {
    this.add(other.#high >>> 0);
    this.add(other.#low >>> 0);
  }

  /** Returns the hash as 16 hex digits. */
  toString(): string {
    return hex(this.#high) + hex(this.#low);
  }
}

function codeOf(name: string): number {
  let code = 0;
  for (let at = 0; at < name.length; at += 1) code = (imul(code, 31) + name.charCodeAt(at)) >>> 0;
  return code;
}

function hex(value: number): string {
  return (value >>> 0).toString(16).padStart(8, '0');
}
