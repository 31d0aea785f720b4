/** Faults that the search of reach must find. One bundle has them all, each behind a switch. */
import type { Change } from '../pool.ts';

interface Mutant {
  readonly fault: string;
  /** Each has a file below `src/network`, an expression in it, and the faulty expression. */
  readonly changes: readonly (readonly [file: string, code: string, faulty: string])[];
  /** A seed that holds, and fails with the fault. */
  readonly seed: number;
}

const VIEWS = 'hyparview/views/partial-views.ts';
const OVERLAY = 'peers/overlays/topic-overlay.ts';
const BOOTSTRAP = 'peers/addresses/bootstrap-nodes.ts';
const CONNECTIONS = 'peers/connections/connection-manager.ts';

export const MUTANTS: Readonly<Record<string, Mutant>> = {
  'relay-is-one-host': {
    fault: 'the guard allows three dials a minute for a whole relay, which introduces everybody',
    changes: [
      ['peers/network-layer.ts', 'this.#guard.vet(peer, parseAddress(address).url)', 'this.#guard.vet(peer, address)'],
      ['peers/overlays/member-seeker.ts', 'hasTags && { tags }', 'false'],
    ],
    seed: 0,
  },
  'ten-leaves': {
    fault: 'a member refuses its eleventh leaf',
    changes: [[VIEWS, "priority !== 'low'", 'false']],
    seed: 0,
  },
  'closed-leaf': {
    fault: 'a leaf admits nobody',
    changes: [[VIEWS, "leaf && priority === 'high'", 'false']],
    seed: 0,
  },
  'quiet-leaf': {
    fault: 'a leaf does not say that it is one',
    changes: [[VIEWS, "this.role === 'leaf' ? { leaf: true } : {}", '{}']],
    seed: 0,
  },
  'waiting-leaf': {
    fault: 'a leaf that refuses a member does not ask in turn',
    changes: [[OVERLAY, '!this.isLeaf', 'true']],
    seed: 0,
  },
  'name-opens-nothing': {
    fault: 'a name in `bootstrap` permits no dial in its private network',
    changes: [[BOOTSTRAP, '!this.#nodes.has(url)', 'true']],
    seed: 0,
  },
  'network-forgotten': {
    fault: 'a restart forgets where a name in `bootstrap` has led',
    changes: [[BOOTSTRAP, 'host !== undefined', 'false']],
    seed: 0,
  },
  'wildcard-seed': {
    fault: 'a seed on a wildcard address takes the members of its private network for leaves',
    changes: [['peers/addresses/address-manager.ts', 'comesFrom(id, address)', 'false']],
    seed: 0,
  },
  'private-dials': {
    fault: 'a stranger can aim a node at a private address',
    changes: [['peers/links/untrusted-address-guard.ts', 'this.#networks.has(network)', 'true']],
    seed: 0,
  },
  'costly-containers': {
    fault: 'each change of interfaces doubles the pause before the next reservation',
    changes: [
      ['relay/relay-client.ts', '-this.#waiting.size', 'this.#failures'],
      [CONNECTIONS, 'reservation.sinceMs ?? Infinity', 'Infinity'],
    ],
    seed: 0,
  },
  'no-firewalls': {
    fault: 'a public address of an interface replaces the relay',
    changes: [['peers/addresses/direct-addresses.ts', 'networkOf(own) !== undefined', 'true']],
    seed: 0,
  },
  'pals-before-relay': {
    fault: "pals in the LAN take both reservations, and the app's relay gets none",
    changes: [[CONNECTIONS, 'this.#wantsRelay(peer, link.address)', 'this.#relays.size < 2 && this.#mayRelay(known)']],
    seed: 0,
  },
};

/** The worker sets `globalThis.mutant` for each job. */
export function mutantChanges(): readonly Change[] {
  return Object.entries(MUTANTS).flatMap(([name, { changes }]) =>
    changes.map(([file, code, faulty]) => ({
      file: `src/network/${file}`,
      code,
      changed: `(globalThis.mutant === '${name}' ? ${faulty} : ${code})`,
    })),
  );
}
