/** Tells an app with items which known rumors have come again, a batch in each event. I/O adapter. */
import { HALF_ID_BYTES, readHex, type PeerId } from '../../../base/ids.ts';
import { MAX_SENDERS, type Copies, type Copy } from '../../../base/tracked-offers.ts';
import { REACH_WIRE } from '../../../marks/reserved-paths.ts';
import type { AgentRunner } from '../agent/agent-runner.ts';
import { BatchedFacts } from '../agent/batched-facts.ts';

/** Beyond this many in one batch, a longer reach waits for the next connection (our choice). */
const MAX_BATCH = 65_536;

export class CopyReports {
  readonly #batches: BatchedFacts<Copies>;

  constructor(runner: AgentRunner, our: PeerId) {
    this.#batches = new BatchedFacts(runner, our, REACH_WIRE, () => ({ raised: new Map(), senders: new Map() }));
  }

  raised(id: Uint8Array, copy: Copy): void {
    const { raised } = this.#batches.open();
    const key = readHex(id, 0, HALF_ID_BYTES);
    if (raised.size < MAX_BATCH && copy.reach > (raised.get(key)?.reach ?? 0)) raised.set(key, copy);
  }

  copied(id: Uint8Array, copy: Copy): void {
    const { senders } = this.#batches.open();
    const key = readHex(id, 0, HALF_ID_BYTES);
    if (senders.size < MAX_BATCH) senders.set(key, [...(senders.get(key) ?? []), copy].slice(-MAX_SENDERS));
  }
}
