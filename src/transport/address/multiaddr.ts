/**
 * Turns multiaddrs (multiformats.io) into URLs: `/ip4/192.0.2.1/tcp/7700/ws` becomes `ws://192.0.2.1:7700`. Without
 * `/ws` or `/wss` it is `ws` too, because we speak nothing else over TCP. `/dns4` and `/dns6` mean the same as `/dns`.
 * Loads the multiaddr package only when needed: that takes 35 ms, and most users write URLs.
 */
import { lazily } from '../../base/util/lazy-import.ts';

const load = /* @__PURE__ */ lazily(() => import('@multiformats/multiaddr'));

const FORM = /^(?:(?:ip4|ip6|dns|dns4|dns6)\/tcp(?<over>\/ws|\/wss|\/tls\/ws)?|dnsaddr(?:\/tcp)?)(?:\/p2p)?$/;

/**
 * @returns `ws://…`, `wss://…`, or `dnsaddr://<name>`, whose TXT records hold the addresses with their ports.
 *   `undefined` if this is not a multiaddr, or not one that we can dial
 */
export async function fromMultiaddr(text: string): Promise<string | undefined> {
  const parts = await componentsOf(text);
  const form = FORM.exec(parts.map(({ name }) => name).join('/'));
  if (form === null) return undefined;
  const [{ name: kind = '', value: host = '' } = {}, { value: port = '' } = {}] = parts;
  const { over = '/ws' } = form.groups ?? {};
  const scheme = over === '/ws' ? 'ws' : 'wss';
  return kind === 'dnsaddr' ? `dnsaddr://${host}` : `${scheme}://${kind === 'ip6' ? `[${host}]` : host}:${port}`;
}

async function componentsOf(text: string): Promise<readonly { readonly name: string; readonly value?: string }[]> {
  const { multiaddr } = await load();
  try {
    return multiaddr(text).getComponents();
  } catch {
    return [];
  }
}
