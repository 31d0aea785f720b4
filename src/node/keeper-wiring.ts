/** Runs the keepers of a node with `storeForFriends`: one for its friends, and one for the members of its groups. */
import type { Agent } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';
import { lazily } from '../base/util/lazy-import.ts';
import type { MemberHostedStores } from '../groups/keepers/server/member-hosted-stores.ts';
import { KEEPER, MEMBERS } from '../groups/keepers/server/wire.ts';
import type { NetworkLayer } from '../network/peers/network-stack-assembly.ts';
import type { Store } from '../store/store.ts';

const loadKeeper = /* @__PURE__ */ lazily(() => import('../groups/keepers/server/keeper-database-adapter.ts'));

interface KeeperPort {
  name(): string | undefined;
  devicesOf(peer: PeerId): readonly PeerId[];
  run(name: string, agent: Agent): Promise<unknown>;
}

export async function runKeepers(
  store: Store,
  peers: NetworkLayer,
  stores: MemberHostedStores,
  { name, devicesOf, run }: KeeperPort,
): Promise<void> {
  const { keeperForMembers, keeperOn } = await loadKeeper();
  const about = () => ({ ...(name() !== undefined && { name: name()! }), addresses: peers.addresses });
  await run(KEEPER, keeperOn(store, { isFriend: (peer) => peers.isPal(peer), devicesOf, about }));
  await run(MEMBERS, keeperForMembers(store, stores));
}
