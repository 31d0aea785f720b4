/** What neighbours get who are not in a group, and how its secrets change. */
import { expect, test } from '@jest/globals';
import { refusalToAdmit } from '../../../../src/extensions/groups/membership/refusal-to-admit.ts';
import { Keyring } from '../../../../src/extensions/groups/keys/keyring.ts';
import type { Replica, SyncMessage } from '../../../../src/extensions/groups/sync/anti-entropy.ts';
import { syncMessagesOf } from '../../../../src/extensions/groups/messages/wire-format-codecs.ts';
import { Circle, CircleOfV2, Member } from '../support/circle.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
type Three = [Member, Member, Member];

/** Everything that others say to that member from now on. */
function overhear(circle: Circle, member: Member): SyncMessage[] {
  const ring = new Keyring(circle.secret, circle.rules);
  const heard: SyncMessage[] = [];
  const { core } = member;
  const received = core.neighbours.received.bind(core.neighbours);
  core.neighbours.received = (from, data) => {
    heard.push(...syncMessagesOf(ring.open('sync', data as Uint8Array)!));
    received(from, data);
  };
  return heard;
}

/** Words that never go away. */
class Words implements Replica {
  readonly words = new Set<string>();
  readonly summary = (): unknown => [...this.words];
  readonly lacks = (theirs: unknown): boolean => (theirs as string[]).some((word) => !this.words.has(word));
  readonly missing = (theirs: unknown): Uint8Array | undefined => {
    const rest = [...this.words].filter((word) => !Array.isArray(theirs) || !theirs.includes(word));
    return rest.length === 0 ? undefined : Buffer.from(rest.join(' '));
  };
  readonly merge = (bytes: Uint8Array): boolean => {
    for (const word of Buffer.from(bytes).toString().split(' ')) this.words.add(word);
    return true;
  };
}

function share(member: Member, ...words: readonly string[]): Set<string> {
  const replica = new Words();
  for (const word of words) replica.words.add(word);
  member.act((core) => core.replicas.share(new Map([['list', replica]])));
  return replica.words;
}

test('a removed member who stays in the topic learns why, and nothing that comes later', () => {
  const circle = new CircleOfV2('Ann', 'Bob', 'Mal');
  const [ann, bob, mal] = circle.members as Three;
  circle.pass(10_000);
  const heard = overhear(circle, mal);
  ann.act((core) => core.membership.remove([mal.identity.id]));
  circle.settle();
  expect(mal.news).toContainEqual(expect.objectContaining({ type: 'event' }));
  heard.length = 0;
  circle.join('Newcomer');
  bob.say('without Mal');
  share(ann, 'secret');
  circle.pass(30_000);
  mal.restart();
  circle.pass(10_000);
  for (const message of heard) {
    // A newcomer who knows nobody yet says that she has nothing.
    const summaries = message.type === 'have' ? Object.entries(message.summaries) : [];
    for (const [name, summary] of summaries) if (name !== 'roll') expect(Object.keys(summary as object)).toEqual([]);
    if (message.type === 'give') expect(Buffer.from(message.bytes).includes('Newcomer')).toBe(false);
  }
  expect([mal.texts, mal.names]).toEqual([[], ['Ann', 'Bob', 'Mal']]);
});

test('a stranger who has the first secret of a group learns who sits beside it, and no more', () => {
  const circle = new CircleOfV2('Ann', 'Bob', 'Cat');
  circle.pass(10_000);
  const [ann] = circle.members as Three;
  ann.say('hello');
  share(ann, 'secret');
  const eve = new Member(circle, 'Eve', ann.identity.id);
  circle.members.push(eve);
  for (const member of circle.members.slice(1)) eve.strangers.add(member);
  const heard = overhear(circle, eve);
  eve.connect();
  circle.pass(30_000);
  const said = heard.flatMap((message) => (message.type === 'have' ? Object.entries(message.summaries) : []));
  expect(said.every(([name, summary]) => name === 'roll' && (summary as string[]).length === 0)).toBe(true);
  expect([eve.texts, eve.people.length]).toEqual([[], 1]);
});

test.each([
  ['protocol v2', CircleOfV2],
  ['protocol v3', Circle],
])('with %s, a removed member changes no shared data', (_rules, Group) => {
  const circle = new Group('Ann', 'Bob', 'Mal');
  const [ann, bob, mal] = circle.members as Three;
  circle.pass(10_000);
  const words = [share(ann, 'milk'), share(bob), share(mal)];
  circle.pass(10_000);
  ann.act((core) => core.membership.remove([mal.identity.id]));
  circle.settle();
  words[2]!.add('poison');
  mal.act((core) => core.replicas.changed('list'));
  circle.pass(30_000);
  expect(words.map((set) => [...set])).toEqual([['milk'], ['milk'], ['milk', 'poison']]);
});

