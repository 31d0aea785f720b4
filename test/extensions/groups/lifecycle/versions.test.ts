/** What a later version adds does no harm, and reaches those who can read it. */
import { expect, test } from '@jest/globals';
import type { MessageLog } from '../../../../src/extensions/groups/messages/message-log.ts';
import { Keyring, linkTo, shortHash } from '../../../../src/extensions/groups/keys/keyring.ts';
import { HeartbeatPayloads } from '../../../../src/extensions/groups/presence/heartbeat-payloads.ts';
import { decodePayload, encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { Circle, NOW, type Member } from '../support/circle.ts';

const NONE = linkTo(undefined);

/** The statements that a member has on disk. */
const stored = (member: Member): readonly string[] =>
  ((member.saved.get('roll') ?? []) as readonly Uint8Array[]).map(shortHash);

test('a message with a field that we do not know is shown, and passed on as its author signed it', () => {
  const circle = new Circle('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  const signed = bob.sign([1, NOW, 'hi', NONE, { reply: 3 }]);
  ann.hear('said', new Keyring(circle.secret).seal('said', signed)!);
  const cat = circle.join('Cat');
  expect(cat.texts).toEqual(['hi']);
  expect(cat.saved.get(`m/${bob.identity.id}/1`)).toEqual([NOW, signed]);
});

test('a message that we cannot read is passed on, not shown, and nobody asks for it again', () => {
  const circle = new Circle('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  const signed = bob.sign([1, 'long ago', { parts: [] }]);
  bob.disconnect();
  bob.give(ann, 'log', [signed.subarray(0, 32), signed.subarray(32)], { [bob.identity.id]: [0, 1] });
  const cat = circle.join('Cat');
  expect([cat.texts, cat.saved.get(`m/${bob.identity.id}/1`)]).toEqual([[], [NOW, signed]]);
  circle.pass(10_000);
  circle.traffic = 0;
  circle.pass(60_000);
  expect(circle.traffic).toBe(0);
  cat.restart();
  expect([cat.texts, cat.core.snapshot]).toEqual([[], expect.objectContaining({ entries: [], isCaughtUp: true })]);
});

test('messages between neighbours may have types and fields that we do not know', () => {
  const [ann, bob] = new Circle('Ann', 'Bob').members as [Member, Member];
  expect(bob.tell(ann, { type: 'wave', at: 3 })).toBe(false);
  expect(bob.tell(ann, { type: 'want', name: 'log', summary: {}, soon: true })).toBe(false);
});

test('a statement of an unknown type reaches all members, and stays after a restart', () => {
  const circle = new Circle('Ann', 'Bob', 'Cat');
  const [ann, bob, cat] = circle.members as [Member, Member, Member];
  const statement = bob.sign({ type: 'birthday', day: '1 May', at: NOW });
  bob.give(ann, 'more', [statement]);
  circle.pass(10_000);
  cat.restart();
  const dan = circle.join('Dan');
  for (const member of [ann, cat, dan]) expect(stored(member)).toContain(shortHash(statement));
});

test('a member can store 16 unknown statements of 4 KiB with the others, and a stranger none', () => {
  const circle = new Circle('Ann', 'Mal');
  const [ann, mal] = circle.members as [Member, Member];
  const before = stored(ann).length;
  const flood = Array.from({ length: 100 }, (_, at) => mal.sign({ type: 'spam', at }));
  mal.give(ann, 'more', flood);
  expect(stored(ann).filter((id) => flood.slice(-16).map(shortHash).includes(id))).toHaveLength(16);
  expect(stored(ann)).toHaveLength(before + 16);
  mal.give(ann, 'more', [mal.sign({ type: 'spam', at: 200, text: 'x'.repeat(4_096) })]);
  ann.act((core) => core.membership.remove([mal.identity.id]));
  const late = mal.sign({ type: 'spam', at: 300 });
  mal.give(ann, 'more', [late]);
  expect(stored(ann)).not.toContain(shortHash(late));
});

test('what the first version cannot read is neither named nor given to it, and a later one gets it', () => {
  const circle = new Circle('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  const [plain, later] = [bob.sign([1, NOW, 'hi', NONE]), bob.sign([2, NOW, 'new', NONE, 5])];
  const ring = new Keyring(circle.secret);
  for (const signed of [plain, later]) ann.hear('said', ring.seal('said', signed)!);
  /** @returns what Ann tells somebody who asks like this */
  const answers = (...asking: readonly unknown[]): unknown[] =>
    asking.flatMap((message) =>
      ann.core
        .during(NOW, () => ann.core.neighbours.received(bob.identity.id, ring.seal('sync', encodePayload(message))!))
        .unicasts.flatMap(({ sealed }) => {
          const read = decodePayload(ring.open('sync', sealed)!);
          return read.ok ? [read.value] : [];
        }),
    );
  const everything = (summary: unknown): readonly unknown[] => [
    { type: 'want', name: '', summary },
    { type: 'want', name: 'log', summary: {} },
  ];
  ann.act((core) => core.neighbours.left(bob.identity.id));
  const [have, give] = answers(...everything(null)) as [
    { summaries: { log: Record<string, number[]> } },
    { bytes: Uint8Array },
  ];
  expect(Object.keys(have.summaries).sort()).toEqual(['log', 'roll', 'secrets']);
  expect(have.summaries.log[bob.identity.id]).toEqual([0, 2, 2, 2]);
  expect(decodePayload(give.bytes)).toEqual({ ok: true, value: [plain.slice(0, 32), plain.slice(32)] });
  ann.act((core) => core.neighbours.left(bob.identity.id));
  const [all] = answers(...everything({ version: 2 })) as [typeof have];
  expect(all.summaries.log[bob.identity.id]).toEqual([0, 2]);
});

test('a name in full also reaches members whose neighbours all have the first version', () => {
  const circle = new Circle('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  circle.pass(10_000);
  // Only heartbeats go from one to the other now.
  bob.strangers.add(ann);
  bob.name = 'Bo\u00adb';
  bob.restart();
  circle.pass(20_000);
  expect(ann.names).toEqual(['Ann', 'Bo\u00adb']);
  const before = ann.news.length;
  circle.pass(20_000);
  const signs = ann.news.slice(before).flatMap((news) => (news.type === 'now' ? [news.message.data] : []));
  const short = { status: null, high: 0, version: 2 };
  expect(signs).toEqual([short, short]);
});

test('a neighbour that had nothing to ask for tells its version with its next heartbeat', () => {
  const circle = new Circle('Ann', 'Bob', 'Cat');
  const [ann, bob, cat] = circle.members as [Member, Member, Member];
  circle.pass(10_000);
  cat.disconnect();
  bob.restart();
  ann.hear('said', new Keyring(circle.secret).seal('said', cat.sign([1, NOW, 'new', NONE, 5]))!);
  circle.pass(10_000);
  expect(bob.texts).toEqual(['new']);
});

test('a statement that counts for nothing is asked for once', () => {
  const circle = new Circle('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  const stranger = new Circle('Eve').members[0]!;
  const list = [stranger.sign({ type: 'profile', person: stranger.identity.id, name: 'Eve', at: NOW })];
  bob.give(ann, 'roll', list);
  circle.traffic = 0;
  bob.tell(ann, { type: 'have', summaries: { roll: list.map(shortHash) } });
  expect(circle.traffic).toBe(0);
});

test('heartbeats that are full of new statements are read every five seconds', () => {
  const [ann, mal] = new Circle('Ann', 'Mal').members as [Member, Member];
  const before = stored(ann).length;
  for (let i = 0; i < 100; i += 1) {
    const statements = Array.from({ length: 10 }, (_, n) => mal.sign({ type: 'spam', at: 10 * i + n }));
    mal.publish('now', (core) => core.sendEphemeral('here', { status: null, high: 0, version: 2, statements }));
  }
  expect(stored(ann)).toHaveLength(before + 4);
});

test('a member repeats what old ones do not pass on, once for everybody who comes', () => {
  const [ann, bob] = new Circle('Ann', 'Bob').members as [Member, Member];
  const members = { members: new Map(), newest: () => [Uint8Array.of(1)] };
  const signs = new HeartbeatPayloads({ high: () => 0 } as unknown as MessageLog, members);
  const sign = { author: bob.identity.id, kind: 'here', number: NOW, data: { version: 2 } };
  const hasStatements = (): boolean => {
    const said = signs.next(ann.identity.id, null);
    signs.sent();
    return 'statements' in said;
  };
  expect([hasStatements(), hasStatements()]).toEqual([true, false]);
  for (let i = 0; i < 2; i += 1) signs.receive(sign, NOW);
  expect([hasStatements(), hasStatements()]).toEqual([true, false]);
  signs.receive(sign, NOW);
  expect(hasStatements()).toBe(false);
});
