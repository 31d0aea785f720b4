/**
 * The content of an envelope in a mailbox. It states all that the sender has to say, so a newer one replaces an older
 * one, and a repeated one does no harm. Sans-I/O.
 */
import * as z from 'zod/mini';
import { isBytes } from '../../base/util/is-bytes.ts';
import { dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';
import { TOKEN_BYTES } from '../../pals/messages.ts';
import { SECRET_BYTES } from './outbox-keys.ts';

export const INTRODUCTION_CONTEXT = 'introduction';
/** The most tokens, and the most answers, in one introduction: as many invites as a node waits for. */
export const MAX_TOKENS = 16;

/** The inviter's answer to a redemption. `refused` is `null` for an acceptance. */
export interface RedemptionAnswer {
  readonly hash: string;
  readonly refused: string | null;
}

export interface IntroductionContent {
  /** The secret of the sender's outbox. Absent for a peer who only gets a refusal. */
  readonly secret?: Uint8Array | undefined;
  /** The sender has the recipient's secret. */
  readonly has: boolean;
  /** The sender knows that the recipient has its secret, and so needs no answer. */
  readonly knows: boolean;
  /** The tokens of the recipient's invites that the sender redeems. */
  readonly tokens: readonly Uint8Array[];
  readonly answers: readonly RedemptionAnswer[];
}

const bytes = (length: number): z.ZodMiniType<Uint8Array> =>
  z.custom<Uint8Array>((value) => isBytes(value) && value.length === length);
const text = z.string().check(z.maxLength(64));
const content = z.object({
  secret: z.optional(bytes(SECRET_BYTES)),
  has: z.boolean(),
  knows: z.boolean(),
  tokens: z.array(bytes(TOKEN_BYTES)).check(z.maxLength(MAX_TOKENS)),
  answers: z.array(z.object({ hash: text, refused: z.nullable(text) })).check(z.maxLength(MAX_TOKENS)),
}) satisfies z.ZodMiniType<IntroductionContent, unknown>;

export function encodeIntroduction(introduction: IntroductionContent): Uint8Array {
  return encodePayload(introduction);
}

export function introductionIn(payload: Uint8Array): IntroductionContent | undefined {
  return content.safeParse(dataIn(payload)).data;
}
