/**
 * The content of a backup: the saved values of groups and apps, friends, blocked peers, and the user's own files
 * (docs/protocol/backup.md). All of it is read from the node's database and written to it, so no group has to run.
 */
import * as z from 'zod/mini';
import type { BackedUpFiles } from '../../groups/attachments/file-backup.ts';
import { credentialsOf, idOfGroup, NEWEST_PROTOCOL, topicOf } from '../../groups/keys/group-credentials.ts';
import { PENDING_LEAVE, GROUPS, type SavedGroup } from '../../groups/invites/group-registry-agent.ts';
import { isRecord } from '../../groups/group-chunk.ts';
import type { RecoveryKey } from '../../../base/backup-records.ts';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { block, blockedIn } from '../../../pals/block-list.ts';
import { PalsCore } from '../../../pals/core/pals-core.ts';
import { PALS } from '../../../pals/messages.ts';
import { savedPals, toEffect } from '../../../pals/agent-effects.ts';
import { AddressBook } from '../../../network/peers/addresses/address-book.ts';
import { BOOK_KEY } from '../../../network/peers/addresses/address-manager.ts';
import { seededRandom } from '../../../base/random.ts';
import type { EventChanges, Store } from '../../../store/store.ts';
import { SavedValuesView } from '../../../runtime/common/saved-values-view.ts';
import { parseAddress } from '../../../transport/address/address.ts';
import { parseIp } from '../../../transport/address/ip.ts';
import type { Identity } from '../../../transport/identity.ts';
import { tupleOf } from '../../../base/util/zod-tuple.ts';
import type { BackedUpApp } from './app-state.ts';
import { ME } from '../device-linking-agent.ts';

/** The database and the identity of a node, which does not have to run. */
export interface NodeOnDisk {
  readonly store: Store;
  readonly identity: Identity;
  readonly limits: NodeLimits;
  /** The option `network`, if the node runs. */
  readonly network?: string;
  /** The directory that has the files of the node's groups. `undefined` if its database came without one. */
  readonly dir?: string | undefined;
  /** If the node runs: its own addresses, and those at which it would dial a peer. */
  readonly peers?: {
    readonly addresses: readonly string[];
    readonly records: { flush(): void };
    addressesOf(peer: PeerId, hints: readonly string[]): readonly string[];
  };
  /** The current time, in ms since 1970. */
  readonly nowMs: number;
}

/** An agent's saved values in CBOR, by key. */
export type EncodedValues = Readonly<Record<string, Uint8Array>>;

export interface BackupContent {
  /** The user's name. `null` if none was given. */
  readonly name: string | null;
  /** The seed of the spare key, which admits the restored device. */
  readonly spare: Uint8Array;
  /** The saved values of the directory, of `node.me` and of each group, by agent name. */
  readonly saved: Readonly<Record<string, EncodedValues>>;
  readonly pals: readonly Friend[];
  readonly book: Uint8Array;
  /** The user's own files. Backups of release 0.2 have none. */
  readonly files?: BackedUpFiles | undefined;
  /** The apps, and in `blocked` the blocked devices. Backups of release 0.2 have neither. */
  readonly apps?: readonly BackedUpApp[] | undefined;
  readonly blocked?: readonly PeerId[] | undefined;
  readonly forgotten?: readonly PeerId[] | undefined;
  /** The blocks and configs that `node.me` replicates. Backups of release 0.2 have none. */
  readonly trust?: EncodedValues | undefined;
  /** When the backup was made, in ms since 1970. Absent up to release 0.4. */
  readonly atMs?: number | undefined;
  /** Absent up to release 0.8. */
  readonly recovery?: RecoveryKey | undefined;
}

interface Friend {
  readonly id: PeerId;
  readonly lists: readonly string[];
}

const bytes = z.custom<Uint8Array>(isBytes);
/** A record schema without `z.record`, which bundlers would add to every page's first load, at 0.7 KB with gzip. */
const recordOf = <T>(value: z.ZodMiniType<T>): z.ZodMiniType<Record<string, T>> =>
  z.custom((all) => isRecord(all) && Object.values(all).every((one) => value.safeParse(one).success));
