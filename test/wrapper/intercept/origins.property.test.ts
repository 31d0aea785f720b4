/** Drawn pipelines of operators. Each message's data list the inputs that they truly stem from. */
import { expect, test } from '@jest/globals';
import * as rx from 'rxjs';
import * as operators from 'rxjs/operators';
import { seededRandom } from '../../../src/base/random.ts';
import type { Message, Operator } from '../../../src/wrapper/intercept/operator-types.ts';
import { Pipeline, type Outcome, type Output } from '../../../src/wrapper/intercept/pipeline.ts';
import { EVERY_OPERATOR, late, merged, withTheLast, type Draw } from './every-operator.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const RUNS = 3_000;

const stemsOf = ({ data }: Message) => data as number[];
const spread = (one: Message): Message => ({ ...one, data: [...stemsOf(one)] });
const bare = (one: Message): Message => ({ mark: one.mark, data: [...stemsOf(one)] });

const withDelays = (make: typeof bare): Record<string, Draw> => ({
  [`mergeMap ${make.name}`]: (tools) => rx.mergeMap((one) => late(make(one), tools)),
  [`concatMap ${make.name}`]: (tools) => rx.concatMap((one) => late(make(one), tools)),
  [`switchMap ${make.name}`]: (tools) => rx.switchMap((one) => late(make(one), tools)),
  [`exhaustMap ${make.name}`]: (tools) => rx.exhaustMap((one) => late(make(one), tools)),
  [`now and later ${make.name}`]: (tools) => rx.mergeMap((one) => rx.merge([make(one)], late(make(one), tools))),
  [`cached ${make.name}`]: (tools) => rx.concatMap((one) => (tools.ms() < 10 ? [make(one)] : late(make(one), tools))),
  [`previous ${make.name}`]: () =>
    rx.pipe(
      rx.pairwise(),
      rx.map(([one]) => make(one)),
    ),
  [`grouped ${make.name}`]: ({ ms, time }) =>
    rx.pipe(
      rx.groupBy(({ by }) => by),
      rx.mergeMap(rx.pipe(rx.debounceTime(ms(), time), rx.map(make))),
    ),
  [`second last ${make.name}`]: () =>
    rx.pipe(
      rx.scan((all: Message[], one: Message) => [...all, one].slice(-2), []),
      rx.map(([one]) => make(one!)),
    ),
});

/** Steps through which each output must keep its own input. */
const EXACT: Record<string, Draw> = {
  ...withDelays(spread),
  filter: ({ ms }) => rx.filter(() => ms() < 12),
  'map spread': () => rx.map(spread),
  'map bare': () => rx.map(bare),
  'by way of text': ({ ms }) =>
    rx.pipe(
      rx.map(({ data }) => JSON.stringify(data)),
      rx.filter(() => ms() < 15),
      rx.map((text) => ({ mark: 'note', data: JSON.parse(text) as unknown })),
    ),
  twice: () => rx.mergeMap((one) => [bare(one), bare(one)]),
  delay: ({ ms, time }) => rx.delay(ms(), time),
  debounceTime: ({ ms, time }) => rx.debounceTime(ms(), time),
  throttleTime: ({ ms, time }) => rx.throttleTime(ms(), time, { leading: true, trailing: true }),
  auditTime: ({ ms, time }) => rx.auditTime(ms(), time),
  bufferCount: () => rx.pipe(rx.bufferCount(3), rx.mergeAll()),
  skipLast: () => rx.skipLast(1),
  share: () => rx.share(),
  retry: () => rx.retry(),
};

const ALL: Record<string, Draw> = {
  ...EXACT,
  ...withDelays(bare),
  'merged by count': () => rx.pipe(rx.bufferCount(2), rx.map(merged)),
  'merged by time': ({ time }) => rx.pipe(rx.bufferTime(15, time), rx.map(merged)),
  'merged by window': () => rx.pipe(rx.windowCount(2), rx.mergeMap(rx.toArray()), rx.map(merged)),
  'merged with the last': () => withTheLast,
};

function history(seed: number, steps: Record<string, Draw>, given?: readonly string[]) {
  const random = seededRandom(seed);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)]!;
  const time = new rx.VirtualTimeScheduler();
  const names = given ?? Array.from({ length: 1 + random.below(4) }, () => pick(Object.keys(steps)));
  const operator: Operator = (input$) =>
    names.reduce((output$, name) => steps[name]!({ ms: () => random.below(20), time })(output$), input$);
  const outcomes: Outcome[] = [];
  const pipeline = new Pipeline('notes.incoming', operator, {
    later: (outcome) => outcomes.push(outcome),
    refusalOf: () => undefined,
  });
  const people = ['ann', 'bob', undefined].slice(0, 1 + random.below(3));
  const inputs = Array.from({ length: pick([3, 8, 8, 8, 130]) }, (_, at) => {
    const by = pick(people);
    return { mark: 'note', data: [at], id: `${at}`, by, person: by, src: pick(people), hops: pick([1, 2, undefined]) };
  }) as Message[];
  for (const input of inputs) time.schedule(() => void outcomes.push(...pipeline.push(input)), random.below(60));
  time.schedule(() => void outcomes.push(...pipeline.close()), 300);
  time.flush();
  const outputs = outcomes.filter((outcome): outcome is Output => 'message' in outcome);
  return outputs.map(({ message, input }) => ({
    seed,
    names,
    input,
    stems: stemsOf(message).map((at) => inputs[at]!),
  }));
}

const outputsOf = (steps: Record<string, Draw>) =>
  Array.from({ length: RUNS }, (_, run) => history(SEED * RUNS + run, steps)).flat();

test(`a spread and a synchronous map keep their own input (seed ${SEED})`, () => {
  const outputs = outputsOf(EXACT);
  expect(outputs.length).toBeGreaterThan(RUNS);
  expect(outputs.find(({ input, stems: [stem] }) => input !== stem)).toBeUndefined();
});

/** Finds an output that is traced to an input, and holds the data of another. */
const wrongOf = (outputs: ReturnType<typeof history>) =>
  outputs.find(({ input, stems }) => input !== undefined && stems.some((stem) => stem !== input));

test('the drawn operators are all that RxJS exports', () => {
  const exported = Object.keys(operators).filter((name) => !['default', '__esModule', 'module.exports'].includes(name));
  expect(Object.keys(EVERY_OPERATOR)).toEqual(exported.sort());
});

test(`no operator hides that it, or a later step, mixes two messages (seed ${SEED})`, () => {
  const steps = { ...EVERY_OPERATOR, mix: () => withTheLast };
  const isWrong = (name: string) =>
    [0, 1, 2, 3, 4, 5].some((run) => wrongOf(history(SEED * RUNS + run, steps, run % 2 ? [name] : [name, 'mix'])));
  expect(Object.keys(EVERY_OPERATOR).filter(isWrong)).toEqual([]);
});

test(`no pipe of any operators traces an output to another input (seed ${SEED})`, () => {
  const outputs = outputsOf({ ...ALL, ...EVERY_OPERATOR });
  expect(outputs.length).toBeGreaterThan(RUNS);
  expect(wrongOf(outputs)).toBeUndefined();
});

test(`an output that may stem from several inputs is traced to none (seed ${SEED})`, () => {
  const outputs = outputsOf(ALL);
  expect(wrongOf(outputs)).toBeUndefined();
  expect(outputs.some(({ input }) => input === undefined)).toBe(true);
});
