import { expect, jest, test } from '@jest/globals';
import { History } from '../../../../src/extensions/groups/history/history.ts';
import type { Entry } from '../../../../src/extensions/groups/messages/message-log.ts';
import type { KnownPerson } from '../../../../src/extensions/groups/core/group-update-types.ts';
import { idOf } from '../support/members.ts';

const [ann, bob] = [idOf(1), idOf(2)];
const people = [ann, bob].map((id): KnownPerson => {
  return { id, name: id === ann ? 'Ann' : 'Bob', isIn: true, devices: [id], inside: [id] };
});

function entry(author: typeof ann, number: number, at: number, seenAt?: number): Entry {
  const signed = new Uint8Array(0);
  return Object.assign(
    { author, number, at, order: at, data: `${at}`, link: '', signed },
    seenAt !== undefined && { seenAt },
  );
}

function historyOf(...batches: readonly (readonly Entry[])[]): History<string> {
  const history = new History<string>(ann, 'Ann', () => undefined);
  history.reread({ people });
  for (const entries of batches) history.add(entries, true);
  return history;
}

const textsOf = ({ messages }: History<string>): string[] => messages.map(({ data }) => data);

test('messages are in the order of their signed times, however they arrive and whenever', () => {
  const entries = [entry(bob, 1, 10), entry(ann, 1, 500, 20), entry(bob, 2, 501, 30), entry(ann, 2, 502, 25)];
  const expected = ['10', '500', '501', '502'];
  expect(textsOf(historyOf(entries))).toEqual(expected);
  expect(textsOf(historyOf(...entries.toReversed().map((one) => [one])))).toEqual(expected);
  const [first, second, third, fourth] = entries as [Entry, Entry, Entry, Entry];
  expect(textsOf(historyOf([second, fourth], [third, first]))).toEqual(expected);
});

test('a message shows the earlier of its signed time and its arrival', () => {
  const { messages } = historyOf([entry(ann, 1, 100, 150), entry(ann, 2, 900, 160), entry(ann, 3, 901)]);
  expect(messages.map(({ at }) => at)).toEqual([100, 160, 901]);
});

test('in newer groups a count is the order, of equal ones the time decides, and it is shown', () => {
  const said = (author: typeof ann, number: number, order: number, at: number): Entry =>
    Object.assign(entry(author, number, at), { order });
  const entries = [said(ann, 1, 1, 5_000), said(bob, 1, 2, 4_000), said(ann, 2, 2, 4_500), said(ann, 3, 3, 100)];
  const expected = ['5000', '4000', '4500', '100'];
  const latest = historyOf();
  latest.restore(entries, false);
  latest.showOlder(2);
  expect(textsOf(latest)).toEqual(expected.slice(-2));
  expect(historyOf(entries.toReversed()).messages.map(({ at }) => `${at}`)).toEqual(expected);
});

test('dropped messages are gone, also while nobody looks, and can come back', () => {
  const entries = Array.from({ length: 100 }, (_, i) => entry(bob, i + 1, i));
  const history = historyOf(entries);
  history.drop(entries.slice(0, 20));
  history.drop(entries.slice(20, 95));
  history.add([entries[0]!, entry(ann, 1, 200)], true);
  expect(textsOf(history)).toEqual(['0', '95', '96', '97', '98', '99', '200']);
  expect(history.messages).toBe(history.messages);
});

test('in a full group, a new message does not go through all the others', () => {
  const size = 10_000;
  const history = historyOf(Array.from({ length: size }, (_, i) => entry(bob, i + 1, i)));
  const filter = jest.spyOn(Array.prototype, 'filter');
  for (let i = 0; i < 1_000; i += 1) {
    history.drop([entry(bob, i + 1, i)]);
    history.add([entry(bob, size + i + 1, size + i)], true);
  }
  const visited = filter.mock.contexts.reduce<number>((sum, list) => sum + (list as readonly unknown[]).length, 0);
  filter.mockRestore();
  expect(visited).toBeLessThan(size);
  expect(textsOf(history)).toHaveLength(size);
});

test('a message from before a clock was set right comes before the next one of its author', () => {
  const [note, question, answer] = [entry(ann, 1, 9_000, 9_000), entry(ann, 2, 20, 20), entry(bob, 1, 21, 21)];
  const expected = ['9000', '20', '21'];
  expect(textsOf(historyOf([note], [question], [answer]))).toEqual(expected);
  expect(textsOf(historyOf([answer, question], [note]))).toEqual(expected);
  expect(historyOf([note, question]).messages.map(({ at }) => at)).toEqual([20, 20]);
});

test('a long history begins with the latest messages, and whoever scrolls up gets the others in order', () => {
  const size = 500;
  const authors = [ann, bob];
  // Bob's clock was set back once.
  const entries = Array.from({ length: size }, (_, i) =>
    entry(authors[i % 2]!, Math.floor(i / 2) + 1, i === 101 ? 9_000 : i),
  );
  const [whole, latest] = [historyOf(entries), historyOf()];
  latest.restore(entries, false);
  expect([latest.messages, latest.hasMessages, latest.hasOlder]).toEqual([[], true, true]);
  latest.showOlder(20);
  expect(textsOf(latest)).toEqual(textsOf(whole).slice(-20));
  for (let shown = 120; latest.hasOlder; shown += 100) {
    latest.showOlder(100);
    expect(textsOf(latest)).toEqual(textsOf(whole).slice(-shown));
  }
  expect(textsOf(latest)).toHaveLength(size);
});

test('only the messages that show are read from the disk', () => {
  const read = new Set<number>();
  const entries = Array.from({ length: 1_000 }, (_, i) => {
    const get = (): number => {
      read.add(i);
      return i;
    };
    return Object.defineProperty({ ...entry(ann, i + 1, i) }, 'order', { get });
  });
  const history = historyOf();
  history.restore(entries, false);
  history.showOlder(10);
  history.drop(entries.slice(0, 500));
  history.add([entry(ann, 1_001, 1_001)], true);
  expect([history.messages.length, read.size]).toEqual([11, 10]);
  history.showOlder(Infinity);
  expect(history.messages).toHaveLength(501);
});

test('a message that came late shows when all those around it are gone', () => {
  const history = historyOf();
  const entries = Array.from({ length: 30 }, (_, i) => entry(ann, i + 1, 10 * i));
  history.restore(entries, false);
  history.showOlder(10);
  history.add([entry(bob, 1, 105)], true);
  history.drop(entries.slice(0, 20));
  expect([history.hasOlder, ...textsOf(history).slice(0, 2)]).toEqual([false, '105', '200']);
});

test('a message that comes late is news at once, and stands in its position once somebody scrolls there', () => {
  const history = historyOf();
  const entries = Array.from({ length: 30 }, (_, i) => entry(ann, i + 1, 10 * i));
  history.restore(entries, false);
  history.showOlder(10);
  expect(history.add([entry(bob, 1, 105)], true).map(({ data }) => data)).toEqual(['105']);
  expect(textsOf(history)[0]).toBe('200');
  history.reread({ people });
  history.showOlder(10);
  expect(textsOf(history).slice(0, 3)).toEqual(['100', '105', '110']);
  // As after a failure of the disk.
  expect(history.restore([...entries, entry(bob, 1, 105)], true)).toEqual([]);
  history.showOlder(Infinity);
  expect(textsOf(history)).toHaveLength(31);
});
