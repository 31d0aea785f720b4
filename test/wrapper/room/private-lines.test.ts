import { expect, test } from '@jest/globals';
import { befriend } from '../../support/core-nodes.ts';
import { farFrom, Venue, type Guest } from './guests.ts';

const NOBODY = { id: 'ab'.repeat(32) };
const numbers = (count: number): string[] => Array.from({ length: count }, (_, at) => String(at));

async function pair(given?: Parameters<Venue['fill']>[1]): Promise<[Venue, Guest, Guest]> {
  const venue = new Venue();
  const [ann, bob] = await venue.fill(2, given);
  return [venue, ann!, bob!];
}

test('lines reach a member who is no neighbour, in order, and pass nobody else', async () => {
  const venue = new Venue();
  const guests = await venue.fill(9);
  const [ann, far] = [guests[0]!, farFrom(guests[0]!, guests)];
  let steps = 0;
  for (const { app } of guests) app.trace$.subscribe(() => (steps += 1));
  await Promise.all(numbers(200).map((text) => ann.whisper(far, text)));
  await venue.pass(1_000);
  expect(far.whispers).toEqual(numbers(200));
  expect(far.senders[0]).toMatchObject({ src: ann.id });
  expect([guests.flatMap(({ whispers }) => whispers).length, steps, ann.app.status.unconfirmed]).toEqual([200, 0, 0]);
  expect(ann.told('stranded')).toEqual([]);
});

test('a line every two seconds arrives at once, although each needs a new link', async () => {
  const venue = new Venue();
  const guests = await venue.fill(9);
  const [ann, far] = [guests[0]!, farFrom(guests[0]!, guests)];
  for (const text of numbers(8)) {
    await ann.whisper(far, text);
    await venue.pass(2_000);
    expect(far.whispers.at(-1)).toBe(text);
  }
});

test('a line waits for a member who is no neighbour, and whose reload outlasts the first dials', async () => {
  const venue = new Venue();
  const guests = await venue.fill(14);
  const [ann, far] = [guests[0]!, farFrom(guests[0]!, guests)];
  await far.close();
  await ann.whisper(far, 'waited');
  await venue.pass(9_000);
  const again = await venue.enter('again', { remains: far.node.remains });
  await venue.pass(2_000);
  expect(again.whispers).toEqual(['waited']);
});

test('one message reaches a member and a friend, each once', async () => {
  const venue = new Venue();
  const [ann, bob, cat, dan] = await venue.fill(4);
  await befriend(ann!.node, bob!.node);
  await ann!.whisper([bob!, cat!, cat!], 'both');
  await venue.pass(1_000);
  expect([bob, cat, dan].map((one) => one!.whispers)).toEqual([['both'], ['both'], []]);
});

test('a line to somebody who is not here fails at the call', async () => {
  const [, ann] = await pair();
  await expect(ann.whisper(NOBODY, 'lost')).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA', value: 'not-here' });
});

test('a handler can answer a newcomer whose line has outrun the list, and a wrong id is then reported', async () => {
  const venue = new Venue();
  const guests = await venue.fill(9);
  for (const guest of guests) guest.onLine = (_text, { by }) => guest.whisper({ id: by! }, 'welcome');
  const cat = await venue.enter('cat');
  await cat.app.publish('line', 'hello');
  await venue.pass(3_000);
  expect(cat.whispers).toEqual(Array(9).fill('welcome'));
  await guests[0]!.whisper(NOBODY, 'lost');
  await venue.pass(11_000);
  expect(guests.flatMap((guest) => guest.told('stranded'))).toEqual(['member-unreached']);
});

test.each([true, false])(
  'lines to a member who reloads arrive once and in order, with durable: %s',
  async (durable) => {
    const [venue, ann, bob] = await pair({ app: { durable } });
    await ann.whisper(bob, '0');
    await venue.pass(250);
    await bob.close();
    for (const text of ['1', '2']) await ann.whisper(bob, text);
    expect(ann.app.status.unconfirmed).toBe(2);
    const again = await venue.enter('bob', { remains: bob.node.remains, app: { durable } });
    await ann.whisper(bob, '3');
    await venue.pass(5_000);
    expect([bob.whispers, again.whispers, ann.told('stranded')]).toEqual([['0'], ['1', '2', '3'], []]);
  },
);

