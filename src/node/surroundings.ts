import type { Random } from '../base/random.ts';
import type { AnyLinks } from '../transport/links/links.ts';
import type { LinksOptions } from '../transport/links/options.ts';

/** What a simulation replaces, so that it needs no cryptography between nodes, and can be repeated. */
export interface NodeSurroundings {
  readonly random: Random;
  readonly makeLinks: (options: LinksOptions) => AnyLinks;
  readonly newSecret: () => Uint8Array;
}
