/** Members who only meet at a keeper get new secrets by sealed boxes. */
import { expect, test } from '@jest/globals';
import { admitOffline } from '../../../../src/extensions/groups/invites/offline-device-admission.ts';
import { CAT, Cat } from '../support/cat.ts';
import { CircleOfV2, Member } from '../support/circle.ts';

const DAY_MS = 24 * 60 * 60 * 1000;

/** Members who know each other, and are never online together from now on. */
function apart(...names: readonly string[]): { circle: CircleOfV2; cat: Cat; members: readonly Member[] } {
  const circle = new CircleOfV2();
  // Each ticks as it opens the group. A creator that had saved its log before that would take itself for a backup.
  for (const name of names) circle.join(name).act((core) => core.tick());
  circle.pass(20_000);
  for (const member of circle.members) member.disconnect();
  return { circle, cat: new Cat(), members: circle.members };
}

test('after a removal, a sealed box brings the new secret to members who were away, and not to the removed one', () => {
  const { cat, members } = apart('Ann', 'Bob', 'Dan');
  const [ann, bob, dan] = members as [Member, Member, Member];
  cat.visit(ann, (core) => core.append({ data: 'all' }));
  cat.visit(ann, (core) => {
    core.membership.remove([dan.identity.id]);
    core.append({ data: 'without Dan' });
  });
  expect(cat.letters.map(({ to }) => to)).toEqual([bob.identity.id]);
  cat.visit(dan, (core) => core.append({ data: 'I am still here' }));
  cat.visit(bob, (core) => core.append({ data: 'also without Dan' }));
  cat.visit(ann);
  cat.visit(dan);
  expect([ann, bob, dan].map(({ texts }) => texts)).toEqual([
    ['all', 'without Dan', 'also without Dan'],
    ['all', 'without Dan', 'also without Dan'],
    ['all', 'I am still here'],
  ]);
  expect(bob.people.filter(({ isIn }) => isIn).map(({ name }) => name)).toEqual(['Ann', 'Bob']);
});

test('a sealed box with a secret also brings the removal behind it, and no sealed box goes to the removed one', () => {
  const { cat, members } = apart('Ann', 'Bob', 'Mal');
  const [ann, bob, mal] = members as [Member, Member, Member];
  cat.visit(ann, (core) => core.membership.remove([mal.identity.id]));
  cat.visit(ann);
  expect(cat.letters.map(({ to }) => to)).toEqual([bob.identity.id]);
  bob.act((core) => core.membership.receiveSealedBox(cat.letters[0]!.bytes));
  expect(bob.people.filter(({ isIn }) => isIn).map(({ name }) => name)).toEqual(['Ann', 'Bob']);
});

test('a member who restarts right after getting a new secret still reads the store of the former key', () => {
  const { cat, members } = apart('Ann', 'Bob', 'Dan');
  const [ann, bob, dan] = members as [Member, Member, Member];
  cat.visit(ann, (core) => core.append({ data: 'before' }));
  cat.visit(ann, (core) => core.membership.remove([dan.identity.id]));
  cat.visit(ann, (core) => core.append({ data: 'after' }));
  bob.act((core) => core.keepers.befriend([CAT]));
  bob.act((core) => core.membership.receiveSealedBox(cat.letters[0]!.bytes));
  expect(bob.texts).toEqual([]);
  cat.visit(bob, (core) => core.tick());
  bob.act((core) => core.keepers.run((keeperSync) => keeperSync.tick(bob.nowMs)));
  cat.serve(bob);
  expect(bob.texts).toEqual(['before', 'after']);
  expect(bob.saved.has('keeper-retired')).toBe(false);
});

test('a sealed box that nobody of the group wrote changes nothing', () => {
  const circle = new CircleOfV2('Ann', 'Bob');
  circle.pass(20_000);
  const [ann] = circle.members as [Member];
  const before = new Map(ann.saved);
  for (const bytes of [new Uint8Array(0), new Uint8Array(100), new Uint8Array(1_024).fill(7)])
    ann.act((core) => expect(core.membership.receiveSealedBox(bytes)).toBe(false));
  expect(ann.saved).toEqual(before);
});

test('the sealed box is enough, although the removed one had let in many, and its reader does not know who removed', () => {
  const { circle, cat, members } = apart('Ann', 'Bob', 'Mal');
  const [ann, bob, mal] = members as [Member, Member, Member];
  ann.connect();
  const phone = circle.join('Ann', ann);
  mal.connect();
  for (let i = 0; i < 25; i += 1)
    mal.act((core) => core.membership.admit(new CircleOfV2('Guest').members[0]!.identity.id, false, 'x'));
  circle.pass(20_000);
  for (const member of [ann, phone, mal]) member.disconnect();
  cat.visit(phone, (core) => core.membership.remove([mal.identity.id]));
  cat.visit(phone, (core) => core.append({ data: 'without Mal' }));
  cat.visit(mal, (core) => core.append({ data: 'still here' }));
  cat.visit(bob);
  expect([bob.texts, mal.texts]).toEqual([['without Mal'], ['still here']]);
});

