/** Bundles the search of reach, with the sources of the previous release beside today's. */
import { INVARIANTS } from '../invariants.ts';
import { EARLIER_RELEASE, Pool, type Change } from '../pool.ts';
import type { Job, Result } from './worker.ts';

export type ReachPool = Pool<Job, Result>;

/** 2,000 pages take minutes of CPU. */
const PROGRAM = { entry: 'reach/worker.ts', patienceMs: 30 * 60_000 };

/**
 * `#platform` knows one computer for each process. These give each node its own interfaces and wake-ups, and show the
 * messages that it decrypts.
 */
const SEAMS: readonly Change[] = [
  { file: 'src/network/relay/relay-client.ts', code: '= onWake(', changed: '= inner.onWake(' },
  { file: 'src/transport/links/links.ts', code: '= onWake(', changed: '= options.onWake(' },
  {
    file: 'src/transport/links/links.ts',
    code: 'this.#options.events.onMessage(peer, next)',
    changed: '(this.#options.onPlaintext(next), this.#options.events.onMessage(peer, next))',
  },
  {
    file: 'src/network/peers/addresses/direct-addresses.ts',
    code: '= localAddresses;',
    changed: '= (at) => links.onHost(() => localAddresses(at));',
  },
  {
    file: 'src/network/peers/links/happy-eyeballs-dialer.ts',
    code: '...ownHosts()',
    changed: '...links.onHost(localHosts)',
  },
];

/** @param changes make a mutant */
export function openReach(root: string, changes: readonly Change[] = INVARIANTS): Promise<ReachPool> {
  const ofRelease = SEAMS.map((seam) => ({ ...seam, isOfRelease: true }));
  return Pool.open<Job, Result>(root, [...SEAMS, ...ofRelease, ...changes], EARLIER_RELEASE, PROGRAM);
}
