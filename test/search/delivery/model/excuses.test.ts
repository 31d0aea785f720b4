import { expect, test } from '@jest/globals';
import type { History } from '../history.ts';
import { verdicts as verdictsOf } from './duties.ts';
import { excuseFor } from './excuses.ts';
import type { Duty } from './gaps.ts';
import { excuseOfLapse } from './lapses.ts';
import { itemOf, Ledger, type Message } from './ledger.ts';
import type { Phone, Report, Screen } from './phone.ts';
import { waysBetween } from './reach.ts';

type Lapse = Parameters<typeof excuseOfLapse>[1];

/** Bob is the friend of Ann, Cat and Dan, whom he has added in that order. */
function sceneOf(settings: History['settings']) {
  const ledger = new Ledger(settings, { nowMs: () => 0, log: () => undefined });
  const ann = ledger.addPhone('Ann');
  const bob = ledger.addPhone('Bob');
  const cat = ledger.addPhone('Cat');
  const dan = ledger.addPhone('Dan');
  const counted: Duty['counted'] = new Map();
  const add = (phone: Phone, friend: Phone) =>
    phone.sees(ledger.tick(), { ...phone.policy, friends: [...phone.policy.friends, friend] });
  for (const friend of [ann, cat, dan]) {
    ledger.choose(bob, 'friends', friend.person, true);
    ledger.choose(friend, 'friends', 'Bob', true);
    add(bob, friend);
    add(friend, bob);
  }
  ledger.beganAt = ledger.tick();
  return {
    ledger,
    ann,
    bob,
    cat,
    dan,
    add,
    write(by: Phone, kind: Message['kind'], fields: Partial<Message> = {}): Message {
      const address = `${ledger.messages.length}`;
      const message = ledger.write(by, { kind, mark: kind, ...(kind === 'item' && { key: address }), ...fields });
      return Object.assign(message, { address, state: 'saved' });
    },
    deliver(message: Message, to: Phone): Message {
      ledger.holds(to, message);
      to.handled.set(message, message.by);
      return message;
    },
    tell: (phone: Phone, name: string, fields: Partial<Report> = {}) =>
      phone.reports.push({ name, count: 1, reason: undefined, app: 'app', tick: ledger.tick(), ...fields }),
    show: (phone: Phone, fields: Partial<Screen>) => Object.assign(phone.screen, fields),
    meet: (phone: Phone, peer: Phone) => phone.meetings.push({ tick: ledger.tick(), peers: [peer] }),
    restore(lost: Phone): Phone {
      const next = ledger.addPhone(lost.person);
      next.backedUpAt = ledger.tick();
      next.sees(ledger.tick(), lost.policy);
      lost.lostAt = ledger.tick();
      lost.successor = next;
      return next;
    },
    /** @param ended the item that the reader still shows */
    lacks(reader: Phone, message: Message, ended?: Message) {
      const ways = waysBetween(ledger, message.by.person, reader.person);
      const promise = ended ? 'stays-withdrawn' : 'arrives';
      return excuseFor({ ledger, promise, reader, message, since: ended ?? itemOf(message), ways, counted });
    },
    lapse: (promise: Lapse['promise'], phone: Phone, fields: Partial<Lapse> = {}) =>
      excuseOfLapse(ledger, { promise, text: '', phone, ...fields }),
  };
}

/** Yields the verdict on a loss that the excuse covers, and then those on its neighbours. */
type Case = (scene: ReturnType<typeof sceneOf>) => Iterable<string | undefined>;

const SETTINGS: Readonly<Record<string, History['settings']>> = {
  'many-friends': { MAX_FRIEND_DEVICES: 2 },
  'long-device-list': { MAX_STATEMENTS: 3 },
  'log-full': { maxLogBytes: 10_000 },
  'not-followed': { MAX_FOLLOWED: 2 },
  'needs-meeting': { apart: true, MAX_GREETING_BYTES: 2_048 },
  'unknown-to-accept': { operators: true },
  'ending-shed': { MAX_CHAIN_BYTES: 32_768 },
  'secret-forgotten': { MAX_STRANGERS: 1 },
  'seeks-proxy': { pass: 'stem' },
};

