/** The seam between a node's core and its groups, keepers and linked devices, which `hearsay/gossip` leaves out. */
import type { Observable } from 'rxjs';
import type { Agent, Trust } from '../../base/agent.ts';
import type { BackupsPort } from '../../base/backup-records.ts';
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import type { NodeEvents } from '../../network/peers/node-events.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import type { StandingPoke } from '../../extensions/outbox/outbox-port.ts';
import type { PalsEvent } from '../../pals/core/types.ts';
import type { Invites } from '../../pals/invites.ts';
import type { PalsAgentOptions } from '../../pals/pals-agent.ts';
import type { BlockChange, PalsApi, PeopleLookup } from '../../pals/pals-api.ts';
import type { Host } from '../../runtime/host/host.ts';
import type { AppEvents } from '../handles/app-events.ts';
import type { App, RunningApp } from '../handles/running-app.ts';
import type { InGroupPort } from '../../extensions/in-group/run-in-group.ts';
import type { InjectedDependencies } from './injected-dependencies.ts';
import type { Storage } from './open-storage.ts';
import type { CheckedOptions, NodeOptions } from '../options/check-options.ts';
import type { WaitingInvite } from './waiting-invites.ts';

/** All that exists before a node does. */
export interface NodeSetup extends Pick<Storage, 'store' | 'identity' | 'dir'> {
  readonly given: NodeOptions;
  readonly options: CheckedOptions;
  readonly clock: Clock;
  readonly events: NodeEvents;
  /** A relay has no trust to lose: it runs no app, and its options say whom it serves. */
  readonly isRelay?: boolean;
  /** Set with the option `logger`. */
  readonly logApp?: ((app: RunningApp) => void) | undefined;
  readonly surroundings: InjectedDependencies | undefined;
}

export interface CorePort extends NodeSetup {
  readonly host: Host;
  readonly networkLayer: NetworkLayer;
  readonly apps: ReadonlyMap<string, RunningApp>;
  /** `undefined` if the user has no name. */
  givenName(): string | undefined;
  name(): string;
  takeName(name: string): Promise<void>;
  /** The result of {@link GroupsPart.standingPokes} may have changed. */
  standingChanged(): void;
  waitFor(invite: WaitingInvite): Promise<PeerId>;
  run(name: string, agent: Agent): Promise<RunningApp>;
  /** Registers the handle of a group's broadcast under `name`, and calls `open`. */
  open<T>(name: string, open: () => Promise<T>): Promise<{ readonly app: RunningApp; readonly started: T }>;
}

/** The look-ups must answer before `start`, too. */
export interface GroupsPart
  extends
    Required<Pick<PeopleLookup, 'devicesOf' | 'furtherDevicesOf' | 'isOurs' | 'nameOf'>>,
    Required<Pick<Trust, 'isRemoved' | 'personOf' | 'choicesOf' | 'warnings'>>,
    Pick<PeopleLookup, 'isOursInGroup'>,
    Pick<Trust, 'successorsOf' | 'isRestored'>,
    Required<Pick<PalsAgentOptions, 'verdict'>> {
  /** The friends' gestures to the user's other devices. */
  readonly gestures?:
    | {
        readonly unanswered: readonly PeerId[];
        readonly unheard: readonly PeerId[];
        readonly unconvinced: readonly PeerId[];
        hasAddedUser(peer: PeerId): boolean;
        isUnaware(peer: PeerId): boolean;
      }
    | undefined;
  /** See `Trust.isCutOff`. */
  readonly isCutOff?: boolean;
  readonly backups?: BackupsPort | undefined;
  /** Pending while the blocks and configs of the user's other devices load. Never rejects. */
  readonly learnsTrust?: Promise<void> | undefined;
  /** Emits when a friend's name or devices may have changed. Subscribe only after `start`. */
  readonly peopleChanged$?: Observable<unknown>;
  /** For `node.reach`. */
  readonly offlineText?: string | undefined;
  /** The keeper of `storeForAnybody`. It closes after the links, so that no peer takes its stop for a refusal. */
  readonly forAnybody?: { close(): Promise<void> } | undefined;
  /** Runs before the pals agent, whose links the keepers must be ready for. */
  startKeepers?(): Promise<void>;
  start(pals: PalsApi, invites: Invites): Promise<void>;
  runInGroup(port: InGroupPort, name: string, agent: Agent, events: AppEvents, group: unknown): Promise<App>;
  /** One attempt of a waiting invite. */
  accept(link: string, join: NonNullable<WaitingInvite['group']>): Promise<unknown>;
  /** The signed list of the user's devices, for each friend. */
  standingPokes?(): readonly StandingPoke[];
  renamed?(): Promise<void>;
  palChanged?(change: PalsEvent): void;
  /** @param what the blocked or unblocked peers, or the app whose config the user has changed */
  trustChanged?(what: BlockChange | string): void;
  /** Resolves once the end of this friendship is saved for the user's other devices. */
  friendDropped?(devices: readonly PeerId[]): Promise<void> | undefined;
  /** Saves the last changes of documents and apps. `undefined` if there is nothing to wait for. */
  finish?(): Promise<unknown> | undefined;
  close?(): Promise<unknown>;
}
