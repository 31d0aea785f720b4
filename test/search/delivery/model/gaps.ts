/** Where on a way a message has stopped. A report or a status excuses a loss only at such a gap. */
import type { Ledger, Message, PromiseName } from './ledger.ts';
import { lists, type Phone, type Report } from './phone.ts';
import { hopsOn, type Way } from './reach.ts';

export interface Duty {
  readonly ledger: Ledger;
  readonly promise: PromiseName;
  readonly reader: Phone;
  readonly message: Message;
  /** The item that it ends or answers, or else the message itself. */
  readonly since: Message;
  readonly ways: readonly Way[];
  /**
   * The reader's own disk has had the line, its author's `onWatch` offers it, or the order of the author's calls
   * promises it. No change of trust excuses its loss then.
   */
  readonly source?: 'disk' | 'answer' | 'order' | undefined;
  /** The messages that this reader lacks, by the report whose count they have used. */
  readonly counted: Map<Report, ReadonlySet<Message>>;
}

/** A device that may have had the message, and one to which it should have passed it. */
export interface Gap {
  readonly from: Phone;
  readonly to: Phone;
}

const pairs = (senders: readonly Phone[], receivers: readonly Phone[]): readonly Gap[] =>
  senders.flatMap((from) => receivers.flatMap((to) => (from === to ? [] : { from, to })));

/** The model sees who has a line, an item or a call, but not who forwards a reply or an ending. */
export const isFlood = ({ promise, message }: Pick<Duty, 'promise' | 'message'>): boolean =>
  promise === 'arrives' && message.kind !== 'reply';

export function gapsOn(duty: Duty, way: Way): readonly Gap[] {
  const { ledger, message, since, reader } = duty;
  const present = ledger.phones.filter(({ lostAt }) => lostAt > since.tick);
  const senders = present.filter((phone) => !isFlood(duty) || message.holders.has(phone));
  const lacking = present.filter((phone) => phone === reader || !hasPassed(duty, phone));
  // A stem leaves the way.
  if (ledger.settings.pass) return pairs(senders, lacking).filter((gap) => ledger.settings.open ?? areNeighbours(gap));
  // Replies and endings follow their item.
  const carriers = ledger.versions(since.key).flatMap(({ holders }) => [...holders.keys()].map(({ person }) => person));
  if (!isFlood(duty) && !way.every((person) => carriers.includes(person))) return [];
  const reached = way.findLastIndex(
    (person, at) =>
      at === 0 || (person !== reader.person && ledger.phonesOf(person).some((one) => canForward(duty, way, one))),
  );
  const rest = way.slice(reached);
  const hops = [...hopsOn(rest), ...rest.map((person) => [person, person])];
  if (ledger.settings.direct && message.kind === 'reply') hops.push([message.by.person, reader.person]);
  const gaps = pairs(senders, isFlood(duty) ? present : lacking).filter(({ from, to }) =>
    hops.some(([one, next]) => from.person === one && to.person === next),
  );
  // A flood needs no other device of its reader, and none of a sender who still has its own.
  const isNeeded = ({ from, to }: Gap): boolean =>
    to === reader || (to.person !== reader.person && (from.person !== to.person || from.isLost));
  return isFlood(duty) ? gaps.filter(isNeeded) : gaps;
}

const areNeighbours = ({ from, to }: Gap): boolean =>
  from.person === to.person || from.policies(0).some((policy) => lists(policy, 'friends', to.person));

const hasPassed = ({ message }: Duty, phone: Phone): boolean =>
  message.kind === 'withdrawal'
    ? message.holders.has(phone) && phone !== message.by
    : message.kind === 'line' && phone.handled.has(message);

/** A copy that came by another way may have no hops left. */
function canForward(duty: Duty, way: Way, phone: Phone): boolean {
  const { message } = duty;
  const isKept = message.kind !== 'item' || phone.screen.items.includes(message);
  const sender = phone.handled.get(message)?.person;
  return isFlood(duty) && !phone.isLost && isKept && sender === way[way.indexOf(phone.person) - 1];
}

/** The devices that may have lost the message by themselves. */
export const endsOf = ({ reader }: Pick<Duty, 'reader'>, gaps: readonly Gap[]): readonly Phone[] => [
  ...new Set([reader, ...gaps.flatMap(({ from, to }) => [from, to])]),
];

/** Whether two devices had a link at a meeting between two ticks. */
export const haveMet = ({ from, to }: Gap, after: number, before: number = Infinity): boolean =>
  from.meetings.some(({ tick, peers }) => tick > after && tick < before && peers.includes(to));
