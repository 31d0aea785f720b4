/** What a later version adds does no harm, and reaches those who can read it. */
import { describe, expect, test } from '@jest/globals';
import { bodyOf, Keyring, shortHash } from '../../../../src/extensions/groups/keys/keyring.ts';
import { dataIn, encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { Circle, CircleOfV2, NOW, type Member } from '../support/circle.ts';
import { signedMessage } from '../support/signed-messages.ts';

/** The statements that a member has on disk. */
const stored = (member: Member): readonly string[] =>
  ((member.saved.get('roll') ?? []) as readonly Uint8Array[]).map(shortHash);

/** A statement of an unknown type, under the grant of that member. @param later adds to its `count` */
function unknownBy(member: Member, later = 0, fields: object = {}): Uint8Array {
  const { place, count } = bodyOf(member.core.members.profileProof.at(-1)!) as { place: unknown; count: number };
  return member.sign({ type: 'birthday', place, count: count + 1 + later, ...fields });
}

describe.each([
  [2, CircleOfV2],
  [3, Circle],
])('in v%i,', (version, Group) => {
  test('a message with a field that we do not know is shown, and passed on as its author signed it', () => {
    const circle = new Group('Ann', 'Bob');
    const [ann, bob] = circle.members as [Member, Member];
    const extended = (fields: unknown): unknown[] => [...(fields as unknown[]), null, null, null, null, { reply: 3 }];
    const signed = signedMessage(bob.identity, bob.credentials, { number: 1, at: NOW, data: 'hi' }, (body) =>
      version === 2 ? extended(body) : encodePayload(extended(dataIn(body as Uint8Array))),
    );
    ann.hear('said', new Keyring(circle.secret, version).seal('said', signed)!);
    const cat = circle.join('Cat');
    expect(cat.texts).toEqual(['hi']);
    expect(cat.saved.get(`m/${bob.identity.id}/1`)).toEqual([NOW, signed]);
  });

  test('messages between neighbours may have types and fields that we do not know', () => {
    const [ann, bob] = new Group('Ann', 'Bob').members as [Member, Member];
    expect(bob.tell(ann, { type: 'wave', at: 3 })).toBe(false);
    expect(bob.tell(ann, { type: 'want', name: 'log', summary: {}, soon: true })).toBe(false);
  });

  test('a statement of an unknown type reaches all members, and stays after a restart', () => {
    const circle = new Group('Ann', 'Bob', 'Cat');
    const [ann, bob, cat] = circle.members as [Member, Member, Member];
    circle.pass(10_000);
    const statement = unknownBy(bob, 0, { day: '1 May' });
    bob.give(ann, 'roll', [statement]);
    circle.pass(10_000);
    cat.restart();
    const dan = circle.join('Dan');
    for (const member of [ann, cat, dan]) expect(stored(member)).toContain(shortHash(statement));
  });

  test('a member can store 16 unknown statements of 4 KiB with the others', () => {
    const circle = new Group('Ann', 'Mal');
    const [ann, mal] = circle.members as [Member, Member];
    circle.pass(10_000);
    const before = stored(ann).length;
    const flood = Array.from({ length: 100 }, (_, i) => unknownBy(mal, i));
    const [large, late] = [unknownBy(mal, 200, { text: 'x'.repeat(4_096) }), unknownBy(mal, 300)];
    mal.give(ann, 'roll', flood);
    expect(stored(ann).filter((id) => flood.slice(-16).map(shortHash).includes(id))).toHaveLength(16);
    expect(stored(ann)).toHaveLength(before + 16);
    mal.give(ann, 'roll', [large]);
    expect(stored(ann)).not.toContain(shortHash(large));
    ann.act((core) => core.membership.remove([mal.identity.id]));
    mal.give(ann, 'roll', [late]);
    // v3 stores some statements that do not count, since a later one may undo the removal.
    expect(stored(ann).includes(shortHash(late))).toBe(version === 3);
  });

  test('a statement that counts for nothing is asked for once', () => {
    const circle = new Group('Ann', 'Bob', 'Cat');
    const [ann, bob] = circle.members as [Member, Member];
    const other = new Group('Dan', 'Eve', 'Fay', 'Gus');
    other.pass(10_000);
    const list = [unknownBy(other.members[3]!)];
    const ids = list.map((one) => ann.core.members.idOf(one));
    bob.give(ann, 'roll', list, ids);
    circle.traffic = 0;
    bob.tell(ann, { type: 'have', summaries: { roll: ids } });
    expect([circle.traffic, stored(ann).includes(shortHash(list[0]!))]).toEqual([0, false]);
  });
});

test('in v2, a message that we cannot read is passed on, not shown, and nobody asks for it again', () => {
  const circle = new CircleOfV2('Ann', 'Bob');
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
