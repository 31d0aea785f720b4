/**
 * The content of an envelope in a mailbox. It states all that the sender has to say, so a newer one replaces an older
 * one, and a repeated one does no harm. Sans-I/O.
 */
import * as z from 'zod/mini';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { tupleOf } from '../../../base/util/zod-tuple.ts';
import { MAX_MAILBOX_ITEM_BYTES } from '../../keepers/wire.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { TOKEN_BYTES } from '../../../pals/messages.ts';
import { TICKET_BYTES } from '../mailbox/mailed-poke.ts';
import { envelopeBytes, seal } from './envelope.ts';

export const INTRODUCTION_CONTEXT = 'introduction';
/** The most tokens, and the most answers, in one introduction: as many invites as a node waits for. */
export const MAX_TOKENS = 16;
/** The most relays, and the most chains, that an introduction names. The largest one then fits a box. */
export const MAX_LISTED = 4;
/** The most tickets, and the most receipts, in one introduction. */
export const MAX_MAILED = 48;
const SECRET_BYTES = 32;

/** The inviter's answer to a redemption. `refused` is `null` for an acceptance. */
export interface RedemptionAnswer {
  readonly hash: string;
  readonly refused: string | null;
}

export interface MailFields {
  /** The tickets of the sender's mailed pokes, oldest first. */
  readonly pokes?: readonly Uint8Array[] | undefined;
  /** Further pokes would have to wait for receipts. */
  readonly isListFull?: boolean | undefined;
  /** The receipts for the recipient's pokes that an app has handled, and for those that it has refused. */
  readonly took?: readonly number[] | undefined;
  readonly declined?: readonly number[] | undefined;
}

export interface IntroductionContent extends MailFields {
  /** The secret of the sender's outbox. Absent for a peer who only gets a refusal or mailed pokes. */
  readonly secret?: Uint8Array | undefined;
  /** The sender has the recipient's secret. */
  readonly has: boolean;
  /** The sender knows that the recipient has its secret, and so needs no answer. */
  readonly knows: boolean;
  /** The tokens of the recipient's invites that the sender redeems. */
  readonly tokens: readonly Uint8Array[];
  readonly answers: readonly RedemptionAnswer[];
  /** The relays at which the sender reads, and when that last changed. A box that release 0.7 wrote has neither. */
  readonly at?: readonly (readonly [keeper: PeerId, reservationId: string])[] | undefined;
  readonly atMs?: number | undefined;
  /** No envelope of these chains up to these serials is for the recipient. */
  readonly after?: readonly (readonly [chain: string, serial: number])[] | undefined;
}

const bytes = (length: number): z.ZodMiniType<Uint8Array> =>
  z.custom<Uint8Array>((value) => isBytes(value) && value.length === length);
const text = z.string().check(z.maxLength(64));
const hex = (digits: number): z.ZodMiniType<string> => z.string().check(z.length(digits), z.regex(/^[0-9a-f]*$/));
const natural = z.int().check(z.minimum(0));
const receipts = z.optional(z.array(natural).check(z.maxLength(MAX_MAILED)));
const content = z.object({
  secret: z.optional(bytes(SECRET_BYTES)),
  has: z.boolean(),
  knows: z.boolean(),
  tokens: z.array(bytes(TOKEN_BYTES)).check(z.maxLength(MAX_TOKENS)),
  answers: z.array(z.object({ hash: text, refused: z.nullable(text) })).check(z.maxLength(MAX_TOKENS)),
  at: z.optional(z.array(tupleOf(z.custom<PeerId>(isPeerId), hex(32))).check(z.maxLength(MAX_LISTED))),
  atMs: z.optional(natural),
  after: z.optional(z.array(tupleOf(hex(16), natural)).check(z.maxLength(MAX_LISTED))),
  pokes: z.optional(z.array(bytes(TICKET_BYTES)).check(z.maxLength(MAX_MAILED))),
  isListFull: z.optional(z.boolean()),
  took: receipts,
  declined: receipts,
}) satisfies z.ZodMiniType<IntroductionContent, unknown>;

export function encodeIntroduction(introduction: IntroductionContent): Uint8Array {
  return encodePayload(introduction);
}

/** Leaves out the newest tickets, and then receipts, until the introduction fits a box. */
export function fitted(introduction: IntroductionContent): IntroductionContent {
  const field = (['pokes', 'took', 'declined'] as const).find((name) => (introduction[name]?.length ?? 0) > 0);
  if (field === undefined || envelopeBytes(1, encodeIntroduction(introduction).length) <= MAX_MAILBOX_ITEM_BYTES)
    return introduction;
  return fitted({ ...introduction, [field]: introduction[field]?.slice(0, -1), isListFull: true });
}

/** @param key the pair key towards the recipient */
export function sealIntroduction(
  introduction: IntroductionContent,
  key: Uint8Array,
  nowMs: number,
  randomBytes: (length: number) => Uint8Array,
): Uint8Array {
  const sealing = { context: INTRODUCTION_CONTEXT, serial: Math.floor(nowMs), slots: [{ key, count: 0 }] };
  return seal({ ...sealing, content: encodeIntroduction(introduction) }, randomBytes);
}

export function introductionIn(payload: Uint8Array): IntroductionContent | undefined {
  return content.safeParse(dataIn(payload)).data;
}
