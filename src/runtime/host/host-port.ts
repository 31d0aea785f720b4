/** What a host needs of its node. Types only. */
import type { Report, Trust } from '../../base/agent.ts';
import type { Clock } from '../../base/clock.ts';
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { Random } from '../../base/random.ts';
import type { Store } from '../../store/store.ts';

/** Our user's pals, and those who added our user. */
export interface PalsLookup {
  /** Whether our user added this peer. Only those get what they missed. */
  isPal(peer: PeerId): boolean;
  /** Whether our user added this peer, or it added our user. */
  isNear(peer: PeerId): boolean;
  /** All of those, and perhaps others. */
  readonly known: ReadonlyMap<PeerId, unknown>;
}

export interface HostPort {
  readonly our: PeerId;
  readonly clock: Clock;
  readonly store: Store;
  readonly limits: NodeLimits;
  readonly networkId: string;
  readonly random: Random;
  /** Signs for an agent, with the node's key. */
  sign(agent: string, message: Uint8Array): Uint8Array;
  isAdmin(peer: PeerId): boolean;
  pals(): PalsLookup;
  /** Without it, nobody is blocked or labelled. */
  readonly trust?: Trust;
  /** `count` rumors that we owed a pal are gone. */
  lost(peer: PeerId, count: number): void;
  /** Reports to the agent's app. */
  report(agent: string, report: Report): void;
  /** The agent's app, which knows whether somebody looks at its rumors. Without one, somebody does. */
  app?(agent: string): { readonly isFollowed: boolean; changed(): void } | undefined;
  /** An agent could not restart after a failure of the disk, and runs no more. It can be run again. */
  stopped?(agent: string, error: HearsayError): void;
}

/** Calls `acked` first, then `fact` for each fact, and `kicked` at most once, at the end. */
export interface LocalWatcher {
  acked(refused?: string, error?: Error): void;
  fact(mark: string, data: unknown): void;
  kicked(reason: string): void;
}

/** Something that our agents can watch like an agent. The node itself answers, at once. */
export interface LocalSource {
  /** @returns ends the subscription */
  watch(path: string, watcher: LocalWatcher): () => void;
}
