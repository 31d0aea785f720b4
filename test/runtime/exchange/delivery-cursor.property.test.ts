/** The cursor of a real exchange, with the wrapper's order of authors, under arrivals in any order and at any time. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { DeliveryOrder } from '../../../src/base/delivery-order.ts';
import { GAP_WAIT_MS, MAX_READ_AHEAD } from '../../../src/runtime/exchange/delivery-cursor.ts';
import { AuthorOrder, type AuthorPlace } from '../../../src/wrapper/room/author-order.ts';
import { bodyOf, idOf, TestPeer } from './support/pair.ts';

const BIRTH = { atMs: 0, isComplete: true };

function placeOf(text: string): AuthorPlace {
  return { author: text.charAt(0), count: Number(text.slice(1)), salt: '', pauseMs: 0, isSigned: true };
}

class Reader extends TestPeer {
  readonly authors = new AuthorOrder([]);
  readonly outcomes = new Map<string, { readonly atMs: number; readonly isDelivered: boolean }[]>();
  readonly order: DeliveryOrder<{ readonly text: string }> = {
    placeOf: ({ text }) => placeOf(text),
    waits: (place) => this.authors.leavesGap(place as AuthorPlace, BIRTH, -1),
    isPast: () => false,
  };
  #dueMs = Infinity;

  arrive(text: string): void {
    this.exchange.publish(idOf(text), bodyOf(text), 1, 'somebody', false, this.nowMs);
  }

  /** Takes only the turns that the exchange asks for. */
  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    for (this.#dueMs = this.nowMs; this.#dueMs <= endMs; this.#dueMs = this.nowMs + this.turn())
      this.nowMs = this.#dueMs;
    this.nowMs = endMs;
  }

  override deliver({ text }: { readonly text: string }): boolean {
    const isDelivered = !this.authors.isSuperseded(placeOf(text), BIRTH, this.nowMs);
    if (isDelivered) this.authors.advance(placeOf(text), BIRTH);
    if (isDelivered) this.heard.push(text);
    this.outcomes.set(text, [...(this.outcomes.get(text) ?? []), { atMs: this.nowMs, isDelivered }]);
    return true;
  }
}

const TEXTS = ['a', 'b', 'c'].flatMap((author) => [1, 2, 3, 4, 5, 6].map((count) => `${author}${count}`));
const arrivals = fc
  .shuffledSubarray(TEXTS)
  .chain((texts) =>
    fc.tuple(...texts.map((text) => fc.tuple(fc.constant(text), fc.constantFrom(0, 1, 700, 1_999, 2_500)))),
  );

test('each event is handled once, within two seconds and in order, and is superseded only after a full wait', async () => {
  await fc.assert(
    fc.property(arrivals, (steps) => {
      const reader = new Reader('cat');
      const arrivedMs = new Map<string, number>();
      for (const [text, pauseMs] of steps) {
        arrivedMs.set(text, reader.nowMs);
        reader.arrive(text);
        reader.pass(pauseMs);
        const unhandled = steps.findIndex(([one]) => !reader.outcomes.has(one));
        expect(reader.exchange.handed).toBe(unhandled < 0 ? steps.length : unhandled);
      }
      reader.pass(GAP_WAIT_MS);
      for (const [text, atMs] of arrivedMs) {
        const [outcome, ...more] = reader.outcomes.get(text) ?? [];
        const isOverdue = ([other, otherMs]: [string, number]): boolean =>
          other[0] === text[0] && other > text && otherMs + GAP_WAIT_MS <= atMs;
        expect([more, outcome!.atMs - atMs <= GAP_WAIT_MS]).toEqual([[], true]);
        expect(outcome!.isDelivered).toBe(![...arrivedMs].some(isOverdue));
      }
      for (const author of 'abc') {
        const heard = reader.heard.filter((text) => text.startsWith(author));
        expect(heard).toEqual(heard.toSorted());
      }
    }),
    { numRuns: 300 },
  );
});

test('a wait ends once the log is far ahead of it', () => {
  const reader = new Reader('cat', { maxRumors: 4_096 });
  reader.arrive('a2');
  for (let count = 1; count < MAX_READ_AHEAD; count += 1) reader.arrive(`b${count}`);
  reader.pass(0);
  expect([reader.heard.length, reader.exchange.handed]).toEqual([MAX_READ_AHEAD - 1, 0]);
  reader.arrive('c1');
  reader.pass(0);
  expect([reader.heard.slice(-2), reader.exchange.handed]).toEqual([['a2', 'c1'], MAX_READ_AHEAD + 1]);
});
