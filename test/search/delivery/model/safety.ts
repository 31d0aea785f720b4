/** The promises that hold at every moment: only at its audience, once, and in order.  */
import { isSigned } from '../tables/core.ts';
import { mayHaveLine, offers, wasDurable } from './core-reach.ts';
import { excuseOfLapse, judgeLapse } from './lapses.ts';
import type { Choice, Ledger, Message } from './ledger.ts';
import { lists, type Phone, type Policy, type Report } from './phone.ts';
import { policiesOf, waysBetween } from './reach.ts';

/** A handler gets a message. @param isAgain whether the app's saved state has it already */
export function checkDelivery(
  ledger: Ledger,
  reader: Phone,
  message: Message,
  src: Phone | undefined,
  isAgain: boolean,
): void {
  const { by, tick } = message;
  const text = `${reader.name} gets ${message.name} from ${src?.name}`;
  ledger.holds(reader, message);
  ledger.port.log(text);
  if (reader.isLost) return;
  if (message.kind !== 'item' && (isAgain || (reader === by && !reader.handled.has(message))))
    judgeLapse(ledger, { promise: 'once', text, phone: reader, message });
  if (isSigned(ledger.settings) && reader.policies(tick).every(({ blocked }) => blocked.includes(by)))
    ledger.broke('audience', `${text}, despite a block`);
  if (ledger.settings.core && src && reader !== by) ledger.arrivals.push({ reader, message, tick: ledger.tick(), src });
  if (src && isSkipped(ledger, reader, message, src)) ledger.broke('audience', `${text}, from during a block`);
  if (reader.handled.has(message)) return;
  const later = src && overtaker(reader, message, src);
  const isTold = (): boolean => reader.reported(['missed', 'lagged'], tick) > 0;
  if (later && !isTold()) {
    const lapse = {
      promise: 'order',
      text: `${text} after ${later.name}`,
      phone: reader,
      message,
      sender: src,
    } as const;
    // The event follows the envelope that has shown the gap, while a link can already bring what is missing.
    if (excuseOfLapse(ledger, lapse)) judgeLapse(ledger, lapse);
    else ledger.afterStep.push(() => isTold() || ledger.broke('order', lapse.text));
  }
  reader.handled.set(message, src);
}

/** A power cut has taken a message from a disk. Nobody may have had it from there, and its sender still owes it. */
export function checkForgotten(ledger: Ledger, phone: Phone, message: Message): void {
  const { by, holders, tick } = message;
  ledger.port.log(phone.name, 'forgets', message.name);
  const hasItFrom = (other: Phone): boolean =>
    by === phone ? holders.has(other) : other.handled.get(message) === phone;
  const reader = ledger.phones.find((other) => other !== phone && hasItFrom(other));
  // Without a log, a message leaves unwritten, and can reach the disk in a later run.
  if (reader !== undefined && wasDurable(phone, tick))
    ledger.broke('synced', `${phone.name} forgets ${message.name}, which it has sent to ${reader.name}`);
  if (by !== phone) holders.delete(phone);
}

/** In the core, an unblock skips all that the friend has left at a working relay during the block. */
function isSkipped({ settings, choices, relayChangedAt }: Ledger, reader: Phone, line: Message, src: Phone): boolean {
  const last = choices.findLast(({ by, whom, list }) => by === reader && whom === src.person && list === 'blocked');
  const hadAt = line.holders.get(src);
  return (
    settings.core === true &&
    relayChangedAt === 0 &&
    last?.isOn === false &&
    hadAt !== undefined &&
    src.startedAt < src.stoppedAt &&
    src.stoppedAt < last.tick &&
    (line.holders.get(reader) ?? 0) > last.tick &&
    reader.policies(hadAt, last.tick).every(({ blocked }) => blocked.includes(src))
  );
}

/**
 * A handler of the core's app begins. A block covers the lines that wait, unless another friend has signed them.
 * @param isIdleRepeat whether this run has repeated the line more often than the disk has had an outage
 */
export function checkHandling(
  ledger: Ledger,
  reader: Phone,
  line: Message,
  src: Phone | undefined,
  isIdleRepeat: boolean,
): void {
  const { blocked, friends } = reader.policy;
  const text = `${reader.name} handles ${line.name} from ${src?.name}`;
  if (src === reader) ledger.broke('explains', text);
  if (isIdleRepeat) judgeLapse(ledger, { promise: 'once', text: `${text} again`, phone: reader, message: line });
  // A handler's event and the block can be in one write.
  if (!reader.wasCalm(ledger.port.nowMs() - 1, ledger.port.nowMs())) return;
  const signer = isSigned(ledger.settings) ? line.by : undefined;
  const bringers = src ? [src] : knownBringers(ledger, reader, line);
  const isSpared = signer !== undefined && friends.includes(signer);
  if (
    (signer && blocked.includes(signer)) ||
    (bringers.length > 0 && bringers.every((one) => blocked.includes(one)) && !isSpared)
  )
    ledger.broke('audience', `${text}, despite a block`);
}

