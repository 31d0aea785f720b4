/** Gives the item core its view of the user's trust, and of the gossip core. */
import type { Bowl } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { isOwnDevice, personOf } from '../../base/own-devices.ts';
import type { Whos } from '../../wrapper/config.ts';
import type { GossipCore } from '../../wrapper/core/gossip-core.ts';
import type { StaticSettings } from '../../wrapper/effects/route-effects.ts';
import { selected } from '../../wrapper/core/hear-tell-peer-policy.ts';
import type { GossipPort, PeersPort } from './core/item-context.ts';
import type { ItemCodec } from './item-codec.ts';

type Core = Pick<GossipCore<unknown>, 'config' | 'mayTell' | 'isTarget' | 'subscribers' | 'heldRoute'>;

/** The pals whom each policy selects, for one event: trust does not change within it. */
export type PeerLists = Map<Whos, ReadonlySet<PeerId>>;

export function peersPort(core: Core, { our, trust }: Bowl, lists: PeerLists): PeersPort {
  const people = { our, trust };
  const targets = (): readonly PeerId[] => trust?.listed?.('targets') ?? [];
  const isBlocked = (peer: PeerId | undefined): boolean => peer !== undefined && trust?.isBlocked(peer) === true;
  const isOwn = (peer: PeerId | undefined): boolean => isOwnDevice(peer, people);
  const selects = (whos: Whos, peer: PeerId): boolean => {
    const list = lists.get(whos) ?? new Set(selected(whos, people));
    lists.set(whos, list);
    return list.has(peer);
  };
  return {
    // The gossip core's lists fill only after a start.
    mayTell: (peer) => core.mayTell(peer) || selects(core.config.tell, peer),
    admitted: () => [...new Set([...selected(core.config.tell, people), ...core.subscribers.keys()])],
    mutuals: () => selected('mutuals', people),
    isMutual: (peer) => selects('mutuals', peer),
    isPal: (peer) => core.isTarget(peer),
    isBarred: (peer) => isBlocked(peer) || (trust?.isRemoved?.(peer) === true && !targets().includes(peer)),
    isBlocked,
    isKnownBlocked: (peer) => isBlocked(peer) && trust?.listed?.('targets') !== undefined,
    isOwn,
    wasOwn: (peer) => trust?.isRemoved?.(peer) === true && trust.successorsOf?.(peer) === undefined,
    revoked: () => trust?.revoked?.() ?? [],
    isUnaware: (peer) => trust?.isUnaware?.(peer, core.config) === true,
    personOf: (peer) => personOf(peer, people),
    heirsOf: (peer) => trust?.successorsOf?.(peer) ?? [],
    devicesOf(peer) {
      const person = personOf(peer, people);
      const others = targets().filter((device) => device !== peer && personOf(device, people) === person);
      const isGone = others.length > 0 && !targets().includes(peer);
      return (isGone ? others : [peer, ...others]).filter((device) => device !== our);
    },
    isFriendsDevice: (peer, person) => personOf(peer, people) === personOf(person, people) && selects('targets', peer),
    hasLabel: (peer, label) => isOwn(peer) || trust?.hasLabel(peer, label) === true,
  };
}

export function gossipPort(
  core: Core,
  codec: ItemCodec,
  { maxHops, given }: StaticSettings,
  { seen }: Bowl,
): GossipPort {
  return {
    get config() {
      return core.config;
    },
    maxHops,
    givenHops: given.hops,
    reachOf: (id) => seen(id)?.hops ?? 0,
    isPassing: (id) => core.heldRoute(id) !== undefined,
    versionIn: (bytes) => codec.versionIn(bytes),
    reissue: (origin, version) => codec.reissue(origin, version),
    encode: (mark, content) => codec.encode(mark, content),
  };
}
