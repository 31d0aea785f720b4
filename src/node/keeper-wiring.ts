/** Runs a node's own keepers, for its friends and for the members of its groups, and finds those that it names. */
import type { Agent } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';
import { lazily } from '../base/util/lazy-import.ts';
import type { KeeperRegistry } from '../groups/keepers/client/keeper-registry.ts';
import type { MemberHostedStores } from '../groups/keepers/server/member-hosted-stores.ts';
import { KEEPER, MEMBERS } from '../groups/keepers/server/wire.ts';
import type { NodeEvents } from '../network/peers/node-events.ts';
import type { NetworkLayer } from '../network/peers/network-layer.ts';
import type { Store } from '../store/store.ts';
import { followNamedKeepers } from './named-keepers.ts';
import type { CheckedOptions } from './options.ts';

const loadKeeper = /* @__PURE__ */ lazily(() => import('../groups/keepers/server/keeper-database-adapter.ts'));

interface KeeperPort {
  readonly registry: KeeperRegistry;
  readonly events: NodeEvents;
  name(): string | undefined;
  devicesOf(peer: PeerId): readonly PeerId[];
  run(name: string, agent: Agent): Promise<unknown>;
}

export async function runKeepers(
  options: CheckedOptions,
  store: Store,
  networkLayer: NetworkLayer,
  stores: MemberHostedStores,
  { registry, events, name, devicesOf, run }: KeeperPort,
): Promise<void> {
  if (options.keepers.length > 0) await followNamedKeepers(options.keepers, registry, store, events);
  const { keep, storeForAnybody } = options;
  if (!keep && storeForAnybody === undefined) return;
  const { keeperForAnybody, keeperForMembers, keeperOn } = await loadKeeper();
  const about = (peer: PeerId) =>
    networkLayer.isPal(peer)
      ? { ...(name() !== undefined && { name: name()! }), addresses: networkLayer.addresses }
      : {};
  const rangeOf = (peer: PeerId): string => networkLayer.links.rangeOf(peer);
  const refused = (peer: PeerId, reason: string): void =>
    events.count({ type: 'refused', reason, host: rangeOf(peer) });
  const keeper =
    storeForAnybody === undefined
      ? keeperOn(store, { isFriend: (peer) => networkLayer.isPal(peer), devicesOf, about })
      : keeperForAnybody(store, storeForAnybody, { about, rangeOf, refused });
  if (storeForAnybody !== undefined) networkLayer.queueFairly(registry.topic);
  await run(KEEPER, keeper);
  if (keep) await run(MEMBERS, keeperForMembers(store, stores));
}
