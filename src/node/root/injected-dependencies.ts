/**
 * The interface by which the simulator injects its own random source, links and secrets into a node. This file has only
 * types.
 */
import type { Random } from '../../base/random.ts';
import type { AnyLinks } from '../../transport/links/links.ts';
import type { LinksOptions } from '../../transport/links/options.ts';

/** The dependencies that a simulation injects into a node, to be deterministic and to skip link cryptography. */
export interface InjectedDependencies {
  readonly random: Random;
  readonly makeLinks: (options: LinksOptions) => AnyLinks;
  readonly newSecret: () => Uint8Array;
}
