/** Apps with `withGossip` on several devices of one person. */
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../../src/index.ts';
import { Friends } from '../groups/support/friends.ts';
import { until } from '../../support/until.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('with one hop, messages reach the same friends from each device, also while the others are off', async () => {
  const friends = new Friends();
  const marks = defineMarks({ note: (data: unknown) => String(data) });
  const notes = withGossip({ onPoke: ({ data }) => marks.invent('note', String(data)) }, { marks });
  const [laptop, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  const [atLaptop, atBob] = [await laptop.run('notes', notes), await bob.run('notes', notes)];
  await bob.pals.redeem(await laptop.pals.invite());
  const phone = await friends.node('phone', { link: await laptop.me.link({ confirm: () => true }) });
  const onPhone = await phone.run('notes', notes);
  await until(() => bob.pals.mutuals().includes(phone.id) && phone.pals.mutuals().includes(bob.id));
  const heard = [atLaptop, atBob].map((app) => {
    const all = new Set<unknown>();
    app.received$.subscribe(({ data }) => all.add(data));
    return all;
  });
  // Friends hear what comes after their apps have met. The same words twice are one message.
  for (let i = 1; heard.some(({ size }) => size === 0); i += 1) {
    await onPhone.poke('say', `from the phone, ${i}`);
    await turn();
  }
  await laptop.close();
  await onPhone.poke('say', 'the laptop is off');
  await until(() => heard[1]!.has('the laptop is off'));
  expect(bob.pals.people()).toHaveLength(1);
});
