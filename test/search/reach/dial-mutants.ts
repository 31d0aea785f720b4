/** Faults of names and of slow dials that the search of reach must find. */
import type { Mutant } from './mutants.ts';

const RESOLVER = '../transport/names/name-resolver.ts';

export const DIAL_MUTANTS: Readonly<Record<string, Mutant>> = {
  'late-answer-lost': {
    fault: 'an answer that comes too late for its dial is thrown away',
    changes: [
      [RESOLVER, 'last !== undefined', 'false'],
      [
        RESOLVER,
        'this.#callers.set(name, callers.add(caller))',
        'this.#isBusy || this.#callers.set(name, callers.add(caller))',
      ],
    ],
    plan: 2,
  },
  'lookups-pile-up': {
    fault: 'each dial starts a lookup at once',
    changes: [[RESOLVER, 'this.#isBusy = true', 'undefined']],
    plan: 2,
  },
  'replicas-in-pairs': {
    fault: 'a replica keeps one link for the name of its service',
    changes: [['peers/addresses/replicas.ts', 'answer === undefined', 'true']],
    plan: 14,
  },
  'fixed-dial-time': {
    fault: 'one timeout covers a whole dial',
    changes: [['../transport/link-core/connection-table.ts', "connection?.stage === 'dialling'", 'false']],
    plan: 23,
  },
};