const hasRestartedSince = (phone: Phone, tick: number): boolean =>
  phone.openedAt > tick || phone.reported(['store-failed'], tick) > 0;

/** Those who can have brought a line. None if the model cannot tell. */
function knownBringers(ledger: Ledger, reader: Phone, line: Message): readonly Phone[] {
  const { settings, phones } = ledger;
  const hadAt = line.holders.get(reader) ?? 0;
  // An answer can be a further copy, with another id.
  const mayAnswer = (phone: Phone): boolean => phone !== reader && offers(ledger, phone, line);
  const earlier = [...line.holders].flatMap(([phone, tick]) => (tick < hadAt || mayAnswer(phone) ? phone : []));
  const isLogged = !settings.pass && phones.every((phone) => wasDurable(phone, line.tick));
  return isLogged ? earlier : [];
}

/** A line that the same friend has had later, and has brought sooner. */
function overtaker(reader: Phone, message: Message, src: Phone): Message | undefined {
  const placeOf = ({ holders }: Message): number => holders.get(src) ?? NaN;
  // A line can be on the friend's disk while it waits outside the log.
  const wasHandledFirst = (other: Message): boolean =>
    src.handled.has(message) && [...src.handled.keys()].find((one) => one === other || one === message) === other;
  // After a restart, a node without a log takes a line that returns for a new one.
  const mayHaveNewPlace = !wasDurable(src, message.tick) && hasRestartedSince(src, placeOf(message));
  // A line of the extra mark can wait for an update, and then precedes only those that come after the app's start.
  const hasWaited = ({ holders }: Message): boolean => (holders.get(reader) ?? Infinity) < reader.openedAt;
  const isOrdered = (other: Message): boolean =>
    message.mark === 'line' || (message.mark === 'extra-line' && hasWaited(message) && !hasWaited(other));
  // A timer takes its place in the queue when it is due, and the model numbers its line only once the handler runs.
  const mayBeEarlier = (other: Message): boolean => other.isTimed !== undefined && message.isTimed === undefined;
  if (mayHaveNewPlace) return undefined;
  for (const [other, from] of reader.handled)
    if (
      from === src &&
      other.mark === 'line' &&
      isOrdered(other) &&
      other.by === message.by &&
      other.number > message.number &&
      !mayBeEarlier(other) &&
      placeOf(other) > placeOf(message) &&
      !wasHandledFirst(other)
    )
      return other;
  return undefined;
}

/** Call it after each step, when its changes of trust are known. */
export function checkArrivals(ledger: Ledger): void {
  for (const check of ledger.afterStep.splice(0)) check();
  for (const { reader, message, tick, src } of ledger.arrivals.splice(0)) {
    const text = `${reader.name} has ${message.name}`;
    if (message.state === 'refused') ledger.broke('refused-stays', text);
    const { core } = ledger.settings;
    if (core ? mayHaveLine(ledger, reader, message, tick, src) : mayHave(ledger, reader, message, tick, tick)) continue;
    const wasEverListed = !core && mayHave(ledger, reader, message, tick, message.tick);
    judgeLapse(ledger, { promise: 'audience', text, phone: reader, message, sender: src, wasEverListed });
  }
}

function mayHave(ledger: Ledger, reader: Phone, message: Message, tick: number, readAt: number): boolean {
  const { by, about, holders } = message;
  if (message.readers?.includes(reader.person) === false) return false;
  if (reader.person === by.person || message.kind === 'public') return true;
  if (about !== undefined) return reader.person === about.by.person;
  if (message.onlyFor !== undefined && message.onlyFor !== reader.person) return false;
  const limits = ledger.settings.pass
    ? [Infinity]
    : policiesOf(ledger, by.person, message.tick).map(({ hops }) => hops);
  const hops = message.isForFriends ? 1 : Math.max(...limits);
  if (waysBetween(ledger, by.person, reader.person).every(({ length }) => length > hops + 1)) return false;
  return [...holders].some(([sender, since]) => since < tick && maySend(ledger, sender, reader, message, readAt));
}

/** A change takes back what is unread, once its device has reached the relay. */
function maySend(ledger: Ledger, sender: Phone, reader: Phone, message: Message, readAt: number): boolean {
  if (message.readers !== undefined && sender !== message.by) return false;
  if (sender.person === reader.person) return true;
  const isAuthor = sender.person === message.by.person;
  if (message.isForFriends && !isAuthor) return false;
  if (isAuthor && isForEarlierFriends(ledger, message, reader)) return false;
  const synced = sender.syncs.findLast((at) => at < readAt && at > ledger.relayChangedAt) ?? 0;
  const isEnd = (next: Message): boolean =>
    next.by === sender && next.tick < synced && message.tick > sender.rolledBackAt;
  if (ledger.successors(message).some(isEnd)) return false;
  const from = Math.max(message.tick, synced);
  const isHeard = reader
    .policies(message.tick)
    .some((policy) => message.kind === 'entry' || policy.hear === 'friends' || lists(policy, 'family', sender.person));
  return (
    isHeard &&
    sender
      .policies(from)
      .some(
        (policy) =>
          lists(policy, message.kind === 'entry' ? 'friends' : policy.tell, reader.person) &&
          !policy.blocked.includes(reader) &&
          (!isAuthor || !message.isForFamily || lists(policy, 'family', reader.person)),
      )
  );
}

