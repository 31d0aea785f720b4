/** The host's side of the rumors that wait in the log for earlier ones of their authors. I/O adapter. */
import type { ReadRumor } from '../../../base/agent.ts';
import type { Birth, DeliveryOrder, OrderHost } from '../../../base/delivery-order.ts';
import type { RumorId } from '../../../base/ids.ts';
import { laggedEvent } from '../../../base/loss-events.ts';
import type { AgentRumorsPort, ExchangeIoAdapter } from './exchange-io-adapter.ts';
import { halfOf } from './log-number.ts';

export class GapWaits implements OrderHost {
  readonly startedMs: number;
  readonly #port: AgentRumorsPort;
  readonly #io: ExchangeIoAdapter;

  constructor(port: AgentRumorsPort, io: ExchangeIoAdapter) {
    this.startedMs = port.clock.now();
    this.#port = port;
    this.#io = io;
  }

  birthOf(id: RumorId): Birth | undefined {
    return this.#io.exchange.birthOf(halfOf(id));
  }

  setOrder(order: DeliveryOrder<ReadRumor>): void {
    this.#io.order = order;
  }

  /** Hands the agent the waiting rumors, since the node is closing. */
  end(): void {
    const { cursor } = this.#io.exchange;
    cursor.mayWait = false;
    if (cursor.waitingCount > 0) this.#port.scheduleTurn();
  }

  /** Counts those that a close leaves, unless the log keeps them for the next start. */
  reportLost(): void {
    const count = this.#port.keepsRumors ? 0 : this.#io.exchange.cursor.waitingCount;
    if (count > 0) this.#port.report({ type: 'event', event: laggedEvent('gap-at-close', { count }) });
  }
}
