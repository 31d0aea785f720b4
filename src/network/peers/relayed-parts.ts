/** The parts of the network layer that `hearsay relay` measures, and connects to its other instances. */
import type { RelayServer } from '../relay/relay-server.ts';
import type { NodeEvents } from './node-events.ts';
import type { Rendezvous } from './overlays/rendezvous.ts';

export interface RelayedParts {
  readonly server: RelayServer | undefined;
  readonly rendezvous: Rendezvous;
  /** They count this node's refusals. */
  readonly events: NodeEvents;
  readonly listening: readonly string[];
}
