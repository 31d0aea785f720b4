/** The cores of a group that has moved to v2 read the statements and messages that were signed under v1. */
import { expect, test } from '@jest/globals';
import { concat } from '../../../../../src/base/util/concat.ts';
import { contextOf } from '../../../../../src/extensions/groups/keys/group-credentials.ts';
import { shortHash, signed } from '../../../../../src/extensions/groups/keys/keyring.ts';
import { V2MembershipLog } from '../../../../../src/extensions/groups/membership/v2/v2-membership-log.ts';
import { messageKey } from '../../../../../src/extensions/groups/messages/blocks.ts';
import { isUpgradeNotice, UPGRADE_TEXT } from '../../../../../src/extensions/groups/messages/upgrade-notice.ts';
import { CircleOfV2, Member } from '../../support/circle.ts';
import { signedMessage } from '../../support/signed-messages.ts';
import { V1Signer } from '../../support/v1-signer.ts';

/** Its members are offline, and write to one disk under v1, until they {@link move}. */
class CircleOfV1 extends CircleOfV2 {
  readonly disk = new Map<string, unknown>([['roll', []]]);

  override get began(): number {
    return 1;
  }

  get statements(): readonly Uint8Array[] {
    return this.disk.get('roll') as readonly Uint8Array[];
  }

  /** @param isOwn whether it is another device of `by` */
  add(name: string, by?: Member, isOwn = false): Member {
    const member = new Member(this, name, by?.creator, isOwn ? by!.person : undefined);
    this.members.push(member);
    if (by !== undefined) this.sign(by, (log) => log.admit(member.identity.id, isOwn, name));
    this.sign(member, (log) => log.introduce(member));
    return member;
  }

  sign({ identity, credentials }: Member, draft: (log: V1Signer) => Iterable<object>): void {
    const [log, context] = [new V1Signer(identity.id, credentials.creator), contextOf({ ...credentials, rules: 1 })];
    log.merge(this.statements);
    for (const body of draft(log))
      log.merge([signed(identity.id, (bytes) => identity.sign(concat([context, bytes])), body)]);
    this.disk.set('roll', [...log.signed(true).values()]);
  }

  move(...members: readonly Member[]): void {
    for (const member of members) {
      member.saved = new Map(this.disk);
      member.start();
      member.connect();
    }
    this.pass(10_000);
  }
}

const SAID = ['I am Mal', 'I am Bob', 'I am Ann', 'I am Cat'];
const insideAt = ({ people }: Member): unknown[] =>
  people.flatMap(({ name, isIn, inside }) => (isIn ? `${name}: ${inside.length}` : [])).sort();

/** Ann has a laptop and a phone. She has let in Bob and Mal, and removed Mal. Bob has let in Cat. */
function friends() {
  const circle = new CircleOfV1();
  const ann = circle.add('Ann');
  const [bob, mal, phone] = [circle.add('Bob', ann), circle.add('Mal', ann), circle.add('Ann', ann, true)];
  const cat = circle.add('Cat', bob);
  for (const { identity, credentials, name } of [mal, bob, ann, cat]) {
    const at = (circle.nowMs += 5_000);
    const message = signedMessage(identity, credentials, { number: 1, at, data: `I am ${name}` });
    circle.disk.set(messageKey(identity.id, 1), [at, message]);
  }
  const secret = circle.newSecret();
  circle.sign(ann, (log) => log.remove(new Map([[mal.identity.id, 1]]), () => shortHash(secret)));
  circle.disk.set('secrets', [secret]);
  return { circle, ann, phone, bob, cat, mal };
}

test('everybody has the same people and the same history as before, and so has a newcomer', () => {
  const { circle, ann, phone, bob, cat } = friends();
  circle.move(ann, phone, bob, cat);
  cat.say('here we are');
  const dan = circle.join('Dan');
  circle.pass(10_000);
  for (const member of [ann, phone, bob, cat, dan]) {
    member.disconnect();
    member.start();
    expect([insideAt(member), member.texts]).toEqual([
      ['Ann: 2', 'Bob: 1', 'Cat: 1', 'Dan: 1'],
      [...SAID, 'here we are'],
    ]);
  }
});

test('a device that has yet to update is still one of the person’s devices', () => {
  const { circle, ann, bob, cat } = friends();
  circle.move(ann, bob, cat);
  expect(insideAt(bob)).toEqual(['Ann: 2', 'Bob: 1', 'Cat: 1']);
});

test('now the second device can remove the first, and who was removed before stays out', () => {
  const { circle, ann, phone, bob, cat, mal } = friends();
  circle.move(ann, phone, bob, cat);
  circle.disk.delete('secrets');
  circle.move(mal);
  mal.say('I am still here');
  expect(phone.act((core) => core.membership.remove([ann.identity.id]))).toBe(false);
  circle.pass(10_000);
  bob.say('without the laptop');
  for (const member of [ann, mal]) expect(member.texts).not.toContain('without the laptop');
  phone.disconnect();
  phone.start();
  expect([insideAt(phone), phone.texts]).toEqual([
    ['Ann: 1', 'Bob: 1', 'Cat: 1'],
    [...SAID, 'without the laptop'],
  ]);
});

test('what somebody without an update writes later stands among the messages of that time, and words stay words', () => {
  const { circle, ann, phone, bob, cat } = friends();
  circle.move(ann, phone, bob);
  bob.say('here we are');
  circle.nowMs += 60_000;
  const [, first] = circle.disk.get(messageKey(cat.identity.id, 1)) as [number, Uint8Array];
  const said = { at: circle.nowMs, number: 2, data: 'where are you?', before: first };
  const second = signedMessage(cat.identity, cat.credentials, said);
  const notice = signedMessage(cat.identity, cat.credentials, {
    ...said,
    number: 3,
    data: UPGRADE_TEXT,
    before: second,
  });
  ann.act((core) =>
    core.bring(
      [],
      [second, notice].map((one) => core.protocol.messages.entryOf(one)!),
    ),
  );
  circle.nowMs += 60_000;
  bob.say(UPGRADE_TEXT);
  for (const member of [ann, phone, bob])
    expect(member.texts.slice(-4)).toEqual(['here we are', 'where are you?', UPGRADE_TEXT, UPGRADE_TEXT]);
  const notices = ann.entries.filter((entry) => isUpgradeNotice(entry));
  expect(notices.map(({ author }) => author)).toEqual([cat.identity.id]);
});

test('members see a name in full, which v1 signed beside a plain form of it', () => {
  const circle = new CircleOfV1();
  const names = ['Ann 👩\u200d💻', 'علی\u200cرضا', '\u{1fae9}'];
  const ann = circle.add(names[0]!);
  const [ali] = names.slice(1).map((name) => circle.add(name, ann));
  circle.move(ali!);
  expect(ali!.names).toEqual(names.sort());
});

test('a v1 statement that a removal under v2 cuts is dropped, also if both come at once', () => {
  const { circle, bob, cat } = friends();
  const eve = circle.add('Eve', cat);
  circle.move(bob);
  bob.act((core) => core.membership.remove([cat.identity.id]));
  const { secrets } = bob.core.members;
  circle.sign(cat, (log) => log.remove(new Map([[eve.identity.id, 0]]), () => 'f'.repeat(32)));
  const log = new V2MembershipLog(bob.identity.id, bob.creator);
  log.merge([...circle.statements, ...(bob.saved.get('roll') as readonly Uint8Array[])]);
  expect([log.secrets, log.isIn(eve.identity.id), log.isIn(cat.identity.id)]).toEqual([secrets, true, false]);
});
