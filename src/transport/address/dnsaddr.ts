/**
 * Resolves `dnsaddr://<name>`. The owner of the name lists addresses in TXT records of `_dnsaddr.<name>`, each
 * `dnsaddr=<multiaddr>` (multiformats/multiaddr, protocols/DNSADDR.md). I/O adapter.
 */
import { resolveTxt } from '#platform';
import { HearsayError } from '../../base/errors.ts';
import { formatAddress, parseAddress, fromUrlOrMultiaddr, type Address } from './address.ts';

/** The most addresses from one name, including those of names within it. */
const MAX_ADDRESSES = 16;
/** The most names to look up for one address. Public ones use five. */
const MAX_NAMES = 16;
/** Timeout of each of the two attempts at a DNS query. */
const ANSWER_TIMEOUT_MS = 2_500;

/** Reads the TXT records of a name, each in pieces. Rejects if there are none. */
export type LookUp = (name: string) => Promise<readonly (readonly string[])[]>;

/**
 * The addresses to dial for a URL: the URL itself, or for a `dnsaddr` those in its records, in order. Skips records
 * that we cannot use. If the URL ends in a peer id, that peer must answer at each of them.
 * @throws HearsayError `HEARSAY_UNREACHABLE` if the records contain no address that we can dial, `HEARSAY_BAD_ADDRESS`
 */
export async function resolveAddress(
  address: string,
  signal: AbortSignal,
  lookUp: LookUp = (name) => resolveTxt(name, signal, ANSWER_TIMEOUT_MS),
): Promise<readonly string[]> {
  const parsed = parseAddress(address);
  if (parsed.scheme !== 'dnsaddr') return [address];
  const found = new Set<string>();
  const cause = await gather(parsed, lookUp, found, new Set());
  if (found.size > 0) return [...found];
  const message = `Found no address that we can dial in the TXT records of _dnsaddr.${parsed.host}.`;
  throw new HearsayError('HEARSAY_UNREACHABLE', { field: 'address', message, value: address, cause });
}

/** Looks up each name once, so that loops end. @returns the error, if a look-up failed */
async function gather(
  { host, peer }: Address,
  lookUp: LookUp,
  found: Set<string>,
  asked: Set<string>,
): Promise<unknown> {
  if (asked.has(host) || asked.size >= MAX_NAMES) return undefined;
  asked.add(host);
  let cause: unknown;
  try {
    for (const pieces of await lookUp(`_dnsaddr.${host}`)) {
      const address = await readRecord(pieces.join(''));
      if (address === undefined || found.size >= MAX_ADDRESSES) continue;
      const expected = peer ?? address.peer;
      if (address.scheme !== 'dnsaddr') found.add(formatAddress(address.url, expected));
      else {
        const within = { ...address, ...(expected !== undefined && { peer: expected }) };
        cause = (await gather(within, lookUp, found, asked)) ?? cause;
      }
    }
    return cause;
  } catch (error) {
    return error;
  }
}

/** @returns `undefined` for other TXT records of the name, and for addresses of other transports */
async function readRecord(text: string): Promise<Address | undefined> {
  try {
    return text.startsWith('dnsaddr=') ? await fromUrlOrMultiaddr(text.slice('dnsaddr='.length)) : undefined;
  } catch {
    return undefined;
  }
}
