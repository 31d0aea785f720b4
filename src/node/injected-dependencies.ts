/** The seam through which the simulator replaces parts of a node. Types only. */
import type { Random } from '../base/random.ts';
import type { AnyLinks } from '../transport/links/links.ts';
import type { LinksOptions } from '../transport/links/options.ts';

/** The dependencies that a simulation injects into a node, to be deterministic and to skip link cryptography. */
export interface InjectedDependencies {
  readonly random: Random;
  readonly makeLinks: (options: LinksOptions) => AnyLinks;
  readonly newSecret: () => Uint8Array;
}
