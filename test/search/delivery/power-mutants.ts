/** Faults that only a power cut shows: each lets something happen before the sync that must precede it. */
import type { Mutant } from './mutants.ts';

const BATCHER = 'runtime/host/state/turn-commit-batcher.ts';
const SENDS_UNSYNCED = ['runtime/exchange/rumor-sender.ts', 'number > this.#log.synced', 'false'] as const;

export const POWER_MUTANTS: Readonly<Record<string, Mutant>> = {
  'resolves-before-sync': {
    fault: '`publish` resolves once its message is written.',
    changes: [
      [
        BATCHER,
        "isQuiet && event.handler === 'onRumor' && !changesState(ended)",
        "event.handler !== 'onRumor' || isQuiet",
      ],
    ],
  },
  'sends-before-sync': {
    fault: 'An own message leaves once it is written, so a friend has what its author forgets.',
    changes: [
      SENDS_UNSYNCED,
      [
        BATCHER,
        'this.#store.append({ agent: this.#agent, saves, timers, remember, defersSync: isRepeatable }, this.#done)',
        'this.#store.append({ agent: this.#agent, saves, timers, remember, defersSync: true }, this.#done)',
      ],
    ],
  },
  'forwards-before-sync': {
    fault: "A friend's message is forwarded once it is written.",
    rows: ['unobserved'],
    changes: [SENDS_UNSYNCED],
  },
  'acknowledges-before-sync': {
    fault: 'A message is acknowledged once it is written.',
    changes: [['runtime/exchange/receive-window.ts', 'count > this.synced', 'false']],
  },
  'emits-before-sync': {
    fault: '`received$` emits a message whose delivery is only written, and again after a power cut.',
    changes: [[BATCHER, 'result.later.length + result.publish.length === 0', 'result.publish.length === 0']],
  },
  'confirms-before-sync': {
    fault: 'A relay confirms what it has not synced.',
    rows: ['!noOutbox'],
    changes: [['store/keeper/direct-access.ts', '{ ...VIEW, sync: isSynced }', '{ ...VIEW, sync: false }']],
  },
  'database-passes-journal': {
    fault: "The database's checkpoint covers records that the journal has not synced.",
    changes: [['store/level-store.ts', 'this.#journal.syncedEnd >= end', 'true']],
  },
};
