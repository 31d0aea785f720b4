/** The promises that hold in the end. A duty is one message at one reader: it is kept, excused by name, or broken. */
import { DAY, HOUR, itemLifeOf, MINUTE, SECOND } from '../history.ts';
import { setupOf } from '../tables/core.ts';
import { MIN_APART_BYTES } from './circumstances.ts';
import { isDueByOrder, isOffered, lacksProxy, promisedWays, wasDurable } from './core-reach.ts';
import { excuseFor } from './excuses.ts';
import type { Duty } from './gaps.ts';
import { excuseOfLapse, judgeLapse } from './lapses.ts';
import { itemOf, type Ledger, type Message, type PromiseName, type Violation } from './ledger.ts';
import { lists, type Phone, type Report } from './phone.ts';
import { openWays, policiesOf, waysBetween, type Way } from './reach.ts';

export interface Verdict extends Violation {
  /** `kept`, `broken`, or the name of an excuse. */
  readonly result: string;
}

interface Claim extends Pick<Duty, 'message' | 'ways' | 'since' | 'source'> {
  readonly promise: PromiseName;
  readonly isKept: boolean;
  readonly text: string;
}

export function verdicts(ledger: Ledger, messages: readonly Message[] = ledger.messages): readonly Verdict[] {
  return ledger.living.flatMap((reader) => [
    ...judge(
      ledger,
      reader,
      messages.flatMap((message) =>
        [arrival(ledger, reader, message) ?? [], ending(ledger, reader, message) ?? []].flat(),
      ),
    ),
    ...lostChoices(ledger, reader),
    ...unconfirmed(ledger, reader),
    ...(ledger.settings.core ? unaccounted(ledger, reader, messages) : []),
  ]);
}

/** Once a friend was told that the tab can close, one visit brings that friend's lines and withdrawals. */
export function checkCaughtUp(ledger: Ledger, reader: Phone): void {
  if (!readsOutboxes(ledger, reader)) return;
  const claims = ledger.messages.flatMap((one) => (one.kind === 'line' ? arrival : ending)(ledger, reader, one) ?? []);
  const cleared = claims.flatMap((claim) => {
    const { kind, by, holders } = claim.message;
    // A forwarded line may be gathered, and a forwarded withdrawal may not.
    const sender = kind === 'line' ? by : reader.handled.get(claim.since);
    const hadAt = sender && holders.get(sender);
    if (
      !hadAt ||
      kind === 'item' ||
      waitsForApp(ledger, reader, claim.message) ||
      lacksAnswer(ledger, sender, reader, claim.since) ||
      !sender.policies(claim.since.tick).every(({ friends }) => friends.includes(reader))
    )
      return [];
    // An answer of `onWatch` can take a request of the reader's, so only the line's own ways count.
    const due =
      claim.source === 'answer' ? { ways: promisedWays(ledger, claim.message, reader), source: undefined } : {};
    const ways = (due.ways ?? claim.ways).filter((way) => way.at(-2) === sender.person);
    return ways.length > 0 &&
      sender.syncs.some((at) => at > Math.max(hadAt, ledger.relayChangedAt, sender.changedClosedAt))
      ? { ...claim, ...due, ways, sender }
      : [];
  });
  const results = judge(ledger, reader, cleared).toReversed();
  for (const [at, { text, message, sender }] of cleared.entries()) {
    const result = results[at]?.result;
    const lapse = { promise: 'closing', text, phone: reader, message, sender } as const;
    if (result !== 'kept') judgeLapse(ledger, lapse, result === 'broken' ? undefined : result);
  }
}

/** An app with `durable: false` has no outbox. Once `incoming` has ended, lines wait for the app's next start. */
function readsOutboxes({ settings }: Ledger, reader: Phone): boolean {
  const mayEnd = setupOf(settings, reader.person).incoming === 'ends';
  return wasDurable(reader, Infinity) && !(mayEnd && reader.reported(['operator-ended'], reader.startedAt) > 0);
}

/** In the core, a line in the reader's log has arrived, although a listener may come later. */
const waitsForApp = ({ settings }: Ledger, reader: Phone, { holders }: Message): boolean =>
  settings.core === true && holders.has(reader) && reader.screen.status.heldUp === undefined;

/** `tell` admits a friend's new device only after that device's answer, so a line waits for the sender's next visit. */
function lacksAnswer({ beganAt, choices }: Ledger, sender: Phone, reader: Phone, { tick }: Message): boolean {
  const answers = sender.reports.filter((one) => one.name === 'pal-added' && one.peer === reader);
  // A relay that fails can take a guest's request, and not its answer.
  const isGuest = choices.some(
    ({ by, whom, list, tick: at }) => by === reader && whom === sender.person && list === 'friends' && at > beganAt,
  );
  return reader.bornAt > beganAt ? answers.every((one) => one.tick > tick) : isGuest && answers.length === 0;
}

/** A restored app that has started has the later blocks, drops and lost labels, or is told that it may lack some. */
export function checkRestoredTrust(ledger: Ledger, phone: Phone): void {
  const lost = lostChoices(ledger, phone).find(({ result }) => result === 'broken');
  if (lost !== undefined) ledger.broke(lost.promise, `${lost.text} at its start`);
}

