/**
 * Makes and restores backups: an encrypted copy of a device's groups, friends, apps and own files, with a spare key
 * (docs/protocol/backup.md).
 *
 * The device signs a grant that makes the spare key another device of the same person. No member sees that grant until
 * the file is restored. Then the spare key admits the new device. So no device of the person has to be left, and none
 * has to be online.
 */
import type { RecoveryKey } from '../../../base/backup-records.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { outboxSecretOf } from '../../../base/crypto/labelled-keys.ts';
import { concat } from '../../../base/util/concat.ts';
import {
  readOwnFiles,
  writeOwnFiles,
  type GroupOnDisk,
  type LeftOutFile,
  type OwnFiles,
} from '../../groups/attachments/file-backup.ts';
import { contextOf, idOfGroup, topicOf } from '../../groups/keys/group-credentials.ts';
import { FOLDER, GROUP, GROUPS, type SavedGroup } from '../../groups/invites/group-registry-agent.ts';
import { LAST_EPHEMERAL, MAILBOX_SECRET, NEXT_NUMBER } from '../../groups/core/group-storage.ts';
import { authorOf, signed } from '../../groups/keys/keyring.ts';
import type { PeerId } from '../../../base/ids.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { identityFromSeed, seedOf, type Identity } from '../../../transport/identity.ts';
import { markApp } from '../../../store/app-markers.ts';
import { changesOf, readApps, type PauseApp } from './app-state.ts';
import {
  contentOf,
  groupsIn,
  GROUP_LISTS,
  payloadOf,
  readBlocked,
  readAddressBook,
  readFriends,
  readGroups,
  writeContent,
  type BackupContent,
  type NodeOnDisk,
  type EncodedValues,
} from './backup-content.ts';
import { bytesOf, decryptBackup, encryptBackup } from './backup-file.ts';
import { eraseReplaced, expectOnlyEmptyGroups } from './empty-groups.ts';
import { movedInBackup } from '../../groups/lifecycle/from-v1/move-from-v1.ts';
import { admitOffline, membersOf } from '../../groups/invites/offline-device-admission.ts';
import { badBackup, makeWords } from './backup-passphrase.ts';
import { LAST_BACKUP_KEY } from './last-backup-time.ts';
import {
  BACKUP_READERS,
  IS_RESTORED,
  ME,
  ORIGIN,
  TRUST,
  UNCONFIRMED,
  UNRESTORED,
  type BackupOrigin,
} from '../device-linking-agent.ts';
import { writeName } from '../../../pals/user-name.ts';

/** An encrypted backup from `node.me.backup()`, which `createNode` restores. @beta */
export interface Backup {
  /** The bytes of the encrypted backup file. */
  readonly data: Uint8Array;
  /**
   * The six words that decrypt it. Capitals, extra spaces and line ends do not matter. Anybody who has both `data` and
   * `words` is you, so store them apart.
   */
  readonly words: string;
  /**
   * Your own files that the backup does not hold. It holds up to 64 MiB of them, and no files of others. `createNode`
   * does not need this field.
   */
  readonly leftOut?: readonly LeftOutFile[];
}

export interface MadeBackup extends Required<Backup> {
  /**
   * The ids of the spare key's grants, by group id. No member has seen them, so a removal of this device has to keep
   * them by id, or the backup ends, too.
   */
  readonly unseen: BackupGrants;
  /** The key for which the outbox keeps later records. */
  readonly reader: PeerId;
}

export type BackupGrants = Readonly<Record<string, string>>;

/** The database's metadata key for the hash of the backup from which this device was restored. */
const RESTORED_FROM_KEY = 'backup';
const MEMBERSHIP_LOG_KEY = 'roll';
/** The placeholder member name in the `add` statements that admit a backup's spare key to groups. No app shows it. */
const SPARE_KEY_NAME = 'backup';
/** The storage keys of a group's saved values that belong to one device, and so are not restored. */
const DEVICE_LOCAL_KEYS = [NEXT_NUMBER, LAST_EPHEMERAL, MAILBOX_SECRET];

/**
 * Makes a backup with a new spare key and passphrase.
 * @param name the user's name, if one was given
 * @param fetch downloads own files that this device lacks. It throws if the backup must not go on
 */
