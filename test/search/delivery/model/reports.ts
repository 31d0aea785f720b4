/** Matches events and statuses with a duty: by their app, their peer, their time, their addresses and their count. */
import type { AgentEventName } from '../../../../src/base/agent-event-names.ts';
import type { LossCode } from '../../../../src/base/loss-events.ts';
import { wasDurable } from './core-reach.ts';
import { endsOf, haveMet, isFlood, type Duty, type Gap } from './gaps.ts';
import type { Message } from './ledger.ts';
import type { Phone, Policy, Report } from './phone.ts';

const appOf = ({ kind }: Message): string => (kind === 'entry' ? 'list' : 'app');

/** The name of an event, or the code of a cause: the `value` of an app's event, or else its `reason`. */
export type Cause =
  | AgentEventName
  | LossCode
  | 'dropped'
  | 'outbox-trimmed'
  | 'pal-added'
  | 'pal-obsolete'
  | 'not-forwarded'
  | 'former-friend'
  | 'friends'
  | 'not-signed'
  | 'stored-unsigned'
  | 'size'
  | 'too-large'
  | 'trust'
  | 'old-trust'
  | 'stale';

const MISSED_REPLY: readonly Cause[] = ['reply-room', 'reply-key'];
const MISSED_RUMOR: readonly Cause[] = ['left-log', 'left-outbox', 'not-at-relay', 'device-removed', 'overtaken'];

export const isOneOf = ({ name, code }: Report, causes: readonly Cause[]): boolean =>
  causes.some((cause) => cause === name || cause === code);

/** The reports of a device that can concern a message: those after its writing that name no other app. */
export function reportsOn(
  message: Message,
  phone: Phone,
  causes: readonly Cause[],
  from = message.tick,
): readonly Report[] {
  const app = appOf(message);
  return phone.reports.filter((one) => one.tick > from && (one.app ?? app) === app && isOneOf(one, causes));
}

/** A device's reports of these causes about a peer, since the message was written. */
export const reportsAbout = (
  { message }: Duty,
  phone: Phone,
  causes: readonly Cause[],
  about: Phone,
): readonly Report[] => reportsOn(message, phone, causes).filter(({ peer }) => peer === about);

/** Whether a device has deleted records by an unconfirmed clock after this tick, and had this one by then. */
export function wasSwept(message: Message, phone: Phone, after: number = message.tick): boolean {
  const from = Math.max(after, message.holders.get(phone) ?? Infinity);
  return reportsOn(message, phone, ['unconfirmed-clock'], from).length > 0;
}

/** How many other devices a device has added. */
const devicesIn = ({ friends, own }: Policy, but: Phone): number => new Set([...friends, ...own, but]).size - 1;

/** Whether one end of a gap has had too many outboxes to read the other's, while the message needed that. */
export function isUnfollowed({ ledger, since, message }: Duty, gap: Gap): boolean {
  const { MAX_FOLLOWED = Infinity } = ledger.settings;
  const { from, to } = gap;
  const hadAt = message.holders.get(from) ?? Infinity;
  const leavesOut = (reader: Phone, writer: Phone, after: number = since.tick): boolean =>
    reportsOn(since, reader, ['outboxes'], after).length > 0 &&
    reader.policies(since.tick).some((one) => !one.friends.includes(writer) || devicesIn(one, reader) > MAX_FOLLOWED);
  // A new device asks for friendship in its outbox, and any reader for an initial sync.
  if (to.bornAt > ledger.beganAt && !haveMet(gap, 0, hadAt) && leavesOut(from, to, to.bornAt)) return true;
  // A link brings only what is still in the log.
  const hasLeftLog = reportsOn(message, to, ['overtaken']).some(({ peer }) => peer === from);
  if (message.kind === 'line') return (hasLeftLog || !haveMet(gap, hadAt)) && leavesOut(to, from);
  const isStranger = !from.policies(0).some(({ friends }) => friends.includes(to));
  return leavesOut(to, from) || ((isStranger || /item|entry/.test(message.kind)) && leavesOut(from, to));
}

