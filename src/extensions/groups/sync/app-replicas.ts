/** The part of a group's core that offers the app's replicas, such as Yjs documents, to neighbours and keepers. */
import type { EffectCollector } from '../core/effect-collector.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import type { MembershipWriter } from '../membership/membership-writer.ts';
import type { Replica, AntiEntropy } from './anti-entropy.ts';
import { SHARED } from './replica-names.ts';

export interface AppReplicasPort {
  readonly event: Pick<EffectCollector, 'nowMs'>;
  readonly sync: Pick<AntiEntropy, 'add' | 'remove' | 'changed' | 'missed'>;
  readonly keepers: Pick<KeeperSelection, 'add' | 'remove' | 'run'>;
  readonly membership: Pick<MembershipWriter, 'rotateIfStale'>;
}

export class AppReplicas {
  /**
   * The names under which anti-entropy syncs the app's shared data, such as its stored Yjs documents. Each is
   * the name that the app gave, with the constant {@link SHARED} prepended.
   */
  readonly names: Set<string> = new Set<string>();
  readonly #replicas = new Map<string, Replica>();
  readonly #port: AppReplicasPort;

  constructor(port: AppReplicasPort) {
    this.#port = port;
  }

  share(replicas: ReadonlyMap<string, Replica>): void {
    const { event, sync, keepers, membership } = this.#port;
    membership.rotateIfStale();
    const names = [...replicas.keys()].map((name) => SHARED + name);
    for (const [name, replica] of replicas) {
      sync.add(SHARED + name, replica);
      this.names.add(SHARED + name);
      this.#replicas.set(name, replica);
      keepers.add(SHARED + name, replica);
    }
    sync.changed(names);
    // The neighbours may have announced these replicas before they were shared here.
    sync.missed(names, event.nowMs);
    keepers.run((keeperSync) => names.forEach((name) => keeperSync.hurry(event.nowMs, name)));
  }

  unshare(name: string): void {
    const { sync, keepers } = this.#port;
    sync.remove(SHARED + name);
    keepers.remove(SHARED + name);
    this.names.delete(SHARED + name);
    this.#replicas.delete(name);
  }

  unshareAll(): void {
    for (const name of this.names) this.unshare(name.slice(SHARED.length));
  }

  summaryOf(name: string): unknown {
    return this.#replicas.get(name)?.summary();
  }

  /** Announces a local change. @param name of the replica that changed. `undefined` checks all */
  changed(name?: string): void {
    const { sync, keepers, membership } = this.#port;
    membership.rotateIfStale();
    sync.changed(name === undefined ? undefined : [SHARED + name]);
    if (name !== undefined) keepers.run((keeperSync) => keeperSync.changed(SHARED + name));
  }

  /** An ephemeral message whose kind names a replica carries a change of it, which keepers do not get that way. */
  sentEphemeral(kind: string): void {
    if (this.names.has(SHARED + kind)) this.#port.keepers.run((keeperSync) => keeperSync.changed(SHARED + kind));
  }
}
