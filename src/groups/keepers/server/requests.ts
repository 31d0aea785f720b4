/** Parses the pokes and the paths that peers send to a keeper. */
import * as z from 'zod/mini';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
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
} from './wire.ts';

export type KeeperRequest =
  | { readonly mark: typeof PUT; readonly data: Put }
  | { readonly mark: typeof CLOSE | typeof HOLD | typeof RELEASE; readonly data: string }
  | { readonly mark: typeof SUPERSEDE; readonly data: Supersession }
  | { readonly mark: typeof REPLACE; readonly data: Replacement }
  | { readonly mark: typeof POST; readonly data: Post }
  | { readonly mark: typeof TOOK; readonly data: readonly number[] };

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

export function requestIn(mark: string, data: unknown): KeeperRequest | 'forbidden' | 'bad-form' {
  const parsed = FORMS.get(mark)?.safeParse(data);
  if (parsed === undefined) return 'forbidden';
  return parsed.success ? ({ mark, data: parsed.data } as KeeperRequest) : 'bad-form';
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