const secret = bytes.check(z.refine(({ length }) => length === 32));
const content = z.object({
  name: z.nullable(z.string()),
  spare: secret,
  saved: recordOf(recordOf(bytes)),
  pals: z.array(z.object({ id: z.custom<PeerId>(isPeerId), lists: z.array(z.string()) })),
  book: bytes,
  files: z.optional(z.array(tupleOf(z.string(), bytes))),
  apps: z.optional(
    z.array(
      z.object({
        name: z.string(),
        saved: z.array(tupleOf(z.string(), bytes)),
        timers: z.array(tupleOf(z.string(), z.number())),
        seen: bytes,
      }),
    ),
  ),
  atMs: z.optional(z.number()),
  recovery: z.optional(z.object({ maker: z.custom<PeerId>(isPeerId), outboxSecret: secret, seed: secret })),
  trust: z.optional(recordOf(bytes)),
  blocked: z.optional(z.array(z.custom<PeerId>(isPeerId))),
  forgotten: z.optional(z.array(z.custom<PeerId>(isPeerId))),
}) satisfies z.ZodMiniType<BackupContent, unknown>;

// Up to 0.12, a backup had only the envelopes that its content needed, so all three forms are read.
const withNewerGroups = z.object({ groupProtocol: z.number().check(z.lte(NEWEST_PROTOCOL)), content });
const LOG_FORMAT = 7;
const withNewerLogs = z.object({ dataFormat: z.literal(LOG_FORMAT), backup: withNewerGroups });

export function payloadOf(all: BackupContent): Uint8Array {
  return encodePayload({ dataFormat: LOG_FORMAT, backup: { groupProtocol: NEWEST_PROTOCOL, content: all } }, Infinity);
}

/**
 * Decodes a backup's content.
 * @returns `undefined` if a newer release wrote it in an unknown form
 */
export function contentOf(payload: Uint8Array): BackupContent | undefined {
  const data = dataIn(payload);
  const envelope = withNewerLogs.safeParse(data).data?.backup ?? withNewerGroups.safeParse(data).data;
  return envelope?.content ?? content.safeParse(data).data;
}

/** The agents that save lists of groups: the directory, and `node.me` for the device group, which no app sees. */
export const GROUP_LISTS: readonly string[] = [GROUPS, ME];

/** The groups in one of the {@link GROUP_LISTS}, by their keys there. */
export function groupsIn(list: EncodedValues = {}): readonly (readonly [key: string, group: SavedGroup])[] {
  return Object.entries(list).flatMap(([key, value]) => {
    const group = dataIn(value);
    return typeof group === 'object' && group !== null && 'creator' in group && 'secret' in group
      ? [[key, group as SavedGroup] as const]
      : [];
  });
}

export async function readGroups(store: Store): Promise<BackupContent['saved']> {
  const read = async (name: string): Promise<readonly [string, EncodedValues]> => [
    name,
    Object.fromEntries((await store.readAgent(name))?.saved ?? []),
  ];
  // Leave out pending leaves: only this device may deliver its goodbye.
  const lists = (await Promise.all(GROUP_LISTS.map(read))).map(
    ([name, list]) =>
      [name, Object.fromEntries(Object.entries(list).filter(([key]) => !key.startsWith(PENDING_LEAVE)))] as const,
  );
  for (const [, list] of lists)
    for (const [key, group] of groupsIn(list)) list[key] = encodePayload(await inOneTopic(group, store));
  // A predecessor may have messages that have yet to be copied into the group that replaces it.
  const topics = lists
    .flatMap(([, list]) => groupsIn(list))
    .flatMap(([, group]) => [group, ...(group.before === undefined ? [] : [group.before])]);
  return Object.fromEntries([...lists, ...(await Promise.all(topics.map((one) => read(topicOf(one)))))]);
}

/**
 * Reduces an upgraded group to one topic, since a restored device is no member in the previous one. If the upgrade has
 * only begun, the backup has the previous topic, and the restored device upgrades again.
 */
async function inOneTopic(group: SavedGroup, store: Store): Promise<SavedGroup> {
  const { before, ...rest } = group;
  if (before === undefined || idOfGroup(before) !== idOfGroup(group)) return group;
  const hasMoved = (await store.readAgent(topicOf(group), 'stubs'))?.saved.has('roll') === true;
  return hasMoved ? rest : { ...rest, ...credentialsOf(before) };
}