/** A line is for the people of its call, also on the author's other device, unless a friend has brought it there. */
function isForEarlierFriends({ settings, choices }: Ledger, line: Message, { person }: Phone): boolean {
  const { kind, by, tick, holders } = line;
  const hasAdded = choices.some(
    (one) => one.by === by && one.whom === person && one.list === 'friends' && one.tick < tick,
  );
  const admits = (policy: Policy): boolean =>
    !lists(policy, 'blocked', person) && (lists(policy, policy.tell, person) || (hasAdded && policy.tell !== 'family'));
  const mayReturn =
    by.policies(tick).some(({ hops }) => hops > 2) &&
    [...holders.keys()].some((one) => ![person, by.person].includes(one.person));
  return (
    kind === 'line' && !settings.pass && !settings.operators && !mayReturn && !by.policies(tick, tick).some(admits)
  );
}

/** A block, and the end of a friendship or a label, cover each device of the person that was a friend. */
export function checkChoice(ledger: Ledger, choice: Choice, named: Phone): void {
  const { by, list, whom, isOn, tick } = choice;
  if (isOn !== (list === 'blocked') || named.isLost) return;
  const wasFriend = (phone: Phone): boolean => by.policies(tick, tick).every(({ friends }) => friends.includes(phone));
  for (const phone of ledger.living.filter((one) => one.person === whom && wasFriend(one)))
    if (by.policy[list]?.includes(phone) !== isOn)
      ledger.broke('choice-holds', `${by.name} changes ${list} for ${named.name}, and not for ${phone.name}`);
}

export function checkScreen(ledger: Ledger, reader: Phone): void {
  const { items, replies, entries } = reader.screen;
  const listed = [...replies.map(({ message }) => message), ...entries];
  if (new Set(listed).size < listed.length) ledger.broke('once', `${reader.name} lists a message twice`);
  // A device that lacks an item's key is judged with the duties.
  for (const item of items.filter(({ by, tick }) => by === reader && tick > reader.rolledBackAt)) {
    const own = ledger
      .successors(item)
      .find(({ by, tick, kind }) => by === reader && tick > reader.rolledBackAt && kind === 'withdrawal');
    if (own === undefined) continue;
    const text = `${reader.name} shows ${item.name} after its own ${own.name}`;
    judgeLapse(ledger, { promise: 'stays-withdrawn', text, phone: reader, message: item });
  }
}

/**
 * Whether this run has got only large lines, and only from outboxes. Links do not wait for a handler, and a frame of
 * small lines is larger than a small log.
 */
function hasOnlyRead({ messages, settings }: Ledger, phone: Phone): boolean {
  const ofRun = messages.filter(({ holders }) => (holders.get(phone) ?? 0) > phone.startedAt);
  return (
    !settings.noOutbox &&
    ofRun.length >= (settings.MAX_RUMORS ?? Infinity) &&
    ofRun.every(({ by, bytes = 0 }) => by !== phone && bytes >= 2_000) &&
    !phone.reports.some(({ name, peer, tick }) => name === 'link-up' && peer !== undefined && tick > phone.startedAt)
  );
}

/** Telling the user does not justify a loss that has no cause, or that is far from any bound. */
export function checkReport(ledger: Ledger, phone: Phone, { name, reason, code, peer }: Report): void {
  if (code === 'unexplained') ledger.broke('accounted', `${phone.name} cannot explain a loss for ${peer?.name}`);
  const { quotaBytes, MAX_CHAIN_BYTES, MAX_RUMORS, maxPayloadWindowBytes } = ledger.settings;
  const size = MAX_CHAIN_BYTES ?? MAX_RUMORS ?? maxPayloadWindowBytes;
  const hasRoom = ledger.settings.core && (!size || ledger.settings.faultRead !== undefined);
  if (hasRoom && code === 'left-log' && ledger.phones.every((one) => wasDurable(one, 0)))
    ledger.broke('no-needless-loss', `${phone.name} misses messages of ${peer?.name}, without a cause`);
  if (ledger.settings.core && code === 'too-far-behind' && hasOnlyRead(ledger, phone))
    ledger.broke('no-needless-loss', `${phone.name} reads outboxes faster than its handler`);
  if (name === 'outbox-trimmed' && ((reason === 'quota' && !quotaBytes) || (reason === 'size' && !size)))
    ledger.broke('no-needless-loss', `${phone.name} sheds messages for its ${reason}`);
}