test('a removed member cannot undo the removal at the keeper, whatever stands in the store that it knows', () => {
  const { cat, members } = apart('Ann', 'Bob', 'Mal');
  const [ann, bob, mal] = members as [Member, Member, Member];
  cat.visit(ann, (core) => core.append({ data: 'one' }));
  cat.visit(ann, (core) => core.membership.remove([mal.identity.id]));
  cat.visit(mal, (core) => core.membership.remove([mal.identity.id]));
  for (let day = 1; day <= 3; day += 1) {
    cat.visit(bob, (core) => core.append({ data: `Bob ${day}` }));
    cat.visit(ann, (core) => core.append({ data: `Ann ${day}` }));
    cat.visit(mal);
  }
  cat.visit(bob);
  const all = ['one', 'Bob 1', 'Ann 1', 'Bob 2', 'Ann 2', 'Bob 3', 'Ann 3'];
  expect([ann.texts, bob.texts, mal.texts]).toEqual([all, all, ['one']]);
});

test('once a month a member makes a new secret, which reaches those who are away, and an old copy opens nothing more', () => {
  const { circle, cat, members } = apart('Ann', 'Bob');
  const [ann, bob] = members as [Member, Member];
  cat.visit(ann, (core) => core.append({ data: 'one' }));
  cat.visit(bob);
  const copy = new Map(bob.saved);
  circle.nowMs += 32 * DAY_MS;
  cat.visit(ann, (core) => core.tick());
  cat.visit(ann, (core) => core.append({ data: 'two' }));
  // After a month without a keeper, Ann also asks whether she has missed a secret.
  expect(cat.letters.map(({ to }) => to)).toEqual([bob.identity.id, bob.identity.id]);
  cat.visit(bob, (core) => core.tick());
  cat.visit(bob, (core) => core.append({ data: 'three' }));
  cat.visit(ann);
  expect([ann.texts, bob.texts]).toEqual([
    ['one', 'two', 'three'],
    ['one', 'two', 'three'],
  ]);
  // Somebody who copied the disk, but not the key for sealed boxes.
  copy.delete('letters');
  bob.saved = copy;
  cat.visit(bob);
  expect(bob.texts).toEqual(['one']);
});

test('a member who is no friend of the keeper can make a new secret, too, and it reaches those who are away', () => {
  const { circle, cat, members } = apart('Ann', 'Bob');
  const [ann, bob] = members as [Member, Member];
  cat.strangers.add(bob);
  cat.visit(ann, (core) => core.append({ data: 'one' }));
  // Bob learns from Ann where Cat is.
  for (const member of members) member.connect();
  for (const member of members) member.disconnect();
  cat.visit(bob);
  circle.nowMs += 32 * DAY_MS;
  cat.visit(bob, (core) => core.tick());
  cat.visit(bob, (core) => core.append({ data: 'two' }));
  // His request after a month without a keeper, and his secret.
  expect(cat.letters.map(({ to }) => to)).toEqual([ann.identity.id, ann.identity.id]);
  cat.visit(ann, (core) => core.append({ data: 'three' }));
  cat.visit(bob);
  cat.visit(ann);
  // Neither had read the other's, so their ids decide which comes first.
  expect([ann, bob].map(({ texts }) => [...texts].sort())).toEqual(Array(2).fill(['one', 'three', 'two']));
});

/** Ann's disk as it was before Bob made a new secret, in a sealed box that Ann has taken out since. */
function withBackup() {
  const { circle, cat, members } = apart('Ann', 'Bob');
  const [ann, bob] = members as [Member, Member];
  cat.visit(ann, (core) => core.append({ data: 'one' }));
  const backup = new Map(ann.saved);
  circle.nowMs += 32 * DAY_MS;
  cat.visit(bob, (core) => core.tick());
  cat.visit(bob, (core) => core.append({ data: 'two' }));
  cat.visit(ann);
  expect(ann.texts).toEqual(['one', 'two']);
  cat.letters.length = 0;
  return { circle, cat, ann, bob, backup };
}

test('a device from a backup asks by sealed box for the secrets that came later, and a member who comes by answers', () => {
  const { circle, cat, ann, bob, backup } = withBackup();
  const next = new Member(circle, 'Ann', ann.creator, ann.identity.id);
  const statements = backup.get('roll') as readonly Uint8Array[];
  next.saved = new Map(backup).set(
    'roll',
    admitOffline(statements, ann.credentials, ann.identity, next.identity, 'Ann'),
  );
  for (const key of ['letters', 'next', 'passing']) next.saved.delete(key);
  cat.visit(next, (core) => core.tick());
  cat.visit(next, (core) => core.append({ data: 'three' }));
  expect(next.texts).toEqual(['one', 'three']);
  cat.visit(bob, (core) => core.tick());
  expect(cat.letters.filter(({ to }) => to === next.identity.id)).toHaveLength(1);
  cat.visit(next);
  cat.visit(bob);
  expect([next.texts, bob.texts].map((texts) => [...texts].sort())).toEqual(Array(2).fill(['one', 'three', 'two']));
});

