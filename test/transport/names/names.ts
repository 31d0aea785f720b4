/** A resolver whose lookups the test ends. */
import { NameResolver } from '../../../src/transport/names/name-resolver.ts';
import { ManualClock } from '../../support/clock.ts';
import { settle } from '../links/link-nodes.ts';

export const never: AbortSignal = new AbortController().signal;

export class Names {
  readonly clock = new ManualClock();
  /** The name of each lookup that has begun. */
  readonly asked: string[] = [];
  readonly resolver = new NameResolver((name) => this.#lookUp(name), this.clock);
  readonly #running: ((result: readonly string[] | Error) => void)[] = [];

  /** Ends the oldest lookup with IP addresses, or with an error code. */
  async answer(result: readonly string[] | string): Promise<void> {
    this.#running.shift()?.(typeof result === 'string' ? Object.assign(new Error(result), { code: result }) : result);
    await settle(1);
  }

  async pass(ms: number): Promise<void> {
    this.clock.advance(ms);
    await settle(1);
  }

  /** Asks for a name. `result` is set once the call has ended. */
  ask(name: string, isUrgent = false): { result?: unknown; abort(): void } {
    const controller = new AbortController();
    const call: ReturnType<Names['ask']> = { abort: () => controller.abort('aborted') };
    const end = (result: unknown): void => void (call.result = result instanceof Error ? result.message : result);
    this.resolver.resolve(name, controller.signal, isUrgent).then(end, end);
    return call;
  }

  #lookUp(name: string): Promise<readonly string[]> {
    this.asked.push(name);
    return new Promise((resolve, reject) =>
      this.#running.push((result) => (result instanceof Error ? reject(result) : resolve(result))),
    );
  }
}
