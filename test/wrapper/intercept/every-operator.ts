/** A use of each operator that RxJS exports, as a step from messages to messages. */
import * as rx from 'rxjs';
import * as op from 'rxjs/operators';
import type { Message, Operator } from '../../../src/wrapper/intercept/operator-types.ts';

export interface Tools {
  readonly ms: () => number;
  readonly time: rx.VirtualTimeScheduler;
}
export type Draw = (tools: Tools) => Operator;
type Use = (tools: Tools) => (input$: rx.Observable<Message>) => rx.Observable<unknown>;

/** The inputs that are listed in the data of a message, or of the messages that a value holds. */
function stemsIn(value: unknown): number[] {
  if (typeof value !== 'object' || value === null) return [];
  return 'data' in value ? (value.data as number[]) : Object.values(value).flatMap(stemsIn);
}

export const merged = (value: unknown): Message => ({ mark: 'note', data: [...stemsIn(value)] });
export const late = (one: Message, { ms, time }: Tools) => rx.of(one).pipe(rx.delay(ms(), time));
/** Emits for each input, as `map` does, but also the data of the one before. */
export const withTheLast: Operator = rx.pipe(rx.startWith(merged([])), rx.pairwise(), rx.map(merged));

const NOTE = merged([]);
const once = ({ ms, time }: Tools) => rx.timer(ms(), time);
const ticks = ({ ms, time }: Tools) => rx.interval(5 + ms(), time).pipe(rx.take(6));
const sometimes =
  ({ ms }: Tools) =>
  () =>
    ms() < 12;
const lastTwo = (all: Message[], one: Message) => [...all, one].slice(-2);
const windows =
  (use: (tools: Tools) => rx.OperatorFunction<Message, rx.Observable<Message>>): Use =>
  (tools) =>
    rx.pipe(use(tools), rx.mergeMap(tools.ms() < 10 ? withTheLast : rx.pipe(rx.toArray(), rx.map(merged))));
const flattening =
  (operator: () => rx.OperatorFunction<rx.Observable<Message>, unknown>): Use =>
  (tools) =>
    rx.pipe(
      rx.map((one) => late(one, tools)),
      operator(),
    );
const projecting =
  (operator: typeof rx.switchMap): Use =>
  (tools) =>
    operator((one: Message) => late(one, tools));
const joining =
  (operator: (other$: rx.Observable<Message>) => rx.OperatorFunction<Message, unknown>): Use =>
  (tools) =>
  (input$) =>
    operator(tools.ms() < 10 ? late(NOTE, tools) : input$.pipe(rx.delay(tools.ms(), tools.time)))(input$);
const connected =
  (operator: () => Operator): Use =>
  () =>
    rx.pipe(operator(), op.refCount());

