/**
 * Follows the reading of the messages that a group's keepers held at one moment. Later uploads do not count, so a
 * device that is about to be removed cannot put that off. Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import type { KeeperSelection } from './keeper-selection.ts';
import { stateOf, type RemoteStore } from './remote-store-state.ts';

/** The membership log comes first, since it may lead to the store of a newer key. */
const CHAINS = ['roll', 'log'];

export interface Backlog {
  /** The keepers that are sending what they held. */
  readonly sending: readonly PeerId[];
  /** The keepers that may hold more, and are offline, or have it under a key that this device lacks. */
  readonly unreadable: readonly PeerId[];
  /** Changes whenever an item arrives. */
  readonly progress: string;
}

export class KeeperBacklog {
  /** The number of each chain's last item when it was first reported, by the ids of its store and the chain. */
  readonly #ends = new Map<string, number>();

  /**
   * @param devices whose messages matter. An offline keeper counts only if they use it
   * @param mayLackKey whether members may use the stores of a key that this device lacks
   */
  review(
    keepers: Pick<KeeperSelection, 'outside' | 'isUsedBy'>,
    devices: readonly PeerId[],
    mayLackKey: boolean,
  ): Backlog {
    const stores = keepers.outside;
    const isUnreadable = ({ keeper, states, idle, isOld, isClosed, chains }: RemoteStore): boolean => {
      // A peer that has refused the subscription holds nothing for the group.
      if (states === undefined) return idle !== Infinity && keepers.isUsedBy(keeper, devices);
      return !isOld && (isClosed || (mayLackKey && keepers.isUsedBy(keeper, devices)) || !chains.has('log'));
    };
    const behind = stores.filter((store) => this.#isBehind(store));
    const positions = behind.flatMap(({ chains }) =>
      CHAINS.flatMap((name) => chains.get(name) ?? []).map(({ read, job }) => [
        read[0],
        job?.type === 'read' && job.bytes,
      ]),
    );
    return {
      sending: behind.map(({ keeper }) => keeper),
      unreadable: stores.filter(isUnreadable).map(({ keeper }) => keeper),
      progress: positions.join(),
    };
  }

  #isBehind(store: RemoteStore): boolean {
    if (store.states === undefined) return false;
    const unread = CHAINS.flatMap((name) => store.chains.get(name) ?? []).filter((chain) => {
      const [key, [last]] = [store.sealed.id + chain.sealed.id, stateOf(store, chain)];
      this.#ends.set(key, Math.min(last, this.#ends.get(key) ?? last));
      return chain.read[0] < this.#ends.get(key)!;
    });
    return unread.length > 0;
  }
}
