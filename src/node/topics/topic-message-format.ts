/**
 * The format of topic messages. Under the mark `bytes`, the data are just the app's bytes, and equal bytes are one
 * message. Under the mark `bytes-again`, they are `[nonce, bytes]`, so that the same bytes can be sent again. All
 * members read both. `defineMarks` could add a nonce itself, but would hide it from the receiver. This one is in the
 * data, because a bridge must copy it: the copies that several bridges make of one message are then equal, and are
 * deduplicated.
 */
import type { Effect } from '../../base/agent.ts';
import { primitives } from '../../base/crypto/index.ts';
import { HearsayError } from '../../base/errors.ts';
import type { RumorId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { defineMarks, type Heard, type Marks } from '../../marks/define-marks.ts';
import { rumorId } from '../../marks/rumor-format.ts';

export interface TopicContent {
  readonly bytes: Uint8Array;
  /**
   * 16 random bytes that make the message unique. Without a nonce, messages with the same content get the same id, and
   * all but the first are dropped as duplicates.
   */
  readonly nonce: Uint8Array | undefined;
}

/** A topic's message as this node handles it: its content, its remaining hops, and whether this node sent it. */
export interface TopicMessage extends TopicContent {
  /** How many more times the message may be forwarded, 0 to 15. */
  readonly hops: number;
  /** This node sent the message, so the app's subscriptions to the topic on this node do not get it. */
  readonly ours: boolean;
}

/** 128 random bits do not collide. */
const NONCE_BYTES = 16;

export type TopicMarks = {
  readonly bytes: (data: unknown) => Uint8Array;
  readonly 'bytes-again': (data: unknown) => [nonce: Uint8Array, bytes: Uint8Array];
};

const schemas: TopicMarks = { bytes: checkBytes, 'bytes-again': checkAgain };
export const topicMarks: Marks<TopicMarks> = defineMarks(schemas);

/** Adds a nonce, so that the message differs from all earlier ones. */
export function withNonce(bytes: Uint8Array): TopicContent {
  return { bytes, nonce: primitives().randomBytes(NONCE_BYTES) };
}

/**
 * The id of a message in a topic.
 * @throws HearsayError `HEARSAY_TOO_LARGE`
 */
export function idOf(topic: string, { bytes, nonce }: TopicContent, maxPayloadBytes: number): RumorId {
  const [mark, data] = nonce === undefined ? (['bytes', bytes] as const) : (['bytes-again', [nonce, bytes]] as const);
  return rumorId(topic, mark, topicMarks.encode(mark, data, maxPayloadBytes));
}

/**
 * Creates the effect that publishes a message.
 * @param hops the message's hop limit, if it is to be lower than `hops` in the topic's gossip config
 */
export function invent({ bytes, nonce }: TopicContent, hops?: number): Effect {
  return nonce === undefined
    ? topicMarks.invent('bytes', bytes, hops)
    : topicMarks.invent('bytes-again', [nonce, bytes], hops);
}

/** Extracts the content of a received rumor; `undefined` if it is not a topic message. */
export function contentOf(heard: Heard<TopicMarks> | undefined): TopicContent | undefined {
  if (heard?.mark === 'bytes') return { bytes: heard.data, nonce: undefined };
  return heard?.mark === 'bytes-again' ? { nonce: heard.data[0], bytes: heard.data[1] } : undefined;
}

function checkBytes(data: unknown): Uint8Array {
  if (!isBytes(data)) throw notBytes();
  return data;
}

function checkAgain(data: unknown): [nonce: Uint8Array, bytes: Uint8Array] {
  if (!Array.isArray(data) || data.length !== 2) throw notBytes();
  const [nonce, bytes] = data as readonly unknown[];
  if (!isBytes(nonce) || nonce.length !== NONCE_BYTES || !isBytes(bytes)) throw notBytes();
  return [nonce, bytes];
}

function notBytes(): HearsayError {
  return new HearsayError('HEARSAY_BAD_DATA', { field: 'data', rule: 'to be the bytes of a topic' });
}