/** The newest come first, since a report can only count the messages before it. */
function judge(ledger: Ledger, reader: Phone, claims: readonly Claim[]): readonly Verdict[] {
  const counted: Duty['counted'] = new Map();
  return claims.toReversed().map(({ promise, text, isKept, ...claim }) => {
    const result = isKept ? 'kept' : (excuseFor({ ...claim, promise, ledger, reader, counted }) ?? 'broken');
    return { promise, text, result };
  });
}

/** Under `pass`, an item expires up to a day early. */
const isLive = ({ port, settings }: Ledger, { atMs }: Message): boolean =>
  port.nowMs() < atMs + itemLifeOf(settings) - (settings.itemHours ? HOUR : 2 * DAY);

/** That a message has arrived, if it is for this reader. */
function arrival(ledger: Ledger, reader: Phone, message: Message): Claim | undefined {
  const { kind, by, tick, key, about } = message;
  const { items, replies, entries } = reader.screen;
  const waysAt = (at: number, one: Message = message) => openWays(ledger, one, reader, at, at);
  const claim = (isKept: boolean, ways: readonly Way[]): Claim | undefined =>
    ways.length === 0
      ? undefined
      : {
          promise: 'arrives',
          message,
          since: itemOf(message),
          ways,
          isKept,
          text: `${reader.name} lacks ${message.name}`,
        };
  if (message.state !== 'saved') return undefined;
  if (ledger.settings.core) return reader === by ? undefined : coreArrival(ledger, reader, message);
  if (kind === 'line' && reader !== by && reader.bornAt < tick)
    return claim(reader.handled.has(message), openWays(ledger, message, reader, tick, tick, true));
  // A device that is linked later reads what waits in its friends' outboxes.
  if (kind === 'line' && reader !== by && reader.backedUpAt === undefined && !ledger.settings.noOutbox)
    return claim(
      reader.handled.has(message),
      openWays(ledger, message, reader, tick, Infinity, true).filter(({ length }) => length === 2),
    );
  if (kind === 'entry') return claim(entries.includes(message), waysAt(Infinity));
  if (about?.by.person === reader.person && isLive(ledger, itemOf(message)))
    return claim(
      replies.some((one) => one.message === message),
      waysBetween(ledger, by.person, reader.person),
    );
  // Of concurrent versions any may win, so the item is due only if each of them is.
  const rivals = ledger.versions(key).filter((one) => ledger.successors(one).length === 0);
  const isDue = (one: Message): boolean =>
    one.kind === 'item' && isLive(ledger, one) && waysAt(Infinity, one).length > 0;
  if (rivals.at(-1) !== message || !rivals.every(isDue)) return undefined;
  return claim(
    items.some((item) => item.key === key),
    waysAt(Infinity),
  );
}

/** An agent must have the line in its saved state, since a handler's run can be undone by a failed write. */
function coreArrival(ledger: Ledger, reader: Phone, message: Message): Claim | undefined {
  const isKept = reader.screen.lines?.includes(message) ?? reader.handled.has(message);
  const claim = {
    promise: 'arrives',
    message,
    since: message,
    isKept,
    text: `${reader.name} lacks ${message.name}`,
  } as const;
  const hadAt = message.holders.get(reader);
  // A proxy withdraws a line whose write has failed, and the void record still reaches the disk.
  const mayBeVoid =
    ledger.settings.pass !== undefined &&
    reader.reports.some(({ name, tick }) => name === 'store-failed' && tick > message.tick && tick < (hadAt ?? 0));
  const mayWait = hadAt === undefined || mayBeHeldUp(ledger, reader, hadAt) || lacksProxy(ledger, message, reader);
  if (!mayWait && !mayBeVoid && wasDurable(reader, message.tick))
    return { ...claim, ways: [[reader.person]], source: 'disk' };
  if (isOffered(ledger, message, reader))
    return { ...claim, ways: [[message.by.person, reader.person]], source: 'answer' };
  if (isDueByOrder(ledger, message, reader))
    return { ...claim, ways: [[message.by.person, reader.person]], source: 'order' };
  const ways = promisedWays(ledger, message, reader);
  return ways.length > 0 ? { ...claim, ways } : undefined;
}

/** A line behind a large one that the relay has lost is on the reader's disk, but not yet in its log. */
function mayBeHeldUp({ settings, messages, relayChangedAt }: Ledger, reader: Phone, hadAt: number): boolean {
  const isAbsent = ({ bytes = 0, tick, holders }: Message): boolean =>
    bytes >= MIN_APART_BYTES && tick < Math.min(hadAt, relayChangedAt) && (holders.get(reader) ?? Infinity) > hadAt;
  return !settings.noOutbox && messages.some(isAbsent);
}