/** The peers that the user added. */
export async function readFriends(store: Store): Promise<readonly Friend[]> {
  const saved = new SavedValuesView((await store.readAgent(PALS))?.saved ?? new Map());
  return Array.from(savedPals(saved)).flatMap(([id, { lists }]) => (lists === null ? [] : [{ id, lists }]));
}

export async function readBlocked(store: Store): Promise<Pick<BackupContent, 'blocked' | 'forgotten'>> {
  const saved = (await store.readAgent(PALS))?.saved ?? new Map<string, unknown>();
  const forgotten = blockedIn(saved, 'forgotten');
  return { blocked: blockedIn(saved), ...(forgotten.length > 0 && { forgotten }) };
}

/**
 * The address book for a backup, with this device in it. Signed records expire after two days, so friends' addresses
 * are saved as dialled successfully, which needs no signature: a dialler checks the peer id anyway.
 * @param members saved likewise, or a restored device that reaches no friend would refuse their private addresses. Only
 * those that this node would dial, and host names only once dialled, since a name may lead anywhere
 * @param reader the device that will use the book
 */
export async function readAddressBook(
  { store, identity, limits, peers, nowMs }: NodeOnDisk,
  friends: readonly Friend[],
  members: readonly PeerId[],
  reader: PeerId,
): Promise<Uint8Array> {
  const options = {
    self: reader,
    maxRecords: limits.maxAddressRecords,
    maxTopicRecords: limits.maxTopicRecords,
    isPal: () => true,
    allows: () => true,
  };
  // A restored device finds a group's members by the topic's entries, whose writes are delayed.
  peers?.records.flush();
  const saved = await store.readMeta(BOOK_KEY);
  const book = saved === undefined ? new AddressBook(options) : AddressBook.fromBytes(saved, options, nowMs);
  const ofFriends = friends.map(({ id }) => [id, book.addressesOf(id, nowMs)] as const);
  const isSafe = (id: PeerId, address: string): boolean =>
    book.hasWorked(id, address) || parseIp(parseAddress(address).host) !== undefined;
  // `[]` leaves out the hints, which no signature covers and the book has not filtered.
  const ofMembers = members.map(
    (id) => [id, (peers?.addressesOf(id, []) ?? []).filter((one) => isSafe(id, one))] as const,
  );
  for (const [id, known] of [...ofMembers, ...ofFriends, [identity.id, peers?.addresses ?? []] as const])
    for (const address of [...known].reverse()) book.worked(id, address, nowMs);
  return book.toBytes();
}

/** Writes restored content to the node's database, in one commit. */
export async function writeContent(
  device: NodeOnDisk,
  { saved, pals, book, blocked = [], forgotten = [] }: Omit<BackupContent, 'name' | 'spare' | 'files' | 'apps'>,
  apps: readonly EventChanges[] = [],
): Promise<void> {
  const { store } = device;
  store.writeMeta(BOOK_KEY, book);
  const own = Object.entries({ ...saved, [PALS]: palsOf(device, pals, blocked, forgotten) }).map(([agent, values]) => ({
    agent,
    saves: Object.entries(values).map(([key, value]) => ({ key, value })),
  }));
  const written = [...own, ...apps].map(
    (changes) =>
      new Promise<void>((resolve, reject) =>
        store.append(changes, (error) => (error === undefined ? resolve() : reject(error))),
      ),
  );
  await Promise.all(written);
}

/** The values that the pals agent would save if the user had added and blocked these peers. */
function palsOf(
  { store, identity, limits, nowMs }: NodeOnDisk,
  pals: readonly Friend[],
  blocked: readonly PeerId[],
  forgotten: readonly PeerId[],
): EncodedValues {
  const random = seededRandom(store.incarnation);
  // A node keeps the friends that it has when `maxPals` is lowered, so a restore drops none either.
  const core = new PalsCore({
    self: identity.id,
    incarnation: store.incarnation,
    random,
    ...limits,
    maxPals: Infinity,
  });
  const effects = pals.flatMap(({ id, lists }) => core.step({ type: 'Meet', peer: id, lists }, nowMs)).map(toEffect);
  return Object.fromEntries(
    [...effects, ...block(new Map(), blocked), ...block(new Map(), forgotten, 'forgotten')].flatMap((effect) =>
      effect.type === 'save' ? [[effect.key, encodePayload(effect.value)]] : [],
    ),
  );
}