test('so does a device on an old copy of its directory', () => {
  const { cat, ann, bob, backup } = withBackup();
  ann.saved = backup;
  cat.visit(ann, (core) => core.author.restored());
  expect(ann.texts).toEqual(['one']);
  // Each of them has made a new secret, so they need another round.
  for (const member of [ann, bob, ann, bob, ann]) cat.visit(member, (core) => core.tick());
  expect(ann.texts).toEqual(['one', 'two']);
});

test('whoever leaves says so at the keeper, since nobody else may be online', () => {
  const { cat, members } = apart('Ann', 'Bob', 'Dan');
  const [ann, bob, dan] = members as [Member, Member, Member];
  for (const member of members) cat.visit(member, (core) => core.append({ data: 'hello' }));
  cat.visit(dan, (core) => core.membership.remove([dan.identity.id]));
  for (const member of [ann, bob]) {
    cat.visit(member);
    expect(member.people.filter(({ isIn }) => isIn).map(({ name }) => name)).toEqual(['Ann', 'Bob']);
  }
});

test('a member whose sealed box was lost finds the store closed, asks, and gets the secret', () => {
  const { circle, cat, members } = apart('Ann', 'Bob', 'Mal');
  const [ann, bob, mal] = members as [Member, Member, Member];
  for (const member of members) cat.visit(member, (core) => core.append({ data: 'hello' }));
  cat.visit(ann, (core) => core.membership.remove([mal.identity.id]));
  cat.visit(ann, (core) => core.append({ data: 'without Mal' }));
  cat.letters.length = 0;
  for (const member of [bob, mal])
    cat.visit(member, (core) => {
      core.event.nowMs = circle.nowMs += 5_000;
      core.tick();
    });
  expect(cat.letters.filter(({ to }) => to === ann.identity.id)).toHaveLength(2);
  for (const member of [ann, bob, mal]) cat.visit(member);
  expect([bob, mal].map(({ texts }) => texts.includes('without Mal'))).toEqual([true, false]);
});

test('statements that fill more than one sealed box arrive in several, and their reader does not answer them', () => {
  const { circle, cat, members } = apart('Ann', 'Bob');
  const [ann, bob] = members as [Member, Member];
  cat.visit(bob, (core) => core.append({ data: 'hello' }));
  ann.connect();
  // Each device has let in the next one, so the last one needs a long chain of statements.
  let last = ann;
  for (let i = 0; i < 12; i += 1) {
    const next = new Member(circle, 'Guest', ann.creator);
    last.act((core) => core.membership.admit(next.identity.id, false, 'G'.repeat(60)));
    circle.members.push(next);
    next.connect();
    circle.pass(5_000);
    last.disconnect();
    last = next;
  }
  const own = circle.join('Guest', last);
  circle.pass(5_000);
  for (const member of [last, own]) member.disconnect();
  cat.visit(last, (core) => core.membership.remove([own.identity.id]));
  cat.visit(last, (core) => core.append({ data: 'from far below' }));
  const { length } = cat.letters;
  expect(cat.letters.filter(({ to }) => to === bob.identity.id).length).toBeGreaterThan(1);
  cat.visit(bob);
  expect(cat.letters).toHaveLength(length);
  for (const member of [last, bob]) cat.visit(member);
  expect(bob.texts).toContain('from far below');
});

test('the last member reads what the other one wrote just before leaving', () => {
  const { cat, members } = apart('Ann', 'Bob');
  const [ann, bob] = members as [Member, Member];
  cat.visit(bob, (core) => core.append({ data: 'goodbye' }));
  cat.visit(bob, (core) => core.membership.remove([bob.identity.id]));
  cat.visit(ann);
  expect([ann.people.filter(({ isIn }) => isIn).map(({ name }) => name), ann.texts]).toEqual([['Ann'], ['goodbye']]);
});

test('a keeper that refuses the message of another member no longer has everything', () => {
  const { circle, cat, members } = apart('Ann', 'Bob');
  const [ann, bob] = members as [Member, Member];
  cat.visit(ann, (core) => core.append({ data: 'hello' }));
  expect(ann.core.keepers.hasAll).toBe(true);
  for (const member of members) member.connect();
  bob.say('for Ann alone');
  cat.isFull = true;
  circle.pass(5_000);
  cat.serve(ann);
  expect([ann.texts, ann.core.keepers.hasAll]).toEqual([['hello', 'for Ann alone'], false]);
});
