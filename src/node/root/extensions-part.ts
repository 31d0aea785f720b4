/** The seam between a node's core and its extensions. Types only. */
import type { Observable } from 'rxjs';
import type { Agent, Trust } from '../../base/agent.ts';
import type { BackupsPort } from '../../base/backup-records.ts';
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { NodeMetrics } from '../../base/metrics-types.ts';
import type { Random } from '../../base/random.ts';
import type { NodeEvents } from '../../network/peers/node-events.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import type { PalsEvent } from '../../pals/core/types.ts';
import type { Invites } from '../../pals/invites.ts';
import type { PalsAgentOptions } from '../../pals/pals-agent.ts';
import type { BlockChange, PalsApi, PeopleLookup } from '../../pals/pals-api.ts';
import type { HostOutbox } from '../../runtime/host/host-port.ts';
import type { Host } from '../../runtime/host/host.ts';
import type { AppEvents } from '../handles/app-events.ts';
import type { RunningApp } from '../handles/running-app.ts';
import type { App } from '../api/app-types.ts';
import type { InjectedDependencies } from './injected-dependencies.ts';
import type { Storage } from './open-storage.ts';
import type { CheckedOptions } from '../options/check-options.ts';
import type { GossipNodeOptions } from '../api/option-types.ts';
import type { WaitingInvite, WaitingInvites } from './waiting-invites.ts';

/** All that exists before a node does. */
export interface NodeSetup<Options extends CheckedOptions = CheckedOptions> extends Pick<
  Storage,
  'store' | 'identity' | 'dir'
> {
  readonly given: GossipNodeOptions;
  readonly options: Options;
  readonly clock: Clock;
  readonly events: NodeEvents;
  /** A relay has no trust to lose: it runs no app, and its options say whom it serves. */
  readonly isRelay?: boolean;
  /** Set with the option `logger`. */
  readonly logApp?: ((app: RunningApp) => void) | undefined;
  readonly surroundings: InjectedDependencies | undefined;
}

export interface CorePort<Options extends CheckedOptions = CheckedOptions> extends NodeSetup<Options> {
  readonly host: Host;
  readonly networkLayer: NetworkLayer;
  readonly apps: ReadonlyMap<string, RunningApp>;
  /** `undefined` if the user has no name. */
  givenName(): string | undefined;
  name(): string;
  takeName(name: string): Promise<void>;
  /** Called if the user's name, devices or other details that the outbox sends to friends may have changed. */
  standingChanged(): void;
  waitFor(invite: WaitingInvite): Promise<PeerId>;
  run(name: string, agent: Agent): Promise<RunningApp>;
  /** Registers the handle of a group's broadcast under `name`, and calls `open`. */
  open<T>(name: string, open: () => Promise<T>): Promise<{ readonly app: RunningApp; readonly started: T }>;
}

/** The node's outbox, as the core uses it. */
export interface NodeOutbox extends HostOutbox {
  readonly metrics: NonNullable<NodeMetrics['outbox']>;
  standingChanged(): void;
  /** Pending while a restored device reads the later changes of its user's trust. */
  recoveredTrust(): Promise<void> | undefined;
  /** Likewise, for the items of an app. */
  recovered(app: string): Promise<void> | undefined;
  /** Calls `done` once the backlogs of unblocked friends are skipped. @returns a function that ends the wait */
  afterSkipping(done: () => void): () => void;
  readonly redeem: NonNullable<WaitingInvites['redeemByMailbox']>;
}

export interface OpenedOutbox {
  readonly outbox?: NodeOutbox;
  /** The outbox, or its eraser. */
  readonly closing?: { flush(done: () => void): void; close(): void };
}

/** A call of `node.run`, whose arguments have passed `checkRun`. */
export interface AppStart extends Pick<CorePort, 'identity' | 'clock'> {
  readonly name: string;
  readonly agent: Agent;
  readonly options: object | undefined;
  readonly events: AppEvents;
  /** Runs the agent as it is, among friends. */
  amongFriends(): Promise<App>;
  /** Runs an agent for this app that is no app of the user among friends. */
  run(name: string, agent: Agent, events: AppEvents): Promise<RunningApp>;
  readonly connectivity: NetworkLayer['connectivity'];
  readonly limits: NodeLimits;
  readonly random: Random;
  /** For ids, which must not give their author away. */
  readonly secureRandom: Random;
}

/**
 * No member is optional, so that a guard cannot fail open because a node has forgotten it. The look-ups must answer
 * before `start`, too.
 */
export interface ExtensionsPart
  extends
    Required<Pick<PeopleLookup, 'devicesOf' | 'furtherDevicesOf' | 'isOurs' | 'isOursInGroup' | 'nameOf'>>,
    Required<Pick<Trust, 'isRemoved' | 'revoked' | 'personOf' | 'choicesOf' | 'warnings' | 'successorsOf'>>,
    Required<Pick<PalsAgentOptions, 'verdict'>> {
  /** The friends' gestures to the user's other devices. */
  readonly gestures:
    | {
        readonly unanswered: readonly PeerId[];
        readonly unheard: readonly PeerId[];
        readonly unconvinced: readonly PeerId[];
        hasAddedUser(peer: PeerId): boolean;
        isUnaware(peer: PeerId): boolean;
      }
    | undefined;
  /** See `Trust.isCutOff`. */
  readonly isCutOff: boolean;
  /** See `Trust.isUnconfirmed`. */
  readonly isUnconfirmed?: boolean;
  readonly backups: BackupsPort | undefined;
  /** Pending while the blocks and configs of the user's other devices load. Never rejects. */
  readonly learnsTrust: Promise<void> | undefined;
  /** Emits when a friend's name or devices may have changed. Subscribe only after `start`. */
  readonly peopleChanged$: Observable<unknown>;
  /** For `node.reach`. */
  readonly offlineText: string | undefined;
  /** The keeper of `storeForAnybody`. It closes after the links, so that no peer takes its stop for a refusal. */
  readonly forAnybody: { close(): Promise<void> } | undefined;
  /** Runs before the pals agent, whose links the keepers must be ready for. */
  startKeepers(): Promise<void> | undefined;
  start(pals: PalsApi, invites: Invites): Promise<void>;
  /** Called once trust is loaded, and before the node dials. */
  openOutbox(pals: PalsApi, trust: Trust): Promise<OpenedOutbox>;
  /** Runs an app in its form and its place, or refuses it. */
  runApp(start: AppStart): Promise<App>;
  /** One attempt of a waiting invite to a group. */
  accept(link: string, join: NonNullable<WaitingInvite['group']>): Promise<unknown>;
  renamed(): Promise<void> | undefined;
  palChanged(change: PalsEvent): void;
  /** @param what the blocked or unblocked peers, or the app whose config the user has changed */
  trustChanged(what: BlockChange | string): void;
  /** Resolves once the end of this friendship is saved for the user's other devices. */
  friendDropped(devices: readonly PeerId[]): Promise<void> | undefined;
  /** Saves the pending changes of apps, as the close begins. `undefined` if there is nothing to wait for. */
  finishApps(): Promise<unknown> | undefined;
  /** Likewise for documents, once apps refuse calls. */
  finish(): Promise<unknown> | undefined;
  close(): Promise<unknown> | undefined;
}
