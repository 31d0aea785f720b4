/** Parses the pokes and the paths that peers send to a keeper. */
import * as z from 'zod/mini';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { tupleOf } from '../../../base/util/zod-tuple.ts';
import { dataWithin } from '../../../marks/payload-cbor-codec.ts';
import {
  FOLLOW,
  FOLLOW_BYTES,
  INTRODUCE,
  introducing,
  MAX_FOLLOWED,
  MAX_WRITE_BYTES,
  MAX_WRITE_ITEMS,
  OUTBOXES_PATH,
  TOOK_INTRODUCTIONS,
  WRITE,
  type Introduction,
  type OutboxWrite,
} from '../outbox-wire.ts';
import {
  MAX_MUTED,
  MAX_RUNG,
  MUTED_ID_DIGITS,
  PUSH_REGISTER,
  PUSH_RING,
  type PushRegistration,
  type Ring,
} from '../push-wire.ts';
import { stubbedLength } from '../../../store/cold-values.ts';
import { MAILBOX_LIMITS } from './mailboxes.ts';
import {
  CLOSE,
  HOLD,
  MAX_ITEM_BYTES,
  MAX_MAILBOX_ITEM_BYTES,
  MAX_SUMMARY_BYTES,
  POST,
  PUT,
  RELEASE,
  REPLACE,
  SUPERSEDE,
  TOOK,
  type Post,
  type Put,
  type Replacement,
  type Supersession,
} from '../wire.ts';

export type KeeperRequest =
  | { readonly mark: typeof PUT; readonly data: Put }
  | { readonly mark: typeof CLOSE | typeof HOLD | typeof RELEASE; readonly data: string }
  | { readonly mark: typeof SUPERSEDE; readonly data: Supersession }
  | { readonly mark: typeof REPLACE; readonly data: Replacement }
  | { readonly mark: typeof POST; readonly data: Post }
  | { readonly mark: typeof TOOK; readonly data: readonly number[] };

/** Only a keeper for anybody takes these. */
export type OutboxRequest =
  | { readonly mark: typeof WRITE; readonly data: OutboxWrite }
  | { readonly mark: typeof FOLLOW; readonly data: Uint8Array }
  | { readonly mark: typeof INTRODUCE; readonly data: Introduction }
  | { readonly mark: typeof TOOK_INTRODUCTIONS; readonly data: readonly number[] };

export type PushRequest =
  | { readonly mark: typeof PUSH_REGISTER; readonly data: PushRegistration | null }
  | { readonly mark: typeof PUSH_RING; readonly data: Ring };

export type WatchTarget =
  | { readonly kind: 'mailbox' }
  | { readonly kind: 'store'; readonly storeId: string }
  | { readonly kind: 'summary'; readonly storeId: string; readonly chain: string }
  | { readonly kind: 'items'; readonly storeId: string; readonly chain: string; readonly after: number };

const STORE_PATH = /^\/shelf\/([0-9a-f]{32})(?:\/([0-9a-f]{16})(?:\/(\d{1,16}))?)?$/;
const ID = /^[0-9a-f]{32}$/;
const id = z.string().check(z.regex(ID));
const upTo = (max: number): z.ZodMiniType<Uint8Array> =>
  z.custom<Uint8Array>(isBytes).check(z.refine(({ length }) => length <= max));
/** These bytes go to the database as they are, which would take a stub for damage. No ciphertext is that short. */
const rawUpTo = (max: number): z.ZodMiniType<Uint8Array> =>
  upTo(max).check(z.refine((bytes) => stubbedLength(bytes) === undefined));
const chainId = z.string().check(z.regex(/^[0-9a-f]{16}$/));
const put = z.object({
  shelf: id,
  chain: chainId,
  after: z.union([id, z.literal('')]),
  item: rawUpTo(MAX_ITEM_BYTES),
  summary: rawUpTo(MAX_SUMMARY_BYTES),
  mark: z.string().check(z.maxLength(32)),
  whole: z.int().check(z.minimum(0)),
  beside: z.optional(id),
}) satisfies z.ZodMiniType<Put, unknown>;
const replacement = z.object({
  shelf: id,
  chain: chainId,
  number: z.int(),
  salt: id,
  item: upTo(MAX_ITEM_BYTES),
}) satisfies z.ZodMiniType<Replacement, unknown>;
const post = z.object({
  to: z.custom<PeerId>(isPeerId),
  bytes: upTo(MAX_MAILBOX_ITEM_BYTES),
  shelf: z.string().check(z.maxLength(32)),
}) satisfies z.ZodMiniType<Post, unknown>;
const numbers = z.array(z.int()).check(z.maxLength(MAILBOX_LIMITS.maxWaiting));

const FORMS = new Map<string, z.ZodMiniType>([
  [PUT, put],
  [CLOSE, id],
  [HOLD, id],
  [SUPERSEDE, z.object({ shelf: id, isWhole: z.boolean() })],
  [RELEASE, id],
  [REPLACE, replacement],
  [POST, post],
  [TOOK, numbers],
]);

