/** Joins what the pals agent and `node.me` know of whom our user trusts. */
import type { Trust } from '../agent.ts';
import { APP_TRUST, ME } from '../me/me-agent.ts';
import type { MeHandle } from '../me/me-handle.ts';
import type { Acquaintance } from '../pals/pals-handle.ts';
import { trustOf } from '../pals/trust.ts';
import type { Registers } from '../registers.ts';

export function trustOn(
  peek: (agent: string, path: string) => unknown,
  known: Acquaintance,
  me: () => MeHandle | undefined,
): Trust {
  return {
    ...trustOf((path) => peek('pals', path), known),
    personOf: (peer) => me()?.personOf(peer),
    choicesOf: (agent) => peek(ME, APP_TRUST + agent) as Registers | undefined,
    warnings: () => me()?.warnings ?? [],
  };
}