const countsOneItem = (event: string): Case =>
  function* ({ bob, cat, write, tell, lacks }) {
    const first = write(bob, 'item', { mark: 'extra-post' });
    const second = write(bob, 'item', { mark: 'extra-post' });
    tell(event === 'held-spoilt' ? bob : cat, event);
    yield* [lacks(cat, second), lacks(cat, first)];
  };

const namesOneReply = (code: string): Case =>
  function* ({ ann, bob, cat, write, deliver, tell, restore, lacks }) {
    const about = deliver(deliver(write(ann, 'item'), bob), cat);
    const named = write(cat, 'reply', { about });
    const other = write(cat, 'reply', { about });
    const reader = restore(ann);
    tell(bob, 'evicted', { code, detail: [named.address] });
    yield* [lacks(reader, named), lacks(reader, other)];
  };

const namesOneFriend: Case = function* ({ ann, bob, cat, write, show, restore, lacks }) {
  const writer = restore(bob);
  const item = write(writer, 'item');
  show(writer, { unansweredBy: ['Cat'], status: { unconfirmed: 0, unanswered: 1 } });
  yield* [cat, ann].map((friend) => lacks(friend.successor ?? friend, item));
};

const CASES: Readonly<Record<string, Case>> = {
  *'many-friends'({ ann, bob, dan, write, tell, meet, lacks }) {
    tell(bob, 'many-friends');
    const line = write(bob, 'line');
    meet(bob, dan);
    yield* [lacks(dan, line), lacks(ann, line), lacks(dan, write(bob, 'line'))];
  },
  *'backlog-evicted'({ ann, bob, cat, write, tell, meet, lacks }) {
    const early = write(bob, 'line');
    meet(bob, cat);
    tell(bob, 'evicted', { peer: cat, code: 'peers' });
    const line = write(bob, 'line');
    yield* [lacks(cat, line), lacks(ann, line), lacks(cat, early), lacks(cat, write(bob, 'entry'))];
    meet(bob, cat);
    yield lacks(cat, write(bob, 'line'));
  },
  *barred({ ledger, ann, bob, cat, write, tell, lacks }) {
    const line = write(bob, 'line');
    bob.sees(ledger.tick(), { ...bob.policy, tell: 'family' });
    tell(bob, 'stranded', { peer: cat, code: 'excluded' });
    yield* [lacks(cat, line), lacks(ann, line)];
  },
  *'not-yet-mutual'({ ledger, ann, bob, cat, write, tell, lacks }) {
    for (const friend of [ann, cat]) ledger.choose(friend, 'friends', 'Bob', true);
    const line = write(bob, 'line');
    tell(bob, 'stranded', { peer: cat, code: 'not-mutual' });
    yield* [lacks(cat, line), lacks(ann, line)];
  },
  *unblocked({ ledger, ann, bob, cat, write, tell, lacks }) {
    for (const friend of [ann, cat])
      for (const blocked of [[bob], []]) friend.sees(ledger.tick(), { ...friend.policy, blocked });
    const line = write(bob, 'line');
    tell(cat, 'missed', { peer: bob, code: 'unblocked' });
    yield* [lacks(cat, line), lacks(ann, line)];
  },
  'long-device-list': namesOneFriend,
  unanswered(scene) {
    scene.restore(scene.ann);
    scene.restore(scene.cat);
    return namesOneFriend(scene);
  },
  'both-devices-restored'(scene) {
    scene.restore(scene.ledger.addPhone('Bob'));
    return namesOneFriend(scene);
  },
  *'log-full'({ bob, cat, write, tell, show, lacks }) {
    show(cat, { entries: [write(bob, 'entry', { bytes: 7_000 })] });
    tell(cat, 'incomplete', { app: 'list' });
    yield* [7_000, 100].map((bytes) => lacks(cat, write(bob, 'entry', { bytes })));
  },
  *'not-followed'({ ann, bob, cat, write, deliver, tell, lacks }) {
    const unread = write(ann, 'line');
    const read = deliver(write(ann, 'line'), bob);
    for (const phone of [bob, cat]) tell(phone, 'evicted', { code: 'outboxes' });
    yield* [lacks(cat, unread), lacks(cat, read)];
  },
  *'item-evicted'({ bob, cat, write, tell, lacks }) {
    const named = write(bob, 'item');
    const other = write(bob, 'item');
    tell(cat, 'evicted', { code: 'item-quota', detail: [named.address] });
    tell(cat, 'quarantine-full');
    yield* [lacks(cat, named), lacks(cat, other)];
  },
  'route-evicted': namesOneReply('reply-routes'),
  'reply-not-kept': namesOneReply('replies-of-lost-device'),
  *'swept-for-good'({ bob, cat, write, deliver, tell, lacks }) {
    const held = deliver(write(bob, 'item'), cat);
    const unread = write(bob, 'item');
    tell(cat, 'evicted', { code: 'unconfirmed-clock' });
    yield* [lacks(cat, held), lacks(cat, unread)];
  },
  *'needs-meeting'({ bob, cat, write, show, lacks }) {
    show(cat, { status: { unconfirmed: 0, needsMeeting: true } });
    yield* [lacks(cat, write(bob, 'item')), lacks(bob, write(cat, 'item'))];
  },
  poison: countsOneItem('poison'),
  'item-lagged': countsOneItem('lagged'),
  'held-spoilt': countsOneItem('held-spoilt'),
  *'unknown-to-accept'({ ann, bob, cat, write, deliver, tell, lacks }) {
    const unknown = deliver(write(ann, 'line', { mark: 'extra-line' }), bob);
    tell(bob, 'dropped', { code: 'not-forwarded' });
    yield* [lacks(cat, unknown), lacks(cat, write(bob, 'line', { mark: 'extra-line' }))];
  },
  *'loss-counted'({ ann, bob, cat, dan, write, deliver, tell, lacks }) {
    const forwarded = deliver(write(ann, 'line'), bob);
    const line = write(bob, 'line');
    tell(bob, 'dropped', { peer: cat });
    tell(bob, 'missed', { peer: ann, code: 'left-log' });
    tell(bob, 'outbox-trimmed', { app: 'list' });
    yield* [lacks(cat, line), lacks(dan, line), lacks(cat, forwarded)];
  },
  *'relay-withheld'({ ledger, bob, cat, write, lacks }) {
    const sibling = ledger.addPhone('Cat');
    const item = write(bob, 'item');
    sibling.cheatedAt.push(ledger.tick());
    yield* [lacks(sibling, item), lacks(cat, item)];
  },
  *'ending-shed'({ bob, cat, write, deliver, tell, lacks }) {
    const item = deliver(write(bob, 'item'), cat);
    const withdrawal = write(bob, 'withdrawal');
    tell(bob, 'outbox-trimmed', { code: 'size' });
    yield* [lacks(cat, withdrawal, item), lacks(cat, write(bob, 'withdrawal'), item)];
  },
  *'kept-from-them'({ ledger, ann, bob, cat, write, deliver, tell, restore, lacks }) {
    ledger.choose(bob, 'family', 'Cat', false);
    const item = write(bob, 'item');
    const next = restore(bob);
    deliver(item, next);
    tell(next, 'unrecovered', { code: 'trust' });
    yield* [lacks(cat, item), lacks(ann, item)];
  },
  *'old-copy'({ ledger, ann, bob, cat, write, lacks }) {
    const line = write(ann, 'line');
    cat.rolledBackAt = ledger.tick();
    yield* [lacks(cat, line), lacks(bob, line)];
  },
  *'follows-too-many'({ ledger, bob, tell, lapse }) {
    tell(bob, 'evicted', { code: 'outboxes' });
    yield lapse('closes', bob);
    bob.starts.push(ledger.tick());
    yield lapse('closes', bob);
  },
  *'introduces-again'({ ledger, ann, cat, add, lapse }) {
    ledger.choose(ann, 'friends', 'Cat', true);
    add(ann, cat);
    yield lapse('rests', ann);
    add(cat, ann);
    yield lapse('rests', ann);
  },
  *'secret-forgotten'({ ledger, ann, bob, add, write, restore, tell, lapse }) {
    const sender = restore(ann);
    tell(bob, 'evicted', { code: 'stranger-secrets' });
    add(bob, sender);
    yield lapse('closing', bob, { sender, message: write(sender, 'line') });
    for (const { syncs } of [bob, sender, bob]) syncs.push(ledger.tick());
    yield lapse('closing', bob, { sender, message: write(sender, 'line') });
  },
  *'choice-on-lost-device'({ ledger, bob, restore, tell, lapse }) {
    const saved = ledger.choose(bob, 'family', 'Ann', true);
    const backedUpAt = ledger.tick();
    const later = ledger.choose(bob, 'family', 'Cat', true);
    const narrowing = ledger.choose(bob, 'blocked', 'Ann', true);
    bob.syncs.push(ledger.tick());
    const next = Object.assign(restore(bob), { backedUpAt });
    tell(next, 'unrecovered', { code: 'stale' });
    yield* [later, saved, narrowing].map((choice) => lapse('choice-holds', next, { choice }));
  },
  *'choice-about-lost-device'({ ledger, ann, bob, add, restore, lapse }) {
    const next = restore(ann);
    yield lapse('choice-holds', bob, { choice: ledger.choose(bob, 'blocked', 'Ann', true) });
    add(bob, next);
    yield lapse('choice-holds', bob, { choice: ledger.choose(bob, 'blocked', 'Ann', true) });
  },
  *'forgotten-by-copy'({ ledger, bob, lapse }) {
    const earlier = ledger.choose(bob, 'family', 'Ann', true);
    bob.rolledBackAt = ledger.tick();
    yield* [earlier, ledger.choose(bob, 'family', 'Cat', true)].map((choice) => lapse('choice-holds', bob, { choice }));
  },
  *'held-refused'({ ledger, bob, cat, write, tell, lacks }) {
    const [refused, second, valid] = [write(bob, 'line'), write(bob, 'line'), write(bob, 'line')];
    for (const line of [refused, second]) bob.refused.set(line, ledger.tick());
    tell(bob, 'held-spoilt');
    yield* [refused, second, valid].map((line) => lacks(cat, line));
  },
  *'block-unsaved'({ ledger, bob, cat, dan, write, tell, lacks }) {
    const [counted, second] = [write(bob, 'line'), write(bob, 'line')];
    ledger.choose(bob, 'blocked', 'Cat', true);
    for (const peer of [cat, dan]) tell(bob, 'stranded', { code: 'blocked', peer });
    yield* [lacks(cat, counted), lacks(cat, second), lacks(dan, counted)];
  },
  *'forwarded-late'({ ledger, ann, bob, cat, dan, write, lapse }) {
    const message = write(ann, 'line');
    bob.handled.set(message, ann);
    for (const sender of [cat, dan]) sender.handled.set(message, bob);
    cat.sees(ledger.tick(), { ...cat.policy, hear: 'anybody' });
    const reader = ledger.addPhone('Dan');
    yield* [cat, dan, bob].map((sender) => lapse('order', reader, { sender, message }));
    yield lapse('once', reader, { sender: cat, message });
  },
  *'recent-again'({ ledger, ann, bob, cat, dan, write, lapse }) {
    ann.sees(ledger.tick(), { ...ann.policy, tell: 'anybody' });
    const message = write(ann, 'line');
    for (const reader of [bob, cat]) reader.refused.set(message, ledger.tick());
    yield* [cat, bob, dan].map((reader) => lapse('order', reader, { sender: ann, message }));
    yield lapse('once', cat, { sender: ann, message });
  },
  *'seeks-proxy'({ bob, show, lapse }) {
    for (const unconfirmed of [1, 2]) {
      show(bob, { status: { unconfirmed } });
      yield lapse('closes', bob);
    }
  },
};

