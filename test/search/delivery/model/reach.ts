/** The reach rule, by the policies that devices have shown their users. */
import type { Person } from '../history.ts';
import type { Ledger, Message } from './ledger.ts';
import { lists, type Phone, type Policy } from './phone.ts';

/** People from an author to a reader, both included. */
export type Way = readonly Person[];

/** The list is another app, whose config nobody changes. */
export function admits(policy: Policy, field: 'tell' | 'hear', person: Person, { kind }: Message): boolean {
  return lists(policy, kind === 'entry' ? 'friends' : policy[field], person) && !lists(policy, 'blocked', person);
}

export function policiesOf(ledger: Ledger, person: Person, from: number, to?: number): readonly Policy[] {
  return ledger.phonesOf(person).flatMap((phone) => phone.policies(from, to));
}

/** All ways without a loop, between people who have ever been friends. In an open network, any two can meet. */
export function waysBetween(ledger: Ledger, from: Person, to: Person, before: Way = []): readonly Way[] {
  const way = [...before, from];
  if (from === to) return [way];
  const friends = ledger.choices.flatMap(({ by, list, whom }) =>
    by.person === from && list === 'friends' ? whom : [],
  );
  const strangers = ledger.settings.open ? ledger.phones.map(({ person }) => person) : [];
  return [...new Set([...friends, ...strangers])].flatMap((next) =>
    way.includes(next) ? [] : waysBetween(ledger, next, to, way),
  );
}

export const hopsOn = (way: Way): readonly (readonly [Person, Person])[] =>
  way.slice(1).map((to, at) => [way[at] as Person, to]);

/**
 * The ways that were open to a message on all devices, all the time between two ticks.
 * @param isHearFinal only the last `hear` counts, since a sender keeps its backlog for a friend who does not hear it
 */
export function openWays(
  ledger: Ledger,
  message: Message,
  reader: Phone,
  from: number,
  to: number,
  isHearFinal = false,
): readonly Way[] {
  const author = message.by.person;
  if (message.readers?.includes(reader.person) === false) return [];
  const always = (person: Person, holds: (policy: Policy) => boolean): boolean => {
    const policies = policiesOf(ledger, person, from, to);
    return policies.length > 0 && policies.every(holds);
  };
  // A note can keep the hops of an earlier version.
  const [first = message] = message.mark === 'note' ? ledger.versions(message.key) : [];
  const limits = policiesOf(ledger, author, first.tick, to).map(({ hops }) => hops);
  // Under `pass`, hops count from the publisher, so only friends are sure to be reached.
  const hops = message.isForFriends || ledger.settings.pass ? 1 : Math.min(...limits);
  const hears = (policy: Policy, receiver: Person, sender: Person): boolean =>
    isHearFinal
      ? admits({ ...policy, hear: ledger.settings.core ? 'anybody' : 'friends' }, 'hear', sender, message) &&
        policiesOf(ledger, receiver, Infinity).every((last) => admits(last, 'hear', sender, message))
      : admits(policy, 'hear', sender, message);
  const isOpen = ([sender, receiver]: readonly [Person, Person]): boolean =>
    (message.onlyFor ?? receiver) === receiver &&
    always(sender, (policy) => policy.hops > 0 && admits(policy, 'tell', receiver, message)) &&
    always(receiver, (policy) => hears(policy, receiver, sender) && !lists(policy, 'blocked', author)) &&
    (sender !== author || !message.isForFamily || always(sender, (policy) => lists(policy, 'family', receiver)));
  return waysBetween(ledger, author, reader.person).filter(
    (way) => way.length <= hops + 1 && hopsOn(way).every(isOpen),
  );
}

/** Whether two people know each other only by id, have no relay, and have lost the friend who knew their addresses. */
export function lackAddresses({ settings, choices, phones, beganAt }: Ledger, one: Phone, other: Phone): boolean {
  const hasLinked = one.reports.some(({ name, peer }) => name === 'link-up' && peer?.person === other.person);
  const isById = choices.some(
    ({ by, whom, tick }) => by.person === one.person && whom === other.person && tick > beganAt,
  );
  const hasAddress = hasLinked || one.dialled.has(other) || other.dialled.has(one);
  const isEnd = (person: Person): boolean => person === one.person || person === other.person;
  const isFriend = (person: Person): boolean => choices.some(({ by, whom }) => by.person === person && isEnd(whom));
  const hasLostFriend =
    phones.some(({ isLost, person }) => isLost && isFriend(person)) ||
    choices.some(({ by, whom, list, isOn }) => list === 'friends' && !isOn && (isEnd(by.person) || isEnd(whom)));
  return settings.addsById === true && settings.noOutbox === true && isById && !hasAddress && hasLostFriend;
}

/** Whether two devices have always been friends. */
export function mustLink(one: Phone, other: Phone): boolean {
  const knows = (a: Phone, b: Phone): boolean =>
    a.policy.friends.includes(b) && a.name.endsWith('1') && a.policies(0).every(({ blocked }) => blocked.length === 0);
  return knows(one, other) && knows(other, one);
}
