/** Decodes the membership statements of group protocol v2. It ignores unknown fields, and never throws. */
import * as z from 'zod/mini';
import { isPeerId, type PeerId } from '../../../../base/ids.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { isPersonName } from '../../../../marks/name-validation.ts';
import { orElse } from '../../../../base/util/or-else.ts';
import { BOX_KEY_BYTES } from '../../keys/sealed-box.ts';
import { authorOf, bodyOf, shortHash } from '../../keys/keyring.ts';
import { CREATION, MAX_REPLACED, MAX_PER_GRANT, type SignedStatement, type Statement } from '../statement-types.ts';

/** The most ids in a removal's `keeps`: all that a device can sign, with room to spare. */
const MAX_KEPT: number = 4 * MAX_PER_GRANT;
/** The most grants of one device that a removal can end. */
const MAX_ENDS = 64;
/** Size limits in bytes: for known types, which can have long lists, and for unknown types. */
const MAX_BYTES: number = 32 * 1_024;
const MAX_UNKNOWN_BYTES = 4_096;

const hash = z.string().check(z.regex(/^[0-9a-f]{32}$/));
const place = z.union([hash, z.literal(CREATION)]);
const count = z.int().check(z.minimum(0));
const device = z.custom<PeerId>(isPeerId);
const name = z.string().check(z.refine(isPersonName));
const key = z.custom<Uint8Array>(isBytes).check(z.refine(({ length }) => length === BOX_KEY_BYTES));

// Releases that do not know `knew` and `out` count a statement whatever these hold, so this one must, too.
const known = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('add'),
    place,
    count,
    device,
    isOwn: z.boolean(),
    name,
    isKey: z.optional(z.boolean()),
    knew: orElse(z.optional(count), undefined),
  }),
  z.object({
    type: z.literal('remove'),
    place,
    count,
    device,
    ends: z.array(place).check(z.maxLength(MAX_ENDS)),
    keeps: z.array(hash).check(z.maxLength(MAX_KEPT)),
    upTo: count,
  }),
  z.object({ type: z.literal('agree'), place, count }),
  z.object({ type: z.literal('profile'), place, count, name, key }),
  z.object({
    type: z.literal('secret'),
    place,
    count,
    hash,
    replaces: z.array(hash).check(z.maxLength(MAX_REPLACED)),
    out: orElse(z.optional(z.custom<Uint8Array>(isBytes)), undefined),
  }),
]) satisfies z.ZodMiniType<Statement, unknown>;
const KNOWN: ReadonlySet<unknown> = new Set(known.def.options.flatMap(({ shape }) => shape.type.def.values));
const unknown = z.pipe(
  z.object({ type: z.string(), place, count }),
  z.transform((read): Statement => ({ ...read, type: 'unknown', isUpgrade: read.type === 'upgrade' })),
);

/**
 * Decodes a statement without verifying its signature.
 * @returns `undefined` if it is malformed
 */
export function decodeV2Statement(signed: Uint8Array): SignedStatement | undefined {
  const body = bodyOf(signed);
  const isKnown = KNOWN.has((body as { readonly type?: unknown } | undefined)?.type);
  if (signed.length > (isKnown ? MAX_BYTES : MAX_UNKNOWN_BYTES)) return undefined;
  const statement = (isKnown ? known : unknown).safeParse(body).data;
  return statement && { id: shortHash(signed), by: authorOf(signed), statement, signed };
}
