/** What a writer's outbox holds for a lost phone passes to its user's restored one. */
import { expect, test } from '@jest/globals';
import { named, Town, Visitor } from './visitors.ts';
import '../../support/cheap-scrypt.ts';

const LINES = ['one', 'two'.padEnd(3_000)];

/** Bob's phone is lost, and Ann has written to it since. */
async function afterLoss() {
  const town = await new Town().startRelay();
  const [ann, bob] = await town.line(['Ann', 'Bob']);
  const successorOf = async (lost: Visitor, name: string): Promise<Visitor> => {
    await town.come(lost);
    const options = { outbox: true, backup: await town.until(lost.node.me.backup()) };
    await town.leave(lost);
    return Object.assign(new Visitor(name), { options });
  };
  const phone = await successorOf(bob, 'Phone');
  await town.come(ann);
  for (const line of LINES) await town.say(ann, line);
  await town.leave(ann);
  const visits = async (...all: readonly Visitor[]): Promise<void> => {
    for (const one of all) await town.visit(one);
  };
  const remove = (lost: Visitor, by = phone) => town.visit(by, () => by.node.me.remove(lost.id));
  return { town, ann, bob, phone, successorOf, visits, remove };
}

test.each([
  ['stays listed', 'away'],
  ['stays listed', 'online'],
  ['is removed at once', 'away'],
  ['is removed at once', 'online'],
])(
  'a restored phone gets the waiting lines in order, if the lost one %s and the writer is %s',
  async (lost, writer) => {
    const { town, ann, bob, phone, visits, remove } = await afterLoss();
    if (writer === 'online') await town.come(ann);
    await (lost === 'stays listed' ? town.visit(phone) : remove(bob));
    if (writer === 'online') await town.leave(ann);
    await town.visit(ann, () => town.say(ann, 'three'));
    await visits(phone, ann, phone);
    expect([phone.got, named(phone, 'missed')]).toEqual([[...LINES, 'three'], []]);
  },
);

test('the lines outlast a removal that the writer hears of before the restored phone has answered', async () => {
  const { town, ann, bob, phone, visits } = await afterLoss();
  const laptop = new Visitor('Laptop');
  await town.main.stop();
  await town.come(phone);
  await town.until(phone.node.me.remove(bob.id));
  laptop.options = { outbox: true, link: await town.until(phone.node.me.link({ confirm: () => true })) };
  await town.visit(laptop);
  await town.leave(phone);
  await town.main.start();
  await visits(laptop);
  await town.visit(ann, () => expect(ann.node.pals.mutuals()).toEqual([laptop.id]));
  await visits(bob, phone, ann, phone);
  expect([phone.got, named(phone, 'missed'), bob.got]).toEqual([LINES, [], []]);
});

test('the phone after a second loss gets the lines for both lost ones', async () => {
  const { town, ann, bob, phone, successorOf, visits, remove } = await afterLoss();
  await remove(bob);
  const third = await successorOf(phone, 'Third');
  await visits(ann, phone, ann);
  await town.visit(ann, () => town.say(ann, 'three'));
  await remove(phone, third);
  await visits(ann, third, ann, third);
  expect(third.got).toEqual([...LINES, 'three']);
});

test.each(['block', 'tell'])('a restored phone gets no line that a %s has taken back', async (cause) => {
  const { town, ann, bob, phone, visits, remove } = await afterLoss();
  await town.visit(ann, () =>
    cause === 'block' ? ann.node.pals.block(bob.id) : ann.app.configure({ tell: { label: 'family' } }),
  );
  await remove(bob);
  await visits(ann, phone, ann, phone);
  expect(phone.got).toEqual([]);
});

test('a newly linked device gets the lines that wait for its sibling, too', async () => {
  const { town, ann, bob, visits } = await afterLoss();
  const laptop = new Visitor('Laptop');
  await town.come(bob);
  laptop.options = { outbox: true, link: await town.until(bob.node.me.link({ confirm: () => true })) };
  await town.visit(laptop);
  await town.leave(bob);
  await visits(ann, laptop);
  await town.visit(ann, () => town.say(ann, 'three'));
  await visits(laptop);
  expect([bob.got, laptop.got, named(laptop, 'missed')]).toEqual([LINES, [...LINES, 'three'], []]);
});
