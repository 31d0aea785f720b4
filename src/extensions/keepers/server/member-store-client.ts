/**
 * The client for the stores that the members of a group host for each other. A device also reads the store that it
 * hosts itself, since its own app may need the data that other members have uploaded there. I/O adapter.
 */
import type { PeerId } from '../../../base/ids.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { RemoteAgents } from '../../../runtime/common/remote-agent-interfaces.ts';
import { KeeperStoreClient } from '../keeper-store-client.ts';
import type { MemberHostedStores, OwnAgents } from './member-hosted-stores.ts';
import { MEMBERS } from '../wire.ts';

export function memberStoreClient({ our, own, peers, topic }: MemberHostedStores): KeeperStoreClient {
  return new KeeperStoreClient(withOwn(our, own, peers), topic);
}

/** Routes requests that are addressed to this node itself to its local agent. */
function withOwn(our: PeerId, own: OwnAgents, peers: RemoteAgents): RemoteAgents {
  return {
    watch: (peer, topic, path, watcher) => {
      if (peer !== our) return peers.watch(peer, topic, path, watcher);
      const end = own.watch(MEMBERS, typeof path === 'string' ? path : path(), {
        acked: (refused) => watcher.acked(refused),
        fact: (mark, data) => watcher.fact(mark, encodePayload(data, Infinity)),
        kicked: (reason) => watcher.kicked(reason),
      });
      return { receipts: () => undefined, end };
    },
    poke: (peer, topic, mark, payload, answer) => {
      if (peer !== our) return peers.poke(peer, topic, mark, payload, answer);
      own.poke(MEMBERS, mark, dataIn(payload)).then(
        () => answer(undefined),
        ({ value }: { readonly value?: unknown }) => answer(typeof value === 'string' ? value : 'failed'),
      );
    },
    disconnect: (peer, reason) => peers.disconnect(peer, reason),
    reconsider: (topic, paths, peer) => peers.reconsider(topic, paths, peer),
  };
}
