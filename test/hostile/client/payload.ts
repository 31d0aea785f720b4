/** Payloads: the part of CBOR that docs/protocol allows, without fractions. */

const TEXT = 3;

/** Maps are plain objects. */
export function encode(value: unknown): Buffer {
  if (value === null) return Buffer.of(0xf6);
  if (typeof value === 'boolean') return Buffer.of(value ? 0xf5 : 0xf4);
  if (typeof value === 'number' || typeof value === 'bigint')
    return value < 0 ? head(1, -1n - BigInt(value)) : head(0, value);
  if (typeof value === 'string') return Buffer.concat([head(TEXT, Buffer.byteLength(value)), Buffer.from(value)]);
  if (value instanceof Uint8Array) return Buffer.concat([head(2, value.length), value]);
  if (Array.isArray(value)) return Buffer.concat([head(4, value.length), ...value.map(encode)]);
  const entries = Object.entries(value as object).map(([key, each]) => [encode(key), encode(each)] as const);
  return Buffer.concat([head(5, entries.length), ...entries.sort(([a], [b]) => Buffer.compare(a, b)).flat()]);
}

/** @throws for anything that {@link encode} does not make */
export function decode(bytes: Uint8Array): unknown {
  return read({ bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), at: 0 });
}

interface Cursor {
  readonly bytes: Buffer;
  at: number;
}

function read(cursor: Cursor): unknown {
  const first = cursor.bytes.readUInt8(cursor.at);
  cursor.at += 1;
  if (first === 0xf4 || first === 0xf5 || first === 0xf6) return first === 0xf6 ? null : first === 0xf5;
  const count = countOf(cursor, first & 31);
  switch (first >> 5) {
    case 0:
      return count;
    case 1:
      return -1 - count;
    case 2:
      return taken(cursor, count);
    case TEXT:
      return taken(cursor, count).toString();
    case 4:
      return Array.from({ length: count }, () => read(cursor));
    case 5:
      return Object.fromEntries(Array.from({ length: count }, () => [read(cursor), read(cursor)]));
    default:
      throw new RangeError(`This client does not read payloads with ${first}.`);
  }
}

function countOf(cursor: Cursor, size: number): number {
  if (size < 24) return size;
  if (size > 27) throw new RangeError('indefinite');
  return Number(BigInt(`0x${taken(cursor, 2 ** (size - 24)).toString('hex')}`));
}

function taken(cursor: Cursor, count: number): Buffer {
  cursor.at += count;
  return cursor.bytes.subarray(cursor.at - count, cursor.at);
}

function head(kind: number, count: number | bigint): Buffer {
  const major = kind << 5;
  const n = BigInt(count);
  if (n < 24n) return Buffer.of(major | Number(n));
  const size = n < 2n ** 8n ? 0 : n < 2n ** 16n ? 1 : n < 2n ** 32n ? 2 : 3;
  return Buffer.concat([
    Buffer.of(major | (24 + size)),
    Buffer.from(n.toString(16).padStart(2 ** size * 2, '0'), 'hex'),
  ]);
}
