/** Encodes and decodes the statements of group protocol v3 (docs/protocol/membership.md, "Statements"). */
import * as z from 'zod/mini';
import { primitives } from '../../../../base/crypto/index.ts';
import { ID_BYTES, readHex, writeHex, type PeerId } from '../../../../base/ids.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { isPersonName } from '../../../../marks/name-validation.ts';
import { orElse } from '../../../../base/util/or-else.ts';
import { tupleOf } from '../../../../base/util/zod-tuple.ts';
import { authorOf, bodyOf } from '../../keys/keyring.ts';
import { CREATION, type SignedStatement, type Statement } from '../statement-types.ts';

const MAX_BYTES: number = 128 * 1_024;
const MAX_UNKNOWN_BYTES = 4_096;
const MAX_NAME_BYTES = 64;
const encoder = new TextEncoder();

const bytes = z.custom<Uint8Array>(isBytes);
const bytes32 = bytes.check(z.refine(({ length }) => length === ID_BYTES));
/** The id of a statement from before an upgrade has 16 bytes, which zeros fill up on the wire. */
const idIn = (read: Uint8Array): string => readHex(read, 0).replace(/^(.{32})0{32}$/, '$1');
const id = z.pipe(bytes32, z.transform(idIn));
const hex32 = z.pipe(
  bytes32,
  z.transform((read) => readHex(read, 0)),
);
const device = hex32 as z.ZodMiniType<string, unknown> as z.ZodMiniType<PeerId, unknown>;
const grant = z.pipe(
  bytes.check(z.refine(({ length }) => length === 0 || length === ID_BYTES)),
  z.transform((read) => (read.length === 0 ? CREATION : idIn(read))),
);
const number = z.int().check(z.minimum(0));
const ids = z.array(id);
// The set of visible characters changes with Unicode, so it must not decide whether a statement counts.
const name = z.pipe(
  z.string().check(z.refine((text) => encoder.encode(text).length <= MAX_NAME_BYTES)),
  z.transform((text) => (isPersonName(text) ? text : '?')),
);
const numbered = <Key>(key: z.ZodMiniType<Key, unknown>): z.ZodMiniType<ReadonlyMap<Key, number>, unknown> =>
  z.pipe(
    z.array(tupleOf(key, number)),
    z.transform((pairs) => new Map(pairs as [Key, number][])),
  );
const last = numbered(device);
// The membership rules ignore a profile's `aliases`, so a malformed value must not invalidate the profile.
const aliases = orElse(z.optional(z.array(grant)), undefined);
// A malformed flag does not invalidate its statement, which members up to 0.4 have stored and built on.
const hint = orElse(z.optional(z.boolean()), undefined);
const origin = { place: grant, count: number };
const removal = { ...origin, grant, keeps: ids, knew: z.optional(number), isFinal: hint };
const terms = {
  ...origin,
  reign: grant,
  admins: z.array(grant),
  inviters: z.literal(['members', 'admins']),
  keeps: ids,
  voids: ids,
};

const known = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('add'),
    ...origin,
    device,
    isOwn: z.boolean(),
    name,
    reign: grant,
    isKey: z.optional(z.boolean()),
    knew: z.optional(number),
    after: z.optional(number),
    isHeld: hint,
    expiresMs: z.optional(number),
    link: z.optional(bytes32),
  }),
  z.object({ type: z.literal('agree'), ...origin }),
  z.object({ type: z.literal('profile'), ...origin, name, key: bytes32, reign: grant, aliases, knowsHeld: hint }),
  z.object({ type: z.literal('remove'), ...removal, last: number, isRevocation: z.optional(z.boolean()) }),
  z.object({ type: z.literal('expel'), ...removal, last }),
  z.object({ type: z.literal('restrict'), ...origin, grant, keeps: ids, last }),
  z.object({ type: z.literal('release'), ...origin, ends: ids, last }),
  z.object({ type: z.literal('charter'), ...terms, replaces: ids }),
  z.object({ type: z.literal('succession'), ...terms, owner: grant }),
  z.object({
    type: z.literal('secret'),
    ...origin,
    hash: hex32,
    replaces: ids,
    out: z.optional(bytes),
    forgot: z.optional(numbered(grant)),
  }),
  z.object({ type: z.literal('forget'), ...origin, keeps: ids }),
]);
const KNOWN: ReadonlySet<unknown> = new Set(known.def.options.flatMap(({ shape }) => shape.type.def.values));
const unknown = z.object({ type: z.string(), ...origin });

/** Decodes a statement without verifying its signature. @returns `undefined` if it is malformed */
export function decodeV3Statement(signed: Uint8Array): SignedStatement | undefined {
  if (signed.length > MAX_BYTES) return undefined;
  const statement = statementIn(bodyOf(signed), signed.length);
  return statement && { id: primitives().sha256Hex(signed), by: authorOf(signed), statement, signed };
}

function statementIn(body: unknown, length: number): Statement | undefined {
  if (!KNOWN.has((body as { readonly type?: unknown } | undefined)?.type)) {
    const read = length > MAX_UNKNOWN_BYTES ? undefined : unknown.safeParse(body).data;
    return read && { ...read, type: 'unknown' };
  }
  const read = known.safeParse(body).data;
  if (read?.type !== 'remove' && read?.type !== 'expel') return read;
  // The code that v2 and v3 share knows only one type of removal, so an `expel` becomes a `remove` with `last`.
  const { grant: target, last: upTo, ...rest } = read;
  return {
    ...rest,
    type: 'remove',
    ends: [target],
    ...(typeof upTo === 'number' ? { upTo } : { upTo: 0, last: upTo }),
  };
}

/** The fields with ids or hashes, alone or in lists: hex in memory, and bytes on the wire. */
const HEX_FIELDS = 'place device grant reign owner admins hash keeps voids replaces ends last forgot aliases'.split(
  ' ',
);

/** The payload of a statement. The reverse of {@link decodeV3Statement}. */
export function bodyFor(statement: Statement): object {
  const fields = Object.entries(statement.type === 'remove' ? removalFields(statement) : statement);
  return Object.fromEntries(fields.map(([key, value]) => [key, HEX_FIELDS.includes(key) ? encoded(value) : value]));
}

function removalFields({ ends, upTo, last: positions, ...rest }: Statement & { type: 'remove' }): object {
  return { ...rest, type: positions === undefined ? 'remove' : 'expel', grant: ends[0], last: positions ?? upTo };
}

function encoded(value: unknown): unknown {
  if (Array.isArray(value) || value instanceof Map) return [...value].map(encoded);
  if (typeof value !== 'string') return value;
  const written = new Uint8Array(value === CREATION ? 0 : ID_BYTES);
  writeHex(value.padEnd(2 * ID_BYTES, '0'), written, 0, written.length);
  return written;
}