test('a line whose acknowledgement is lost is sent again, and handled once', async () => {
  const [venue, ann, bob] = await pair();
  bob.onWhisper = () => venue.network.memory.cut('m0', 'relay');
  await ann.whisper(bob, 'once');
  await venue.pass(0);
  expect(ann.app.status.unconfirmed).toBe(1);
  await venue.pass(15_000);
  expect([bob.whispers.join(), ann.app.status.unconfirmed, ann.told('stranded')]).toEqual(['once', 0, []]);
});

test('a line to a member who has just gone is reported', async () => {
  const [venue, ann, bob] = await pair();
  await bob.close();
  await ann.whisper(bob, 'too late');
  await venue.pass(31_000);
  expect(ann.events).toContainEqual(expect.objectContaining({ value: 'member-unreached', peer: bob.id, count: 1 }));
  expect(ann.app.status.unconfirmed).toBe(0);
});

test.each([
  ['goes on after a restart of its sender', 1_000, ['saved'], []],
  ['is reported at a start after ten minutes', 600_000, [], ['member-unreached']],
])('a line that has not left %s', async (_, awayMs, whispers, stranded) => {
  const [venue, ann, bob] = await pair();
  await bob.close();
  await ann.whisper(bob, 'saved');
  await ann.close();
  expect(ann.told('stranded')).toEqual(['closed']);
  await venue.pass(awayMs, 10_000);
  const bobAgain = await venue.enter('bob', { remains: bob.node.remains });
  const annAgain = await venue.enter('ann', { remains: ann.node.remains });
  await venue.pass(3_000);
  expect([bobAgain.whispers, annAgain.told('stranded')]).toEqual([whispers, stranded]);
});

test.each([
  ['arrive after two minutes', 120_000, ['at its start', 'during it'], []],
  ['are reported after ten', 610_000, [], ['member-unreached']],
])('lines that wait through an outage of the relay %s', async (_, outageMs, whispers, stranded) => {
  const [venue, ann, bob] = await pair();
  const restart = await venue.stopRelay();
  await ann.whisper(bob, 'at its start');
  await venue.pass(20_000, 1_000);
  await ann.whisper(bob, 'during it');
  await venue.pass(outageMs - 20_000, 2_000);
  await restart();
  await venue.pass(45_000, 1_000);
  expect([bob.whispers, ann.told('stranded'), ann.app.status.unconfirmed]).toEqual([whispers, stranded, 0]);
});

test('a close waits for a line that is on its way', async () => {
  const venue = new Venue();
  const guests = await venue.fill(9);
  const [ann, far] = [guests[0]!, farFrom(guests[0]!, guests)];
  void ann.whisper(far, 'bye');
  await ann.close();
  expect([far.whispers, ann.told('stranded')]).toEqual([['bye'], []]);
});

test('a line that `accept` turns down is reported at both ends, and the next one arrives', async () => {
  const accept = ({ data }: { data: unknown }): boolean => (data as { text?: string }).text !== 'spam';
  const [venue, ann, bob] = await pair({ app: { accept } });
  await Promise.all(['spam', 'ham'].map((text) => ann.whisper(bob, text)));
  await venue.pass(250);
  expect([bob.whispers, ann.told('stranded'), bob.told('not-accepted').length]).toEqual([
    ['ham'],
    ['member-refused'],
    1,
  ]);
});

test('a blocked member reaches nobody, and cannot be written to', async () => {
  const [venue, ann, bob] = await pair();
  await bob.node.pals.block(ann.id);
  await ann.whisper(bob, 'blocked');
  await expect(bob.whisper(ann, 'blocked')).rejects.toMatchObject({ value: 'blocked' });
  await venue.pass(31_000);
  expect([bob.whispers, ann.told('stranded')]).toEqual([[], ['member-unreached']]);
});

test('members in a private network, without a relay, reach each other', async () => {
  const venue = new Venue();
  const first = await venue.enter('m0', { node: { listen: 'memory://m0', bootstrap: [] } });
  const guests = [first];
  for (let number = 1; number < 9; number += 1) {
    const node = { listen: `memory://m${number}`, bootstrap: first.node.addresses };
    guests.push(await venue.enter(`m${number}`, { node }));
  }
  await venue.pass(3_000);
  await guests[8]!.whisper(guests.slice(0, 8), 'all');
  await venue.pass(1_000);
  expect(guests.map(({ whispers }) => whispers.length).join('')).toBe('111111110');
});