type Items = OutboxWrite['items'];
const isAscending = (items: Items): boolean => items.every(([number], at) => number > (items[at - 1]?.[0] ?? 0));
const isSmall = (items: Items): boolean => items.reduce((sum, [, { length }]) => sum + length, 0) <= MAX_WRITE_BYTES;
const write = z.object({
  shelf: id,
  proof: z.optional(upTo(32)),
  chain: chainId,
  after: z.nullable(put.shape.mark),
  mark: put.shape.mark,
  items: z
    .array(tupleOf(z.int(), rawUpTo(MAX_ITEM_BYTES)))
    .check(z.maxLength(MAX_WRITE_ITEMS), z.refine(isAscending), z.refine(isSmall)),
  last: z.optional(put.shape.whole),
}) satisfies z.ZodMiniType<OutboxWrite, unknown>;

const OUTBOX_FORMS = new Map<string, z.ZodMiniType>([
  [WRITE, write],
  [FOLLOW, upTo(MAX_FOLLOWED * FOLLOW_BYTES).check(z.refine(({ length }) => length % FOLLOW_BYTES === 0))],
  [INTRODUCE, z.object({ to: post.shape.to, bytes: rawUpTo(MAX_MAILBOX_ITEM_BYTES) })],
  [TOOK_INTRODUCTIONS, numbers],
]);

const text = (form: RegExp): z.ZodMiniString<string> => z.string().check(z.regex(form));
const muted = z.array(text(/^[0-9a-f]*$/).check(z.length(MUTED_ID_DIGITS))).check(z.maxLength(MAX_MUTED));
const registration = z.object({
  // A point of 65 bytes, and a secret of 16.
  target: z.object({
    endpoint: text(/^[!-~]{1,2048}$/),
    p256dh: text(/^[\w-]{87}=?$/),
    auth: text(/^[\w-]{22}(==)?$/),
  }),
  isVisible: z.boolean(),
  hasSeen: z.boolean(),
  blocked: muted,
  unheard: muted,
}) satisfies z.ZodMiniType<PushRegistration, unknown>;

const PUSH_FORMS = new Map<string, z.ZodMiniType>([
  [PUSH_REGISTER, z.nullable(registration)],
  [PUSH_RING, z.object({ to: z.array(post.shape.to).check(z.maxLength(MAX_RUNG)), isRumor: z.boolean() })],
]);

/** Twice the heap of the largest requests, a full `outbox-write` and a full `push-register`. */
const MAX_REQUEST_HEAP_BYTES: number = 256 * 1024;

/** `undefined` for a payload with more values than any request has. Decoding all of them could take 40 ms. */
export function requestDataIn(payload: Uint8Array): unknown {
  return dataWithin(payload, MAX_REQUEST_HEAP_BYTES);
}

export function requestIn(mark: string, data: unknown): KeeperRequest | 'forbidden' | 'bad-form' {
  return parsed(FORMS, mark, data) as KeeperRequest | 'forbidden' | 'bad-form';
}

/** `undefined` for a mark that has nothing to do with outboxes. */
export function outboxRequestIn(mark: string, data: unknown): OutboxRequest | 'bad-form' | undefined {
  return OUTBOX_FORMS.has(mark) ? (parsed(OUTBOX_FORMS, mark, data) as OutboxRequest | 'bad-form') : undefined;
}

export function pushRequestIn(mark: string, data: unknown): PushRequest | 'bad-form' | undefined {
  return PUSH_FORMS.has(mark) ? (parsed(PUSH_FORMS, mark, data) as PushRequest | 'bad-form') : undefined;
}

function parsed(forms: ReadonlyMap<string, z.ZodMiniType>, mark: string, data: unknown): object | string {
  const result = forms.get(mark)?.safeParse(data);
  if (result === undefined) return 'forbidden';
  return result.success ? { mark, data: result.data } : 'bad-form';
}

export function outboxTargetIn(path: string, src: PeerId): WatchTarget | { readonly kind: 'outboxes' } | undefined {
  if (path === OUTBOXES_PATH) return { kind: 'outboxes' };
  return path === `/letters/${introducing(src)}` ? { kind: 'mailbox' } : undefined;
}

export function targetIn(path: string, src: PeerId): WatchTarget | 'forbidden' | 'no-such-path' {
  if (path === `/letters/${src}`) return { kind: 'mailbox' };
  const [, storeId, chain, after] = STORE_PATH.exec(path) ?? [];
  if (storeId === undefined) return /^\/(shelf|letters)(\/|$)/.test(path) ? 'no-such-path' : 'forbidden';
  if (chain === undefined) return { kind: 'store', storeId };
  return after === undefined
    ? { kind: 'summary', storeId, chain }
    : { kind: 'items', storeId, chain, after: Number(after) };
}
