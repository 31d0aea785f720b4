/** Lets an agent parse and check the rumors that arrive. That is no event: it happens before they are stored. */
import type { Agent, Bowl, RawRumor, ReadRumor } from '../../../base/agent.ts';
import { traitsOf, type Traits } from '../../../base/traits.ts';

export interface RumorReaderPort {
  /** @throws if the agent's run cannot begin */
  bowl(): Bowl;
  /** Runs the agent's code in the async context of `node.run`. */
  inContext<T>(act: () => T): T;
  failed(error: unknown): void;
}

export class RumorReader {
  readonly #agent: Agent;
  readonly #traits: Traits;
  readonly #port: RumorReaderPort;

  constructor(agent: Agent, port: RumorReaderPort) {
    this.#agent = agent;
    this.#traits = traitsOf(agent);
    this.#port = port;
  }

  /** @returns a reason if the rumor is invalid */
  read(rumor: RawRumor): ReadRumor | string {
    try {
      const bowl = this.#port.bowl();
      return this.#port.inContext(() => this.#agent.readRumor?.(rumor, bowl)) ?? 'not-heard';
    } catch (error) {
      this.#port.failed(error);
      return 'failed';
    }
  }

  preverify(mark: string, payload: Uint8Array): readonly Promise<void>[] {
    try {
      return this.#traits.preverify(mark, payload, this.#port.bowl());
    } catch {
      // The run could not begin, which `read` then reports.
      return [];
    }
  }
}
