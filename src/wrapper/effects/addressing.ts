/**
 * Turns the `audience` of a mark without `key` into readers, once, when a message is published. It fails closed: a
 * result that could reach anybody else, or miss a named person, throws.
 */
import type { Unreachable } from '../../base/address-book.ts';
import type { Bowl, MarkedData } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { isOwnDevice, personOf } from '../../base/own-devices.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { chooseAudience, peopleIn } from '../../marks/audience.ts';
import { ruleOf, type MarkCodec } from '../../marks/define-marks.ts';
import type { ItemAudience } from '../../marks/mark-schemas.ts';
import { validate } from '../../marks/schema-validation.ts';
import type { GossipConfig } from '../config.ts';

export interface AddressingSettings {
  readonly marks: MarkCodec;
  /** Set for each run of an app with `durable: false`, which keeps nothing for a friend who is away. */
  readonly isSubscriber?: ((peer: PeerId) => boolean) | undefined;
}

export interface Address {
  readonly hops?: number | undefined;
  /** The ids of the people who alone get the message. A broadcast has none. */
  readonly readers?: readonly PeerId[];
}

const UNREACHABLE: Readonly<Record<Unreachable | 'offline', string>> = {
  blocked: 'is blocked',
  'not-a-pal': 'is no friend of yours',
  'not-mutual': 'has ended the friendship',
  'no-label': 'lacks the label in `tell`',
  'own-device': 'is yourself',
  offline: 'is offline, and `durable` is false',
};

/**
 * @returns `undefined` if the mark has no `audience`
 * @throws HearsayError `HEARSAY_BAD_DATA` unless each named person can get the message, and the errors of `audience`
 */
export function addressOf(
  message: MarkedData,
  settings: AddressingSettings,
  config: GossipConfig,
  bowl: Bowl,
): Address | undefined {
  const audience = audienceOf(message, settings.marks);
  if (audience?.to === undefined) return audience;
  if (config.pass !== false) throw badAudience(message, 'return no `to` under `pass`', 'to');

  const { addressBook } = hostOf(bowl);
  const readers = new Set<PeerId>();
  for (const label of labelsIn(audience))
    for (const device of addressBook.membersOf(label))
      if (addressBook.refusalOf(device, config) === undefined) readers.add(personOf(device, bowl));
  for (const id of peopleIn(audience)) {
    const found = findPerson(id, settings, config, bowl);
    if ('reason' in found) throw unreachable(message, id, found.reason);
    for (const reader of found.readers) readers.add(reader);
  }
  return { hops: 1, readers: [...readers].sort() };
}

/**
 * Whether one of the messages that `onWatch` returns is for this subscriber. The user's own devices are never readers:
 * they add a hop to what they get, and would pass it to all friends.
 */
export function isAnswerFor(subscriber: PeerId, message: MarkedData, marks: MarkCodec, bowl: Bowl): boolean {
  const audience = audienceOf(message, marks);
  if (audience?.to === undefined) return true;
  if (isOwnDevice(subscriber, bowl)) return false;
  const { addressBook } = hostOf(bowl);
  return (
    labelsIn(audience).some((label) => bowl.trust?.hasLabel(subscriber, label) === true) ||
    peopleIn(audience).some((id) => [...addressBook.devicesNamedBy(id)].includes(subscriber))
  );
}

function audienceOf(message: MarkedData, marks: MarkCodec): ItemAudience | undefined {
  const { mark, data } = message;
  const rule = ruleOf(marks, mark);
  if (rule?.audience === undefined || rule.key !== undefined) return undefined;
  const checked = validate(rule.schema, data);
  if (!checked.ok) throw badAudience(message, 'get data that fit the schema', checked.reason);
  const { audience, hasUndefinedTo } = chooseAudience(mark, rule.audience, checked.value);
  if (hasUndefinedTo) throw badAudience(message, 'return a list in `to`, or `{}` for everybody', undefined);
  if (audience.to !== undefined && audience.hops !== 1)
    throw badAudience(message, 'return `to` only with one hop, since the mark has no `key`', audience.hops);
  return audience;
}

/**
 * One device that can get the message is enough. A newly linked device lacks the friend's signed list, and so names
 * each device that the user's other devices know.
 */
function findPerson(
  id: PeerId,
  { isSubscriber }: AddressingSettings,
  config: GossipConfig,
  bowl: Bowl,
): { readonly readers: readonly PeerId[] } | { readonly reason: Unreachable | 'offline' } {
  const { addressBook } = hostOf(bowl);
  const readers: PeerId[] = [];
  let reason: Unreachable | 'offline' = 'not-a-pal';
  for (const device of addressBook.devicesNamedBy(id)) {
    // During its `onWatch`, a peer is no subscriber yet.
    const isAway = isSubscriber?.(device) === false && device !== bowl.src;
    const refusal = addressBook.refusalOf(device, config) ?? (isAway ? 'offline' : undefined);
    const person = bowl.trust?.personOf?.(device);
    if (refusal === undefined && person !== undefined) return { readers: [person] };
    if (refusal === undefined) readers.push(device);
    else if (reason === 'not-a-pal') reason = refusal;
  }
  return readers.length > 0 ? { readers } : { reason };
}

function labelsIn({ to = [] }: ItemAudience): readonly string[] {
  return to.flatMap((reader) => ('label' in reader ? reader.label : []));
}

function unreachable({ mark }: MarkedData, id: PeerId, reason: Unreachable | 'offline'): HearsayError {
  const message = `Nobody gets this \`${mark}\`: its \`audience\` names ${id}, who ${UNREACHABLE[reason]} (${reason}).`;
  return new HearsayError('HEARSAY_BAD_DATA', { field: 'audience', message, value: reason });
}

function badAudience({ mark }: MarkedData, rule: string, value: unknown): HearsayError {
  return new HearsayError('HEARSAY_BAD_DATA', { field: 'audience', rule: `of \`${mark}\` to ${rule}`, value });
}
