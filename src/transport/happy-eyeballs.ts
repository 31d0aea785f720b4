/**
 * Tries several ways to reach somebody, as browsers do with the addresses of a name ("happy eyeballs", RFC 8305): a
 * dead one costs a moment, and not the whole time that a dial may take.
 */
import { unref } from '#platform';

/** How long the last attempt may take before the next one begins beside it (RFC 8305, 5). */
const HEAD_START_MS = 250;

/**
 * Begins with the first item, and with the next one when an attempt failed, or after {@link HEAD_START_MS}. Attempts
 * that are still under way when one succeeds go on.
 * @param mayHurry whether an attempt may begin beside others now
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
