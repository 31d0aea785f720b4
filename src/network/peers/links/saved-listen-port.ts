/** Listens on a port that the node chooses once and saves, so that its address survives a restart. */
import type { Store } from '../../../store/store.ts';
import { parseAddress } from '../../../transport/address/address.ts';
import type { Links } from '../../../transport/links/links.ts';

const PORT_KEY = 'port';
/** Matches an address with port 0, which leaves the choice of port to the operating system. */
const ANY = /^ws:\/\/(.+):0$/;

type PortStore = Pick<Store, 'readMeta' | 'writeMeta'>;
/** Called if another program has the saved port. */
type OnReplaced = (saved: number, port: number) => void;

/**
 * Listens on all interfaces, IPv4 and IPv6.
 * @returns the listening address, or none if listening is impossible, as in a browser
 */
export async function listenOnPersistentPort(
  links: Pick<Links, 'listen'>,
  store: PortStore,
  replaced?: OnReplaced,
): Promise<readonly string[]> {
  // Try the IPv6 wildcard address first, and fall back to the IPv4 one, because some systems have no IPv6.
  const listen = async (port: number): Promise<string | undefined> => {
    for (const host of ['[::]', '0.0.0.0']) {
      const address = await links.listen(`ws://${host}:${port}`, undefined, true).catch(() => undefined);
      if (address !== undefined) return address;
    }
    return undefined;
  };
  const address = await onSavedPort(store, listen, replaced);
  return address === undefined ? [] : [address];
}

/** Listens on an address that the user gave. A `ws://` address with port 0 gets the same port at each start. */
export async function listenAt(
  links: Pick<Links, 'listen'>,
  store: PortStore,
  address: string,
  moved: (address: string) => void,
  replaced?: OnReplaced,
): Promise<string> {
  const [, host] = ANY.exec(address) ?? [];
  if (host === undefined) return links.listen(address, moved);
  const listen = (port: number): Promise<string | undefined> => {
    const listening = links.listen(`ws://${host}:${port}`, moved, true);
    return port === 0 ? listening : listening.catch(() => undefined);
  };
  return (await onSavedPort(store, listen, replaced))!;
}

async function onSavedPort(
  store: PortStore,
  listen: (port: number) => Promise<string | undefined>,
  replaced: OnReplaced | undefined,
): Promise<string | undefined> {
  const kept = Number(new TextDecoder().decode(await store.readMeta(PORT_KEY)));
  // If another program has taken the saved TCP port since the last run, any free port replaces it.
  const address = (kept > 0 ? await listen(kept) : undefined) ?? (await listen(0));
  const port = address === undefined ? kept : (parseAddress(address).port ?? 0);
  if (port !== kept) store.writeMeta(PORT_KEY, new TextEncoder().encode(String(port)));
  if (port !== kept && kept > 0) replaced?.(kept, port);
  return address;
}
