/** Whatever pipeline of common operators an app has, each message leaves it, is dropped by its code, or is reported. */
import { EventEmitter } from 'node:events';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import * as rx from 'rxjs';
import type { Message, Operator } from '../../../src/wrapper/intercept/operator-types.ts';
import { Pipeline, type Loss } from '../../../src/wrapper/intercept/pipeline.ts';
import { MAX_WAITING } from '../../../src/wrapper/intercept/unanswered-inputs.ts';
import { row, share } from '../events/rooms.ts';

interface Tools {
  readonly ms: number;
  readonly time: rx.SchedulerLike;
  /** Whether the step's own code picks this message, and so knows what became of it. */
  readonly picks: (message: Message) => boolean;
}

const failing = ({ picks }: Tools): Operator =>
  rx.tap((message) => {
    if (picks(message)) throw new Error('a passing fault');
  });
const late = ({ ms, time }: Tools, message: Message) => rx.of(message).pipe(rx.delay(ms, time));

/** These leave their input. Behind a step that holds messages they would drop those, which looks like a filter. */
const LEAVING: Record<string, (tools: Tools) => Operator> = {
  retry: (tools) => rx.pipe(failing(tools), rx.retry()),
  'retry with a delay': (tools) => rx.pipe(failing(tools), rx.retry({ delay: () => rx.timer(tools.ms, tools.time) })),
  'repeat with a delay': ({ ms, time }) => rx.pipe(rx.take(2), rx.repeat({ delay: () => rx.timer(ms, time) })),
  'a late subscribeOn': ({ ms, time }) => rx.subscribeOn(time, ms),
  'a late switchMap': (tools) => (input$) => rx.timer(tools.ms, tools.time).pipe(rx.switchMap(() => input$)),
  'a mute': (tools) => (input$) =>
    rx.timer(0, tools.ms + 1, tools.time).pipe(
      rx.take(5),
      rx.switchMap((turn) => (turn % 2 === 0 ? input$ : rx.EMPTY)),
    ),
  none: () => rx.identity,
};

const STEPS: Record<string, (tools: Tools) => Operator> = {
  map: () => rx.map((message) => ({ ...message })),
  filter: ({ picks }) => rx.filter((message) => !picks(message)),
  'a throw': failing,
  delay: ({ ms, time }) => rx.delay(ms, time),
  observeOn: ({ ms, time }) => rx.observeOn(time, ms),
  concatMap: (tools) => rx.concatMap((message) => late(tools, message)),
  mergeMap: (tools) => rx.mergeMap((message) => late(tools, message), 2),
  'catchError in concatMap': (tools) =>
    rx.concatMap((message) =>
      late(tools, message).pipe(
        failing(tools),
        rx.catchError(() => rx.EMPTY),
      ),
    ),
  bufferCount: () => rx.pipe(rx.bufferCount(3), rx.mergeAll()),
  bufferTime: ({ ms, time }) => rx.pipe(rx.bufferTime(ms + 1, time), rx.mergeAll()),
  groupBy: () =>
    rx.pipe(
      rx.groupBy(({ data }) => Number(data) % 2),
      rx.mergeAll(),
    ),
  share: () => rx.share(),
};

const drawn = (steps: object) =>
  fc.tuple(fc.constantFrom(...Object.keys(steps)), fc.nat(30), fc.integer({ min: 2, max: 9 }));

test('each message leaves a pipeline unchanged, is dropped by the code of a step, or is handed back', async () => {
  const gaps = fc.array(fc.nat(12), { minLength: 1, maxLength: 30 });
  const property = fc.property(
    drawn(LEAVING),
    fc.array(drawn(STEPS), { maxLength: 3 }),
    gaps,
    (first, rest, gapsMs) => {
      const time = new rx.VirtualTimeScheduler();
      const [left, known] = [[] as unknown[], new Set<unknown>()];
      const steps = [first, ...rest].map(([name, ms, every]) => {
        const picks = ({ data }: Message): boolean => Number(data) % every === 1 && known.add(data).has(data);
        return { ...LEAVING, ...STEPS }[name]!({ ms, time, picks });
      });
      const take = (outcome: Loss | { message: Message }): void => {
        if ('message' in outcome) left.push(outcome.message.data);
        else for (const { data } of outcome.lost.newest) known.add(data);
      };
      const pipeline = new Pipeline('app.outgoing', (input$) => steps.reduce((all$, step) => step(all$), input$), {
        later: take,
        refusalOf: () => undefined,
      });
      let atMs = 0;
      for (const [data, gapMs] of gapsMs.entries())
        time.schedule(() => pipeline.push({ mark: 'line', data }).forEach(take), (atMs += gapMs));
      time.schedule(() => pipeline.close().forEach(take), atMs + 10);
      time.flush();
      expect([...gapsMs.keys()].filter((data) => !left.includes(data) && !known.has(data))).toEqual([]);
      expect(left).toEqual([...new Set(left)].filter((data) => Number(data) in gapsMs));
    },
  );
  await fc.assert(property, { numRuns: 2_000 });
});

