import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../src/index.ts';
import { next } from '../support/nodes.ts';
import { chatOf, hasPhoto, linesIn, namesIn, sendPhoto, textOf, type Post } from './apps.ts';
import { BOTH_ROLES, MixedNetwork, printed, today } from './mixed-network.ts';

const PEST = 'ab'.repeat(32) as PeerId;

describe.each(BOTH_ROLES)('a backup of %s, restored by the other', (_, one, other) => {
  test('has friends, blocks, config, items and a whole group with nobody online, and the friend takes the new device', async () => {
    const network = new MixedNetwork({ isOnDisk: true });
    const [ann, bob] = [await network.device(one, 'Ann'), await network.device(one, 'Bob')];
    await network.befriend(ann, bob);
    const [chat, home] = [await chatOf(ann), await ann.group<Post>('home')];
    const atBob = await bob.accept<Post>(await network.until(home.invite()));
    textOf(ann, home).insert(0, 'agenda');
    await network.settle(sendPhoto(home), chat.app.configure({ hops: 3 }), ann.node.pals.block(PEST));
    await network.settle(atBob.send('nice'), chat.offer('tent'));
    const backup = await ann.node.me.backup();
    for (const device of [ann, bob]) await device.stop();

    const phone = await network.device(other, 'phone', { backup });
    const [restored, onPhone] = [await chatOf(phone), await phone.group<Post>('home')];
    const text = textOf(phone, onPhone);
    await network.settle();
    const { name, pals } = phone.node;
    expect([name, pals.targets(), pals.blocked()]).toEqual(['Ann', expect.arrayContaining([bob.id]), [PEST]]);
    expect([(await next(restored.app.config$)).hops, restored.offers()]).toEqual([3, { tent: 'tent' }]);
    expect([namesIn(onPhone), linesIn(onPhone), String(text)]).toEqual([
      ['Ann', 'Bob'],
      ['Ann: photo', 'Bob: nice'],
      'agenda',
    ]);
    expect(await network.until(hasPhoto(onPhone))).toBe(true);
    // Without a relay, nothing can tell the phone that the backup is current.
    expect(phone.problems.splice(0).map(({ name }) => name)).toEqual(['config-differs', 'unrecovered', 'unrecovered']);
    expect(printed.splice(0)).toHaveLength(2);

    if (other === today) await phone.node.me.confirmRestore();
    const [bobsChat, back] = [await chatOf(await bob.start()), await bob.group<Post>('home')];
    await network.settle();
    await network.settle(onPhone.send('new phone'), restored.say('hello'));
    expect([linesIn(back).at(-1), bobsChat.got]).toEqual(['Ann: new phone', ['hello']]);
  });

  test("gets later items and blocks from the relay, and the friend's lines that waited for the lost device", async () => {
    const network = new MixedNetwork();
    await network.relay(one);
    const options = { outbox: true };
    const [ann, bob] = [await network.page(one, 'Ann', options), await network.page(one, 'Bob', options)];
    const [lost, atBob] = [await chatOf(ann), await chatOf(bob)];
    await network.befriend(ann, bob);
    const backup = await ann.node.me.backup();
    await network.settle(lost.offer('bike'), lost.offer('desk'), ann.node.pals.block(PEST));
    await ann.stop();
    await network.settle(atBob.say('are you there?'));

    const phone = await network.page(other, 'phone', { ...options, backup });
    const restored = await chatOf(phone);
    await network.settle();
    await network.settle(phone.node.me.remove(ann.id));
    await network.settle(restored.app.withdraw('offer', 'bike'));
    expect([phone.node.pals.blocked(), restored.got]).toEqual([[PEST], ['are you there?']]);
    expect([atBob.offers(), bob.node.pals.mutuals()]).toEqual([{ desk: 'desk' }, [phone.id]]);
    expect(bob.problems.splice(0)).toMatchObject([{ name: 'stranded', value: 'unacknowledged', peer: ann.id }]);
  });
});
