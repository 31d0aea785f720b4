/** Dials one peer at all its known addresses, with Happy Eyeballs. */
import { localHosts, pageHost } from '#platform';
import { HearsayError, type ErrorCode } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { formatAddress, parseAddress } from '../../../transport/address/address.ts';
import { isNearbyAddress } from '../../../transport/address/url-paths.ts';
import { splitByLikelihood } from '../../../transport/address/dial-order.ts';
import { firstToAnswer } from '../../../transport/happy-eyeballs.ts';
import type { Links } from '../../../transport/links/links.ts';

/** How long this computer's IP addresses are cached (our choice). They affect only the order of dials. */
const HOSTS_MS = 5_000;
let hosts: readonly string[] = [];
let askedMs = -Infinity;

/**
 * Resolves when there is a link to the peer, at the first address where it answers.
 * @param options the dial options, passed on to {@link Links.connect}
 * @throws HearsayError `HEARSAY_UNREACHABLE` if nothing answers; `HEARSAY_NOT_SUPPORTED` if we can dial none of the
 *   addresses; otherwise the reason, such as `HEARSAY_HANDSHAKE_FAILED`, `HEARSAY_CLOCK_SKEW` or `HEARSAY_REFUSED`
 */
export async function connectPeer(
  links: Pick<Links, 'connect' | 'isUp'>,
  peer: PeerId,
  addresses: readonly string[],
  options: Parameters<Links['connect']>[1] = {},
): Promise<void> {
  const dial = (address: string): Promise<PeerId> =>
    links.connect(formatAddress(parseAddress(address).url, peer), options);
  const page = pageHost();
  const [near, far] = splitByLikelihood(addresses, page === undefined ? [...ownHosts(), '127.0.0.1'] : [page]);
  // A browser may prompt the user before it dials another private network, so it tries `far` only after `near`.
  const rounds = page === undefined ? [[...near, ...far]] : [near, far];
  const errors: unknown[] = [];
  for (const round of rounds) {
    const found = await firstToAnswer(round, dial).catch((error: AggregateError) => void errors.push(...error.errors));
    if (found !== undefined || links.isUp(peer)) return;
  }
  // Throw `HEARSAY_NOT_SUPPORTED` only if no address could be dialled at all.
  const dialled = errors.filter((error) => !hasCode(error, 'HEARSAY_NOT_SUPPORTED'));
  const answered = dialled.find((error) => error instanceof HearsayError && !hasCode(error, 'HEARSAY_UNREACHABLE'));
  throw (
    answered ??
    (dialled.length === 0 ? errors[0] : undefined) ??
    (dialled.every((error) => error instanceof HearsayError && error.field === 'broker') ? dialled[0] : undefined) ??
    new HearsayError('HEARSAY_UNREACHABLE', {
      field: 'peer',
      message: `No answer at ${addresses.join(' or ')}. Is the other node running?`,
      value: peer,
      cause: errors.at(-1),
    })
  );
}

/** The URL at which a dial can be repeated. The address of a LAN listener rotates, so it has none. */
export function lastingUrlOf(dialled: string | undefined): string | undefined {
  const url = dialled === undefined ? undefined : parseAddress(dialled).url;
  return url === undefined || isNearbyAddress(url) ? undefined : url;
}

/** Own addresses, cached since joins cause hundreds of dials a second. A clock that goes back expires it. */
function ownHosts(): readonly string[] {
  const nowMs = performance.now();
  if (Math.abs(nowMs - askedMs) > HOSTS_MS) [hosts, askedMs] = [localHosts(), nowMs];
  return hosts;
}

function hasCode(error: unknown, code: ErrorCode): boolean {
  return error instanceof HearsayError && error.code === code;
}
