import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../src/index.ts';
import { next } from '../support/nodes.ts';
import { chatOf, linesIn, namesIn, type Post } from './apps.ts';
import { BOTH_ROLES, MixedNetwork } from './mixed-network.ts';

const [PEST, BORE] = ['ab'.repeat(32), 'cd'.repeat(32)] as [PeerId, PeerId];

describe.each(BOTH_ROLES)("Ann's laptop on %s, with her phone and her friend on the other", (_, one, other) => {
  async function linked() {
    const network = new MixedNetwork();
    const [laptop, bob] = [await network.device(one, 'Ann'), await network.device(other, 'Bob')];
    await network.befriend(laptop, bob);
    const home = await laptop.group<Post>('home');
    await network.settle(home.send('milk'), laptop.node.pals.block(PEST));
    const atBob = await bob.accept<Post>(await network.until(home.invite()));
    const link = await network.until(laptop.node.me.link({ confirm: () => true }));
    const phone = await network.device(other, 'phone', { link });
    await network.settle();
    return { network, laptop, phone, bob, home, atBob };
  }

  test('the phone gets her name, her friend and her groups, and each device sees the other', async () => {
    const { network, laptop, phone, bob, home, atBob } = await linked();
    await network.settle((await phone.group('home')).send('eggs'));
    await network.settle((await phone.group('later')).send('founded on the phone'));
    expect([phone.node.name, phone.node.pals.mutuals().toSorted()]).toEqual(['Ann', [bob.id, laptop.id].sort()]);
    expect(bob.node.pals.mutuals().toSorted()).toEqual([laptop.id, phone.id].sort());
    for (const group of [home, atBob])
      expect([namesIn(group), linesIn(group)]).toEqual([
        ['Ann', 'Bob'],
        ['Ann: milk', 'Ann: eggs'],
      ]);
    const later = await laptop.group<Post>('later');
    await network.settle();
    expect(linesIn(later)).toEqual(['Ann: founded on the phone']);
    const listed = [laptop, phone].map(({ node }) => node.me.devices.map(({ id, name }) => `${id} ${name}`).sort());
    expect(listed[0]).toHaveLength(2);
    expect(listed[0]).toEqual(listed[1]);
    expect(listed.join()).not.toMatch(/update/i);
  });

  test('blocks, labels and the config of an app go both ways', async () => {
    const { network, laptop, phone, bob } = await linked();
    const [onLaptop, onPhone] = [await chatOf(laptop), await chatOf(phone)];
    expect(phone.node.pals.blocked()).toEqual([PEST]);
    await network.settle(
      phone.node.pals.unblock(PEST),
      phone.node.pals.block(BORE),
      onPhone.app.configure({ hops: 3 }),
    );
    await network.settle(
      laptop.node.pals.meet(bob.id, ['family']),
      onLaptop.app.configure({ tell: { label: 'family' } }),
    );
    for (const { node } of [laptop, phone]) {
      expect(node.pals.blocked()).toEqual([BORE]);
      expect(node.pals.targets('family')).toEqual([bob.id]);
    }
    for (const { app } of [onLaptop, onPhone])
      expect(await next(app.config$)).toMatchObject({ hops: 3, tell: { label: 'family' } });
  });

  test("both get the friend's messages, and the phone edits the laptop's item and answers its reply", async () => {
    const { network, laptop, phone, bob } = await linked();
    const [onLaptop, onPhone, atBob] = [await chatOf(laptop), await chatOf(phone), await chatOf(bob)];
    await network.settle(atBob.say('hello'), onLaptop.offer('tent'));
    await network.settle(atBob.app.reply(atBob.addressOf('tent'), 'answer', 'Mine?'));
    await network.settle(onPhone.app.reply(onPhone.app.replies()[0]!.address, 'answer', 'Yes'));
    await network.settle(onPhone.offer('tent', 'taken'));
    expect([onLaptop.got, onPhone.got]).toEqual([['hello'], ['hello']]);
    for (const chat of [onLaptop, onPhone, atBob])
      expect([chat.offers(), chat.replies()]).toEqual([{ tent: 'taken' }, ['Mine?', 'Yes']]);
  });

  test('a group that she leaves everywhere ends on the other device, too', async () => {
    const { network, laptop, phone, home, atBob } = await linked();
    await network.settle(home.leave({ everywhere: true, successor: atBob.people.find(({ me }) => me)!.id }));
    expect([phone.node.groups, namesIn(atBob)]).toEqual([[], ['Bob']]);
    expect(laptop.problems.splice(0)).toMatchObject([{ name: 'removed' }]);
  });

  test('the phone removes the lost laptop from the friendship and from the group', async () => {
    const { network, laptop, phone, bob, atBob } = await linked();
    await laptop.stop();
    const stillThere = await network.until(phone.node.me.remove(laptop.id));
    await network.settle();
    expect([[...stillThere], bob.node.pals.mutuals()]).toEqual([[], [phone.id]]);
    expect(atBob.people.find(({ name }) => name === 'Ann')?.devices).toContain(phone.id);
    expect(atBob.people.flatMap(({ devices }) => devices)).not.toContain(laptop.id);
  });
});
