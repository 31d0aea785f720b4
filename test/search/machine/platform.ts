/** Takes the place of `#platform`: Node's own, but for turns of the event loop and whatever differs between hosts. */
import { machine, type Turn } from './machine.ts';

export * from '../../../src/base/platform/node.ts';

export function nextTurn(run: () => void): Turn {
  const turn = { run };
  if (machine.turnMs === 0) machine.turns.push(turn);
  else setTimeout(() => machine.turns.push(turn), machine.turnMs);
  return turn;
}

export function cancelTurn(turn: Turn | undefined): void {
  if (turn !== undefined) turn.run = undefined;
}

export const deviceName = (): string => 'simulated';
export const localHosts = (): readonly string[] => machine.localHosts;
export const onWake = (): (() => void) => () => undefined;
