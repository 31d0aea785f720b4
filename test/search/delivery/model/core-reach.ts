/** The columns of the guarantees' table: to whom a line of the core is promised, and who may have it at all. */
import { MINUTE, SECOND, type Person } from '../history.ts';
import { delaysOwn, isAgent, isSlowAgent, isUntraced, setupOf, type Setup } from '../tables/core.ts';
import { REFUSED } from '../tables/outbox.ts';
import type { Ledger, Message } from './ledger.ts';
import type { Phone, Policy, Report } from './phone.ts';
import { admits, openWays, type Way } from './reach.ts';

/** A subscription stands this long after a link or a change of trust, since a refused one is repeated after 15 s. */
const SUBSCRIBED_MS = 20 * SECOND;
/** A line crosses three links well within this time. */
const CROSSING_MS = 5 * SECOND;
/** The slow calls of one run together. */
const SLOW_RUN_MS = 35 * SECOND;
const EMBARGO_MS = 2 * MINUTE;
/** Within the ten minutes, the 256 messages and the bytes that an open network keeps for a stranger. */
const RECENT = { ms: 9 * MINUTE, count: 256, bytes: 2 ** 18 };

const setupAt = ({ settings }: Ledger, { person }: Phone): Setup => setupOf(settings, person);
const hasSlowDisk = ({ writeMs = 0 }: Setup): boolean => writeMs > 100;
const phonesOn = (ledger: Ledger, way: Way): readonly Phone[] => way.flatMap((person) => ledger.phonesOf(person));

/** Whether the sender's `onWatch` is one that refuses this friend until an approval. */
const mayRefuse = (ledger: Ledger, from: Phone, to: Phone): boolean =>
  setupAt(ledger, from).onWatch === 'refuses' && isAgent(setupAt(ledger, from)) && REFUSED[from.person] === to.person;
export const refuses = (ledger: Ledger, from: Phone, to: Phone): boolean =>
  !from.hasApproved && mayRefuse(ledger, from, to);

export const wasDurable = (phone: Phone, from: number): boolean => phone.policies(from).every((one) => !one.isVolatile);

/** The manual's agent offers each line again, and under `repeat` mostly just the addressed ones. */
export const offers = (ledger: Ledger, phone: Phone, { isForFriends }: Message): boolean =>
  setupAt(ledger, phone).form === 'offering' &&
  (ledger.settings.byContent ?? setupAt(ledger, phone).offersAll ?? isForFriends) === true;

/**
 * A backlog promises a hop at any time. Any other hop is promised only while its two ends are connected, and so needs
 * all earlier hops to be prompt, too.
 */
export function promisedWays(ledger: Ledger, message: Message, reader: Phone): readonly Way[] {
  const { tick, leftAt = Infinity, isLocal } = message;
  return (isLocal || lacksProxy(ledger, message) ? [] : openWays(ledger, message, reader, tick, leftAt, true)).filter(
    (way) => {
      const phones = phonesOn(ledger, way);
      const hops = phones.slice(1).map((to, at) => [phones[at] as Phone, to] as const);
      if (hops.some(([from, to]) => refuses(ledger, from, to))) return false;
      if (phones[1] !== undefined && isBarredBefore(ledger, message, phones[1])) return false;
      const unlogged = hops.findLastIndex(([from, to]) => !hasBacklog(ledger, message, from, to));
      const isPrompt = hops.slice(0, unlogged + 1).every(([from, to]) => areConnected(ledger, message, from, to));
      const isClamped = phones.some((phone, at) => at > 0 && (setupAt(ledger, phone).maxHops ?? 15) < way.length - at);
      return !isClamped && (isPrompt || (way.length === 2 && isRecent(ledger, message, reader)));
    },
  );
}

/** Under `pass`, a line waits on the disk of its author or of a proxy for as long as nobody can take it. */
export function lacksProxy({ settings, phones }: Ledger, line: Message, by: Phone = line.by): boolean {
  const refusesSize = ({ person }: Phone): boolean =>
    person === 'Cat' && (line.bytes ?? 0) > (settings.maxPayloadBytes ?? Infinity) && by.reported(['no-proxy'], 0) > 0;
  const isProxy = (one: Phone): boolean =>
    one !== by &&
    !refusesSize(one) &&
    one.policy.hops > 0 &&
    admits(by.policy, 'tell', one.person, line) &&
    admits(one.policy, 'hear', by.person, line);
  return settings.pass !== undefined && by.policies(line.tick).some(({ passes }) => passes) && !phones.some(isProxy);
}

/** Whether the author's `onWatch` must bring the line, as it does at the last meeting. */
export function isOffered(ledger: Ledger, message: Message, reader: Phone): boolean {
  const { by, tick, isLocal } = message;
  if (!ledger.settings.byContent || ledger.settings.pass || isLocal || !offers(ledger, by, message)) return false;
  return (
    !mayRefuse(ledger, by, reader) &&
    !delaysOwn(setupAt(ledger, by)) &&
    [...by.policies(tick, message.leftAt), by.policy].every(({ hops }) => hops > 0) &&
    admits(by.policy, 'tell', reader.person, message) &&
    admits(reader.policy, 'hear', by.person, message) &&
    (tieOf(reader, by, reader.policy, reader.startedAt, Infinity)?.name.endsWith('-up') === true ||
      isGreetedLater(ledger, message, reader))
  );
}