export async function makeBackup(
  device: NodeOnDisk,
  name: string | undefined,
  pause: PauseApp,
  fetch: (files: readonly LeftOutFile[]) => Promise<void>,
): Promise<MadeBackup> {
  const words = await makeWords();
  const spare = primitives().randomBytes(32);
  const key = identityFromSeed(spare);
  const { identity } = device;
  const before = await readGroupsWithFiles(device);
  await fetch(before.wanted);
  const { groups, files, leftOut } = before.wanted.length === 0 ? before : await readGroupsWithFiles(device);
  const { saved, said } = withDevice(groups, identity, key, SPARE_KEY_NAME);
  const pals = await readFriends(device.store);
  const book = await readAddressBook(device, pals, devicesIn(groups, identity.id), key.id);
  const [apps, blocked] = [await readApps(device.store, identity.id, pause), await readBlocked(device.store)];
  const ofMe = (isTrust: boolean): EncodedValues =>
    Object.fromEntries(
      Object.entries(saved[ME] ?? {}).filter(
        ([one]) =>
          ![ORIGIN, BACKUP_READERS, UNCONFIRMED, UNRESTORED].includes(one) && one.startsWith(TRUST) === isTrust,
      ),
    );
  // Not the spare key, since a restored device keeps this seed, and must not be able to admit further devices by it.
  const seed = primitives().randomBytes(32);
  const optional = {
    recovery: recoveryKeyOf(device, seed),
    files,
    apps,
    ...blocked,
    trust: ofMe(true),
    atMs: device.nowMs,
  };
  const content: BackupContent = {
    name: name ?? null,
    spare,
    saved: { ...saved, [ME]: ofMe(false) },
    pals,
    book,
    ...optional,
  };
  const data = await encryptBackup(payloadOf(content), words);
  device.store.writeMeta(LAST_BACKUP_KEY, encodePayload(device.nowMs));
  return { words, data, leftOut, unseen: said, reader: identityFromSeed(seed).id };
}

async function readGroupsWithFiles(device: NodeOnDisk): Promise<OwnFiles & { groups: BackupContent['saved'] }> {
  const { store, identity, dir } = device;
  const groups = await readGroups(store);
  if (dir === undefined) return { groups, files: [], leftOut: [], wanted: [] };
  return { groups, ...(await readOwnFiles(dir, identity.id, onDisk(groups, identity.id))) };
}

/** An identity that keeps its seed to itself has no outbox. */
function recoveryKeyOf({ identity, network }: NodeOnDisk, seed: Uint8Array): RecoveryKey | undefined {
  const own = seedOf(identity);
  if (own === undefined || network === undefined) return undefined;
  return { maker: identity.id, outboxSecret: outboxSecretOf(own, network), seed };
}

/** The devices that are members of a group that an app sees. */
function devicesIn(saved: BackupContent['saved'], our: PeerId): readonly PeerId[] {
  const devices = groupsIn(saved[GROUPS]).flatMap(([, group]) => {
    const statements = (dataIn(saved[topicOf(group)]?.[MEMBERSHIP_LOG_KEY]) ?? []) as readonly Uint8Array[];
    const log = membersOf(group, our, statements);
    return [...log.members.keys()].filter((device) => log.isIn(device));
  });
  return [...new Set(devices)];
}

/** The groups that an app sees, in the form that the backup of files needs. */
function onDisk(saved: BackupContent['saved'], our: PeerId): readonly GroupOnDisk[] {
  return groupsIn(saved[GROUPS]).map(([key, credentials]) => ({
    name: key.slice(GROUP.length),
    credentials,
    values: saved[topicOf(credentials)] ?? {},
    members: membersOf(credentials, our, []),
  }));
}

/**
 * Makes a node that has not started yet a new device of the person who made the backup. If the node was restored from
 * this file already, nothing happens.
 * @param given the name that the app gives its user
 * @throws HearsayError `HEARSAY_BAD_BACKUP`, `HEARSAY_STORE_FAILED`, `HEARSAY_BAD_CONFIG` if the node has friends,
 *   or a group that is shared or written in
 */
