/** Holds the event `stranded` to its word: it counts what an author's device gives up, and prints no false alarm. */
import { isQuietStranded } from '../../../../src/base/stranded-event.ts';
import { SECOND, type Person } from '../history.ts';
import { refuses, wasDurable } from './core-reach.ts';
import type { Duty } from './gaps.ts';
import type { Choice, Ledger, Message } from './ledger.ts';
import type { Phone, Policy, Report } from './phone.ts';
import { admits, type Way } from './reach.ts';
import { isOneOf, reportsAbout } from './reports.ts';
import { mayBeFor } from './waiting-lines.ts';

/** The audit sees no stem, and a device can report only while it has its disk. */
export const isAudited = ({ ledger, message: { by, tick } }: Duty): boolean =>
  !ledger.settings.pass && !by.isLost && by.rolledBackAt < tick;

/** Whether the author's device has barred the first friend on the way, who never got the line, without an event. */
export function lacksCount(duty: Duty, way: Way): boolean {
  const { message } = duty;
  const [, friend] = way;
  if (message.kind !== 'line' || friend === undefined || !isAudited(duty)) return false;
  if (isStranded(duty, way, message.tick) || message.by.changedClosedAt > message.by.openedAt) return false;
  // A bar that the closed app never saw ends no backlog, which does not move at `hops: 0`.
  const { policy: now, changedClosedAt } = message.by;
  if (now.hops === 0 && changedClosedAt > message.tick && admits(now, 'tell', friend, message)) return false;
  const hasArrived = [...message.holders.keys()].some(({ person }) => person === friend);
  // It may have left the log before the bar.
  const wasMissed = duty.ledger
    .phonesOf(friend)
    .some((phone) => reportsAbout(duty, phone, ['left-log'], message.by).length > 0);
  return (
    !awaitsAnswer(duty, friend) &&
    !hasArrived &&
    !wasMissed &&
    message.by.policies(message.tick).some((policy) => !admits(policy, 'tell', friend, message))
  );
}

/** A line waits in the backlog of somebody who has yet to answer the author's `meet`, unless something else bars it. */
function awaitsAnswer({ ledger, message }: Duty, friend: Person): boolean {
  const { by, tick } = message;
  const last = (person: Person, whom: Person): Choice | undefined =>
    ledger.choices.findLast((one) => one.list === 'friends' && one.by.person === person && one.whom === whom);
  const [own, theirs] = [last(by.person, friend), last(friend, by.person)];
  const isUnanswered = own?.isOn === true && own.tick < tick && theirs?.isOn === false && theirs.tick < own.tick;
  const admitsOnceMutual = (policy: Policy): boolean =>
    admits({ ...policy, mutuals: policy.friends }, 'tell', friend, message);
  return isUnanswered && by.policies(tick).every(admitsOnceMutual);
}

/** Whether the author's device has counted messages that miss the first friend on the way. */
export const isStranded = ({ message }: Duty, [, friend]: Way, after: number): boolean =>
  message.by.reports.some(({ name, tick, peer }) => name === 'stranded' && tick > after && peer?.person === friend);

/**
 * In the core, an own line that nobody has is unconfirmed or stranded, whatever kind of reader it has missed, unless
 * the outbox can have it for somebody, or its reader has found it gone from there.
 * @param refuser has refused the author's invite, and the author has read that
 */
export function checkCounted(ledger: Ledger, author: Phone, refuser?: Phone): void {
  const { settings, phones, port } = ledger;
  if (settings.pass || author.screen.status.unconfirmed > 0) return;
  // An inviter is admitted ahead of the answer.
  const policy = { ...author.policy, mutuals: author.policy.friends.filter((one) => one !== refuser) };
  const mayRead = (line: Message, one: Phone): boolean =>
    mayBeFor(line, one) && admits(policy, 'tell', one.person, line) && !refuses(ledger, author, one);
  // Some codes come once in a run. A reader can acknowledge a line, and keep nothing of it.
  const isCounted = ({ tick }: Message): boolean =>
    author.reports.some(
      (one) => one.name === 'stranded' && one.tick > (author.starts.findLast((at) => at < tick) ?? 0),
    );
  // `bad-rumor` is sampled, so an earlier one of the run stands for a further oversized line.
  const sampledFrom = ({ tick, bytes = 0 }: Message, { openings }: Phone): number =>
    bytes > (settings.maxPayloadBytes ?? Infinity) ? (openings.findLast((at) => at < tick) ?? 0) : tick;
  const mayBeDropped = (line: Message, phone: Phone): boolean =>
    !wasDurable(phone, line.tick) ||
    phone.unaccepted.has(line) ||
    phone.reported(['bad-rumor'], sampledFrom(line, phone)) > 0;
  const [lost, ...others] = ledger.messages.filter(
    (line) =>
      line.by === author &&
      line.state === 'saved' &&
      line.holders.size === 1 &&
      !line.isLocal &&
      line.atMs < port.nowMs() - 2 * SECOND &&
      author.policies(line.tick).every(({ hops }) => hops > 0) &&
      !phones.some((phone) => mayBeDropped(line, phone)) &&
      (settings.noOutbox ?? !phones.some((phone) => mayRead(line, phone))) &&
      !isCounted(line),
  );
  if (lost === undefined) return;
  const missed = phones
    .flatMap(({ reports }) => reports)
    .filter((one) => one.peer === author && one.tick > lost.tick && isOneOf(one, ['left-outbox', 'not-at-relay']))
    .reduce((sum, { count }) => sum + count, 0);
  if (missed <= others.length)
    ledger.broke('accounted', `Nobody has ${lost.name}, which is neither unconfirmed nor stranded`);
}

/** The codes that were printed although all their lines have arrived, once for each device. */
export function falseAlarms(ledger: Ledger): readonly string[] {
  return ledger.phones.flatMap((phone) => {
    const printed = phone.reports.filter(
      ({ name, code }) => name === 'stranded' && !isQuietStranded({ name, value: code }),
    );
    return [...new Set(printed.filter((report) => haveArrived(ledger, phone, report)).map(({ code = '' }) => code))];
  });
}

function haveArrived(ledger: Ledger, author: Phone, { tick, peer, code }: Report): boolean {
  const isDue = (line: Message): boolean =>
    peer === undefined || author.policies(line.tick, line.tick).some((one) => admits(one, 'tell', peer.person, line));
  const isReader = (phone: Phone): boolean => (peer === undefined ? phone !== author : phone.person === peer.person);
  // This code says that the lines need a further start, and not that they are lost.
  const until = code === 'closed-unheard' ? (author.openings.find((at) => at > tick) ?? Infinity) : Infinity;
  // A line whose write fails only after the report is in its count, and does reach nobody.
  const wasBeingWritten = (line: Message): boolean => {
    const failure = author.reports.find((one) => one.name === 'store-failed' && one.tick > line.tick);
    return failure !== undefined && failure.tick > tick && (failure.atMs ?? Infinity) < line.atMs + SECOND;
  };
  return ledger.messages
    .filter((one) => one.kind === 'line' && one.by === author && one.tick < tick)
    .filter((line) => line.state !== 'refused' || wasBeingWritten(line))
    .every((line) => !isDue(line) || [...line.holders].some(([phone, at]) => at < until && isReader(phone)));
}