const USES: Record<string, Use> = {
  audit: (tools) => op.audit(() => once(tools)),
  auditTime: ({ ms, time }) => op.auditTime(ms(), time),
  buffer: (tools) => op.buffer(ticks(tools)),
  bufferCount: () => op.bufferCount(2, 1),
  bufferTime: ({ time }) => op.bufferTime(40, time),
  bufferToggle: (tools) => op.bufferToggle(ticks(tools), () => once(tools)),
  bufferWhen: ({ time }) => op.bufferWhen(() => rx.timer(40, time)),
  catchError: () => op.catchError(() => rx.EMPTY),
  combineAll: flattening(op.combineAll),
  combineLatest: joining((other$) => op.combineLatest(other$)),
  combineLatestAll: flattening(op.combineLatestAll),
  combineLatestWith: joining(op.combineLatestWith),
  concat: joining((other$) => op.concat(other$)),
  concatAll: flattening(op.concatAll),
  concatMap: projecting(op.concatMap),
  concatMapTo: (tools) => op.concatMapTo(late(NOTE, tools)),
  concatWith: joining(op.concatWith),
  connect: () => op.connect(withTheLast),
  count: () => op.count(),
  debounce: (tools) => op.debounce(() => once(tools)),
  debounceTime: ({ ms, time }) => op.debounceTime(ms(), time),
  defaultIfEmpty: () => op.defaultIfEmpty(NOTE),
  delay: ({ ms, time }) => op.delay(ms(), time),
  delayWhen: (tools) => op.delayWhen(() => once(tools)),
  dematerialize: () => rx.pipe(op.materialize(), op.dematerialize()),
  distinct: () => op.distinct(({ by }) => by),
  distinctUntilChanged: (tools) => op.distinctUntilChanged(sometimes(tools)),
  distinctUntilKeyChanged: () => op.distinctUntilKeyChanged('by'),
  elementAt: () => op.elementAt(2, NOTE),
  endWith: () => op.endWith(NOTE),
  every: (tools) => op.every(sometimes(tools)),
  exhaust: flattening(op.exhaust),
  exhaustAll: flattening(op.exhaustAll),
  exhaustMap: projecting(op.exhaustMap),
  expand: (tools) => op.expand((one) => (tools.ms() < 5 ? late(merged(one), tools) : rx.EMPTY)),
  filter: (tools) => op.filter(sometimes(tools)),
  finalize: () => op.finalize(() => undefined),
  find: (tools) => op.find(sometimes(tools)),
  findIndex: (tools) => op.findIndex(sometimes(tools)),
  first: (tools) => op.first(sometimes(tools), NOTE),
  flatMap: projecting(op.flatMap),
  groupBy: windows(() => op.groupBy(({ by }) => by)),
  ignoreElements: () => op.ignoreElements(),
  isEmpty: () => op.isEmpty(),
  last: (tools) => op.last(sometimes(tools), NOTE),
  map: () => op.map(merged),
  mapTo: () => op.mapTo(NOTE),
  materialize: () => op.materialize(),
  max: ({ ms }) => op.max(() => ms() - 10),
  merge: joining((other$) => op.merge(other$)),
  mergeAll: flattening(op.mergeAll),
  mergeMap: projecting(op.mergeMap),
  mergeMapTo: (tools) => op.mergeMapTo(late(NOTE, tools)),
  mergeScan: () => op.mergeScan((all, one) => [lastTwo(all, one)], [] as Message[]),
  mergeWith: joining(op.mergeWith),
  min: ({ ms }) => op.min(() => ms() - 10),
  multicast: () => op.multicast(() => new rx.Subject<Message>(), withTheLast),
  observeOn: ({ ms, time }) => op.observeOn(time, ms()),
  onErrorResumeNext: joining((other$) => op.onErrorResumeNext(other$)),
  pairwise: () => op.pairwise(),
  partition: () => (input$) => rx.merge(...op.partition(({ hops }: Message) => hops === 1)(input$)),
  pluck: () =>
    rx.pipe(
      op.pluck('data'),
      rx.map((data) => ({ data })),
    ),
  publish: () => op.publish(withTheLast),
  publishBehavior: connected(() => op.publishBehavior(NOTE)),
  publishLast: connected(op.publishLast),
  publishReplay: () => op.publishReplay(1, Infinity, withTheLast),
  race: joining((other$) => op.race(other$)),
  raceWith: joining(op.raceWith),
  reduce: () => op.reduce(lastTwo, []),
  refCount: connected(op.publish),
  repeat: () => rx.pipe(rx.take(2), op.repeat(3)),
  repeatWhen: () => rx.pipe(rx.take(2), op.repeatWhen(rx.take(2))),
  retry: () => op.retry(1),
  retryWhen: () => op.retryWhen(rx.take(1)),
  sample: (tools) => op.sample(ticks(tools)),
  sampleTime: ({ time }) => op.sampleTime(20, time),
  scan: () => op.scan(lastTwo, []),
  sequenceEqual: joining(op.sequenceEqual),
  share: () => op.share(),
  shareReplay: () => op.shareReplay(1),
  single: () => rx.pipe(rx.take(1), op.single()),
  skip: () => op.skip(1),
  skipLast: () => op.skipLast(1),
  skipUntil: (tools) => op.skipUntil(once(tools)),
  skipWhile: (tools) => op.skipWhile(sometimes(tools)),
  startWith: () => op.startWith(NOTE),
  subscribeOn: ({ time }) => op.subscribeOn(time),
  switchAll: flattening(op.switchAll),
  switchMap: projecting(op.switchMap),
  switchMapTo: (tools) => op.switchMapTo(late(NOTE, tools)),
  switchScan: () => op.switchScan((all, one) => [lastTwo(all, one)], [] as Message[]),
  take: () => op.take(5),
  takeLast: () => op.takeLast(2),
  takeUntil: ({ time }) => op.takeUntil(rx.timer(40, time)),
  takeWhile: ({ ms }) => op.takeWhile(() => ms() < 18),
  tap: () => op.tap(() => undefined),
  throttle: (tools) => op.throttle(() => once(tools), { leading: true, trailing: true }),
  throttleTime: ({ ms, time }) => op.throttleTime(ms(), time),
  throwIfEmpty: () => op.throwIfEmpty(),
  timeInterval: ({ time }) => op.timeInterval(time),
  timeout: ({ time }) => op.timeout({ each: 30, with: () => [NOTE], scheduler: time }),
  timeoutWith: ({ time }) => op.timeoutWith(30, [NOTE], time),
  timestamp: ({ time }) => op.timestamp(time),
  toArray: () => op.toArray(),
  window: windows((tools) => op.window(ticks(tools))),
  windowCount: windows(() => op.windowCount(2)),
  windowTime: windows(({ time }) => op.windowTime(40, time)),
  windowToggle: windows((tools) => op.windowToggle(ticks(tools), () => once(tools))),
  windowWhen: windows(({ time }) => op.windowWhen(() => rx.timer(40, time))),
  withLatestFrom: joining(op.withLatestFrom),
  zip: joining((other$) => op.zip(other$)),
  zipAll: flattening(op.zipAll),
  zipWith: joining(op.zipWith),
};

/** Each makes a new message of whatever its operator emits. */
export const EVERY_OPERATOR: Record<string, Draw> = Object.fromEntries(
  Object.entries(USES).map(([name, use]): [string, Draw] => [name, (tools) => rx.pipe(use(tools), rx.map(merged))]),
);