/** An outbox asks `onWatch` about a friend whom a wider `tell` admits. */
function isGreetedLater({ settings }: Ledger, line: Message, reader: Phone): boolean {
  const { by, tick, leftAt } = line;
  const isFriend = (one: Phone, other: Phone): boolean =>
    wasDurable(one, 0) && one.policies(tick).every(({ mutuals }) => mutuals?.includes(other) === true);
  return (
    !settings.noOutbox &&
    isFriend(by, reader) &&
    isFriend(reader, by) &&
    by.policies(tick, leftAt).every((one) => one.tell !== by.policy.tell && !admits(one, 'tell', reader.person, line))
  );
}

/** A line reaches a subscriber whom the next call bars, and one whom the previous call has admitted. */
export function isDueByOrder(ledger: Ledger, message: Message, reader: Phone): boolean {
  const { by, tick, orderedFor, isLocal } = message;
  const setup = setupAt(ledger, by);
  const at = orderedFor?.get(reader);
  // The manual's agent writes by pokes, which pass no handler.
  const mayWait = delaysOwn(setup) || (setup.form === 'offering' && isSlowAgent(setup));
  if (at === undefined || isLocal || ledger.settings.pass || mayWait) return false;
  return (
    wasDurable(reader, tick) &&
    openWays(ledger, message, reader, at, at).some(({ length }) => length === 2) &&
    areConnected(ledger, message, by, reader, message.atMs)
  );
}

function hasBacklog({ settings }: Ledger, message: Message, from: Phone, to: Phone): boolean {
  const { by, tick, leftAt } = message;
  // A dropped friend whom `tell` still admits has become a follower.
  const isFriend = (policy: Policy): boolean =>
    policy.friends.includes(to) || !admits(policy, 'tell', to.person, message);
  // The author's log keeps its lines while an update has set `durable: false`. One for a proxy is not in it yet.
  const logging = from === by && !settings.pass ? [...from.policies(tick, leftAt), from.policy] : from.policies(tick);
  return from.policies(tick).every(isFriend) && logging.every(({ isVolatile }) => !isVolatile) && wasDurable(to, tick);
}

/**
 * The last news of a link. One between strangers carries rumors only if the overlay has made them neighbours.
 * @param startedAt the tick at which the run began. A node that stops does not report the end of each tie
 */
function tieOf(phone: Phone, other: Phone, { pals }: Policy, startedAt: number, untilMs: number): Report | undefined {
  const kind = pals?.includes(other) ? 'link' : 'neighbor';
  return phone.reports.findLast(
    ({ name, peer, tick, atMs = 0 }) => peer === other && tick > startedAt && name.startsWith(kind) && atMs <= untilMs,
  );
}

function areConnected(ledger: Ledger, message: Message, from: Phone, to: Phone, untilMs?: number): boolean {
  const setups = [message.by, from, to].map((phone) => setupAt(ledger, phone));
  const slowMs = setups.some((one) => isSlowAgent(one) || one.handler === 'slow' || hasSlowDisk(one)) ? SLOW_RUN_MS : 0;
  const fromMs = message.atMs - SUBSCRIBED_MS - slowMs;
  const toMs = untilMs ?? message.atMs + CROSSING_MS + slowMs + (ledger.settings.pass ? EMBARGO_MS : 0);
  const [policy] = to.policies(message.tick, message.tick);
  const tie = policy && tieOf(to, from, policy, to.starts.findLast((tick) => tick < message.tick) ?? 0, toMs);
  return (
    !mayRefuse(ledger, from, to) &&
    [from, to].every((phone) => phone.wasCalm(fromMs, toMs)) &&
    tie?.name.endsWith('-up') === true &&
    (tie.atMs ?? Infinity) <= fromMs &&
    policy !== undefined &&
    admits(policy, 'hear', from.person, message)
  );
}

function isRecent({ settings, messages }: Ledger, message: Message, reader: Phone): boolean {
  const { by, tick, atMs, isForFriends } = message;
  const isOpen = ({ tell, hear, blocked, isVolatile }: Policy): boolean =>
    tell === 'anybody' && hear === 'anybody' && blocked.length === 0 && !isVolatile;
  const hasSmallLog = (settings.MAX_RUMORS ?? settings.maxPayloadWindowBytes) !== undefined;
  const size = messages.reduce((sum, { bytes = 0 }) => sum + bytes + 300, 0);
  if (isForFriends || settings.pass || hasSmallLog || messages.length > RECENT.count || size > RECENT.bytes)
    return false;
  return (
    by.movedAt < tick &&
    [by, reader].every((phone) => phone.policies(tick).every(isOpen)) &&
    by.meetings.some(
      (one) => one.tick > tick && (one.atMs ?? Infinity) < atMs + RECENT.ms && one.peers.includes(reader),
    )
  );
}

