/** Collections that are long enough for images. */
import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../../src/base/random.ts';
import { copyOf } from '../../../../src/extensions/replicas/layer/values.ts';
import { IMAGE_ITEMS, isSame } from '../../../../src/extensions/replicas/state/comparison.ts';
import { applyChange, defaultsFor } from '../../../../src/extensions/replicas/state/changes.ts';
import { Tree } from '../../../../src/extensions/replicas/state/tree.ts';
import { merged, StoreDevice, type Loose } from './store-device.ts';

const cardOf = (n: number) => ({ id: `card-number-${n}`, title: '', more: { tags: [] } });
const CARDS = Array.from({ length: 4 * IMAGE_ITEMS }, (_, n) => cardOf(n));
const SHAPES = { list: CARDS, record: Object.fromEntries(CARDS.map((card) => [card.id, card])) };

test.each(Object.entries(SHAPES))('the comparison of an unchanged %s reads no node of a field', (_, shape) => {
  const [tree, value] = [new Tree(), copyOf(shape)];
  applyChange(tree, undefined, defaultsFor(tree, value).text);
  const compare = (): boolean => (tree.nextMoment(), isSame(tree.root!, value));
  expect([compare(), compare()]).toEqual([true, true]);
  for (const card of tree.root!.kids!) card.kids = [];
  expect(compare()).toBe(true);
});

test.each(Object.entries(SHAPES))('changes in place in a long %s are found beside those of a friend', (_, shape) => {
  const random = seededRandom(1);
  const [ann, bob] = [new StoreDevice('ann', { cards: shape }), new StoreDevice('bob', { cards: shape })];
  const expected: Loose = copyOf({ cards: shape });
  for (let turn = 0; turn < 300; turn += 1) {
    const keys = Object.keys(expected.cards);
    const [key, other] = [keys[random.below(keys.length)]!, keys[random.below(keys.length)]!];
    const changes: ((cards: Loose) => unknown)[] = [
      (cards) => (cards[key].title = `title ${turn}`),
      (cards) => cards[key].more.tags.push(`tag ${turn}`),
      (cards) => (cards[key].note = turn % 9 === 0 ? new Date(turn) : turn),
      (cards) => cards[key].note instanceof Date && cards[key].note.setTime(turn),
      (cards) => delete cards[key].note,
      (cards) => (cards[key] = { ...cards[key], title: `copy ${turn}` }),
      (cards) => (Array.isArray(cards) ? cards.splice(+key, 1) : delete cards[key]),
      (cards) => (Array.isArray(cards) ? cards.splice(+key, 0, cardOf(-turn - 1)) : (cards[`n${turn}`] = cardOf(turn))),
      (cards) => Array.isArray(cards) && cards.splice(+other, 0, ...cards.splice(+key, 1)),
    ];
    const change = changes[random.below(changes.length)]!;
    change(expected.cards);
    (random.below(2) === 0 ? ann : bob).edit(({ cards }) => change(cards));
    expect(JSON.stringify(merged(ann, bob))).toBe(JSON.stringify(expected));
  }
});
