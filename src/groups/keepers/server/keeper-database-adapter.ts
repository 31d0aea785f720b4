/** Stores a keeper's data in the database of its node. Browser tabs never load this file. */
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { Store } from '../../../store/store.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Agent } from '../../../base/agent.ts';
import { keeperAgent } from './keeper-agent.ts';
import type { KeeperDisk, KeeperPort } from './keeper-agent.ts';
import type { MemberHostedStores } from './member-hosted-stores.ts';
import { OpenKeeperPolicy } from './open-keeper-policy.ts';
import type { OpenKeeperOptions } from './open-keeper-policy.ts';

/**
 * The database stores each value under an agent's name. A keeper's data use these two names: the first for the data
 * that this node stores for friends, the second for the data that it stores for members of its groups. No running agent
 * has either name, because all values of a running agent are also kept in RAM.
 */
const KEPT = 'hearsay/kept';
const KEPT_FOR_MEMBERS = 'hearsay/kept-for-members';

/**
 * Whether the value under this database key is saved as raw bytes instead of CBOR. That applies to the ciphertext that
 * members upload: the items of a chain, and the chain's anti-entropy summary, such as a version vector.
 */
const isBytes = (key: string): boolean => key.startsWith('item/') || key.startsWith('summary/');

export function keeperOn(store: Store, friends: Pick<KeeperPort, 'isFriend' | 'about' | 'devicesOf'>): Agent {
  return keeperAgent({ disk: keeperDisk(store), ...friends });
}

/** The keeper agent of `storeForAnybody`. */
export function keeperForAnybody(
  store: Store,
  sizes: Required<OpenKeeperOptions>,
  { about, rangeOf }: Required<Pick<KeeperPort, 'about'>> & { readonly rangeOf: (peer: PeerId) => string },
): Agent {
  const policy = new OpenKeeperPolicy(sizes, rangeOf);
  return keeperAgent({ disk: keeperDisk(store), isFriend: () => true, about, policy });
}

/** The keeper agent that hosts stores for the members of this node's own groups. */
export function keeperForMembers(store: Store, stores: Pick<MemberHostedStores, 'mayUse'>): Agent {
  const disk = keeperDisk(store, KEPT_FOR_MEMBERS);
  return keeperAgent({ disk, isFriend: () => true, mayUse: (peer, storeId) => stores.mayUse(peer, storeId) });
}

export function keeperDisk(store: Pick<Store, 'scanAgent' | 'readValues' | 'append'>, name: string = KEPT): KeeperDisk {
  return {
    load: () =>
      store.scanAgent(name, (key, bytes) => ({
        key,
        value: isBytes(key) ? undefined : dataIn(bytes),
        bytes: bytes.length,
      })),
    read: (keys) => store.readValues(name, keys),
    write: (changes, isErasure) =>
      new Promise((resolve, reject) => {
        const saves = changes.map(({ key, value }) => ({
          key,
          value: isBytes(key) ? (value as Uint8Array | undefined) : value === undefined ? value : encodePayload(value),
        }));
        store.append({ agent: name, saves, isErasure }, (error) => (error === undefined ? resolve() : reject(error)));
      }),
  };
}
