/** Tells an app with items which known rumors have come again with hops left, a batch in each event. I/O adapter. */
import { HALF_ID_BYTES, readHex, type PeerId } from '../../../base/ids.ts';
import type { Copy } from '../../../base/tracked-offers.ts';
import { REACH_WIRE } from '../../../marks/reserved-paths.ts';
import type { AgentRunner } from '../agent/agent-runner.ts';

/** Beyond this many in one batch, a longer reach waits for the next connection (our choice). */
const MAX_BATCH = 65_536;

export class RaisedReaches {
  readonly #runner: AgentRunner;
  readonly #our: PeerId;
  /** The copies with the most hops, by the first half of the id. It grows until its event has taken it. */
  #batch: Map<string, Copy> | undefined;

  constructor(runner: AgentRunner, our: PeerId) {
    this.#runner = runner;
    this.#our = our;
  }

  add(id: Uint8Array, copy: Copy): void {
    const batch = this.#batch ?? this.#begin();
    const key = readHex(id, 0, HALF_ID_BYTES);
    if (batch.size < MAX_BATCH && copy.reach > (batch.get(key)?.reach ?? 0)) batch.set(key, copy);
  }

  #begin(): Map<string, Copy> {
    const batch = new Map<string, Copy>();
    const take = (): ReadonlyMap<string, Copy> => {
      this.#batch = undefined;
      return batch;
    };
    const sign = { type: 'fact', mark: 'reaches', data: take } as const;
    this.#batch = batch;
    this.#runner.enqueue({ handler: 'onAgent', wire: REACH_WIRE, sign, src: this.#our, bytes: 0 });
    return batch;
  }
}
