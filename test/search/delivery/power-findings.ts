/** For each mutant of power-mutants.ts, a short history that breaks a promise only with it. */
import { at, found, leaves } from './core-findings.ts';

const QUIET_BOB = { unobserved: true, formOfBob: 'handlers' } as const;
const LAST_WORDS = at('Ann', 'say', { briefMs: 50, killed: true });
/** With it, Ann's first kill is a power cut that keeps nothing. */
const seed = 5;
const cutsBob = (blackoutMs: number) => at('Ann', 'say', { blackoutMs, blackoutAt: 'Bob' });

export const POWER_FINDINGS = {
  'resolves-before-sync': { ...found('accounted', { powerCuts: true }, leaves('Bob'), LAST_WORDS), seed },
  'sends-before-sync': { ...found('synced', { powerCuts: true }, LAST_WORDS), seed },
  'forwards-before-sync': found('synced', QUIET_BOB, cutsBob(300)),
  'acknowledges-before-sync': found('accounted', { ...QUIET_BOB, hops: 1, handlerOfBob: 'slow' }, cutsBob(1_100)),
  'emits-before-sync': found('once', { hops: 1, formOfBob: 'handlers' }, cutsBob(300)),
  'confirms-before-sync': {
    promise: 'closing',
    seed: 3,
    settings: {},
    steps: [
      { do: 'say', by: 'Ann', blackoutMs: 1_500, blackoutAt: 'Relay', closesTab: true },
      { do: 'visit', by: 'Bob' },
    ],
  } as const,
  'database-passes-journal': found(
    'no-crash',
    { ...QUIET_BOB, hops: 1 },
    at('Ann', 'say', { briefMs: 4_500 }),
    at('Ann', 'say'),
  ),
};
