/**
 * The WebRTC transport, for `rtc://` addresses. Such an address names the node's certificate by its fingerprint, so a
 * page that came over https can dial a node that has no domain name. Loads its code with the first address, because few
 * need it.
 */
import { lazily } from '../../base/util/lazy-import.ts';
import type { Transport } from '../transport.ts';

const loadRtc = /* @__PURE__ */ lazily(() => import('#rtc'));

/**
 * The WebRTC transport. It is one of the defaults, so you need this function only if you set `transports` yourself. In
 * Node it needs the package `node-datachannel`.
 * @category Networks
 */
export function rtcTransport(): Transport {
  let transport: Transport | undefined;
  const load = async (): Promise<Transport> => {
    const { rtc } = await loadRtc();
    return (transport ??= rtc());
  };
  return {
    schemes: ['rtc'],
    listen: async (...call) => (await load()).listen(...call),
    dial: async (...call) => (await load()).dial(...call),
    meet: async (meeting) => (await load()).meet!(meeting),
  };
}

/** Runs a STUN server at this UDP port. Returns a function that stops it, or `undefined` if it cannot bind. */
export async function answerStun(host: string, port: number): Promise<(() => void) | undefined> {
  return (await loadRtc()).answerStun(host, port);
}