/**
 * Whether the line may have come to this reader by now, from `src` if that is known: within its hops, and from its
 * author only to those whom `tell` admitted at the moment of the call.
 */
export function mayHaveLine(ledger: Ledger, reader: Phone, message: Message, tick: number, src?: Phone): boolean {
  const { by, isLocal, isForFriends, onlyFor = reader.person, holders } = message;
  if (isLocal || onlyFor !== reader.person || message.readers?.includes(reader.person) === false) return false;
  // A node without a log leaves no trace of what it forwards.
  const forwarders = ledger.phones.filter((one) => (holders.get(one) ?? tick) < tick || !wasDurable(one, message.tick));
  const reaches = (from: Phone, hops: number, isFirst: boolean): boolean =>
    hops > 0 &&
    (((src ?? from) === from && maySend(ledger, message, from, reader, isFirst)) ||
      forwarders.some((next) => {
        const left = Math.min(hops, ledger.settings.pass ? hops : (setupAt(ledger, next).maxHops ?? hops)) - 1;
        return maySend(ledger, message, from, next, isFirst) && reaches(next, left, false);
      }));
  const limits = by
    .policies(message.tick, (!ledger.settings.pass && message.fixedAt) || message.leftAt)
    .map(({ hops }) => hops);
  // A walk uses up no hops, and no way needs more than one for each device.
  const hops = Math.min(ledger.phones.length, ledger.settings.pass ? Infinity : Math.max(...limits));
  return reaches(by, isForFriends ? 1 : hops, true);
}

function maySend(ledger: Ledger, message: Message, from: Phone, to: Phone, isFirst: boolean): boolean {
  const { tick, leftAt, fixedAt = leftAt, isForFamily, isForFriends } = message;
  // A line for anybody has no list of readers, so an unblock counts until the line has left `outgoing`.
  const isUnlisted =
    !isForFriends &&
    delaysOwn(setupAt(ledger, from)) &&
    from.policies(tick, fixedAt).some(({ tell }) => tell === 'anybody');
  const decidedAt = isUnlisted ? leftAt : fixedAt;
  const until = isFirst && !ledger.settings.pass && !offers(ledger, from, message) ? decidedAt : undefined;
  const tells = (policy: Policy): boolean =>
    policy.hops > 0 &&
    !policy.blocked.includes(to) &&
    (!isForFamily || policy.family.includes(to)) &&
    (policy[policy.tell]?.includes(to) === true ||
      // A follower may subscribe at any moment, and a new friend's backlog begins at the call of `meet` or `redeem`.
      (policy.tell === 'pals' && from.policies(tick).some(({ pals }) => pals?.includes(to))) ||
      (/mutuals|friends|pals/.test(policy.tell) && hasAdded(ledger, from, to.person, tick, until)));
  return (
    from !== to &&
    !refuses(ledger, from, to) &&
    !(isFirst && isTakenBack(message, to)) &&
    !(until !== undefined && !isUnlisted && isBarredBefore(ledger, message, to)) &&
    (from.policies(tick, until).some(tells) || (offers(ledger, from, message) && diedUnblocking(ledger, from, to))) &&
    to.policies(tick).some((policy) => admits(policy, 'hear', from.person, message))
  );
}

/** The model reads a policy once its call has resolved. `onWatch` can answer between the write and a crash. */
const diedUnblocking = ({ choices }: Ledger, from: Phone, to: Phone): boolean =>
  choices.some(
    ({ by, whom, list, isOn, isSaved }) => by === from && whom === to.person && list === 'blocked' && !isOn && !isSaved,
  );

const isTakenBack = ({ by, takenBackFrom }: Message, reader: Phone): boolean =>
  takenBackFrom?.reader === reader && by.policies(takenBackFrom.tick).every(({ blocked }) => blocked.includes(reader));

/** Calls and changes of trust keep the program's order, so a change bars a later line even if nobody has awaited it. */
function isBarredBefore(ledger: Ledger, { by, tick, behind = [], isForFamily }: Message, reader: Phone): boolean {
  const last = behind.findLast(({ whom }) => whom === reader.person);
  if (last === undefined || !last.isSaved || last.isOn !== (last.list === 'blocked')) return false;
  const changes = [...ledger.choices, ...ledger.messages.flatMap((one) => one.behind ?? [])];
  const isUndone = changes.some((one) => one.by === by && one.whom === last.whom && one.tick > tick);
  if (isUndone && isUntraced(setupAt(ledger, by))) return false;
  const bars = ({ tell }: Policy): boolean =>
    last.list === tell || (last.list === 'friends' && !/pals|anybody/.test(tell));
  return last.list === 'blocked' || isForFamily === true || by.policies(tick, tick).every(bars);
}

function hasAdded({ choices }: Ledger, phone: Phone, person: Person, from: number, to = Infinity): boolean {
  const own = choices.filter(
    ({ by, list, whom, tick }) => by === phone && list === 'friends' && whom === person && tick < to,
  );
  const isUndone = (at: number): boolean => own.slice(at + 1).some(({ tick, isSaved }) => isSaved && tick < from);
  return own.some(({ isOn }, at) => isOn && !isUndone(at));
}
