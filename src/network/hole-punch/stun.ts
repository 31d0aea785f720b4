/** How nodes learn where others see them: they ask those whom they dialled, and answer those who dial them. Shell. */
import { parseAddress } from '../../transport/address/address.ts';
import { parseIp } from '../../transport/address/ip.ts';
import type { Candidate } from '../../transport/rtc/description.ts';
import { answerStun } from '../../transport/rtc/rtc-transport.ts';

/** Those that we ask. The second is for when the first is silent. */
const MAX_STUN_SERVERS = 2;

/** @param dialled where we have links, the latest last. They may come from peers, so only plain names pass. */
export function stunServers(dialled: readonly string[]): readonly Candidate[] {
  const servers = dialled.map(parseAddress).flatMap(({ scheme, host, port }) => {
    const isPlain = parseIp(host) !== undefined || /^[a-z0-9.-]{1,253}$/i.test(host);
    return isPlain && port !== undefined && ['ws', 'rtc'].includes(scheme) ? [{ host, port }] : [];
  });
  return servers.slice(-MAX_STUN_SERVERS);
}

/** Answers at the UDP port of the same number as each address on which we listen. @returns ends that */
export function serveStunAt(listening: readonly string[]): () => void {
  // Without it, pals find fewer direct ways. That is no reason to fail.
  const answering = listening
    .map(parseAddress)
    .map(({ scheme, host, port }) =>
      scheme === 'ws' && port !== undefined ? answerStun(host, port).catch(() => undefined) : undefined,
    );
  return () => answering.forEach((each) => void each?.then((end) => end?.()));
}
