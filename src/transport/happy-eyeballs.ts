/**
 * Happy Eyeballs (RFC 8305): staggered parallel connection attempts, so that a dead address costs a short delay and not
 * a whole dial timeout.
 */
import { unref } from '#platform';

/** The delay before the next attempt starts in parallel with a pending one (RFC 8305, 5). */
const HEAD_START_MS = 250;

/**
 * Resolves with the first attempt that succeeds. Starts with the first item, and starts the next when an attempt fails
 * or after {@link HEAD_START_MS}. Attempts that are still pending at the first success are not cancelled.
 * @param mayHurry whether an attempt may start now in parallel with pending ones
 * @throws AggregateError with the errors, once all attempts have failed
 */
export function firstToAnswer<Item, Answer>(
  items: readonly Item[],
  attempt: (item: Item) => Promise<Answer>,
  mayHurry: () => boolean = () => true,
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const left = [...items];
    const errors: unknown[] = [];
    let timer: ReturnType<typeof setTimeout> | undefined;
    const begin = (): void => {
      clearTimeout(timer);
      const [item] = left.splice(0, 1);
      if (item === undefined) return;
      wait();
      attempt(item).then(
        (answer) => {
          left.length = 0;
          clearTimeout(timer);
          resolve(answer);
        },
        (error: unknown) => {
          errors.push(error);
          if (errors.length === items.length) reject(new AggregateError(errors));
          else begin();
        },
      );
    };
    const wait = (): void => {
      timer = left.length === 0 ? undefined : unref(setTimeout(() => (mayHurry() ? begin() : wait()), HEAD_START_MS));
    };
    if (items.length === 0) reject(new AggregateError([]));
    else begin();
  });
}