/** An event, or a line that `outgoing` delays, is published or reported, unless the process dies before its write. */
function unaccounted({ settings }: Ledger, author: Phone, messages: readonly Message[]): readonly Verdict[] {
  const isOffering = setupOf(settings, author.person).form === 'offering';
  const spent = new Map<Report, number>();
  const isAccounted = ({ tick, atMs, isAccepted }: Message): boolean => {
    const isNear = (one: Pick<Report, 'tick' | 'atMs'>): boolean =>
      one.tick > tick && (one.atMs ?? 0) < atMs + 2 * MINUTE;
    // Events are not shared from a failed write until the restart.
    const coversAll = (one: Report): boolean => one.name === 'store-failed' && (one.atMs ?? 0) > atMs - 2 * SECOND;
    const counts = ({ name, code }: Report): boolean =>
      name === 'failed' ||
      name === 'operator-dropped' ||
      name === 'events-not-shared' ||
      // Without a log, a line that a close overtakes leaves no other trace.
      (name === 'stranded' && code === 'closed' && !wasDurable(author, tick)) ||
      // The manual's agent saves a line's text itself, so its disk does not show whether the log has that line.
      (name === 'stranded' && isOffering && (code === 'closed' || code === 'closed-unheard'));
    // The start after a crash counts the lines whose calls have resolved, and that waited in `outgoing`.
    const isCounted = isAccepted === true && wasDurable(author, tick) && !settings.pass && !isOffering;
    const isHandedBack = isCounted && author.reported(['operator-dropped'], tick) > 0;
    if ((!isCounted && author.crashes.some(isNear)) || isHandedBack || author.reports.some(coversAll)) return true;
    const report = author.reports.find((one) => counts(one) && isNear(one) && (spent.get(one) ?? 0) < one.count);
    if (report) spent.set(report, (spent.get(report) ?? 0) + 1);
    return report !== undefined;
  };
  return messages
    .filter(({ by, state, isLocal, isWritten }) => by === author && state === 'open' && !isLocal && !isWritten)
    .filter((line) => author.policies(line.tick).every(({ hops }) => hops !== 0) && !isAccounted(line))
    .map(({ name }) => ({ promise: 'accounted', text: `${name} is neither published nor reported`, result: 'broken' }));
}

/** That a version which this reader has had is gone, if its author has ended it. */
function ending(ledger: Ledger, reader: Phone, item: Message): Claim | undefined {
  if (item.kind !== 'item' || !item.holders.has(reader)) return undefined;
  const author = item.by.person;
  const claim = (promise: PromiseName, message: Message, why: string): Claim => ({
    promise,
    message,
    since: item,
    ways: waysBetween(ledger, author, reader.person),
    isKept: !reader.screen.items.includes(item),
    text: `${reader.name} shows ${item.name} ${why}`,
  });
  const next = ledger.successors(item).at(-1);
  if (next) return claim(next.kind === 'item' ? 'no-stale' : 'stays-withdrawn', next, `after ${next.name}`);
  const last = ledger.messages.find(({ key, isLast }) => isLast && key === item.key);
  if (last) return claim('can-withdraw', item, `after the ${last.state} ${last.name}`);
  const policies = policiesOf(ledger, author, Infinity);
  // A further hop, or a proxy, can bring an item back to a blocked person.
  const isBlocked = policies.length > 0 && policies.every((one) => lists(one, 'blocked', reader.person));
  if (isBlocked && item.isForFriends && !ledger.settings.pass && reader.handled.get(item) === item.by)
    return claim('audience', item, 'despite a block');
  const hasLostLabel =
    author !== reader.person &&
    policies.length > 0 &&
    policies.every((one) => lists(one, 'friends', reader.person) && !lists(one, 'family', reader.person));
  return item.isForFamily && item.isForFriends && hasLostLabel
    ? claim('audience', item, 'without the label')
    : undefined;
}

/** The other duties go by the lists that devices show, so those must be what their users have chosen. */
function lostChoices(ledger: Ledger, phone: Phone): readonly Verdict[] {
  const own = ledger.choices.filter(({ by }) => by.person === phone.person);
  return own.flatMap((choice) => {
    const { by, list, whom, isOn, isSaved, tick } = choice;
    const isRival = (other: typeof choice): boolean =>
      other.whom === whom &&
      (other.tick > ledger.beganAt || ledger.settings.core === true) &&
      (other.tick > tick || other.by !== by);
    // An unblock of a friend's present device leaves a removed one on the list.
    const isListed = (phone.policy[list] ?? []).some(
      (one) => one.person === whom && (isOn || list !== 'blocked' || !one.isLost),
    );
    if (!isSaved || own.some(isRival) || isListed === isOn) return [];
    const lost = {
      promise: 'choice-holds',
      text: `${phone.name} ${isOn ? 'lacks' : 'has'} ${whom} as ${list}`,
    } as const;
    return { ...lost, result: excuseOfLapse(ledger, { ...lost, phone, choice }) ?? 'broken' };
  });
}

function unconfirmed(ledger: Ledger, phone: Phone): readonly Verdict[] {
  const { status } = phone.screen;
  if (ledger.settings.noOutbox || status.unconfirmed === 0) return [];
  const open = { promise: 'confirmed', text: `${phone.name} still has ${status.unconfirmed} unconfirmed` } as const;
  return [{ ...open, result: excuseOfLapse(ledger, { ...open, phone }) ?? 'broken' }];
}
