import { describe, expect, test } from '@jest/globals';
import { chatOf } from './apps.ts';
import { BOTH_ROLES, MixedNetwork } from './mixed-network.ts';

describe.each(BOTH_ROLES)('Ann on %s, with friends on the other', (_, one, other) => {
  async function friends() {
    const network = new MixedNetwork();
    const ann = await network.device(one, 'Ann');
    const bob = await network.device(other, 'Bob');
    const cat = await network.device(other, 'Cat');
    await network.befriend(ann, bob);
    await network.befriend(cat, ann);
    return { network, ann, bob, cat };
  }

  test('they are mutual friends by name, and messages go both ways with their signatures', async () => {
    const { network, ann, bob } = await friends();
    const [atAnn, atBob] = [await chatOf(ann), await chatOf(bob)];
    const long = 'long'.padEnd(60_000, '.');
    await network.settle(atAnn.say('hello', long), atAnn.app.publish('signed', 'mine'), atBob.say('hi'));
    expect([atAnn.got, atBob.got]).toEqual([['hi'], ['hello', long, `mine by ${ann.id}`]]);
    expect(bob.node.pals.people()).toMatchObject([{ name: 'Ann', isMutual: true }]);
    // The previous release has no `connection`.
    expect({ connection: 'online', ...(atAnn.app.status as object) }).toEqual({
      connection: 'online',
      online: [{ id: bob.id, name: 'Bob' }],
      unconfirmed: 0,
    });
  });

  test('a friend who was away gets her backlog once and in order, also after her restart', async () => {
    const { network, ann, bob } = await friends();
    const [atAnn, before] = [await chatOf(ann), await chatOf(bob)];
    await network.settle(atAnn.say('seen'));
    await bob.stop();
    const lines = Array.from({ length: 300 }, (_, n) => `line ${n}`);
    await network.settle(atAnn.say(...lines));
    await ann.stop();
    expect(ann.problems.splice(0)).toMatchObject([{ name: 'stranded', value: 'closed', count: 300 }]);
    const [again, after] = [await chatOf(await ann.start()), await chatOf(await bob.start())];
    await network.settle();
    expect([before.got, after.got, again.app.status.unconfirmed]).toEqual([['seen'], lines, 0]);
  });

  test('she forwards a message as far as its hops allow', async () => {
    const { network, ann, bob, cat } = await friends();
    const [atAnn, atBob, atCat] = [await chatOf(ann), await chatOf(bob, { hops: 2 }), await chatOf(cat)];
    await network.settle(atBob.app.publish('line', 'near', 1), atBob.app.publish('signed', 'far'));
    expect([atAnn.got, atCat.got]).toEqual([['near', `far by ${bob.id}`], [`far by ${bob.id}`]]);
  });

  test('she is the proxy of a message that hides its author', async () => {
    const { network, ann, bob, cat } = await friends();
    const hiding = { hops: 2, pass: 'stem' } as const;
    const [atAnn, atBob, atCat] = [await chatOf(ann, { hops: 2 }), await chatOf(bob, hiding), await chatOf(cat)];
    await network.settle();
    await network.settle(atBob.say('guess who'));
    expect([atAnn.got, atCat.got, atBob.app.status.unconfirmed]).toEqual([['guess who'], ['guess who'], 0]);
  });

  test('her addressed message reaches its reader alone, in the order of her log', async () => {
    const { network, ann, bob, cat } = await friends();
    const [atAnn, atBob, atCat] = [await chatOf(ann), await chatOf(bob), await chatOf(cat)];
    await network.settle(
      atAnn.say('first'),
      atAnn.app.publish('note', { text: 'secret', to: bob.id }),
      atAnn.say('last'),
    );
    expect([atBob.got, atCat.got]).toEqual([
      ['first', 'secret', 'last'],
      ['first', 'last'],
    ]);
  });

  test('she forwards items, edits, replies in both directions, and withdrawals', async () => {
    const { network, ann, bob, cat } = await friends();
    const [, atBob, atCat] = [await chatOf(ann), await chatOf(bob, { hops: 2 }), await chatOf(cat)];
    await network.settle(atBob.offer('tent'), atBob.offer('drill'));
    await network.settle(atBob.offer('tent', 'a red tent'), atBob.app.withdraw('offer', 'drill'));
    await network.settle(atCat.app.reply(atCat.addressOf('tent'), 'answer', 'Mine?'));
    await network.settle(atBob.app.reply(atBob.app.replies()[0]!.address, 'answer', 'Yes'));
    expect([atCat.offers(), atCat.replies()]).toEqual([{ tent: 'a red tent' }, ['Mine?', 'Yes']]);
  });

  test('her label in `tell`, her block and her parting each keep a friend out', async () => {
    const { network, ann, bob, cat } = await friends();
    await network.settle(ann.node.pals.meet(bob.id, ['family']));
    const [atAnn, atBob, atCat] = [
      await chatOf(ann, { tell: { label: 'family' } }),
      await chatOf(bob),
      await chatOf(cat),
    ];
    await network.settle(atAnn.say('for the family'));
    await network.settle(atAnn.app.configure({ tell: 'mutuals' }));
    await network.settle(atAnn.say('for all'));
    await network.settle(ann.node.pals.block(bob.id));
    await network.settle(atAnn.say('not for Bob'));
    await network.settle(ann.node.pals.part(cat.id));
    expect([atBob.got, atCat.got]).toEqual([
      ['for the family', 'for all'],
      ['for all', 'not for Bob'],
    ]);
    expect(cat.node.pals.mutuals()).toEqual([]);
  });
});
