/** What the bar says of the items and texts that a change has removed or overwritten. */
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../src/base/ids.ts';
import type { GoneValue, PastChange } from '../../src/index.ts';
import { goneIn } from '../../src/integrations/share/bar/change-rows.ts';
import { hasShrunk, largeRemoval, usersThings } from '../../src/integrations/share/page/gone-things.ts';

const [MUM, DAD] = ['mum', 'dad'] as [PeerId, PeerId];

function gone(text: string, writer: PeerId, fields: Partial<GoneValue> = {}): GoneValue {
  return { address: text, action: 'removed', text, writers: [writer], count: 1, ...fields };
}

function change(by: PeerId, values: readonly GoneValue[], fields: Partial<PastChange> = {}): PastChange {
  return { id: 'id', by, at: 0, added: 0, removed: 0, changed: 0, gone: values, ...fields };
}

test("the user's things are those that the user wrote and another took away, each item once", () => {
  const item = { id: 'bank', address: 'bank', action: 'edited' } as const;
  const changes = [
    change(MUM, [gone('Paint', MUM), gone('Fix the tap', DAD)]),
    change(DAD, [gone('Nails', DAD)]),
    change(MUM, [gone('Call the bank', DAD), gone('by noon', DAD)], { item }),
  ];
  expect(usersThings(changes, DAD)).toEqual(['Call the bank', 'Fix the tap']);
});

const five = [...'abcde'].map((text) => gone(text, MUM));
test.each<[what: string, changes: PastChange[], count: number | undefined]>([
  ['five items', [change(MUM, five), change(MUM, [], { added: 1 })], 5],
  ['four items', [change(MUM, five.slice(1))], undefined],
  ['a column with five cards', [change(MUM, [gone('To do', MUM, { count: 6 })])], 6],
  ['five overwritten texts', [change(MUM, Array(5).fill(gone('open', MUM, { action: 'overwritten' })))], undefined],
  ["the user's own removal", [change(DAD, five)], undefined],
  ['items that are back', [change(MUM, five), change(MUM, [], { added: 5 })], undefined],
])('the large removal is found or not in %s', (_, changes, count) => {
  expect(largeRemoval(changes, DAD)?.count).toBe(count);
});

test('a row that has overwritten a text twice names the first text and the last', () => {
  const overwrite = (text: string, replacement: string, writer: PeerId): PastChange =>
    change(MUM, [gone(text, writer, { address: 'title', action: 'overwritten', replacement })]);
  expect(goneIn([overwrite('Book', 'Book dentist', MUM), overwrite('Call the bank', 'Book', DAD)])).toEqual([
    gone('Call the bank', DAD, { address: 'title', action: 'overwritten', replacement: 'Book dentist' }),
  ]);
});

test('a store with a cycle is compared, too', () => {
  const card: Record<string, unknown> = { title: 'Tea' };
  card['self'] = card;
  expect(hasShrunk([card], [], [])).toBe(true);
});

const tea = { title: 'Tea', note: 'gre', cups: 1 };
const rice = { cups: 2 };
test.each<[what: string, cards: unknown, isWorthReading: boolean]>([
  ['an addition', [tea, rice, { title: 'Milk' }], false],
  ['a move', [rice, tea], false],
  ['a new number', [{ ...tea, cups: 2 }, rice], false],
  ['typing', [{ ...tea, note: 'gree' }, rice], false],
  ['a new title', [{ ...tea, title: 'Milk' }, rice], true],
  ['an item in place of another', [{ title: 'Milk' }, rice], true],
  ['the removal of an item without a text', [tea], true],
])('after %s, the log is read or not', (_, cards, isWorthReading) => {
  expect(hasShrunk({ cards: [tea, rice] }, { cards }, [['cards', '*', 'note']])).toBe(isWorthReading);
});