/** Whether the sender had too many devices to serve at this tick, and the receiver was not among the first. */
export function isBeyondLimit(gap: Gap, tick: number, limit: number = Infinity): boolean {
  const { from, to } = gap;
  const isCrowded = (policy: Policy): boolean => devicesIn(policy, from) > limit;
  const wasServed = from.policies(0, tick).some((policy) => !isCrowded(policy) && policy.friends.includes(to));
  return (
    from.reported(['needsMeeting', 'many-friends'], 0) > 0 &&
    from.policies(tick, tick).some(isCrowded) &&
    !wasServed &&
    !haveMet(gap, 0, tick)
  );
}

/** Whether the status of such a device at a gap names the person at its other end. */
export function isUnanswered(gaps: readonly Gap[], isSuch: (phone: Phone, friend: Phone) => boolean): boolean {
  const names = (phone: Phone, friend: Phone): boolean =>
    phone.screen.unansweredBy?.includes(friend.person) === true && isSuch(phone, friend);
  return gaps.some(({ from, to }) => names(from, to) || names(to, from));
}

/** Whether a device at a gap has reported the address of the message, of a version, or of something that it answers. */
export function isNamed(duty: Duty, gaps: readonly Gap[], causes: readonly Cause[]): boolean {
  const { ledger, message, since } = duty;
  const thread = (one: Message): readonly Message[] => (one.about ? [one, ...thread(one.about)] : []);
  const addresses = [...thread(message), ...ledger.versions(since.key)].flatMap(({ address }) => address ?? []);
  return endsOf(duty, gaps)
    .flatMap((phone) => reportsOn(since, phone, causes))
    .some(({ detail }) => Object.values(detail ?? {}).some((one) => addresses.includes(one as string)));
}

/** Whether some version of the app lacks the message's mark. */
export const mayBeUnknown = ({ ledger, message }: Duty): boolean =>
  message.mark.startsWith('extra') || (ledger.settings.earlier === 'no-items' && !/line|entry/.test(message.kind));

/** The reports that can count this message: each of its own end of a gap, and about no peer but the other end. */
function lossesAt(duty: Duty, gaps: readonly Gap[]): readonly Report[] {
  const { message, reader } = duty;
  const about = (other: Phone, reports: readonly Report[]) => reports.filter(({ peer = other }) => peer === other);
  // A node without a log leaves no trace of what it has had.
  const mayHave = (phone: Phone): boolean => message.holders.has(phone) || !wasDurable(phone, message.tick);
  const holders = endsOf(duty, gaps).filter((phone) => mayHave(phone) || !isFlood(duty));
  // A forwarder that has the line on its disk has not missed it, even if its own app has.
  const isOpen = ({ to }: Gap): boolean => !duty.ledger.settings.core || to === reader || !message.holders.has(to);
  return [
    // These come first, since the other reports can also count a message of a known mark.
    ...[reader, ...holders].flatMap((phone) =>
      mayBeUnknown(duty) ? reportsOn(message, phone, ['quarantine-full']) : [],
    ),
    ...(message.kind === 'reply' ? endsOf(duty, gaps).flatMap((phone) => reportsOn(message, phone, MISSED_REPLY)) : []),
    ...gaps
      .filter(isOpen)
      .flatMap(({ from, to }) => [
        ...about(from, reportsOn(message, to, MISSED_RUMOR, message.holders.get(from))),
        ...about(to, reportsOn(message, from, ['dropped', 'outbox-trimmed'], message.holders.get(from))),
        ...about(to, isFlood(duty) ? [] : reportsOn(message, from, ['peer-queue'])),
      ]),
    ...[reader, ...holders].flatMap((phone) => reportsOn(message, phone, ['lagged', 'poison'])),
    ...reportsOn(message, message.by, ['operator-dropped']),
    // In the core, each reader to whom a line was promised must be told, too.
    ...reportsOn(message, message.by, ['stranded']).filter(
      ({ code }) => code === 'evicted' && !duty.ledger.settings.core,
    ),
  ];
}

/** The first report whose count is not used up. */
export function unspent({ counted, message }: Duty, reports: readonly Report[]): Report | undefined {
  return reports.find((one) => new Set(counted.get(one)).add(message).size <= one.count);
}

export function counting(duty: Duty, gaps: readonly Gap[], event?: AgentEventName): Report | undefined {
  const reports = lossesAt(duty, gaps).filter(({ name }) => name === (event ?? name));
  return unspent(duty, reports);
}