export async function restoreBackup(device: NodeOnDisk, backup: Backup, given: string | undefined): Promise<void> {
  const { store, identity, dir } = device;
  const [data, words] = [bytesOf((backup as Backup | null)?.data), backup.words];
  const hash = primitives().sha256(data);
  const before = await store.readMeta(RESTORED_FROM_KEY);
  if (before !== undefined && primitives().isSame(before, hash)) return;
  const empty = await expectOnlyEmptyGroups(device);
  const content = contentOf(await decryptBackup(data, words));
  if (content === undefined)
    throw badBackup('data', 'A later version of hearsay made this backup. Update hearsay, and try again.');
  const { name } = content;
  const spare = identityFromSeed(content.spare);
  const moved = await movedInBackup(content.saved);
  const { saved } = withDevice(moved, spare, identity, given ?? name ?? SPARE_KEY_NAME);
  // Files go ahead of the commit: after a crash or a full disk, the next start repeats the whole restore.
  if (dir !== undefined) await writeOwnFiles(dir, content.files ?? []);
  const apps = await Promise.all((content.apps ?? []).map((app) => changesOf(store, app)));
  await eraseReplaced(device, empty, saved[GROUPS]);
  for (const { agent } of apps) markApp(store, agent);
  store.writeMeta(RESTORED_FROM_KEY, hash);
  if (name !== null && given === undefined) writeName(store, name, given);
  const origin: BackupOrigin = {
    atMs: content.atMs,
    pals: content.pals.map(({ id }) => id),
    labels: Object.fromEntries(content.pals.flatMap(({ id, lists }) => (lists.length > 0 ? [[id, lists]] : []))),
    unmet: makerOf(content, spare.id),
    recovery: content.recovery ?? null,
  };
  const me = {
    ...saved[ME],
    ...content.trust,
    [IS_RESTORED]: encodePayload(true),
    [UNCONFIRMED]: encodePayload(true),
    [ORIGIN]: encodePayload(origin, Infinity),
  };
  await writeContent(device, { ...content, saved: { ...saved, [ME]: me } }, apps);
}

/** The device that admitted a backup's spare key to the device group. */
function makerOf({ saved }: BackupContent, spare: PeerId): PeerId | undefined {
  const [[, group] = []] = groupsIn(saved[ME]);
  if (group === undefined) return undefined;
  const statements = (dataIn(saved[topicOf(group)]?.[MEMBERSHIP_LOG_KEY]) ?? []) as readonly Uint8Array[];
  return membersOf(group, spare, statements).grants.find(({ device }) => device === spare)?.under?.device;
}

/**
 * Adds the `agree` that a device still owes its person. Up to 0.12, a backup of a group that had moved from protocol
 * v1 to v2 lacks that of its spare key, which would so be a person of its own, and so would the restored device.
 */
function withAgreement(statements: readonly Uint8Array[], group: SavedGroup, by: Identity): readonly Uint8Array[] {
  const { person } = group;
  if (person === undefined) return statements;
  const [first] = membersOf(group, by.id, statements).introduce({ person, name: '' }, () => new Uint8Array(32));
  if (first === undefined || !('type' in first) || first.type !== 'agree') return statements;
  return [...statements, signed(by.id, (bytes) => by.sign(concat([contextOf(group), bytes])), first)];
}

/**
 * Admits a device to all saved groups, and drops the values that belong to the previous device alone.
 * @returns the new values and, by group id, the id of the grant that `by` signed
 */
function withDevice(
  saved: BackupContent['saved'],
  by: Identity,
  device: Identity,
  called: string,
): { readonly saved: BackupContent['saved']; readonly said: BackupGrants } {
  const all: Record<string, EncodedValues> = { ...saved };
  const said: Record<string, string> = {};
  for (const name of GROUP_LISTS) {
    const { [FOLDER]: _folder, ...list }: Record<string, Uint8Array> = { ...saved[name] };
    for (const [key, group] of groupsIn(list)) {
      const values = { ...saved[topicOf(group)] };
      const before = withAgreement((dataIn(values[MEMBERSHIP_LOG_KEY]) ?? []) as readonly Uint8Array[], group, by);
      const statements = admitOffline(before, group, by, device, called);
      const inside = membersOf(group, by.id, before);
      const { members } = inside;
      const next: SavedGroup = {
        ...group,
        person: members.get(by.id)?.person ?? group.person ?? by.id,
        // A device that is restored under its former identity may lack messages of its own.
        isRestored: members.has(device.id),
      };
      list[key] = encodePayload(next);
      for (const one of DEVICE_LOCAL_KEYS) delete values[one];
      all[topicOf(group)] = { ...values, [MEMBERSHIP_LOG_KEY]: encodePayload(statements, Infinity) };
      const news = statements.slice(before.length).find((one) => authorOf(one) === by.id);
      if (news !== undefined) said[idOfGroup(group)] = inside.idOf(news);
    }
    all[name] = list;
  }
  return { saved: all, said };
}
