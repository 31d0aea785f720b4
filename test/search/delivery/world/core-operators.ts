/** The interceptors of the core's app, which wait, filter and throw. */
import {
  concatMap,
  delay,
  filter,
  map,
  mergeMap,
  of,
  pipe,
  retry,
  takeWhile,
  tap,
  timer,
  type MonoTypeOperatorFunction,
} from 'rxjs';
import type { Message } from '../../../../src/wrapper/intercept/operator-types.ts';
import type { Setup } from '../tables/core.ts';
import type { Line } from './core-schemas.ts';
import { AppError } from './expected-errors.ts';

/** Longer than a brief visit. */
const DELAY_MS = 400;

type Operator = MonoTypeOperatorFunction<Message>;

interface Port {
  /** A friend's line now waits in `incoming`. */
  delayed(line: Line): void;
  /** An own line leaves an `outgoing` that has an order of its own. */
  emitted(line: Line): void;
  /** A line has entered an operator that delays it for this long. */
  waits(operator: 'incoming' | 'outgoing', ms: number): void;
  /** Whether `incoming` completes after this line. */
  ends(line: Line): boolean;
  declined(line: Line): void;
  unaccepted(line: Line): void;
}

export function interceptorsOf(setup: Setup, port: Port): object {
  const declines = ({ data }: Message): boolean => isOdd(data, port.declined);
  const enters = tap<Message>(({ data }) => port.delayed(data as Line));
  const delays = (operator: 'incoming' | 'outgoing'): Operator =>
    pipe(
      tap(() => port.waits(operator, DELAY_MS)),
      delay(DELAY_MS),
    );
  const awaits = concatMap((message: Message) => Promise.resolve(message));
  const lookUp = (message: Message) => (isOdd(message.data) ? Promise.resolve(message) : of(message));
  const delaysOdd = concatMap((message: Message) =>
    isOdd(message.data) ? timer(DELAY_MS / 40).pipe(map(() => message)) : of(message),
  );
  const edits = map((message: Message) => ({ ...message, data: edited(message.data) }));
  const incoming: Record<string, Operator> = {
    awaits: pipe(enters, awaits),
    looksUp: pipe(enters, concatMap(lookUp)),
    delaysOdd: pipe(enters, delaysOdd),
    delays: pipe(enters, delays('incoming')),
    rebuilds: pipe(
      enters,
      concatMap((message) => Promise.resolve(declines(message) ? { mark: message.mark, data: message.data } : message)),
    ),
    ends: takeWhile(({ data }) => !port.ends(data as Line), true),
    filters: filter((message) => !declines(message)),
    throws: tap((message) => throwIf(declines(message))),
    retries: pipe(
      enters,
      concatMap((message) => timer(DELAY_MS / 10).pipe(map(() => (throwIf(declines(message)), message)))),
      retry(),
    ),
  };
  const outgoing: Record<string, Operator> = {
    awaits,
    looksUp: concatMap(lookUp),
    delaysOdd,
    overtakes: pipe(
      mergeMap(lookUp),
      tap(({ data }) => port.emitted(data as Line)),
    ),
    edits,
    editsLater: pipe(delay(DELAY_MS / 10), edits),
    rewrites: concatMap(({ mark, data }) => timer(DELAY_MS / 10).pipe(map(() => ({ mark, data: edited(data) })))),
    unaddresses: map((message) => ({ ...message, data: unaddressed(message.data) })),
    delays: delays('outgoing'),
    filters: filter(({ data }) => !isOdd(data)),
    throws: tap(({ data }) => throwIf(isOdd(data))),
    local: map((message) => (isOdd(message.data) ? { ...message, hops: 0 } : message)),
    rebuilds: concatMap(({ mark, data }) => timer(DELAY_MS / 10).pipe(map(() => ({ mark, data })))),
  };
  const accept: Record<string, (message: Message) => boolean> = {
    all: () => true,
    refuses: ({ data }) => !isOdd(data, port.unaccepted),
    throws: ({ data }) => (throwIf(isOdd(data, port.unaccepted)), true),
  };
  return {
    ...(setup.incoming && { incoming: incoming[setup.incoming] }),
    ...(setup.outgoing && { outgoing: outgoing[setup.outgoing] }),
    ...(setup.accept && { accept: accept[setup.accept] }),
  };
}

/** Whether `outgoing` keeps the odd lines on the device. */
export const keepsOdd = ({ outgoing }: Setup): boolean => /filters|throws|local/.test(outgoing ?? '');

function edited(data: unknown): Line {
  const line = data as Line;
  return line.person === undefined ? line : { ...line, text: `${line.text}!` };
}

function unaddressed(data: unknown): Line {
  const { person: _person, to: _to, ...line } = data as Line;
  return line;
}

function isOdd(data: unknown, note?: (line: Line) => void): boolean {
  const line = data as Line;
  if (line.odd) note?.(line);
  return line.odd === true;
}

export function throwIf(fails: boolean): void {
  if (fails) throw new AppError('a bug of the app');
}
