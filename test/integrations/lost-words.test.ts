import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { lostTexts } from '../../src/integrations/share/page/lost-texts.ts';
import { LostWords } from '../../src/integrations/share/page/lost-words.ts';
import { merged, StoreDevice, type Options } from '../extensions/replicas/state/store-device.ts';

const EMPTY = { cards: [] };

function pair(options: Options = {}) {
  const cards = ['Trip', 'Door bell', '???'].map((title, id) => ({ id: `c${id}`, title, note: '', isDone: false }));
  const dad = new StoreDevice('dad', EMPTY, options).edit((s) => (s.cards = cards));
  const mum = new StoreDevice('mum', EMPTY, options).take(dad.disk.log);
  const refusals = () => mum.events.filter(({ name }) => name === 'call-rejected');
  return { dad, mum, lost: () => lostTexts(refusals(), mum.value) };
}

test.each([{ text: ['cards.*.note'] }, {}])('a note typed into a removed card comes back whole, with %j', (options) => {
  const { dad, mum, lost } = pair(options);
  dad.edit((s) => (s.cards = [{ ...s.cards[1], title: 'Bell' }]));
  for (const key of 'Door 9981') mum.edit((s) => (s.cards[0].note += key));
  merged(dad, mum);
  expect(lost()).toEqual(['Door 9981', 'Trip']);
});

test('a form whose first field is no text comes back, too', () => {
  const { dad, mum, lost } = pair();
  dad.edit((s) => s.cards.shift());
  mum.edit((s) => Object.assign(s.cards[0], { isDone: true, where: 'Shed' }));
  merged(dad, mum);
  expect(lost()).toContain('Shed');
});

test('a card that the schemas refuse comes back without its id', () => {
  const { mum, lost } = pair({ schemas: { 'cards.*.title': z.string().max(9) } });
  mum.edit((s) => s.cards.push({ id: 'new', title: 'Much too long', note: 'Call me' }));
  expect(lost()).toEqual(['Much too long', 'Call me']);
});

test('earlier data that gave way come back without the starter data around them', () => {
  const event = { name: 'call-rejected', reason: 'superseded', value: 'Mine', previous: ['Mine', 'Welcome'] } as const;
  expect(lostTexts([event], ['Theirs'])).toEqual(['Mine']);
});

test('data with a cycle give their text once', () => {
  const previous: unknown[] = ['Loop'];
  previous.push(previous, previous);
  expect(lostTexts([{ name: 'call-rejected', reason: 'invalid', previous }], [])).toEqual(['Loop']);
});

test('the newest texts stay, within the bounds, until they are dismissed', async () => {
  const words = new LostWords('bounds', () => ({}));
  const refuse = async (previous: string) => words.notice({ name: 'call-rejected', reason: 'not-saved', previous });
  for (let n = 1; n <= 101; n += 1) await refuse(`Text ${n}`);
  expect([words.texts.length, words.texts[0]]).toEqual([100, 'Text 101']);
  await refuse('x'.repeat(300_000));
  expect(words.texts.map((text) => [text.length, text.at(-1)])).toEqual([[200_001, '…']]);
  words.dismiss();
  expect(words.texts).toEqual([]);
});
