/** Waits for a condition, and quotes it if it never holds. */
import { clearTimeout, setTimeout } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { isObservable, merge, startWith, Subscription, type Observable } from 'rxjs';

/** Below Jest's timeout, whose message names no condition. */
const TIMEOUT_MS = 300_000;

const waits = new Set<Subscription>();

export const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
/** For a condition that another process fulfils, which needs the CPU meanwhile. */
export const pause = (): Promise<void> => sleep(50);
export const changesOf = (apps: readonly { readonly changed$: Observable<void> }[]): Observable<void> =>
  merge(...apps.map(({ changed$ }) => changed$));

/** Tests the condition at once, and then at each value of `changes$`. */
export function until(holds: () => boolean, changes$: Observable<unknown>, timeoutMs?: number): Promise<void>;
/** Tests the condition at once, and then after each step: by default, a turn of the event loop. */
export function until(holds: () => boolean | Promise<boolean>, step?: () => PromiseLike<unknown>): Promise<void>;
export function until(
  holds: () => boolean | Promise<boolean>,
  trigger: Observable<unknown> | (() => PromiseLike<unknown>) = turn,
  timeoutMs = TIMEOUT_MS,
): Promise<void> {
  // Made here, so that its stack leads to the test.
  const timeout = new Error(`This condition did not hold within ${timeoutMs} ms: ${String(holds)}`);
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => fail(timeout), timeoutMs);
    const wait = new Subscription(() => {
      clearTimeout(timer);
      waits.delete(wait);
    });
    waits.add(wait);

    function fail(error: unknown): void {
      wait.unsubscribe();
      reject(error);
    }

    async function check(): Promise<void> {
      const answer = holds();
      if (!(typeof answer === 'object' ? await answer : answer)) return;
      wait.unsubscribe();
      resolve();
    }

    async function poll(step: () => PromiseLike<unknown>): Promise<void> {
      for (await check(); !wait.closed; await check()) await step();
    }

    if (!isObservable(trigger)) return void poll(trigger).catch(fail);
    wait.add(trigger.pipe(startWith(0)).subscribe({ next: () => void check().catch(fail), error: fail }));
  });
}

/** Ends the waits that a test file has left, which would otherwise fail in a later file. */
export function abandonWaits(): void {
  for (const wait of waits) wait.unsubscribe();
}
