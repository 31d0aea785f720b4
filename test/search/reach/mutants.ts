/** Faults that the search of reach must find. One bundle has them all, each behind a switch. */
import { posix } from 'node:path';
import type { Change } from '../pool.ts';
import type { WRITTEN } from './written-plans.ts';
import { DIAL_MUTANTS } from './dial-mutants.ts';
import { MEMBER_MUTANTS } from './member-mutants.ts';

export interface Mutant {
  readonly fault: string;
  /** Each has a file below `src/network`, an expression in it, and the faulty expression. */
  readonly changes: readonly (readonly [file: string, code: string, faulty: string])[];
  /** A seed up to 200, or a written plan, that fails with the fault. */
  readonly plan: number | keyof typeof WRITTEN;
}

const VIEWS = 'hyparview/views/partial-views.ts';
const SEARCH = 'hyparview/protocol/neighbor-search.ts';
const OVERLAY = 'peers/overlays/topic-overlay.ts';
const BOOTSTRAP = 'peers/addresses/bootstrap-nodes.ts';
const RELAY = 'relay/relay-server.ts';
const CONNECTIONS = 'peers/connections/connection-manager.ts';

export const MUTANTS: Readonly<Record<string, Mutant>> = {
  ...DIAL_MUTANTS,
  ...MEMBER_MUTANTS,
  'relay-is-one-host': {
    fault: 'the guard allows three dials a minute for a whole relay, which introduces everybody',
    changes: [
      ['peers/network-parts.ts', 'this.guard.vet(peer, parseAddress(address).url)', 'this.guard.vet(peer, address)'],
      ['peers/overlays/member-seeker.ts', 'hasTags && { tags }', 'false'],
    ],
    plan: 4,
  },
  'ten-leaves': {
    fault: 'a member refuses its eleventh leaf',
    changes: [[VIEWS, "priority !== 'low'", 'false']],
    plan: 17,
  },
  'closed-leaf': {
    fault: 'a leaf admits nobody',
    changes: [[VIEWS, "leaf && priority === 'high'", 'false']],
    plan: 22,
  },
  'quiet-leaf': {
    fault: 'a leaf does not say that it is one',
    changes: [[VIEWS, "this.role === 'leaf' ? { leaf: true } : {}", '{}']],
    plan: 134,
  },
  'waiting-leaf': {
    fault: 'a leaf that refuses a member does not ask in turn',
    changes: [[OVERLAY, '!this.isLeaf', 'true']],
    plan: 'earlyReader',
  },
  'sixteen-asked': {
    fault: 'a node that opens a topic late asks only as many as it has room for requests',
    changes: [[OVERLAY, 'this.#core.mayRequest', 'true']],
    plan: 'lateMember',
  },
  'one-dial-at-a-relay': {
    fault: 'a member that a relay has named is dialled once',
    changes: [
      [SEARCH, 'this.#views.integrate(contacts)', 'contacts'],
      [OVERLAY, '!this.#hasLostMember', 'true'],
    ],
    plan: 'stallAtRelay',
  },
  'one-blind-dial': {
    fault: 'a stranger from a blind introduction is dialled once',
    changes: [['peers/overlays/member-seeker.ts', 'stranger.dials >= MAX_DIALS', 'true']],
    plan: 'stallAtBlindHost',
  },
  'name-opens-nothing': {
    fault: 'a name in `bootstrap` permits no dial in its private network',
    changes: [[BOOTSTRAP, '!this.#nodes.has(url)', 'true']],
    plan: 'restartWithoutSeed',
  },
  'network-forgotten': {
    fault: 'a restart forgets where a name in `bootstrap` has led',
    changes: [[BOOTSTRAP, 'host !== undefined', 'false']],
    plan: 'restartWithoutSeed',
  },
  'wildcard-seed': {
    fault: 'a seed on a wildcard address takes the members of its private network for leaves',
    changes: [['peers/addresses/address-manager.ts', 'comesFrom(id, address)', 'false']],
    plan: 62,
  },
  'private-dials': {
    fault: 'a stranger can aim a node at a private address',
    changes: [['peers/links/untrusted-address-guard.ts', 'this.#networks.has(network)', 'true']],
    plan: 2,
  },
  'costly-containers': {
    fault: 'each change of interfaces doubles the pause before the next reservation',
    changes: [
      ['relay/relay-client.ts', '-this.#waiting.size', 'this.#failures'],
      [CONNECTIONS, 'reservation.sinceMs ?? Infinity', 'Infinity'],
    ],
    plan: 75,
  },
  'hasty-invite': {
    fault: 'an invite of a node that listens does not wait for the first dial of its relay',
    changes: [['peers/addresses/until-addresses-settle.ts', 'connections.searches.some(mayGrant)', 'false']],
    plan: 15,
  },
  'oldest-standby-rung': {
    fault: 'a relay rings the dead standby connections of a host that has moved',
    changes: [[RELAY, 'callee.waiting.pop()', 'callee.waiting.shift()']],
    plan: 'laptopMoves',
  },
  'newest-standby-refused': {
    fault: 'dead standby connections leave no room for live ones',
    changes: [[RELAY, 'callee.waiting.shift()?.connection.terminate()', 'standby.connection.terminate()']],
    plan: 'laptopMovesTwice',
  },
  'standbys-outlive-link': {
    fault: 'a node keeps its standby connections after its link to the relay has broken',
    changes: [[CONNECTIONS, 'broken.reservation?.address', 'undefined']],
    plan: 'routerRenumbered',
  },
  'moved-link': {
    fault: 'a node asks for no reservation on a relayed link that its own dial has made direct',
    changes: [['peers/link-events.ts', 'isRelayed ? undefined : lastingUrlOf(dialled)', 'undefined']],
    plan: 'calledBeforeOwnDial',
  },
  'no-firewalls': {
    fault: 'a public address of an interface replaces the relay',
    changes: [['peers/addresses/direct-addresses.ts', 'networkOf(own) !== undefined', 'true']],
    plan: 23,
  },
  'pals-before-relay': {
    fault: "pals in the LAN take both reservations, and the app's relay gets none",
    changes: [[CONNECTIONS, 'this.#wantsRelay(peer, link.address)', 'this.#relays.size < 2 && this.mayRelay(peer)']],
    plan: 27,
  },
  'no-order': {
    fault: 'a reader delivers a line behind a later one of its author',
    changes: [['../wrapper/room/open-events.ts', 'this.#authors.isSuperseded(place, birth, now)', 'false']],
    plan: 'twoPasts',
  },
};

/** The worker sets `globalThis.mutant` for each job. */
export function mutantChanges(): readonly Change[] {
  return Object.entries(MUTANTS).flatMap(([name, { changes }]) =>
    changes.map(([file, code, faulty]) => ({
      file: posix.join('src/network', file),
      code,
      changed: `(globalThis.mutant === '${name}' ? ${faulty} : ${code})`,
    })),
  );
}
