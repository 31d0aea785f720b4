/** The records that a user's devices send each other, and their validation. Sans-I/O. */
import { ID_BYTES, isPeerId, isRumorId, type PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { parseAudience } from '../../../marks/audience.ts';
import { isItemKey } from '../../../marks/keyed-marks.ts';
import { isName } from '../../../marks/name-validation.ts';
import type { Letter, Secret, Thread } from '../core/records.ts';
import { addressOf } from './item-format.ts';
import { isReplyContent, parseReply } from './reply-format.ts';

/** The friend who has brought somebody else's item to the sending device. */
export interface SharedWay {
  readonly via: PeerId;
  readonly until: number;
}

/** An own reply as it has left the device `via`. With its letter, it would not fit a poke. */
export interface SharedSeal {
  readonly bytes: Uint8Array;
  readonly via: PeerId;
  readonly until: number;
}

export type SharedRecord =
  | ({ readonly type: 'sealed'; readonly address: string } & SharedSeal)
  | ({ readonly type: 'via'; readonly address: string } & SharedWay)
  | ({ readonly type: 'secret'; readonly address: string } & Secret)
  | ({ readonly type: 'thread'; readonly address: string } & Thread)
  | ({ readonly type: 'letter'; readonly address: string } & Letter);

type Fields = Readonly<Record<string, unknown>>;

/** Never throws. Leaves out invalid records, and unknown types and fields. */
export function parseSharedRecords(data: unknown): readonly SharedRecord[] {
  return Array.isArray(data) ? data.flatMap((one) => parseRecord(Object(one) as Fields) ?? []) : [];
}

function parseRecord(fields: Fields): SharedRecord | undefined {
  const { type, address, until, via, item, secret, replyKey } = fields;
  if (!isRumorId(address) || !isCount(until) || (via !== undefined && !isPeerId(via))) return undefined;
  if (type === 'secret') return parseSecret(fields, address, until);
  if (type === 'via') return via && { type, address, via, until };
  const reply = type === 'sealed' ? parseReply(fields['bytes']) : undefined;
  if (reply?.id === address) return via && { type: 'sealed', address, bytes: reply.bytes, via, until };
  if (!isRumorId(item)) return undefined;
  if (type === 'thread')
    return isKey(secret) && isKey(replyKey) ? { type, address, secret, item, replyKey, via, until } : undefined;
  const { conversation, isMine, mark, payload, sentAt, by } = fields;
  const content = { mark, payload, sentAt, by };
  if (type !== 'letter' || !isRumorId(conversation) || typeof isMine !== 'boolean') return undefined;
  return isReplyContent(content) ? { type, address, ...content, item, conversation, isMine, via, until } : undefined;
}

function parseSecret(
  { seed, mark, key, version, recorded, labels, hops, audience: given, limit, moved }: Fields,
  address: string,
  until: number,
): SharedRecord | undefined {
  if (!isKey(seed) || !isName(mark) || !isItemKey(key) || !isCount(version)) return undefined;
  if (!Array.isArray(labels) || !labels.every(isName) || addressOf(seed) !== address) return undefined;
  if (hops !== undefined && !isCount(hops)) return undefined;
  if (recorded !== undefined && !isCount(recorded)) return undefined;
  const audience = parseAudience(given);
  if ((given !== undefined && audience === undefined) || (limit !== undefined && !isLimit(limit))) return undefined;
  if (moved !== undefined && !isMove(moved)) return undefined;
  return { type: 'secret', address, seed, mark, key, version, recorded, labels, hops, audience, limit, moved, until };
}

function isMove(value: unknown): value is NonNullable<Secret['moved']> {
  const { from, notFor } = Object(value) as Fields;
  return Array.isArray(from) && from.every(isRumorId) && Array.isArray(notFor) && notFor.every(isPeerId);
}

function isLimit(value: unknown): value is NonNullable<Secret['limit']> {
  const { hops, version } = Object(value) as Fields;
  return (hops === 0 || isCount(hops)) && isCount(version);
}

function isKey(value: unknown): value is Uint8Array {
  return isBytes(value) && value.length === ID_BYTES;
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}
