/**
 * Sends a group's subscriptions, reads and writes to its encrypted stores at keepers and members, and feeds the answers
 * back as events of the core. I/O adapter.
 */
import type { KeeperAdapterPort, StoreRequest } from './keeper-ports.ts';
import type { KeeperStoreClient } from './keeper-store-client.ts';

export class StoreRequests {
  readonly #port: KeeperAdapterPort;
  readonly #atKeepers: KeeperStoreClient;
  readonly #atMembers: KeeperStoreClient;
  /**
   * This device's subscriptions to the group's encrypted stores at keepers and members. Maps each store's id to the
   * function that unsubscribes from it.
   */
  readonly #followed = new Map<string, () => void>();
  /** The ids of the encrypted stores that members host, as opposed to those at keepers outside the group. */
  readonly #inside = new Set<string>();
  /**
   * The requests to keepers that have not been answered yet. Each key is the function that cancels a request, and its
   * value names the keeper's store, and the chain in it, that the request concerns.
   */
  readonly #asked = new Map<() => void, { readonly storeId: string; readonly chain: string }>();
  /**
   * Members act as keepers for each other. These are the ids of the encrypted store that this device hosts in that
   * role, and of those that it hosted before the group's upgrade.
   */
  #lent: readonly [storeId: string, predecessors: readonly string[]] | undefined;

  constructor(port: KeeperAdapterPort, atKeepers: KeeperStoreClient, atMembers: KeeperStoreClient) {
    this.#port = port;
    this.#atKeepers = atKeepers;
    this.#atMembers = atMembers;
  }

  perform(request: StoreRequest): void {
    const { keeper } = request;
    const { runEvent } = this.#port;
    const storeId = request.type === 'put' ? request.put.shelf : request.storeId;
    if (request.type === 'follow') return this.#follow(request);
    const links = this.#inside.has(storeId) ? this.#atMembers : this.#atKeepers;
    switch (request.type) {
      case 'unfollow':
        this.#followed.get(storeId)?.();
        return void this.#followed.delete(storeId);
      case 'close':
        return links.close(keeper, storeId);
      case 'ask':
        return this.#ask(storeId, request.chain, (done) =>
          links.ask(keeper, storeId, request.chain, (summary) => {
            done();
            runEvent((keeperSync, nowMs) => keeperSync.summarized(storeId, request.chain, summary, nowMs));
          }),
        );
      case 'read':
        return this.#ask(storeId, request.chain, (done) =>
          links.read(keeper, storeId, request.chain, request.after, (items, last) => {
            done();
            runEvent((keeperSync, nowMs) => {
              for (const item of items) keeperSync.item(storeId, request.chain, item, nowMs);
              keeperSync.ended(storeId, request.chain, last, nowMs);
            });
          }),
        );
      case 'put':
        return links.put(keeper, request.put, (refused) =>
          runEvent((keeperSync, nowMs) => keeperSync.answered(storeId, request.put.chain, refused, nowMs)),
        );
    }
  }

  /**
   * If this device acts as a keeper for the group's other members, checks again which peers may access the encrypted
   * data that it stores for them. Call it when the group's members have changed.
   */
  membersChanged(): void {
    if (this.#lent !== undefined) this.#port.members.lend(...this.#lent, (peer) => this.#port.isMember(peer));
  }

  /**
   * Cancels all of the group's subscriptions and pending reads at keepers, including members that act as keepers. Call
   * it when the group closes, or when its state machine is recreated from the saved values, as after a failed write.
   */
  end(): void {
    for (const end of [...this.#followed.values(), ...this.#asked.keys()]) end();
    this.#followed.clear();
    this.#asked.clear();
  }

  #follow({ keeper, storeId, isInside, predecessors }: Extract<StoreRequest, { type: 'follow' }>): void {
    const { members, runEvent } = this.#port;
    this.#followed.get(storeId)?.();
    if (isInside) this.#inside.add(storeId);
    if (predecessors !== undefined) {
      this.#lent = [storeId, predecessors];
      this.membersChanged();
    }
    const end = (isInside ? this.#atMembers : this.#atKeepers).follow(keeper, storeId, {
      linked: () => runEvent((keeperSync) => keeperSync.linked(storeId)),
      receivedState: (state) => {
        if (state.addresses !== undefined) this.#port.introduced(keeper, state.addresses);
        runEvent((keeperSync, nowMs) => keeperSync.receivedState(storeId, state, nowMs));
      },
      lost: () => {
        // The link to the keeper is lost, so cancel the open requests for this store: they will never be answered.
        for (const [endOne, on] of this.#asked) if (on.storeId === storeId && this.#asked.delete(endOne)) endOne();
        runEvent((keeperSync) => keeperSync.lost(storeId));
      },
      refused: () => runEvent((keeperSync) => keeperSync.refused(storeId)),
    });
    this.#followed.set(storeId, () => {
      end();
      if (predecessors === undefined) return;
      this.#lent = undefined;
      members.takeBack(storeId);
    });
  }

  /**
   * Sends a keeper a request for a chain's summary or items. It first cancels any unanswered request for the same
   * chain, because a late answer to the old request would be mistaken for the answer to the new one.
   */
  #ask(storeId: string, chain: string, begin: (done: () => void) => () => void): void {
    for (const [endOne, on] of this.#asked)
      if (on.storeId === storeId && on.chain === chain && this.#asked.delete(endOne)) endOne();
    const end = begin(() => void this.#asked.delete(end));
    this.#asked.set(end, { storeId, chain });
  }
}
