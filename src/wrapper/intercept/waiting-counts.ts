/**
 * Saves how many messages wait in an app's operators, or behind them in its queue. They are only in RAM, so a crash
 * leaves just these counts. Each is committed in the write of the event that changes it.
 */
import { forget, save, type Bowl, type Effect } from '../../base/agent.ts';
import { hostOf, type WrapperHost } from '../../base/wrapper-host.ts';
import { crashReport } from './operator-reports.ts';
import type { Direction } from './operator-types.ts';

const KEYS: Readonly<Record<Direction, string>> = {
  incoming: '/~/gossip/waiting/incoming',
  outgoing: '/~/gossip/waiting/outgoing',
};

/** The hosts that have started their agent. At a restart, the run that ends has reported its own losses. */
const started = new WeakSet<WrapperHost>();

export class WaitingCounts {
  readonly #host: WrapperHost;
  readonly #saved: Record<Direction, number> = { incoming: 0, outgoing: 0 };

  constructor(host: WrapperHost) {
    this.#host = host;
  }

  save(direction: Direction, count: number): void {
    if (count === this.#saved[direction]) return;
    this.#saved[direction] = count;
    // A failed write restarts the agent, which clears the counts.
    this.#host.commit([count === 0 ? forget(KEYS[direction]) : save(KEYS[direction], count)])?.catch(() => undefined);
  }
}

/** Reports and clears the last run's counts. Call it at each start, before an operator gets a message. */
export function reportWaiting(bowl: Bowl): void {
  const host = hostOf(bowl);
  const isRestart = started.has(host);
  started.add(host);
  const effects = (['incoming', 'outgoing'] as const).flatMap((direction): readonly Effect[] => {
    const count = bowl.saved.get(KEYS[direction]);
    if (typeof count !== 'number') return [];
    return isRestart ? [forget(KEYS[direction])] : [forget(KEYS[direction]), crashReport(direction, count)];
  });
  if (effects.length > 0) host.commit(effects)?.catch(() => undefined);
}
