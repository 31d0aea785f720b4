/**
 * STUN without third parties: a node uses the peers that it dialled as STUN servers, and serves STUN at its own
 * listening ports. I/O adapter.
 */
import { parseAddress } from '../../transport/address/address.ts';
import { parseIp } from '../../transport/address/ip.ts';
import type { Candidate } from '../../transport/rtc/ice-dtls-parameters.ts';
import { answerStun } from '../../transport/rtc/rtc-transport.ts';

/** The most STUN servers for one hole-punching attempt. The second is a fallback. */
const MAX_STUN_SERVERS = 2;

/**
 * Picks STUN servers from the most recently dialled addresses.
 * @param dialled addresses of current links, the latest last. They may come from peers, so only plain hosts pass
 */
export function stunServers(dialled: readonly string[]): readonly Candidate[] {
  const servers = dialled.map(parseAddress).flatMap(({ scheme, host, port }) => {
    const isPlain = parseIp(host) !== undefined || /^[a-z0-9.-]{1,253}$/i.test(host);
    return isPlain && port !== undefined && ['ws', 'rtc'].includes(scheme) ? [{ host, port }] : [];
  });
  return servers.slice(-MAX_STUN_SERVERS);
}

/** Serves STUN at the UDP port of the same number as each `ws://` listening address. @returns a function that stops */
export function serveStunAt(listening: readonly string[]): () => void {
  // Errors are ignored: without STUN, hole punching merely succeeds less often.
  const answering = listening
    .map(parseAddress)
    .map(({ scheme, host, port }) =>
      scheme === 'ws' && port !== undefined ? answerStun(host, port).catch(() => undefined) : undefined,
    );
  return () => answering.forEach((each) => void each?.then((end) => end?.()));
}