test.each(Object.entries(CASES))('the excuse %s covers its loss, and no neighbouring one', (name, verdicts) => {
  const [covered, ...neighbours] = verdicts(sceneOf(SETTINGS[name] ?? {}));
  expect(covered).toBe(name);
  expect(neighbours).toEqual(neighbours.map(() => undefined));
});

test.each([
  ['stranded', 'closed'],
  ['operator-dropped', undefined],
  ['failed', undefined],
])('%s accounts for only as many unpublished lines as it counts', (name, code) => {
  const { ledger, bob, tell } = sceneOf({ core: true, noOutbox: true });
  bob.sees(ledger.tick(), { ...bob.policy, isVolatile: true });
  const lines = [1, 2, 3].map(() => ledger.write(bob, { kind: 'line', mark: 'line' }));
  tell(bob, name, { code, count: 2 });
  const broken = verdictsOf(ledger).filter(({ promise }) => promise === 'accounted');
  expect(broken.map(({ text }) => text)).toEqual([`${lines[2]?.name} is neither published nor reported`]);
});

test.each([
  ['waits', false, 'barred'],
  ['needs a count once its author blocks', true, undefined],
])('a line for somebody who has yet to answer a `meet` %s', (_, isBlocked, excuse) => {
  const { ledger, ann, bob, cat, dan, write, lacks } = sceneOf({});
  ledger.choose(cat, 'friends', 'Bob', false);
  ledger.choose(bob, 'friends', 'Cat', true);
  bob.sees(ledger.tick(), { ...bob.policy, tell: 'mutuals', mutuals: [ann, dan] });
  const line = write(bob, 'line');
  bob.sees(ledger.tick(), { ...bob.policy, blocked: isBlocked ? [cat] : [] });
  expect(lacks(cat, line)).toBe(excuse);
});

