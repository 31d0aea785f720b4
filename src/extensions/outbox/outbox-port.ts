/** The parts of the node that its outbox uses. Types only. */
import type { Trust } from '../../base/agent.ts';
import type { BackupsPort } from '../../base/backup-records.ts';
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import type { NodeEvents } from '../../network/peers/node-events.ts';
import type { RemoteAgents } from '../../runtime/common/remote-agent-interfaces.ts';
import type { Host } from '../../runtime/host/host.ts';
import type { Store } from '../../store/store.ts';

/** A poke of a built-in agent that states a current fact, such as a name. A link repeats it, so none waits for one. */
export interface StandingPoke {
  readonly agent: string;
  readonly mark: string;
  /** The pokes due to each peer. `undefined` while that is not known, so earlier pokes stay. */
  readonly payloads: ReadonlyMap<PeerId, Uint8Array> | undefined;
}

export interface KeeperPort {
  readonly our: PeerId;
  /** The identity's seed. */
  readonly seed: Uint8Array;
  readonly network: string;
  /** Those of the option `keepers`. */
  readonly addresses: readonly string[];
  readonly clock: Clock;
  readonly store: Store;
  readonly events: NodeEvents;
  readonly peers: RemoteAgents;
}

export interface OutboxPort extends KeeperPort {
  readonly host: Host;
  readonly trust: Trust;
  readonly backups?: BackupsPort | undefined;
  /** The built-in agents whose pokes decide whom the apps hear, in the order in which they are read. */
  readonly builtIn: readonly string[];
  /** @param inviters the peers whose answer to a redemption is pending */
  standingPokes(inviters: readonly PeerId[]): readonly StandingPoke[];
  /** The id under which friends dial this device through that relay. */
  reservationAt(keeper: PeerId): string;
  /** Replaces the hints on where to dial a friend. */
  located(peer: PeerId, addresses: readonly string[]): void;
  meet(peer: PeerId): Promise<void>;
  part(peer: PeerId): Promise<void>;
}
