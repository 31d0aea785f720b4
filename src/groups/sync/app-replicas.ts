/** The part of a group's core that offers the app's replicas, such as Yjs documents, to neighbours and keepers. */
import type { EffectCollector } from '../core/effect-collector.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import type { MembershipWriter } from '../membership/membership-writer.ts';
import type { Replica, AntiEntropy } from './anti-entropy.ts';
import { SHARED } from './replica-names.ts';

export interface SharedDataPort {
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
  readonly #port: SharedDataPort;

  constructor(port: SharedDataPort) {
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
    // Neighbours may have announced their summaries of these replicas before the local app opened them, so request the
    // replicas now instead of waiting for another announcement.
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

  summaryOf(name: string): unknown {
    return this.#replicas.get(name)?.summary();
  }

  /**
   * Tells neighbours and keepers that the app has changed a replica.
   * @param name the replica that changed. With `undefined`, the neighbours get every summary that has changed
   */
  changed(name: string | undefined): void {
    const { sync, keepers, membership } = this.#port;
    membership.rotateIfStale();
    sync.changed(name === undefined ? undefined : [SHARED + name]);
    if (name !== undefined) keepers.run((keeperSync) => keeperSync.changed(SHARED + name));
  }

  /**
   * Call it for each ephemeral message that this device sends. An app sends live updates of its shared data, such as a
   * Yjs document, as ephemeral messages whose `kind` is that replica's name. Keepers get no ephemeral messages, so for
   * such a message this schedules an upload of the replica's changes to the keepers.
   */
  sentEphemeral(kind: string): void {
    if (this.names.has(SHARED + kind)) this.#port.keepers.run((keeperSync) => keeperSync.changed(SHARED + kind));
  }
}
