import { expect, test } from '@jest/globals';
import { poke, type HearsayNode } from '../../src/gossip.ts';
import { befriend, TestNetwork } from '../support/core-nodes.ts';

const namesAt = ({ pals }: HearsayNode) => pals.people().map(({ name }) => name);

/** Pokes the pals agent of another node. The answer follows all that this node has sent there before. */
async function pokePals(from: HearsayNode, to: HearsayNode, data: unknown = null): Promise<string | undefined> {
  let answered!: (refused: string | undefined) => void;
  const answer = new Promise<string | undefined>((resolve) => (answered = resolve));
  const app = await from.run('probe', {
    onPoke: () => poke('/probe', to.id, 'pals', 'pals-name', data),
    onAgent: (_wire, sign) => void (sign.type === 'poke-ack' && answered(sign.refused)),
  });
  await app.poke('go');
  return answer.finally(() => app.close());
}

async function friends() {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann', { name: 'Ann' }), await network.node('bob', { name: 'Bob' })];
  await befriend(ann, bob);
  return { network, ann, bob };
}

test('friends learn each other’s names without a group, follow a rename, and remember it', async () => {
  const { network, ann, bob } = await friends();
  expect([namesAt(ann), namesAt(bob)]).toEqual([['Bob'], ['Ann']]);
  await ann.rename('Anna');
  await pokePals(ann, bob);
  await Promise.all([ann.close(), bob.close()]);
  expect(namesAt(await network.node('bob', {}, bob.remains))).toEqual(['Anna']);
});

test.each([
  ['block', 'unblock'],
  ['part', 'meet'],
] as const)('after `%s`, a peer gets a new name only with `%s`', async (bar, admit) => {
  const { ann, bob } = await friends();
  await ann.pals[bar](bob.id);
  await ann.rename('Anna');
  expect(await pokePals(ann, bob)).toBe('bad-form');
  expect(namesAt(bob)).toEqual(['Ann']);
  await ann.pals[admit](bob.id);
  await pokePals(ann, bob);
  expect(namesAt(bob)).toEqual(['Anna']);
});

test('a name that people cannot have is refused', async () => {
  const { ann, bob } = await friends();
  for (const name of ['', ' ', 'a\nb', '\u202eAnn', 'x'.repeat(65), 7])
    expect(await pokePals(ann, bob, { name })).toBe('bad-form');
  expect(namesAt(bob)).toEqual(['Ann']);
});

test('a node forgets the name of a peer that it drops, and takes no other from it', async () => {
  const { ann, bob } = await friends();
  await bob.pals.part(ann.id);
  expect(await pokePals(ann, bob, { name: 'Anna' })).toBe('forbidden');
  await ann.close();
  await bob.pals.meet(ann.id);
  expect(namesAt(bob)).toEqual([undefined]);
});
