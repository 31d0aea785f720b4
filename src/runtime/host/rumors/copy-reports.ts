/** Tells an app with items which known rumors have come again, a batch in each event. I/O adapter. */
import { HALF_ID_BYTES, readHex, type PeerId } from '../../../base/ids.ts';
import { MAX_SENDERS, type Copies, type Copy } from '../../../base/tracked-offers.ts';
import { REACH_WIRE } from '../../../marks/reserved-paths.ts';
import type { AgentRunner } from '../agent/agent-runner.ts';

/** Beyond this many in one batch, a longer reach waits for the next connection (our choice). */
const MAX_BATCH = 65_536;

export class CopyReports {
  readonly #runner: AgentRunner;
  readonly #our: PeerId;
  /** It grows until its event has taken it. */
  #batch: Copies | undefined;

  constructor(runner: AgentRunner, our: PeerId) {
    this.#runner = runner;
    this.#our = our;
  }

  raised(id: Uint8Array, copy: Copy): void {
    const { raised } = this.#batch ?? this.#begin();
    const key = readHex(id, 0, HALF_ID_BYTES);
    if (raised.size < MAX_BATCH && copy.reach > (raised.get(key)?.reach ?? 0)) raised.set(key, copy);
  }

  copied(id: Uint8Array, copy: Copy): void {
    const { senders } = this.#batch ?? this.#begin();
    const key = readHex(id, 0, HALF_ID_BYTES);
    if (senders.size < MAX_BATCH) senders.set(key, [...(senders.get(key) ?? []), copy].slice(-MAX_SENDERS));
  }

  #begin(): Copies {
    const batch: Copies = { raised: new Map(), senders: new Map() };
    const take = (): Copies => {
      this.#batch = undefined;
      return batch;
    };
    const sign = { type: 'fact', mark: 'reaches', data: take } as const;
    this.#batch = batch;
    this.#runner.enqueue({ handler: 'onAgent', wire: REACH_WIRE, sign, src: this.#our, bytes: 0 });
    return batch;
  }
}
