/** The configuration and dependencies of the network layer. */
import type { Clock } from '../../base/clock.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { Random } from '../../base/random.ts';
import type { Host } from '../../runtime/host/host.ts';
import type { Store } from '../../store/store.ts';
import type { Identity } from '../../transport/identity.ts';
import type { AnyLinks } from '../../transport/links/links.ts';
import type { LinksOptions } from '../../transport/links/options.ts';
import type { Candidate } from '../../transport/rtc/ice-dtls-parameters.ts';
import type { Transport } from '../../transport/transport.ts';
import type { OverlayChoice } from '../hyparview/config.ts';
import type { Carry } from '../relay/relay-server.ts';
import type { DirectAddressesConfig } from './addresses/direct-addresses.ts';
import type { NodeEvents } from './node-events.ts';

/** The node's network options, already validated. */
export interface NetworkLayerConfig extends DirectAddressesConfig, Pick<LinksOptions, 'otherNetworkKeys'> {
  readonly carry: Carry;
  /** Whether to hole-punch, which reveals this node's IP addresses to pals with a relayed link. */
  readonly direct: boolean;
  /** The STUN servers that the user named. */
  readonly stun: readonly Candidate[];
  readonly bootstrap: readonly string[];
  readonly keepers: readonly string[];
  readonly outbox: boolean;
  readonly discover: boolean;
  readonly overlay?: OverlayChoice;
  readonly limits: NodeLimits;
  /** The network's id. Nodes of other networks are refused. */
  readonly network: string;
  /** The pre-shared key, derived from the network's password. */
  readonly networkKey: Uint8Array | undefined;
}

export interface NetworkLayerOptions extends Pick<LinksOptions, 'whyOffline'> {
  readonly identity: Identity;
  readonly config: NetworkLayerConfig;
  /** @defaultValue WebSockets and WebRTC */
  readonly transports: readonly Transport[] | undefined;
  readonly clock: Clock;
  readonly store: Store;
  readonly random: Random;
  readonly host: Host;
  readonly events: NodeEvents;
  /** Called when this node joins a topic. */
  readonly opened?: () => void;
  /** Replaces the link layer, for simulations. @defaultValue real links */
  readonly makeLinks?: ((options: LinksOptions) => AnyLinks) | undefined;
}
