/** Power cuts. They have a random stream of their own, and come on top of any drawn history. */
import { seededRandom } from '../../../../src/base/random.ts';
import type { History, Person, Step } from '../history.ts';
import { KINDS } from './steps.ts';

export interface PowerSettings {
  /** Two of three ends of a process are power cuts, also after a close. */
  readonly powerCuts?: true;
  /** A target's app has no `received$`, and `published$` only once it writes. Either has each delivery synced. */
  readonly unobserved?: true;
}

export interface PowerManners {
  /** This soon after the action, the power fails at `blackoutAt`, or else at all other devices and the relays. */
  readonly blackoutMs?: number;
  readonly blackoutAt?: Person | 'Relay';
}

/** A line crosses a link in 20 ms, and its Ack waits for a second. */
const BLACKOUT_MS = [25, 45, 70, 300, 1_100, 1_500];
const PLACES = ['Ann', 'Bob', 'Bob', 'Cat', 'Relay', undefined, undefined] as const;

export function withPowerCuts({ seed, settings, steps }: History): History {
  const random = seededRandom(`power ${seed}`);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const percent = pick([0, 25, 60]);
  function withBlackout(step: Step): Step {
    if (KINDS[step.do].needs !== 'write' || random.below(100) >= percent) return step;
    const blackoutAt = pick(PLACES.filter((place) => place !== step.by && (place !== 'Relay' || !settings.noOutbox)));
    return { ...step, blackoutMs: pick(BLACKOUT_MS), ...(blackoutAt && { blackoutAt }) };
  }
  const history = { seed, settings: { ...settings, powerCuts: true as const }, steps: steps.map(withBlackout) };
  if (!settings.core || random.below(2) === 0) return history;
  // Only a reader who neither saves nor writes has an unsynced delivery, which rows that are drawn apart seldom give.
  const reader = pick(['Ann', 'Cat'] as const);
  const scene: readonly Step[] = [
    { do: 'visit', by: reader, hasty: true, briefMs: 1 },
    { do: 'visit', by: reader, stays: true },
    { do: 'say', by: 'Bob', atOnce: pick([1, 3]), blackoutMs: pick(BLACKOUT_MS), blackoutAt: reader, stays: true },
  ];
  return {
    seed,
    settings: { [`formOf${reader}`]: pick(['handlers', 'emitter']), ...history.settings, unobserved: true },
    steps: history.steps.toSpliced(random.below(steps.length + 1), 0, ...scene),
  };
}
