/** The own lines that may keep a device's `status.unconfirmed` above 0 beside a good relay. */
import { MINUTE } from '../history.ts';
import { refuses } from './core-reach.ts';
import type { Ledger, Message, PromiseName } from './ledger.ts';
import type { Phone } from './phone.ts';
import { admits, openWays } from './reach.ts';

type Cause = (ledger: Ledger, line: Message) => boolean;

/** For so long, an open app offers a line to newcomers. */
const OFFER_MS = 10 * MINUTE;

export const mayBeFor = ({ readers, onlyFor }: Message, { person }: Phone): boolean =>
  readers?.includes(person) !== false && (onlyFor ?? person) === person;

/** The friends of whom a line lacks only an answer or the consent of `onWatch`, if anything. */
function addressees(line: Message): readonly Phone[] {
  const { policy } = line.by;
  const once = { ...policy, mutuals: policy.friends };
  return policy.friends.filter(
    (one) => one.person !== line.by.person && mayBeFor(line, one) && admits(once, 'tell', one.person, line),
  );
}

const hasAnswered = ({ policy, reports }: Phone, friend: Phone): boolean =>
  policy.mutuals?.includes(friend) ??
  reports.some(({ name, peer }) => name === 'pal-added' && peer?.person === friend.person);

export const awaitsAnswer: Cause = (_, line) => addressees(line).some((one) => !hasAnswered(line.by, one));

export const awaitsConsent: Cause = (ledger, line) => addressees(line).some((one) => refuses(ledger, line.by, one));

/** Nothing leaves at `hops: 0`, and an open app's new broadcast waits for a newcomer. */
export const waitsByConfig: Cause = ({ port }, { by, tick, atMs, leftAt, isForFriends }) =>
  by.policy.hops === 0
    ? by.policies(tick, leftAt).some(({ hops }) => hops > 0)
    : by.policy.tell === 'anybody' && !isForFriends && port.nowMs() <= atMs + OFFER_MS;

/** The outbox confirms a line while it lists a friend. After a take-back, it cannot tell who has read it. */
function hasReader(ledger: Ledger, line: Message): boolean {
  const { by, tick } = line;
  return by.policy.friends.some(
    (friend) =>
      !refuses(ledger, by, friend) &&
      by.policies(tick).every(({ mutuals }) => mutuals?.includes(friend) === true) &&
      openWays(ledger, line, friend, tick, Infinity).some(({ length }) => length === 2),
  );
}

/** Whether a line waits for this cause, and the status shows nothing but lines that wait for one of the three. */
export function waitsFor(
  ledger: Ledger,
  { phone, promise }: { readonly phone: Phone; readonly promise: PromiseName },
  cause: Cause,
): boolean {
  const { unconfirmed, isSyncing, isKeeperAway, isKeeperFull } = phone.screen.status;
  if (promise === 'closes' && [isSyncing, isKeeperAway, isKeeperFull].includes(true)) return false;
  const own = ledger.messages.filter(({ kind, by, isLocal }) => kind === 'line' && by === phone && !isLocal);
  const waiting = own
    .filter((line) => (ledger.settings.core ? !hasReader(ledger, line) : line.holders.size === 1))
    .filter((line) => [awaitsAnswer, awaitsConsent, waitsByConfig].some((one) => one(ledger, line)));
  return unconfirmed > 0 && unconfirmed <= waiting.length && waiting.some((line) => cause(ledger, line));
}
