/** Sends the keeper requests of a group's core, and feeds the answers back as events. I/O adapter. */
import type { KeeperAdapterPort, KeeperRequest } from './keeper-ports.ts';
import { connectionsOf } from './shared-keeper-connections.ts';
import { redact } from '../redaction/redact-chain-range.ts';
import { memberStoreClient } from '../../../keepers/server/member-store-client.ts';
import { StoreRequests } from './store-requests.ts';

export class KeeperAdapter {
  readonly #port: KeeperAdapterPort;
  /** Created with the first request to a store. */
  #stores: StoreRequests | undefined;

  constructor(port: KeeperAdapterPort) {
    this.#port = port;
  }

  perform(request: KeeperRequest): void {
    const { keeper } = request;
    const { our, keepers, members, posted, redacted, superseded } = this.#port;
    if (request.type === 'find') return keepers.find(keeper, request.addresses);
    if (request.type === 'drop') return members.drop(request.storeId);
    const connections = connectionsOf(keepers);
    if (request.type === 'post') return connections.post(keeper, request.post, (refused) => posted(keeper, refused));
    if (request.type === 'supersede') {
      const { supersession } = request;
      return connections.supersede(keeper, supersession, (refused) => superseded(supersession.shelf, refused));
    }
    if (request.type === 'redact')
      return void redact(connections, our, request.job).then((how) => redacted(request.job, how));
    (this.#stores ??= new StoreRequests(this.#port, connections, memberStoreClient(members))).perform(request);
  }

  /** Rechecks who may use the store that this device hosts. Call it when the members have changed. */
  membersChanged(): void {
    this.#stores?.membersChanged();
  }

  /** Ends all subscriptions and requests. Call it when the group closes, or its core restarts. */
  end(): void {
    this.#stores?.end();
  }
}
