/** A group that the first version made goes on with the rules of today. */
import { expect, test } from '@jest/globals';
import { hasV1Format, UPGRADE_TEXT } from '../../../../src/extensions/groups/messages/upgrade-notice.ts';
import { Circle, Member } from '../support/circle.ts';

/** A group with the first rules, until it moves. */
class OldCircle extends Circle {
  hasMoved = false;

  override get rules(): number {
    return this.hasMoved ? 2 : 1;
  }

  override get began(): number | undefined {
    return this.hasMoved ? 1 : undefined;
  }

  move(...members: readonly Member[]): void {
    this.hasMoved = true;
    for (const member of members) member.restart();
    this.pass(10_000);
  }
}

/** Ann has a laptop and a phone. She has let in Bob and Mal, and removed Mal. Bob has let in Cat. */
function friends(): { circle: OldCircle; ann: Member; phone: Member; bob: Member; cat: Member; mal: Member } {
  const circle = new OldCircle('Ann', 'Bob', 'Mal');
  const [ann, bob, mal] = circle.members as [Member, Member, Member];
  const phone = circle.join('Ann', ann);
  const cat = new Member(circle, 'Cat', ann.identity.id);
  bob.act((core) => core.membership.admit(cat.identity.id, false, 'Cat'));
  circle.members.push(cat);
  cat.connect();
  circle.pass(10_000);
  for (const member of [mal, bob, ann, cat]) {
    circle.nowMs += 1_000;
    member.say(`I am ${member.name}`);
  }
  ann.act((core) => core.membership.remove([mal.identity.id]));
  circle.pass(10_000);
  return { circle, ann, phone, bob, cat, mal };
}

test('everybody has the same people and the same history as before, and so has a newcomer', () => {
  const { circle, ann, phone, bob, cat, mal } = friends();
  mal.disconnect();
  const before = [ann.people, ann.texts];
  circle.move(ann, phone, bob, cat);
  for (const member of [ann, phone, bob, cat]) expect([member.people, member.texts]).toEqual(before);
  cat.say('here we are');
  const dan = circle.join('Dan');
  circle.pass(10_000);
  const all = ['I am Mal', 'I am Bob', 'I am Ann', 'I am Cat', 'here we are'];
  for (const member of [ann, phone, bob, cat, dan]) expect(member.texts).toEqual(all);
  expect(dan.people).toEqual(expect.arrayContaining(before[0] as unknown[]));
});

test('a device that has yet to update is still one of the person’s devices', () => {
  const { circle, ann, phone, bob, cat } = friends();
  phone.disconnect();
  const before = ann.people;
  circle.move(ann, bob, cat);
  expect(bob.people).toEqual(before);
});

test('now the second device can remove the first, and who was removed before stays out', () => {
  const { circle, ann, phone, bob, cat, mal } = friends();
  circle.move(ann, phone, bob, cat, mal);
  mal.say('I am still here');
  expect(phone.act((core) => core.membership.remove([ann.identity.id]))).toBe(false);
  circle.pass(10_000);
  bob.say('without the laptop');
  const inside = phone.people.filter(({ isIn }) => isIn).flatMap((person) => person.inside);
  expect(inside.sort()).toEqual([phone, bob, cat].map(({ identity }) => identity.id).sort());
  expect(phone.texts).toEqual(['I am Mal', 'I am Bob', 'I am Ann', 'I am Cat', 'without the laptop']);
  for (const member of [ann, mal]) expect(member.texts).not.toContain('without the laptop');
});

test('what somebody without an update writes later stands among the messages of that time, and words stay words', () => {
  const { circle, ann, phone, bob, cat } = friends();
  const old = new Map(cat.saved);
  cat.disconnect();
  circle.move(ann, phone, bob);
  bob.say('here we are');
  circle.nowMs += 60_000;
  // Cat still writes in the old group, and a member brings it here.
  circle.hasMoved = false;
  cat.saved = old;
  cat.start();
  cat.say('where are you?');
  const entries = cat.entries.filter(({ author }) => author === cat.identity.id);
  circle.hasMoved = true;
  ann.act((core) => core.bring([], entries));
  circle.nowMs += 60_000;
  bob.say('This group has moved. Update hearsay.');
  for (const member of [ann, phone, bob])
    expect(member.texts.slice(-3)).toEqual(['here we are', 'where are you?', 'This group has moved. Update hearsay.']);
  expect(ann.entries.filter((entry) => entry.data === UPGRADE_TEXT && hasV1Format(entry))).toEqual([]);
});
