/**
 * Decodes the membership statements of group protocol v1. A malformed one is `undefined`; nothing here throws.
 */
import * as z from 'zod/mini';
import { isPeerId, type PeerId } from '../../../../base/ids.ts';
import { isPersonName } from '../../../../marks/name-validation.ts';
import { orElse } from '../../../../base/util/or-else.ts';
import type { SignedV1Statement, V1Statement } from './v1-roster.ts';
import { authorOf, bodyOf, shortHash } from '../../keys/keyring.ts';
import { hash, natural } from '../../messages/wire-format-codecs.ts';

const peer = z.custom<PeerId>(isPeerId);
const name = z.string().check(z.refine(isPersonName));
const at = natural;

const add = z.object({ type: z.literal('add'), device: peer, isOwn: z.boolean(), name, at });
const remove = z.object({
  type: z.literal('remove'),
  device: peer,
  adds: z.array(z.string().check(z.maxLength(32))).check(z.maxLength(128)),
  keeps: z.array(hash).check(z.maxLength(1_024)),
  upTo: natural,
  secret: z.union([hash, z.literal('')]),
});
const profile = z.object({ type: z.literal('profile'), person: peer, name, at });
const statement = z.discriminatedUnion('type', [
  add,
  remove,
  profile,
  z.object({ type: z.literal('name'), name, at }),
]) satisfies z.ZodMiniType<V1Statement, unknown>;
/** Decodes a statement of a type that this release does not know. */
const unknown = z.pipe(
  z.object({ type: z.string(), at: orElse(natural, 0) }),
  z.transform(({ at: time }): V1Statement => ({ type: 'unknown', at: time })),
);

/** Size limits in bytes, unknown fields included: for `add`, `remove` and `profile`, and for all other types. */
const MAX_STATEMENT_BYTES: number = 64 * 1_024;
const MAX_OTHER_BYTES = 4_096;
const GRANT_TYPES: ReadonlySet<unknown> = new Set(['add', 'remove', 'profile']);

/**
 * Decodes a statement without verifying its signature.
 * @returns `undefined` if it is malformed
 */
export function decodeV1Statement(signed: Uint8Array): SignedV1Statement | undefined {
  const body = bodyOf(signed);
  const { type } = (body ?? {}) as { readonly type?: unknown };
  if (signed.length > (GRANT_TYPES.has(type) ? MAX_STATEMENT_BYTES : MAX_OTHER_BYTES)) return undefined;
  const read = (GRANT_TYPES.has(type) || type === 'name' ? statement : unknown).safeParse(body).data;
  return read && { id: shortHash(signed), by: authorOf(signed), statement: read, signed };
}
