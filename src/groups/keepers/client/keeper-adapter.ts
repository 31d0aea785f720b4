/** Sends the keeper requests of a group's core, and feeds the answers back as events. I/O adapter. */
import type { KeeperAdapterPort, KeeperRequest } from './keeper-ports.ts';
import { keeperCode$ } from './keeper-client-lazy-import.ts';
import type { StoreRequests } from './keeper-request-sender.ts';

export class KeeperAdapter {
  readonly #port: KeeperAdapterPort;
  /**
   * Sends the group's subscriptions, reads and writes to the keepers and members that store its ciphertext. It is
   * created when the first of these requests is made.
   */
  #stores: StoreRequests | undefined;

  constructor(port: KeeperAdapterPort) {
    this.#port = port;
  }

  perform(request: KeeperRequest): void {
    const { keeper } = request;
    const { our, keepers, members, returned, redacted } = this.#port;
    if (request.type === 'find') return keepers.find(keeper, request.addresses);
    if (request.type === 'drop') return members.drop(request.storeId);
    // The module that syncs a group with keepers is imported lazily, and `keeperCode$` holds it once it has loaded. The
    // remaining types of request originate only in that module, so it must have loaded by now.
    const code = keeperCode$.value!;
    const connections = code.connectionsOf(keepers);
    if (request.type === 'post')
      return connections.post(keeper, request.post, (refused) => {
        if (refused !== undefined) returned(keeper);
      });
    if (request.type === 'redact')
      return void code.redact(connections, our, request.job).then((how) => redacted(request.job, how));
    (this.#stores ??= new code.StoreRequests(this.#port, connections, code.memberStoreClient(members))).perform(
      request,
    );
  }

  /**
   * This device can act as a keeper for the other members of its group. This rechecks which peers may use the store
   * that it hosts for them. Call it when the members have changed.
   */
  membersChanged(): void {
    this.#stores?.membersChanged();
  }

  /**
   * Ends all of the group's subscriptions to stores at keepers, and its open requests to them. Call it when the group
   * closes, or when its state machine is recreated from the saved values.
   */
  end(): void {
    this.#stores?.end();
  }
}
