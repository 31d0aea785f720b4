/** What devices knew, and what befell them, while a message was under way. The excuses ask for it. */
import type { Person } from '../history.ts';
import type { Duty, Gap } from './gaps.ts';
import { itemOf, type Choice, type Ledger, type Message } from './ledger.ts';
import { lists, type Phone } from './phone.ts';
import type { Way } from './reach.ts';

/** From about this size on, an outbox stores a signed line apart from its envelope. */
export const MIN_APART_BYTES = 900;

export const lastUnlabelling = ({ choices }: Ledger, { person }: Phone): Choice | undefined =>
  choices.findLast(({ by, list, isOn }) => by.person === person && list === 'family' && !isOn);

/** A line needs no other device of its author or its reader. */
export function mayCarry({ ledger, message: { by }, reader }: Duty, phone: Phone): boolean {
  const isSibling = [by, reader].some(({ person }) => person === phone.person) && ![by, reader].includes(phone);
  return !isSibling || ledger.settings.pass !== undefined;
}

/** When all devices of two people last had links before the message was written. */
export function lastMeeting({ ledger, message }: Duty, from: Person, to: Person): number {
  const present = (person: Person) => ledger.phonesOf(person).filter(({ lostAt }) => lostAt > message.tick);
  const ticks = present(to).map(({ meetings }) => {
    const whole = meetings.filter(({ peers }) => present(from).every((phone) => peers.includes(phone)));
    return whole.findLast(({ tick }) => tick < message.tick)?.tick ?? ledger.beganAt;
  });
  return Math.min(...ticks);
}

/**
 * Whether a relay has kept something from a device while this message was under way to it. Nobody sees what an
 * envelope holds. An item's key is under way to the author's other devices from the item's writing on.
 */
export function wasCheated({ message, since, promise }: Duty, { from, to: phone }: Gap): boolean {
  const mayLackKey = phone.person === since.by.person && phone !== since.by;
  if (mayLackKey && (promise !== 'arrives' || message !== since)) return phone.cheatedAt.some((at) => at > since.tick);
  const lacks = promise === 'arrives' ? !message.holders.has(phone) : phone.screen.items.includes(since);
  const sentAt = message.holders.get(from) ?? message.tick;
  return lacks && phone.cheatedAt.some((at) => at > sentAt);
}

/** Whether a device has said that the tab can close after it had the end of an item, at a relay that kept it. */
export function hasUploadedEnd({ ledger, since }: Duty, phone: Phone): boolean {
  const endings = ledger.successors(since).flatMap(({ holders }) => holders.get(phone) ?? []);
  const unlabelled = lastUnlabelling(ledger, phone);
  if (since.isForFamily && unlabelled?.by === phone && unlabelled.tick > since.tick) endings.push(unlabelled.tick);
  return phone.syncs.some((at) => at > Math.max(Math.min(...endings), ledger.relayChangedAt));
}

/** Whether somebody on the way knew the device's user, and not the device, when the message was written. */
export function isUnknown({ message: { tick } }: Duty, phone: Phone, phones: readonly Phone[]): boolean {
  return phones.some((other) =>
    other
      .policies(tick)
      .some((policy) =>
        other.person === phone.person
          ? !policy.own.includes(phone)
          : lists(policy, 'friends', phone.person) && !policy.friends.includes(phone),
      ),
  );
}

/** Whether this is the only device of the author's friend, and had removed the others before the line was written. */
export function inherits({ ledger, message: { tick } }: Duty, [, friend]: Way, phone: Phone): boolean {
  const isRemoved = ({ removedAt = Infinity }: Phone): boolean => removedAt < tick;
  // Otherwise the author's relay may lack the news, and take the line for the removed device.
  const hasNews = ledger.settings.noOutbox === true || ledger.relayChangedAt === 0;
  return phone.person === friend && hasNews && ledger.phonesOf(friend).every((one) => one === phone || isRemoved(one));
}

/** Whether the user has written to this item or conversation between the backup and the restore. */
export function isLaterThanBackup(
  { ledger, since, message, promise }: Duty,
  { person, backedUpAt = Infinity, bornAt, screen }: Phone,
): boolean {
  // A friend who has a withdrawal hands it back, once the two have found each other.
  const isKnown =
    message.kind === 'withdrawal' &&
    [...message.holders.keys()].some((phone) => !phone.isLost && phone.person !== person);
  if (isKnown && !screen.status.unanswered && since.tick < backedUpAt) return false;
  const isBetween = ({ by, tick }: Pick<Message, 'by' | 'tick'>): boolean =>
    by.person === person && tick > backedUpAt && tick < bornAt;
  // Taking a label makes a new version, which a former reader remembers.
  const isReissued = ledger.choices.some((one) => isBetween(one) && one.list === 'family' && !one.isOn);
  if (promise === 'arrives' && message.isForFamily && message.by.person === person && isReissued) return true;
  return ledger.messages.some((one) => isBetween(one) && itemOf(one).key === since.key);
}

/** The devices on a line's way that were lost while it was under way. */
export function lostCarriers(duty: Duty, phones: readonly Phone[]): readonly Phone[] {
  const { kind, tick } = duty.message;
  return phones.filter((phone) => kind === 'line' && phone.isLost && phone.lostAt > tick && mayCarry(duty, phone));
}

/** Whether a relay had the line from or for a lost device that its user has removed. Then somebody gets `missed`. */
export function leavesTrace({ ledger, message }: Duty, way: Way, lost: Phone): boolean {
  const { pass, longOpen } = ledger.settings;
  if (pass !== undefined || longOpen === true || lost.removedAt === undefined) return false;
  const hasUploaded = (phone: Phone): boolean =>
    phone.syncs.some((at) => at > Math.max(message.holders.get(phone) ?? Infinity, ledger.relayChangedAt));
  // The count leaves out the messages that an outbox stores apart.
  if ((message.bytes ?? 0) >= MIN_APART_BYTES) return false;
  if (message.holders.has(lost)) return hasUploaded(lost);
  const sender = way[way.indexOf(lost.person) - 1];
  return sender !== undefined && ledger.phonesOf(sender).some((phone) => !phone.isLost && hasUploaded(phone));
}

/** Whether a device has had the message before this tick, and its log is so small that it may have dropped it. */
export function mayHaveLeftLog({ ledger, message }: Duty, phone: Phone, before: number): boolean {
  const { MAX_RUMORS = Infinity, maxPayloadWindowBytes } = ledger.settings;
  const hadAt = message.holders.get(phone) ?? Infinity;
  const later = ledger.messages.filter(({ holders }) => (holders.get(phone) ?? 0) > hadAt);
  // A log also has answers and repeated calls, which the model does not count.
  return hadAt < before && (maxPayloadWindowBytes !== undefined || later.length >= MAX_RUMORS / 2);
}