test.each<[string, History['settings'], Partial<Phone['policy']>]>([
  ['awaits-answer', {}, { tell: 'mutuals', mutuals: [] }],
  ['awaits-consent', { onWatchOfAnn: 'refuses' }, {}],
  ['waits-by-config', {}, { hops: 0 }],
])('%s covers only the lines that wait, and no other work', (name, settings, change) => {
  const { ledger, ann, bob, write, show, lapse } = sceneOf({ core: true, ...settings });
  ann.sees(ledger.tick(), { ...ann.policy, mutuals: [bob] });
  write(ann, 'line');
  write(ann, 'line', { isLocal: true });
  ann.sees(ledger.tick(), { ...ann.policy, ...change });
  const statuses = [{ unconfirmed: 1 }, { unconfirmed: 2 }, { unconfirmed: 1, isSyncing: true }];
  const verdicts = statuses.map((status) => {
    show(ann, { status });
    return lapse('closes', ann);
  });
  expect(verdicts).toEqual([name, undefined, undefined]);
});

test('a take-back excuses no line that the log still has', () => {
  const { ledger, ann, bob, write, tell, lacks } = sceneOf({ MAX_RUMORS: 4 });
  const [old, , recent] = [write(ann, 'line'), write(ann, 'line'), write(ann, 'line')];
  ann.changedClosedAt = ledger.tick();
  tell(ann, 'stranded', { peer: bob, code: 'unacknowledged', count: 3 });
  expect([lacks(bob, recent), lacks(bob, old)]).toEqual([undefined, 'taken-back-unlogged']);
});
