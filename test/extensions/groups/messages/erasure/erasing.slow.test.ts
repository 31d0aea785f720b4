/** Erasure in the cores of a v3 group: saved values, anti-entropy, and entries that a changed client gives. */
import { expect, jest, test } from '@jest/globals';
import { concat } from '../../../../../src/base/util/concat.ts';
import { BLOCK } from '../../../../../src/extensions/groups/messages/blocks.ts';
import { contextOf } from '../../../../../src/extensions/groups/keys/group-credentials.ts';
import { erased } from '../../../../../src/extensions/groups/messages/erasure/detached-content-format.ts';
import { changeOutsideHistory } from '../../../../../src/extensions/groups/history/unlisted-edits.ts';
import { idOf, type MessageChange, type Entry } from '../../../../../src/extensions/groups/messages/message-log.ts';
import {
  AUTHOR_BYTES,
  bodyOf,
  hashOfMessage,
  headerOf,
  signed,
} from '../../../../../src/extensions/groups/keys/keyring.ts';
import { encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import { Circle, Member, NOW } from '../../support/circle.ts';

const SECRET = 'the key is under the mat';

function circleOf<Names extends readonly string[]>(...names: Names): [Circle, ...{ [I in keyof Names]: Member }] {
  const circle = new Circle(...names);
  circle.pass(10_000);
  return [circle, ...(circle.members as { [I in keyof Names]: Member })];
}

function deviceOf(owner: Member): Member {
  const device = owner.circle.join(owner.name, owner);
  owner.circle.pass(10_000);
  return device;
}

function say(member: Member, data: unknown, more: { changes?: MessageChange; origin?: string } = {}): Entry {
  member.publish('said', (core) => core.append({ data, ...more }));
  return member.entries.findLast(({ author }) => author === member.identity.id)!;
}

function changeOf({ author, number, signed: bytes, origin }: Entry, isTakenBack: boolean): MessageChange {
  return { id: idOf(author, number), hash: hashOfMessage(bytes), isTakenBack, ...(origin !== undefined && { origin }) };
}

const takeBack = (member: Member, entry: Entry): Entry => say(member, null, { changes: changeOf(entry, true) });
const edit = (member: Member, entry: Entry, data: unknown): Entry =>
  say(member, data, { changes: changeOf(entry, false) });

/** The members whose saved values or logs hold the secret. */
function holders({ members }: Circle): readonly string[] {
  const has = ({ saved, entries }: Member): boolean =>
    Buffer.from(encodePayload([[...saved.values()], entries.map((one) => one.signed)], Infinity)).includes(SECRET);
  return members.filter(has).map(({ name }) => name);
}

/** The numbers of one author's stored entries. An erased one is negative. */
function numbersAt(member: Member, author: Member): readonly number[] {
  const entries = member.entries.filter((entry) => entry.author === author.identity.id);
  return entries.map(({ number, takeBack: proof }) => (proof === undefined ? number : -number));
}

/** Gives entries of one author in a difference of the log. */
function give(from: Member, to: Member, author: Member, high: number, ...list: readonly Uint8Array[]): void {
  const parts = [list[0]!.subarray(0, AUTHOR_BYTES), ...list.map((one) => one.subarray(AUTHOR_BYTES))];
  from.give(to, 'log', parts, { [author.identity.id]: [0, high] });
}

/** Makes two members neighbours that have no core behind the link, so that only what a test gives arrives. */
function meetSilently(member: Member, other: Member): void {
  member.act((core) => core.sync.met(other.identity.id));
}

function zeroed({ signed: bytes }: Entry): Uint8Array {
  return bytes.slice().fill(0, headerOf(bytes).length);
}

test('a take-back erases a message and its edits at every member, and a newcomer gets the whole chain', () => {
  const [circle, ann, bob] = circleOf('Ann', 'Bob');
  say(ann, 'before');
  const message = say(ann, SECRET);
  edit(ann, message, `${SECRET}!`);
  expect(holders(circle)).toEqual(['Ann', 'Bob']);
  takeBack(ann, message);
  say(ann, 'after');
  const cat = circle.join('Cat');
  circle.pass(10_000);
  bob.restart();
  expect(holders(circle)).toEqual([]);
  for (const member of [ann, bob, cat]) expect(numbersAt(member, ann)).toEqual([1, -2, -3, 4, 5]);
  expect(cat.news.filter(({ type }) => type === 'event')).toEqual([]);
});

test('equal texts have different commitments, so a header does not confirm a guess', () => {
  const [, ann] = circleOf('Ann');
  const commitmentOf = ({ signed: bytes }: Entry): string => {
    const header = Buffer.from(headerOf(bytes));
    const at = header.indexOf(Buffer.of(0x58, 32), 98) + 2;
    return header.toString('hex', at, at + 32);
  };
  expect(commitmentOf(say(ann, 'yes'))).not.toBe(commitmentOf(say(ann, 'yes')));
});

test('a message in a block is erased after a restart, and the block is saved as a block again', () => {
  const [circle, ann, bob] = circleOf('Ann', 'Bob');
  const message = say(ann, SECRET);
  ann.publish('said', (core) => Array.from({ length: BLOCK }, (_, data) => core.append({ data })));
  const keysAt = ({ saved }: Member): readonly string[] => [...saved.keys()].filter((key) => /^(m|block)\//.test(key));
  bob.restart();
  takeBack(ann, message);
  expect(holders(circle)).toEqual([]);
  expect(
    keysAt(bob)
      .map((key) => key.split('/')[0])
      .sort(),
  ).toEqual(['block', 'm', 'm']);
  bob.restart();
  expect(numbersAt(bob, ann)).toEqual(numbersAt(ann, ann));
});

test('a take-back reaches a pruned message that its block still holds', () => {
  const [circle, ann, bob] = circleOf('Ann', 'Bob');
  const message = say(ann, SECRET);
  ann.publish('said', (core) => Array.from({ length: BLOCK }, (_, data) => core.append({ data })));
  bob.act((core) => core.setRetention({ messages: BLOCK - 10, bytes: 2 ** 24 }));
  expect(holders(circle)).toEqual(['Ann', 'Bob']);
  takeBack(ann, message);
  expect(holders(circle)).toEqual([]);
});

test('a message that arrives after its take-back, and after a restart, is never saved', () => {
  const [circle, ann, bob, cat] = circleOf('Ann', 'Bob', 'Cat');
  cat.disconnect();
  const message = say(ann, SECRET);
  const change = takeBack(ann, message);
  meetSilently(cat, bob);
  give(bob, cat, ann, 2, change.signed);
  cat.start();
  meetSilently(cat, bob);
  give(bob, cat, ann, 2, message.signed);
  expect(numbersAt(cat, ann)).toEqual([-1, 2]);
  expect(holders(circle)).toEqual([]);
});

test('a take-back on one device erases the copies and the edits that another device made meanwhile', () => {
  const [circle, laptop, bob] = circleOf('Ann', 'Bob');
  const phone = deviceOf(laptop);
  phone.disconnect();
  edit(phone, say(phone, SECRET, { origin: 'original' }), `${SECRET}?`);
  say(bob, 'not a copy of Ann', { origin: 'original' });
  takeBack(laptop, say(laptop, SECRET, { origin: 'original' }));
  phone.connect();
  circle.pass(10_000);
  expect(holders(circle)).toEqual([]);
  expect([numbersAt(bob, phone), numbersAt(laptop, bob)]).toEqual([[-1, -2], [1]]);
});

test('a member who was away erases a message whose take-back has become a tombstone', () => {
  const [circle, ann, bob, cat] = circleOf('Ann', 'Bob', 'Cat');
  const message = say(ann, SECRET);
  cat.disconnect();
  takeBack(ann, message);
  say(ann, 'later');
  for (const member of [ann, bob]) member.act((core) => core.setRetention({ messages: 1, bytes: 2 ** 24 }));
  expect(holders(circle)).toEqual(['Cat']);
  cat.connect();
  circle.pass(10_000);
  expect(holders(circle)).toEqual([]);
});

test('a full device erases a stored message, although it does not store the take-back', () => {
  const [circle, ann, bob] = circleOf('Ann', 'Bob');
  const message = say(ann, SECRET);
  bob.act((core) => core.setRetention({ ...core.messageStore.retention, isFull: true }));
  takeBack(ann, message);
  expect(holders(circle)).toEqual([]);
});

test('a take-back still proves the erasure to a newcomer after the removal of its device has dropped it', () => {
  const [circle, laptop, bob] = circleOf('Ann', 'Bob');
  const phone = deviceOf(laptop);
  const message = say(laptop, SECRET);
  laptop.disconnect();
  takeBack(phone, message);
  phone.disconnect();
  laptop.act((core) => core.membership.remove([phone.identity.id]));
  laptop.connect();
  circle.pass(10_000);
  const cat = circle.join('Cat');
  circle.pass(10_000);
  expect(holders(circle)).toEqual([]);
  for (const member of [laptop, bob, cat]) expect(numbersAt(member, laptop)).toEqual([-1]);
});

test('a message returns if the device that took it back was never in, and the members stop exchanging', () => {
  const [circle, laptop, bob] = circleOf('Ann', 'Bob');
  const stolen = deviceOf(laptop);
  const message = say(laptop, SECRET);
  laptop.disconnect();
  const intruder = new Member(circle, 'Ann', laptop.creator, laptop.identity.id);
  stolen.act((core) => core.membership.admit(intruder.identity.id, true, 'Ann'));
  circle.members.push(intruder);
  intruder.connect();
  circle.pass(10_000);
  takeBack(intruder, message);
  expect(numbersAt(bob, laptop)).toEqual([-1]);
  for (const device of circle.members.splice(2)) device.disconnect();
  laptop.act((core) => core.membership.remove([stolen.identity.id]));
  laptop.connect();
  const cat = circle.join('Cat');
  circle.pass(20_000);
  for (const member of [laptop, bob, cat]) expect(numbersAt(member, laptop)).toEqual([1]);
  const { traffic } = circle;
  circle.pass(60_000);
  expect(circle.traffic).toBe(traffic);
});

test('a take-back erases a message once its device turns out to belong to the author', () => {
  const [circle, bob, laptop] = circleOf('Bob', 'Ann');
  const phone = new Member(circle, 'Ann', bob.creator, laptop.identity.id);
  bob.act((core) => core.membership.admit(phone.identity.id, false, 'Ann'));
  circle.members.push(phone);
  phone.connect();
  circle.pass(10_000);
  takeBack(phone, say(laptop, SECRET));
  expect(holders(circle)).toHaveLength(3);
  bob.act((core) => core.membership.remove([phone.identity.id]));
  circle.settle();
  laptop.act((core) => core.membership.admit(phone.identity.id, true, 'Ann'));
  phone.restart();
  circle.pass(10_000);
  expect(holders(circle)).toEqual([]);
});

test("a take-back of somebody else's message erases nothing", () => {
  const [circle, ann, mal] = circleOf('Ann', 'Mal');
  takeBack(mal, say(ann, SECRET));
  expect(holders(circle)).toEqual(['Ann', 'Mal']);
});

test.each<[string, (message: Entry, ann: Member, mal: Member) => Uint8Array]>([
  ['a bare header', (message) => headerOf(message.signed)],
  ['a header with zeros behind it', zeroed],
  ['another content', ({ signed: bytes }) => bytes.with(-1, 0x21)],
  ["another member's take-back", (message, _, mal) => erased(message, takeBack(mal, message)).signed],
  ['the take-back of another message', (message, ann) => erased(message, takeBack(ann, say(ann, 'oops'))).signed],
  [
    'a take-back with a wrong signature',
    (message, ann, mal) => {
      const forged = concat([message.signed.subarray(0, AUTHOR_BYTES), takeBack(mal, message).signed.subarray(32)]);
      return erased(message, ann.core.protocol.messages.entryOf(forged)!).signed;
    },
  ],
])('a member cannot censor a message with %s: it stays missing until its content comes', (_, censored) => {
  const [circle, ann, mal, cat] = circleOf('Ann', 'Mal', 'Cat');
  cat.disconnect();
  const [message, next] = [say(ann, SECRET), say(ann, 'next')];
  meetSilently(cat, mal);
  give(mal, cat, ann, 2, censored(message, ann, mal), next.signed);
  expect(numbersAt(cat, ann)).toEqual([2]);
  cat.restart();
  circle.pass(10_000);
  expect(cat.texts).toContain(SECRET);
});

test('a header with zeros behind it, as from a keeper, is stored once its take-back arrives', () => {
  const [, ann, bob, cat] = circleOf('Ann', 'Bob', 'Cat');
  cat.disconnect();
  const message = say(ann, SECRET);
  const change = takeBack(ann, message);
  meetSilently(cat, bob);
  give(bob, cat, ann, 2, zeroed(message));
  expect(numbersAt(cat, ann)).toEqual([]);
  give(bob, cat, ann, 2, change.signed);
  expect(numbersAt(cat, ann)).toEqual([-1, 2]);
});

test('more zeroed messages than a log has gaps cost none of the messages between them', () => {
  const [, ann, bob, cat] = circleOf('Ann', 'Bob', 'Cat');
  cat.disconnect();
  const messages = Array.from({ length: 160 }, (_, i) => say(ann, i));
  const changes = messages.filter((_, i) => i % 2 === 0).map((message) => takeBack(ann, message).signed);
  meetSilently(cat, bob);
  give(bob, cat, ann, 240, ...messages.map((one, i) => (i % 2 === 0 ? zeroed(one) : one.signed)), ...changes);
  cat.restart();
  const textsAt = ({ texts }: Member): readonly unknown[] => texts.filter((text) => text !== null);
  expect(textsAt(cat)).toEqual(textsAt(ann));
});

test('more zeroed messages than a log has gaps do not give up an earlier message that is still missing', () => {
  const [circle, ann, bob, cat] = circleOf('Ann', 'Bob', 'Cat');
  cat.disconnect();
  const late = say(ann, 'late');
  const messages = Array.from({ length: 160 }, (_, i) => say(ann, i));
  const changes = messages.filter((_, i) => i % 2 === 1).map((message) => takeBack(ann, message).signed);
  meetSilently(cat, bob);
  give(bob, cat, ann, 161, ...messages.map((one, i) => (i % 2 === 1 ? zeroed(one) : one.signed)));
  expect(cat.core.log.lineOf(ann.identity.id)).toHaveLength(2 + 2 * 64);
  give(bob, cat, ann, 241, ...changes);
  give(bob, cat, ann, 241, late.signed);
  circle.settle();
  expect(numbersAt(cat, ann)).toEqual(numbersAt(ann, ann));
});

test('a restart while more zeroed messages wait than a log has gaps gives up no message', () => {
  const [circle, ann, bob, cat] = circleOf('Ann', 'Bob', 'Cat');
  cat.disconnect();
  say(ann, 'late');
  const messages = Array.from({ length: 160 }, (_, i) => say(ann, i));
  for (const message of messages.filter((_, i) => i % 2 === 1)) takeBack(ann, message);
  meetSilently(cat, bob);
  give(bob, cat, ann, 161, ...messages.map((one, i) => (i % 2 === 1 ? zeroed(one) : one.signed)));
  cat.restart();
  circle.pass(30_000);
  expect(numbersAt(cat, ann)).toEqual(numbersAt(ann, ann));
  expect([...cat.saved.keys()].filter((key) => key.startsWith('blank/'))).toEqual([]);
});

test('a member cannot write as another one, or replay a message from another group', () => {
  const [, ann, mal, cat] = circleOf('Ann', 'Mal', 'Cat');
  cat.disconnect();
  const genuine = say(ann, 'hi').signed;
  const header = headerOf(genuine);
  const signedBy = ({ identity }: Member, credentials: Member['credentials']): Uint8Array => {
    const sign = (bytes: Uint8Array): Uint8Array => identity.sign(concat([contextOf(credentials, 'message'), bytes]));
    return concat([signed(ann.identity.id, sign, bodyOf(header)), genuine.subarray(header.length)]);
  };
  meetSilently(cat, mal);
  const textsAfter = (message: Uint8Array): readonly unknown[] => {
    give(mal, cat, ann, 1, message);
    return cat.texts;
  };
  expect(textsAfter(signedBy(mal, ann.credentials))).toEqual([]);
  expect(textsAfter(signedBy(ann, { ...ann.credentials, secret: new Uint8Array(32) }))).toEqual([]);
  expect(textsAfter(signedBy(ann, ann.credentials))).toEqual(['hi']);
});

test('a message in the format of v2 does not count with a signature of v3', () => {
  const [, ann, mal] = circleOf('Ann', 'Mal');
  const sign = (bytes: Uint8Array): Uint8Array =>
    mal.identity.sign(concat([contextOf(mal.credentials, 'message'), bytes]));
  give(mal, ann, mal, 1, signed(mal.identity.id, sign, [1, NOW, 'hi', new Uint8Array(0), 1]));
  expect(ann.texts).toEqual([]);
});

test('the repair of a fork says the version again that was not taken back, and erases the other for good', () => {
  const [circle, ann, bob] = circleOf('Ann', 'Bob');
  const copy = new Map(ann.saved);
  takeBack(ann, say(ann, SECRET));
  ann.disconnect();
  ann.saved = copy;
  ann.start();
  for (const text of ['one', 'two']) say(ann, text);
  ann.connect();
  circle.pass(10_000);
  expect(holders(circle)).toEqual([]);
  expect(bob.texts.filter((text) => text !== null)).toEqual(['one', 'two']);
});

test('a pruned message can be taken back by its id, and a pruned take-back cannot', () => {
  const [, ann] = circleOf('Ann');
  const [first, second] = [say(ann, 'first'), say(ann, 'second')];
  const change = takeBack(ann, first);
  say(ann, 'last');
  ann.act((core) => core.setRetention({ messages: 1, bytes: 2 ** 24 }));
  const isAccepted = ({ author, number }: Entry): boolean =>
    changeOutsideHistory(ann.core, author, idOf(author, number), true) !== undefined;
  expect([first, second, change].map(isAccepted)).toEqual([false, true, false]);
});

test('a take-back by id does not decode the saved messages of other people', () => {
  const [, ann, bob] = circleOf('Ann', 'Bob');
  const { author, number } = say(ann, 'hers');
  say(bob, 'his');
  ann.start();
  const changes = jest.spyOn(ann.core.log.get(bob.identity.id, 1)!, 'changes', 'get');
  expect(changeOutsideHistory(ann.core, author, idOf(author, number), true)).toBeDefined();
  expect(changes).not.toHaveBeenCalled();
});
