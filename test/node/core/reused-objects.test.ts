/** An agent gives pokes and facts from one object, which its next event changes before the commit. */
import { expect, test } from '@jest/globals';
import { fact, poke, save, watch, type Agent, type PeerId } from '../../../src/gossip.ts';
import { circleOf, type Person } from './circle.ts';

test.each([
  ['a plain object', () => ({ cards: '' })],
  ['an object in a list', () => [{ cards: '' }]],
])('each node gets the data of its own event, and a local watcher the very object, for %s', async (_, make) => {
  const { circle, ann, bob, cat } = await circleOf('ann-bob ann-cat');
  const data = make();
  const got = new Map<Person, unknown[]>();
  const dealer: Agent = {
    open: { paths: ['/table'] },
    onWatch: () => undefined,
    onPoke: ({ mark: cards, data: player }) => {
      [data].flat()[0]!.cards = cards;
      return [
        save(cards, true),
        poke('/deal', player as PeerId, 'player', 'hand', data),
        fact(['/table'], 'last', data),
      ];
    },
  };
  const app = await circle.until(ann.node.run('dealer', dealer));
  for (const person of [bob, cat]) {
    const note = (given: unknown): undefined => void got.set(person, [...(got.get(person) ?? []), [given].flat()[0]]);
    const player: Agent = {
      open: { pokes: ['hand'] },
      onInit: () => (person === bob ? watch('/table', ann.id, 'dealer', '/table') : undefined),
      onPoke: (command) => note(command.data),
      onAgent: (_wire, sign) => (sign.type === 'fact' ? note(sign.data) : undefined),
    };
    await circle.until(person.node.run('player', player));
  }
  const local: unknown[] = [];
  app.watch('/table').subscribe((one) => local.push(one.data));
  await circle.pass(2_000);
  await circle.until(Promise.all([app.poke('aces', bob.id), app.poke('kings', cat.id)]));
  await circle.pass(2_000);
  expect(got.get(bob)).toEqual([{ cards: 'aces' }, { cards: 'aces' }, { cards: 'kings' }]);
  expect(got.get(cat)).toEqual([{ cards: 'kings' }]);
  expect(local.map((one) => one === data)).toEqual([true, true]);
});
