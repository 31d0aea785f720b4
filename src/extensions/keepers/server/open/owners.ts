/** The operator's view of the devices that have begun stores. These calls read an index, and need no running keeper. */
import type { PeerId } from '../../../../base/ids.ts';
import { countIn, pagesOf, under, type KeeperDatabase } from '../../../../store/keeper/keeper-database.ts';
import { introducing } from '../../outbox-wire.ts';
import { deleted } from './changes.ts';
import type { Heads } from './heads.ts';
import { Registrations } from './push/registrations.ts';
import { asStore, lastPartOf, mailboxPath, ownerIndex, OWNERS, sizeOf, storePath } from './records.ts';

export interface Owner {
  readonly device: PeerId;
  readonly bytes: number;
}

export interface Forgotten {
  readonly stores: number;
  readonly bytes: number;
}

const LISTED_OWNERS = 20;

export async function ownersIn(database: KeeperDatabase): Promise<{ count: number; largest: readonly Owner[] }> {
  let count = 0;
  let largest: Owner[] = [];
  for await (const page of pagesOf(database, under(OWNERS))) {
    const owners = page.map(([key, counter]) => ({ device: lastPartOf(key) as PeerId, bytes: countIn(counter) }));
    count += owners.length;
    largest = [...largest, ...owners].sort((a, b) => b.bytes - a.bytes).slice(0, LISTED_OWNERS);
  }
  return { count, largest };
}

/** Deletes the stores that a device began, its mailboxes and its registration for push. Members upload theirs again. */
export async function forget(heads: Heads, device: PeerId): Promise<Forgotten> {
  // Listed first, so that the call ends although the device begins new stores. Its quota bounds the list.
  const paths: string[] = [];
  for await (const page of pagesOf(heads.database, under(ownerIndex(device))))
    paths.push(...page.map(([key]) => storePath(lastPartOf(key))));
  const forgotten = { stores: 0, bytes: await new Registrations(heads).delete(device) };
  for (const path of paths) {
    let bytes = 0;
    await heads.insist(path, (head) => {
      bytes = asStore(head)?.by === device ? sizeOf(head) : 0;
      return bytes > 0 ? deleted(path) : undefined;
    });
    forgotten.stores += Math.sign(bytes);
    forgotten.bytes += bytes;
  }
  for (const path of [device, introducing(device)].map(mailboxPath)) {
    let bytes = 0;
    await heads.insist(path, (head) => {
      bytes = sizeOf(head);
      return bytes > 0 ? deleted(path) : undefined;
    });
    forgotten.bytes += bytes;
  }
  return forgotten;
}
