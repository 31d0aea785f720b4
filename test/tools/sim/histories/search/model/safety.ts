/** The promises that hold at every moment: only at its audience, once, and in order.  */
import { excuseOfLapse, judgeLapse } from './lapses.ts';
import type { Choice, Ledger, Message } from './ledger.ts';
import { lists, type Phone, type Report } from './phone.ts';
import { policiesOf, waysBetween } from './reach.ts';

/** A handler gets a message. @param isAgain whether the app's saved state has it already */
export function checkDelivery(
  ledger: Ledger,
  reader: Phone,
  message: Message,
  src: Phone | undefined,
  isAgain: boolean,
): void {
  const { pass, unsigned } = ledger.settings;
  const { by, tick } = message;
  const text = `${reader.name} gets ${message.name} from ${src?.name}`;
  ledger.holds(reader, message);
  ledger.port.log(text);
  if (reader.isLost) return;
  if (message.kind !== 'item' && (isAgain || (reader === by && !reader.handled.has(message))))
    judgeLapse(ledger, { promise: 'once', text, phone: reader, message });
  if (!unsigned && !pass && reader.policies(tick).every(({ blocked }) => blocked.includes(by)))
    ledger.broke('audience', `${text}, despite a block`);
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

/** A line that the same friend has had later, and has brought sooner. */
function overtaker(reader: Phone, message: Message, src: Phone): Message | undefined {
  const placeOf = ({ holders }: Message): number => holders.get(src) ?? NaN;
  // A line can be on the friend's disk while it waits outside the log.
  const wasHandledFirst = (other: Message): boolean =>
    src.handled.has(message) && [...src.handled.keys()].find((one) => one === other || one === message) === other;
  if (message.mark !== 'line') return undefined;
  for (const [other, from] of reader.handled)
    if (
      from === src &&
      other.mark === 'line' &&
      other.by === message.by &&
      other.number > message.number &&
      placeOf(other) > placeOf(message) &&
      !wasHandledFirst(other)
    )
      return other;
  return undefined;
}

/** Call it after each step, when its changes of trust are known. */
export function checkArrivals(ledger: Ledger): void {
  for (const check of ledger.afterStep.splice(0)) check();
  for (const { reader, message, tick } of ledger.arrivals.splice(0)) {
    const text = `${reader.name} has ${message.name}`;
    if (message.state === 'refused') ledger.broke('refused-stays', text);
    if (mayHave(ledger, reader, message, tick, tick)) continue;
    const wasEverListed = mayHave(ledger, reader, message, tick, message.tick);
    judgeLapse(ledger, { promise: 'audience', text, phone: reader, message, wasEverListed });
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

/** A block, and the end of a friendship or a label, cover each device of the person that was a friend. */
export function checkChoice(ledger: Ledger, choice: Choice, named: Phone): void {
  const { by, list, whom, isOn, tick } = choice;
  if (isOn !== (list === 'blocked') || named.isLost) return;
  const wasFriend = (phone: Phone): boolean => by.policies(tick, tick).every(({ friends }) => friends.includes(phone));
  for (const phone of ledger.living.filter((one) => one.person === whom && wasFriend(one)))
    if (by.policy[list].includes(phone) !== isOn)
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

/** Telling the user does not justify a loss that has no cause, or that is far from any bound. */
export function checkReport(ledger: Ledger, phone: Phone, { name, reason, code, peer }: Report): void {
  if (code === 'unexplained') ledger.broke('accounted', `${phone.name} cannot explain a loss for ${peer?.name}`);
  const { quotaBytes, MAX_CHAIN_BYTES, MAX_RUMORS, maxPayloadWindowBytes } = ledger.settings;
  const size = MAX_CHAIN_BYTES ?? MAX_RUMORS ?? maxPayloadWindowBytes;
  if (name === 'outbox-trimmed' && ((reason === 'quota' && !quotaBytes) || (reason === 'size' && !size)))
    ledger.broke('no-needless-loss', `${phone.name} sheds messages for its ${reason}`);
}
