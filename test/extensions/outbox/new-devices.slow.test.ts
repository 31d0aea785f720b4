/** A restored or newly linked device writes before any friend has heard of it. */
import { expect, test } from '@jest/globals';
import { restoreNotice, statementsInNotice } from '../../../src/extensions/devices/signed-device-lists.ts';
import { dataIn } from '../../../src/marks/payload-cbor-codec.ts';
import { named, Town, Visitor } from './visitors.ts';
import '../../support/cheap-scrypt.ts';

/** Ann is Bob's mutual friend. Dan has not added Bob back, and would hear anybody. */
async function withNewPhone(how: 'restored' | 'linked') {
  const town = await new Town().startRelay();
  const [ann, bob, dan, phone] = [new Visitor('ann'), new Visitor('bob'), new Visitor('dan'), new Visitor('phone')];
  dan.sharing = { hear: 'anybody' };
  await town.invite(ann, bob);
  await town.visit(bob, () => bob.node.pals.meet(dan.id));
  await town.come(bob);
  const { me } = bob.node;
  if (how === 'restored') phone.options = { outbox: true, backup: await town.until(me.backup()) };
  else {
    phone.options = { outbox: true, link: await town.until(me.link({ confirm: () => true })) };
    await town.visit(phone);
  }
  await town.leave(bob);
  return { town, ann, bob, dan, phone };
}

test.each(['restored', 'linked'] as const)('a %s phone is heard at once, and only by mutual friends', async (how) => {
  const { town, ann, dan, phone } = await withNewPhone(how);
  await town.visit(phone, () => phone.chat.say('first'));
  await town.come(phone);
  await town.say(phone, 'second');
  expect(phone.app.status).toEqual({
    connection: expect.any(String),
    online: [],
    unconfirmed: 0,
    ...(how === 'restored' && { unanswered: 1, unansweredBy: [ann.id] }),
  });
  await town.leave(phone);
  for (const one of [ann, dan]) await town.visit(one);
  expect([ann.got, dan.got]).toEqual([['first', 'second'], []]);
});

test('a restored phone and the device that made its backup hear each other without a meeting', async () => {
  const { town, bob, phone } = await withNewPhone('restored');
  await town.visit(phone, () => phone.chat.say('from the phone'));
  await town.visit(bob, () => town.pass(5_000).then(() => bob.chat.say('from the laptop')));
  await town.visit(phone);
  expect([bob.got, phone.got]).toEqual([['from the phone'], ['from the laptop']]);
});

test('a notice of a restore counts only from its sender, and with the secret of the device group', () => {
  const [{ id: creator }, { id: phone }] = [new Visitor('bob'), new Visitor('phone')];
  const group = { creator, secret: new Uint8Array(32), rules: 2, purpose: 'me' } as const;
  const notice = dataIn(restoreNotice(group, phone, []));
  const other = { ...group, secret: new Uint8Array(32).fill(1) };
  expect(statementsInNotice(group, phone, notice)).toEqual([]);
  expect(statementsInNotice(group, creator, notice) ?? statementsInNotice(other, phone, notice)).toBeUndefined();
});

test('a restored phone is still heard once it has removed the lost one', async () => {
  const { town, ann, bob, phone } = await withNewPhone('restored');
  await town.come(phone);
  await town.say(phone, 'before');
  await town.until(phone.node.me.remove(bob.id));
  await town.say(phone, 'after');
  await town.leave(phone);
  await town.visit(ann);
  expect(ann.got).toEqual(['before', 'after']);
});

test('a restored phone gets what a friend writes before reading of it, unless that was withheld', async () => {
  const { town, ann, phone } = await withNewPhone('restored');
  await town.visit(phone);
  await town.main.stop();
  await town.come(ann);
  await town.until(ann.app.configure({ tell: { label: 'close' } }));
  await town.say(ann, 'withheld');
  await town.until(ann.app.configure({ tell: 'mutuals' }));
  await town.say(ann, 'unaware');
  await town.leave(ann);
  await town.startRelay();
  for (const one of [ann, phone]) await town.visit(one);
  expect(phone.got).toEqual(['unaware']);
});

test('a phone is heard by a friend whom the other device makes later', async () => {
  const { town, bob, phone } = await withNewPhone('linked');
  const cat = new Visitor('cat');
  await town.invite(bob, cat);
  await town.come(phone);
  await town.pass(10_000);
  await town.say(phone, 'hello');
  await town.leave(phone);
  await town.visit(cat);
  expect(cat.got).toEqual(['hello']);
});

test('a friend who has dropped the user since the backup ends the presumption', async () => {
  const { town, ann, bob, phone } = await withNewPhone('restored');
  await town.visit(ann, () => ann.node.pals.part(bob.id));
  await town.visit(phone, () => phone.chat.say('unaware'));
  await town.visit(ann);
  await town.visit(phone, () => phone.chat.say('aware'));
  await town.visit(ann, () => ann.app.configure({ hear: 'anybody' }));
  expect(ann.got).toEqual([]);
});

test('a friend is told of the lines that a lost phone has taken with it, and a restored one gets those that waited', async () => {
  const town = await new Town().startRelay();
  const [ann, bob] = await town.line(['Ann', 'Bob']);
  await town.come(bob);
  const phone = new Visitor('Phone');
  phone.options = { outbox: true, backup: await town.until(bob.node.me.backup()) };
  for (const text of ['short', 'long'.repeat(500)]) await town.say(bob, text);
  await town.leave(bob);
  await town.visit(phone, () => phone.node.me.remove(bob.id));
  for (const one of [ann, phone, ann]) await town.visit(one);
  expect([ann.got, named(ann, 'missed')]).toMatchObject([[], [{ peer: bob.id, count: 2 }]]);

  await town.come(phone);
  const third = new Visitor('Third');
  third.options = { outbox: true, backup: await town.until(phone.node.me.backup()) };
  await town.leave(phone);
  await town.visit(ann, () => town.say(ann, 'Where are you?'));
  await town.visit(third, () => third.node.me.remove(phone.id));
  for (const one of [ann, third, ann, third]) await town.visit(one);
  expect([third.got, named(third, 'missed')]).toEqual([['Where are you?'], []]);
});

test("the user's other device is told of the lines that it had not read from a removed one", async () => {
  const { town, bob, phone } = await withNewPhone('linked');
  await town.visit(phone, () => town.say(phone, 'last'));
  await town.main.stop();
  await town.visit(bob, () => bob.node.me.remove(phone.id));
  await town.main.start();
  await town.visit(bob);
  expect([bob.got, named(bob, 'missed')]).toMatchObject([[], [{ peer: phone.id, count: 1 }]]);
});
