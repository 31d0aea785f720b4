/** How the maker and the opener of a personal link reach the node's `keepers`. I/O adapter. */
import type { Clock } from '../../../../base/clock.ts';
import { HearsayError } from '../../../../base/errors.ts';
import type { Identity } from '../../../../transport/identity.ts';
import type { AnyLinks } from '../../../../transport/links/links.ts';
import type { LinkEvents } from '../../../../transport/links/options.ts';
import type { KeeperRegistry } from '../../keepers/client/keeper-registry.ts';

export interface NamedKeepersPort {
  readonly clock: Clock;
  readonly keepers: KeeperRegistry;
  /** The option `keepers`. */
  readonly keeperAddresses: readonly string[];
  /** Dials one of them at once. Rejects with the reason why it does not answer. */
  reach(address: string): Promise<void>;
  /** Makes links of their own for another identity. They only dial. */
  linksAs(identity: Identity, events: LinkEvents): AnyLinks;
}

/** Resolves once there is a link to one of the keepers. @param remedy for a node that names none */
export async function reachKeeper({ keeperAddresses, reach }: NamedKeepersPort, remedy: string): Promise<void> {
  if (keeperAddresses.length === 0)
    throw new HearsayError('HEARSAY_BAD_CONFIG', {
      field: 'keepers',
      message: `A personal link needs a relay that stores. ${remedy}`,
    });
  await Promise.any(keeperAddresses.map(reach)).catch(({ errors }: AggregateError) => {
    throw errors[0];
  });
}

export function linkError(code: HearsayError['code'], message: string): HearsayError {
  return new HearsayError(code, { field: 'link', message });
}
