/**
 * Sends a group's subscriptions, reads and writes to its encrypted stores at keepers and members, and feeds the answers
 * back as events of the core. I/O adapter.
 */
import type { KeeperAdapterPort, StoreRequest } from './keeper-ports.ts';
import type { KeeperStoreClient } from '../../../keepers/keeper-store-client.ts';

export class StoreRequests {
  readonly #port: KeeperAdapterPort;
  readonly #atKeepers: KeeperStoreClient;
  readonly #atMembers: KeeperStoreClient;
  /** The function that unsubscribes from each store, by store id. */
  readonly #followed = new Map<string, () => void>();
  /** The ids of the encrypted stores that members host, as opposed to those at keepers outside the group. */
  readonly #memberHosted = new Set<string>();
  /** The store and chain of each open request, by the function that cancels it. */
  readonly #asked = new Map<() => void, { readonly storeId: string; readonly chain: string }>();
  /** The ids of the store that this device hosts for members, and of those from before an upgrade. */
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
    const client = this.#memberHosted.has(storeId) ? this.#atMembers : this.#atKeepers;
    switch (request.type) {
      case 'unfollow':
        this.#followed.get(storeId)?.();
        return void this.#followed.delete(storeId);
      case 'hold':
      case 'close':
        return client[request.type](keeper, storeId);
      case 'ask':
        return this.#ask(storeId, request.chain, (done) =>
          client.ask(keeper, storeId, request.chain, (summary) => {
            done();
            runEvent((keeperSync, nowMs) => keeperSync.summarized(storeId, request.chain, summary, nowMs));
          }),
        );
      case 'read':
        return this.#ask(storeId, request.chain, (done) =>
          client.read(keeper, storeId, request.chain, request.after, (items, last) => {
            done();
            runEvent((keeperSync, nowMs) => {
              for (const item of items) keeperSync.item(storeId, request.chain, item, nowMs);
              keeperSync.ended(storeId, request.chain, last, nowMs);
            });
          }),
        );
      case 'put':
        return client.put(keeper, request.put, (refused) =>
          runEvent((keeperSync, nowMs) => keeperSync.answered(storeId, request.put.chain, refused, nowMs)),
        );
    }
  }

  /** Rechecks who may use the store that this device hosts. Call it when the members have changed. */
  membersChanged(): void {
    if (this.#lent !== undefined) this.#port.members.lend(...this.#lent, (peer) => this.#port.isMember(peer));
  }

  /** Ends all subscriptions and reads. Call it when the group closes, or its core restarts. */
  end(): void {
    for (const end of [...this.#followed.values(), ...this.#asked.keys()]) end();
    this.#followed.clear();
    this.#asked.clear();
  }

  #follow({ keeper, storeId, isMemberHosted, predecessors }: Extract<StoreRequest, { type: 'follow' }>): void {
    const { members, runEvent } = this.#port;
    this.#followed.get(storeId)?.();
    if (isMemberHosted) this.#memberHosted.add(storeId);
    if (predecessors !== undefined) {
      this.#lent = [storeId, predecessors];
      this.membersChanged();
    }
    const end = (isMemberHosted ? this.#atMembers : this.#atKeepers).follow(keeper, storeId, {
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

  /** Sends a request, and cancels the chain's previous one, whose late answer would be taken for the new one's. */
  #ask(storeId: string, chain: string, begin: (done: () => void) => () => void): void {
    for (const [endOne, on] of this.#asked)
      if (on.storeId === storeId && on.chain === chain && this.#asked.delete(endOne)) endOne();
    const end = begin(() => void this.#asked.delete(end));
    this.#asked.set(end, { storeId, chain });
  }
}