test('a long mute causes few reports, which list each message once', () => {
  const isOn$ = new rx.BehaviorSubject(false);
  const losses: Loss[] = [];
  const muted: Operator = (input$) => isOn$.pipe(rx.switchMap((isOn) => (isOn ? input$ : rx.EMPTY)));
  const pipeline = new Pipeline('app.incoming', muted, {
    later: (loss) => losses.push(loss as Loss),
    refusalOf: () => undefined,
  });
  const all = [...Array(300).keys()];
  for (const data of all) losses.push(...(pipeline.push({ mark: 'line', data }) as Loss[]));
  isOn$.next(true);
  expect(losses.map(({ lost }) => lost.count)).toEqual([1, 1, 2, 4, 8, 16, 32, 64, MAX_WAITING, 28, 44]);
  expect(losses.flatMap(({ lost }) => lost.newest.map(({ data }) => data))).toEqual(all);
});

test.each(['outgoing', 'incoming'])(
  'the messages for `%s` wait while `retry` does, also after a further failure',
  async (direction) => {
    const { nodes, settle } = await row(2);
    const again$ = new rx.Subject<void>();
    const picks = ({ data }: Message): boolean => data === 'b' || data === 'd';
    const operator = rx.pipe(failing({ ms: 0, time: rx.queueScheduler, picks }), rx.retry({ delay: () => again$ }));
    const [writer, reader, got] = [new EventEmitter(), new EventEmitter(), [] as unknown[]];
    reader.on('chat', (text) => got.push(text));
    const ann = await share(nodes[0], writer, direction === 'outgoing' ? { outgoing: operator } : {});
    const bob = await share(nodes[1], reader, direction === 'incoming' ? { incoming: operator } : {});
    await settle();
    for (const text of 'abcde') writer.emit('chat', text);
    await settle();
    again$.next();
    writer.emit('chat', 'f');
    await settle();
    expect(got).toEqual(['a', 'c']);
    again$.next();
    writer.emit('chat', 'g');
    await settle();
    expect(got).toEqual(['a', 'c', 'e', 'f', 'g']);
    expect((direction === 'outgoing' ? ann : bob).reported('operator-dropped')).toEqual([]);
  },
);

test('the messages that wait for a retry count as held, and a close hands them back', () => {
  const picks = ({ data }: Message): boolean => data === 0;
  const operator = rx.pipe(failing({ ms: 0, time: rx.queueScheduler, picks }), rx.retry({ delay: () => rx.NEVER }));
  const pipeline = new Pipeline('app.incoming', operator, { later: () => undefined, refusalOf: () => undefined });
  for (const data of [0, 1, 2]) pipeline.push({ mark: 'line', data });
  expect(pipeline.held).toBeGreaterThanOrEqual(2);
  expect(pipeline.close()[0]).toMatchObject({ lost: { count: 2, newest: [{ data: 1 }, { data: 2 }] } });
});

test('a long backlog passes a retry in order', async () => {
  const [again$, left] = [new rx.Subject<void>(), [] as unknown[]];
  const picks = ({ data }: Message): boolean => data === 0;
  const operator = rx.pipe(failing({ ms: 0, time: rx.queueScheduler, picks }), rx.retry({ delay: () => again$ }));
  const later = (outcome: Loss | { message: Message }) => left.push('message' in outcome && outcome.message.data);
  const pipeline = new Pipeline('app.incoming', operator, { later, refusalOf: () => undefined });
  const all = [...Array(10_000).keys()];
  for (const data of all) pipeline.push({ mark: 'line', data });
  again$.next();
  await Promise.resolve();
  expect(left).toEqual(all.slice(1));
});

test('a full backlog stays, and the later messages are handed back', async () => {
  const [again$, left, handedBack] = [new rx.Subject<void>(), [] as unknown[], [] as unknown[]];
  const picks = ({ data }: Message): boolean => data === 0;
  const operator = rx.pipe(failing({ ms: 0, time: rx.queueScheduler, picks }), rx.retry({ delay: () => again$ }));
  const take = (outcome: Loss | { message: Message }): void => {
    if ('message' in outcome) left.push(outcome.message.data);
    else handedBack.push(...outcome.lost.newest.map(({ data }) => data));
  };
  const pipeline = new Pipeline('app.incoming', operator, { later: take, refusalOf: () => undefined });
  const all = [...Array(1 + 16_384 + 6).keys()];
  for (const data of all.slice(0, -3)) pipeline.push({ mark: 'line', data }).forEach(take);
  again$.next();
  // These come after the new subscription, and before the backlog has entered it.
  for (const data of all.slice(-3)) pipeline.push({ mark: 'line', data }).forEach(take);
  await Promise.resolve();
  expect(handedBack).toEqual(all.slice(-6));
  expect(left).toEqual(all.slice(1, -6));
});
