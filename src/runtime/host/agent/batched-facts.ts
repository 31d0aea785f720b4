/** Gives an agent the host's news in batches: each is the data of one fact, and grows while that waits in the queue. */
import type { Wire } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { AgentRunner } from './agent-runner.ts';
import type { AgentInput } from './event.ts';

type SignEvent = Extract<AgentInput, { handler: 'onAgent' }>;

export class BatchedFacts<Batch> {
  readonly #runner: AgentRunner;
  readonly #our: PeerId;
  readonly #wire: Wire;
  readonly #empty: () => Batch;
  #last: { readonly event: SignEvent; readonly data: Batch } | undefined;

  constructor(runner: AgentRunner, our: PeerId, wire: Wire, empty: () => Batch) {
    this.#runner = runner;
    this.#our = our;
    this.#wire = wire;
    this.#empty = empty;
  }

  /** The batch that waits in the queue. If none does, it queues an empty one. */
  open(): Batch {
    if (this.#last !== undefined && this.#last.event.isTaken !== true) return this.#last.data;
    const data = this.#empty();
    const sign = { type: 'fact', mark: 'batch', data } as const;
    const event: SignEvent = { handler: 'onAgent', wire: this.#wire, sign, src: this.#our, bytes: 0 };
    this.#last = { event, data };
    this.#runner.enqueue(event);
    return data;
  }
}
