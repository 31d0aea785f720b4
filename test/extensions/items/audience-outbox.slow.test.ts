/** Audiences among people who are never online together. */
import { describe, expect, test } from '@jest/globals';
import { next } from '../../support/nodes.ts';
import { addressed, Circles, FAMILY, offer } from './circles.ts';
import { marks, type Lender } from './lenders.ts';

async function annAlone(given: object, quotaBytes?: number) {
  const town = new Circles();
  await town.startRelay(quotaBytes);
  const all = await town.household({ marks: given });
  await town.stop(all.mum, all.bob, all.cat);
  await town.settle();
  return all;
}

async function byConfig(ann: Lender): Promise<void> {
  await ann.app.configure({ tell: { label: 'family' } });
  await ann.post('ring');
  await ann.app.configure({ tell: 'mutuals' });
}

describe.each([
  ['with', addressed, (ann: Lender) => offer(ann, 'ring', FAMILY)],
  ['without', marks, byConfig],
])('%s `audience`', (_, given, postRing) => {
  test('removing a label takes back what that friend has not read', async () => {
    const { town, mum, ann, bob } = await annAlone(given);
    const heard: unknown[] = [];
    bob.setup = { ...bob.setup, accept: ({ data }) => heard.push(data) > 0 };
    await postRing(ann);
    for (const change of ['meet', 'part'] as const) {
      await town.until(ann.node.pals[change](bob.node.id, ['family']));
      await town.settle();
    }
    await town.stop(ann);
    expect([await town.visits(bob, mum), heard]).toEqual([['', 'ring'], []]);
  });

  test('an edit that the outbox never took is offered at the next start', async () => {
    const { town, mum, ann, bob } = await annAlone(given);
    await postRing(ann);
    await town.settle();
    await town.stopRelay();
    await offer(ann, 'ring', FAMILY, 'edited');
    await town.stop(ann);
    await town.startRelay();
    expect(await town.visits(ann, mum, bob)).toEqual(['edited', 'edited', '']);
  });

  test('a lower `hops` narrows an item that waits at the relay', async () => {
    const { town, ann, bob, cat } = await annAlone(given);
    await ann.post('tent');
    await town.settle();
    await ann.app.configure({ hops: 1 });
    await town.settle();
    await town.stop(ann);
    expect(await town.visits(bob, cat)).toEqual(['tent', '']);
  });
});

test('an offer for a new label goes to the relay even while a link is up, which may break', async () => {
  const { town, ann, bob } = await annAlone(addressed);
  await offer(ann, 'ring', FAMILY);
  await town.start(bob);
  await town.settle();
  town.network.memory.stall('Bob');
  await town.until(ann.node.pals.meet(bob.node.id, ['family']));
  await town.settle();
  await town.stop(ann, bob);
  town.network.memory.unstall('Bob');
  expect(await town.visits(bob)).toEqual(['ring']);
});

test('an item that a full relay refuses stays unconfirmed, and arrives once there is room', async () => {
  const { town, mum, ann } = await annAlone(addressed, 65_536);
  const published = next(ann.app.published$);
  await offer(ann, 'a', FAMILY, 'x'.repeat(65_000));
  const { id } = await published;
  const state = () => [
    ann.app.status.unconfirmed,
    ann.app.explain(id)?.peers.find(({ peer }) => peer === mum.node.id)?.reason,
  ];
  await town.settle();
  expect(state()).toEqual([1, 'keeper-full']);
  await town.stopRelay();
  await town.startRelay();
  await town.update(ann, {});
  expect(state()).toEqual([0, 'at-keeper']);
  await town.stop(ann);
  expect((await town.visits(mum))[0]?.length).toBe(65_000);
});