test('a returning member learns of a removal before it takes shared data, which it would pass on', () => {
  const circle = new CircleOfV2('Ann', 'Bob', 'Mal');
  const [ann, bob, mal] = circle.members as Three;
  circle.pass(10_000);
  bob.disconnect();
  mal.disconnect();
  ann.act((core) => core.membership.remove([mal.identity.id]));
  share(ann, 'secret');
  const wasMalIn: boolean[] = [];
  const replica = new Words();
  const merge = (bytes: Uint8Array): boolean => {
    wasMalIn.push(bob.core.members.isIn(mal.identity.id));
    return replica.merge(bytes);
  };
  bob.isOnline = true;
  bob.act((core) => core.sync.met(ann.identity.id));
  ann.act((core) => core.sync.met(bob.identity.id));
  bob.act((core) => core.replicas.share(new Map([['list', { ...replica, merge }]])));
  circle.settle();
  expect([[...replica.words], wasMalIn]).toEqual([['secret'], [false]]);
});

test('whoever leaves is heard to the end, and no longer', () => {
  const circle = new CircleOfV2('Ann', 'Bob');
  const [ann, bob] = circle.members as Three;
  circle.pass(10_000);
  const [list, bobs] = [share(ann), share(bob)];
  bob.disconnect();
  bob.say('goodbye');
  bobs.add('milk');
  bob.act((core) => core.membership.remove([bob.identity.id]));
  bob.connect();
  circle.pass(15_000);
  expect([ann.texts, [...list]]).toEqual([['goodbye'], ['milk']]);
  bobs.add('poison');
  bob.act((core) => core.replicas.changed('list'));
  circle.pass(15_000);
  expect([...list]).toEqual(['milk']);
});

test('a link for several people still works when one of them has left by himself', () => {
  const circle = new CircleOfV2('Ann', 'Bob');
  const [ann, bob] = circle.members as Three;
  bob.act((core) => core.membership.remove([bob.identity.id]));
  circle.pass(20_000);
  const refusalAfter = (user: Member): string | undefined =>
    refusalToAdmit(ann.identity.id, ann.core.members, { expiresMs: Infinity, people: 2, by: [user.identity.id] });
  expect(refusalAfter(bob)).toBeUndefined();
  const mal = circle.join('Mal');
  ann.act((core) => core.membership.remove([mal.identity.id]));
  expect(refusalAfter(mal)).toBe('invite-used');
});

test('two members who have not heard of each other show who let them in, and then talk', () => {
  const circle = new CircleOfV2('Ann', 'Bob', 'Cat');
  const [ann, bob, cat] = circle.members as Three;
  circle.pass(10_000);
  const join = (name: string, by: Member): Member => {
    const member = new Member(circle, name, ann.identity.id);
    by.act((core) => core.membership.admit(member.identity.id, false, name));
    for (const other of [ann, bob, cat]) if (other !== by) member.strangers.add(other);
    circle.members.push(member);
    member.connect();
    return member;
  };
  bob.strangers.add(cat);
  ann.disconnect();
  const [dan, eve] = [join('Dan', bob), join('Eve', cat)];
  for (const member of [bob, cat]) member.disconnect();
  circle.pass(10_000);
  dan.say('I am Dan');
  eve.say('I am Eve');
  circle.pass(10_000);
  for (const member of [dan, eve]) {
    expect([...member.texts].sort()).toEqual(['I am Dan', 'I am Eve']);
    expect(member.names).toEqual(['Ann', 'Bob', 'Cat', 'Dan', 'Eve']);
  }
});

/** How many new secrets the members have ever made. */
const made = ({ saved }: Member): number =>
  (saved.get('roll') as readonly Uint8Array[]).filter((one) => Buffer.from(one).includes('replaces')).length;

test('of members who are online together, one makes a new secret a month, and a wrong clock brings one more', () => {
  const circle = new CircleOfV2('Ann', 'Bob', 'Cat', 'Dan');
  const [ann, bob] = circle.members as Three;
  circle.pass(10_000);
  expect(made(ann)).toBe(0);
  circle.nowMs += 29 * DAY_MS;
  for (let hour = 0; hour < 3 * 24; hour += 1) {
    circle.nowMs += 60 * 60_000 - 10_000;
    circle.pass(10_000);
  }
  expect(made(ann)).toBe(1);
  bob.aheadMs = 400 * DAY_MS;
  circle.pass(10_000);
  bob.aheadMs = 0;
  circle.pass(10_000);
  expect(made(ann)).toBe(2);
  bob.say('still here');
  expect(ann.texts).toEqual(['still here']);
});

test('if nobody has a secret any more, somebody makes another one', () => {
  const circle = new CircleOfV2('Ann', 'Bob', 'Cat', 'Mal');
  const [ann, bob, cat, mal] = circle.members as [...Three, Member];
  circle.pass(10_000);
  ann.disconnect();
  ann.act((core) => core.membership.remove([mal.identity.id]));
  // Ann's device breaks when it has told Bob of the removal, and not yet the new secret.
  ann.give(bob, 'roll', ann.saved.get('roll') as readonly Uint8Array[]);
  mal.disconnect();
  circle.pass(60_000);
  bob.say('can you hear me?');
  expect(made(bob)).toBe(1);
  circle.pass(20 * 60_000);
  expect(made(bob)).toBe(2);
  const before = cat.news.length;
  bob.say('now?');
  expect(cat.news.slice(before)).toContainEqual(expect.objectContaining({ type: 'messages' }));
});
