/** The app is told of what an operator holds at a close or a crash, and of nothing that it has dropped on purpose. */
import { describe, expect, test } from '@jest/globals';
import * as rx from 'rxjs';
import type { Message, Operator } from '../../../src/wrapper/intercept/operator-types.ts';
import { Pipeline } from '../../../src/wrapper/intercept/pipeline.ts';
import { circleOf } from '../../node/core/circle.ts';

type Make = (time: rx.SchedulerLike) => Operator;

const isEven = ({ data }: Message): boolean => Number(data) % 2 === 0;
const checkedLater: Make = (time) => rx.concatMap((one) => rx.of(one).pipe(rx.delay(1, time), rx.filter(isEven)));
const untilTheEnd: Make = (time) => (input$) =>
  input$.pipe(rx.delay(100, time), rx.takeUntil(input$.pipe(rx.ignoreElements(), rx.endWith(0))));
const perGroup: Make = (time) => rx.pipe(rx.groupBy(isEven), rx.mergeMap(rx.sampleTime(100, time)));

/** The inputs 0 to 3 come 10 ms apart, and the end 5 ms after the last. */
function ending(make: Make): { readonly held: number; readonly lost: readonly unknown[] } {
  const time = new rx.VirtualTimeScheduler(undefined, 35);
  const pipeline = new Pipeline('app.outgoing', make(time), { later: () => undefined, refusalOf: () => undefined });
  for (const data of [0, 1, 2, 3]) time.schedule(() => void pipeline.push({ mark: 'n', data }), 10 * data);
  time.flush();
  const { held } = pipeline;
  const lost = pipeline.close().flatMap((outcome) => ('lost' in outcome ? outcome.lost.newest : []));
  return { held, lost: lost.map(({ data }) => data) };
}

test.each<[string, Make, number, readonly number[]]>([
  ['`filter`', () => rx.filter(isEven), 0, []],
  ['an asynchronous filter', checkedLater, 0, []],
  ['`debounceTime` that has fired', (time) => rx.debounceTime(2, time), 0, []],
  ['`debounceTime` that waits', (time) => rx.debounceTime(100, time), 4, []],
  ['`bufferCount`', () => rx.pipe(rx.bufferCount(3), rx.mergeAll()), 1, []],
  ['`bufferTime`', (time) => rx.pipe(rx.bufferTime(25, time), rx.mergeAll()), 1, []],
  ['`throttleTime`', (time) => rx.throttleTime(100, time), 3, []],
  ['`sampleTime` that has emitted the last', (time) => rx.sampleTime(33, time), 0, []],
  ['`sampleTime` that holds the last', (time) => rx.sampleTime(25, time), 1, [3]],
  ['`sampleTime` behind a filter', (time) => rx.pipe(rx.filter(isEven), rx.sampleTime(25, time)), 0, []],
  ['`sampleTime` in each group', perGroup, 4, [0, 1, 2, 3]],
  ['`delay`', (time) => rx.delay(12, time), 1, [3]],
  ['`delay` that ends with its input', untilTheEnd, 4, [0, 1, 2, 3]],
])('counts what %s may hold, and hands back what a close takes from it', (_, make, held, lost) => {
  expect(ending(make)).toEqual({ held, lost });
});

describe.each(['outgoing', 'incoming'] as const)('the start after a crash, for `%s`,', (direction) => {
  async function after(end: 'kill' | 'close', make: (gate: rx.Subject<void>) => Operator, isOpened = false) {
    const gate = new rx.Subject<void>();
    const name = direction === 'outgoing' ? 'ann' : 'bob';
    const scene = await circleOf('ann-bob', { [name]: { [direction]: make(gate) } });
    const { circle, ann, [name]: user } = scene;
    await ann.say(['a', 'b', '/c']);
    await circle.pass(2_000);
    if (isOpened) gate.next();
    await circle.pass(2_000);
    await user[end]();
    const reports: unknown[] = [];
    for (const start of [1, 2]) {
      user.events.length = 0;
      await user.start();
      await circle.pass(2_000);
      reports.push(...user.named('operator-dropped').map(({ detail, count }) => [start, detail, count]));
      await user.close();
    }
    return reports;
  }
  const waiting = (gate: rx.Subject<void>): Operator => rx.delayWhen(() => gate);
  const isLine = ({ data }: Message): boolean => data !== '/c';

  test('counts the messages that waited, once', async () => {
    expect(await after('kill', waiting)).toEqual([[1, direction, 3]]);
  });

  test('counts none that has come out', async () => {
    expect(await after('kill', waiting, true)).toEqual([]);
  });

  test('counts none that was filtered, at once or later', async () => {
    expect(await after('kill', () => rx.filter(isLine))).toEqual([]);
    const filteredLater = (gate: rx.Subject<void>) => rx.pipe(waiting(gate), rx.filter(isLine));
    expect(await after('kill', filteredLater, true)).toEqual([]);
  });

  test('counts none that a close has reported', async () => {
    expect(await after('close', waiting)).toEqual([]);
  });
});
