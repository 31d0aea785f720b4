/** Stores a keeper's data in the database of its node. Browser tabs never load this file. */
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { auditIfDue } from '../../../store/keeper/due-audits.ts';
import type { Store } from '../../../store/store.ts';
import type { Agent } from '../../../base/agent.ts';
import { KEEPER_STORE_LIMITS, keeperAgent, type KeeperDisk, type KeeperPort } from './keeper-agent.ts';
import { KeeperStores, KEPT } from './keeper-stores.ts';
import type { MemberHostedStores } from './member-hosted-stores.ts';

/** Like {@link KEPT}, for the data of members. */
const KEPT_FOR_MEMBERS = 'hearsay/kept-for-members';

/** Items and summaries are saved as raw bytes, and all other values as CBOR. */
const isBytes = (key: string): boolean => key.startsWith('item/') || key.startsWith('summary/');

export function keeperOn(store: Store, friends: Pick<KeeperPort, 'isFriend' | 'about' | 'devicesOf'>): Agent {
  return keeperAgent({ disk: keeperDisk(store), ...friends });
}

/** The keeper agent that hosts stores for the members of this node's own groups. */
export function keeperForMembers(store: Store, stores: Pick<MemberHostedStores, 'mayUse'>): Agent {
  const disk = keeperDisk(store, KEPT_FOR_MEMBERS);
  return keeperAgent({ disk, isFriend: () => true, mayUse: (peer, storeId) => stores.mayUse(peer, storeId) });
}

/** Call it before either keeper runs. */
export function auditAfterDamage(store: Store): Promise<void> {
  return auditIfDue(store, 'friends', async () => {
    for (const name of [KEPT, KEPT_FOR_MEMBERS]) {
      const disk = keeperDisk(store, name);
      const records = await disk.load();
      const changes = new KeeperStores(KEEPER_STORE_LIMITS, records).audit();
      // Even an empty write restores the agent's name, without which the next load would find no records.
      if (records.length > 0) await disk.write(changes, changes.length > 0);
    }
  });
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
