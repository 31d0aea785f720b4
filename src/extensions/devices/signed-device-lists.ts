/**
 * Signed device lists, by which friends accept all of a user's devices (docs/protocol/devices.md, "Showing devices to
 * friends"). A list has the membership statements of the device group, without its secret or topic. Their signatures
 * are valid in no other group.
 */
import * as z from 'zod/mini';
import { deriveKey } from '../../base/crypto/labelled-keys.ts';
import { concat } from '../../base/util/concat.ts';
import { contextOf, PROTOCOL_V2, tagOf, type GroupCredentials } from '../groups/keys/group-credentials.ts';
import type { MembershipLog } from '../groups/membership/membership-log.ts';
import { V2Roster } from '../groups/membership/v2/v2-roster.ts';
import { authorOf, hasValidSignature, shortHash } from '../groups/keys/keyring.ts';
import { decodeV2Statement } from '../groups/membership/v2/statement-wire.ts';
import { isPeerId, readHex, type PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { PalsApi } from '../../pals/pals-api.ts';
import type { RemoteAgents } from '../../runtime/common/remote-agent-interfaces.ts';
import { noteCause } from './pal-change-cause.ts';
import type { GroupsRequest } from './friend-device-admission.ts';
import type { DeviceLoss } from './friend-device-revocation.ts';
import { FRIEND, YOUR_DEVICES } from './device-linking-agent.ts';

export interface SignedDeviceList {
  readonly creator: PeerId;
  /** The hash in the device group's signing context. It does not reveal the topic. */
  readonly name: Uint8Array;
  readonly statements: readonly Uint8Array[];
}

/** A friend's saved device list, with the current and the removed devices that follow from its statements. */
export interface KnownDevices extends SignedDeviceList {
  readonly inside: readonly PeerId[];
  readonly removed: readonly PeerId[];
  /** The removed devices that may still be in this node's groups, since no list with `covered` has named them yet. */
  readonly pending?: readonly PeerId[];
  /** The current devices that may have missed a removal. They may not know the remover either. */
  readonly behind?: readonly PeerId[];
  /** True if the person was no friend when the list came, so that none of these devices has been added. */
  readonly isUnmet?: boolean;
}

/** The consequences of a friend's list for this node. */
export interface DeviceListPort {
  /** Whether an open group has that device and this one. */
  isMember(device: PeerId): boolean;
  /** Called before pals change, since all devices of a friend count as one person. */
  learn(known: KnownDevices): void;
  /** The sender is a device of that person by its own list, and none by the saved one. */
  outdated(known: KnownDevices): void;
  /** Admits a restored device to the groups that its backup lacks. */
  admit(request: GroupsRequest): Promise<void>;
  /** Ends the access of newly lost devices to this node's groups. */
  remove(loss: DeviceLoss, onWait: () => void): Promise<void>;
}

const NAME_BYTES = 32;
/** The most statements in a list: more than 32 devices need in a lifetime. Each new one costs a signature check. */
const MAX_STATEMENTS = 128;
/** The most groups that a friend can name as covered or known (our choice: 13 KiB). */
export const MAX_COVERED = 1_024;

const tags = z.optional(z.array(z.string()).check(z.maxLength(MAX_COVERED)));
const shape = z.object({
  creator: z.custom<PeerId>(isPeerId),
  name: z.custom<Uint8Array>(isBytes).check(z.refine(({ length }) => length === NAME_BYTES)),
  statements: z.array(z.custom<Uint8Array>(isBytes)).check(z.maxLength(MAX_STATEMENTS)),
  covered: tags,
  known: tags,
}) satisfies z.ZodMiniType<SignedDeviceList, unknown>;

/** Caches each statement's type, since the whole list is filtered for each friend who connects. */
const types = /* @__PURE__ */ new WeakMap<Uint8Array, string>();

function typeOf(signed: Uint8Array): string {
  if (!types.has(signed)) types.set(signed, decodeV2Statement(signed)?.statement.type ?? '');
  return types.get(signed)!;
}

/**
 * Makes the signed list of the user's devices that friends get.
 * @param statements the membership log of the device group
 */
export function signedDeviceList(group: GroupCredentials, statements: readonly Uint8Array[]): SignedDeviceList {
  const isAboutDevices = (signed: Uint8Array): boolean => /^(add|remove|agree|profile)$/.test(typeOf(signed));
  const name = contextOf(group).slice(-NAME_BYTES);
  return { creator: group.creator, name, statements: statements.filter(isAboutDevices).slice(-MAX_STATEMENTS) };
}

/** A full list may lack its oldest statements, and a friend who lacks them, too, recognises no later device. */
export function isFull(group: GroupCredentials, statements: readonly Uint8Array[]): boolean {
  // Each status asks, so the usual answer needs no decoding.
  return statements.length >= MAX_STATEMENTS && signedDeviceList(group, statements).statements.length >= MAX_STATEMENTS;
}

/**
 * Handles a peer's signed device list. A friend's devices become pals, until the friend removes them. Only changes
 * since the last list apply, so the user can drop one of them. The devices of a blocked person are followed, too,
 * friend or not. The list of a member who is no friend acts on groups, and never on pals.
 * @returns the key and the value to save, or `undefined` if the list is invalid, or the peer is no friend, no member
 *   and not blocked
 * @throws HearsayError `HEARSAY_OVERLOADED` if there is no room for a device
 */
export async function receiveDeviceList(
  pals: PalsApi,
  peer: PeerId,
  data: unknown,
  saved: ReadonlyMap<string, unknown>,
  port: DeviceListPort,
): Promise<readonly [key: string, known: KnownDevices] | undefined> {
  const shown = shape.safeParse(data).data;
  const targets = new Set(pals.targets());
  if (shown === undefined) return undefined;
  const key = keyOf(shown);
  const before = saved.get(key) as KnownDevices | undefined;
  const blocked = new Set(pals.blocked());
  const isBlocked = [peer, ...(before?.inside ?? shown.statements.map(authorOf))].some((one) => blocked.has(one));
  const isKnown = (device: PeerId): boolean => targets.has(device) || port.isMember(device);
  // Each friend has one list. Otherwise a stolen device could begin another one, in which it is the first.
  const others = [...saved].filter(([other]) => other.startsWith(FRIEND) && other !== key);
  if (others.some(([, other]) => (other as KnownDevices).inside.includes(peer))) return undefined;
  const evaluated = isBlocked ? devicesIn(peer, shown, before) : devicesOfKnown(peer, shown, before, isKnown, port);
  if (evaluated === undefined) return undefined;
  const { known } = evaluated;
  const { inside, removed } = known;
  const lost = removed.filter((device) => before?.removed.includes(device) !== true);
  const isUnmet = before?.isUnmet === true;
  // A device that the user added although its removal was known here stands for nobody else.
  const friend = [...inside, ...(isUnmet ? lost : removed)].find((device) => targets.has(device));
  const learn = async (): Promise<void> => {
    port.learn(known);
    await extendBlock(pals, peer, lost, inside);
  };
  if (friend === undefined && ![...inside, ...removed].some((device) => port.isMember(device)))
    return isBlocked ? learn().then(() => [key, known]) : undefined;
  const returning = targets.has(peer) ? droppedBeforeRenewal(pals, inside) : [];
  const met = isUnmet ? [] : (before?.inside ?? []);
  const added = inside.filter((device) => !met.includes(device) || returning.includes(device));
  const due = removed.filter((device) => lost.includes(device) || before?.pending?.includes(device) === true);
  const isWelcome = (isKnown(peer) || added.includes(peer)) && ![...inside, ...due].some((one) => blocked.has(one));
  const pending = await changeGroups(port, { ...evaluated, peer, shown, lost, due, isWelcome }, async () => {
    await learn();
    if (friend !== undefined) await changeDevices(pals, friend, lost, added);
  });
  return [key, { ...known, ...(friend === undefined && { isUnmet: true }), pending }];
}

/**
 * {@link devicesIn} for the list of a friend or a member. A stranger makes this node verify signatures only if it knows
 * the name of a saved list.
 */
function devicesOfKnown(
  peer: PeerId,
  shown: SignedDeviceList,
  before: KnownDevices | undefined,
  isKnown: (device: PeerId) => boolean,
  port: DeviceListPort,
): EvaluatedList | undefined {
  // A second restored device may name only the devices that the first one has removed since.
  const mayBeHeir = before !== undefined && !before.removed.includes(peer) && before.inside.some(isKnown);
  if (!mayBeHeir && ![peer, ...shown.statements.map(authorOf)].some(isKnown)) return undefined;
  const evaluated = devicesIn(peer, shown, before);
  const alone = evaluated === undefined && mayBeHeir ? devicesIn(peer, shown, undefined) : undefined;
  // The removal of its maker has ended its backup, and no device of its user may be left to say so. A backup of a
  // current device has ended by a revocation, and learns nothing.
  if (alone !== undefined && before?.inside.every((device) => device !== alone.maker)) port.outdated(before);
  return evaluated;
}

interface ListNews extends EvaluatedList {
  readonly peer: PeerId;
  readonly shown: z.infer<typeof shape>;
  /** The devices that this list is the first to remove. `due` adds those that were pending. */
  readonly lost: readonly PeerId[];
  readonly due: readonly PeerId[];
  readonly isWelcome: boolean;
}

/**
 * Admits a restored device to this node's groups, and removes lost ones.
 * @param changePals runs once the removal is done or waits for keepers: the lost device must not stay a pal meanwhile
 * @returns the removals that stay pending
 */
async function changeGroups(
  port: DeviceListPort,
  { peer, shown: { covered, known: has }, known: { inside }, grants, unseated, lost, due, isWelcome }: ListNews,
  changePals: () => Promise<void>,
): Promise<readonly PeerId[]> {
  // The friend may know nothing of a device whose grant stopped counting, such as one from a revoked backup.
  const loss = { lost: covered === undefined ? lost.filter((one) => unseated.includes(one)) : due, inside, covered };
  // Admit first: once the lost device is out, its person is no member.
  if (isWelcome && has) await port.admit({ device: peer, known: has, inside, lost: loss.lost, grants });
  let removing: Promise<void> | undefined;
  const staysPending = await new Promise<boolean>((resolve) => {
    removing = port.remove(loss, () => resolve(covered !== undefined));
    void Promise.allSettled([removing]).then(() => resolve(false));
  });
  await changePals();
  // The friend's next list repeats a pending removal, in case this node closes during the wait.
  if (staysPending) return due;
  // If a group failed, nothing is saved, and the friend sends the list again on its next connection.
  await removing;
  return covered === undefined ? due : [];
}

/**
 * `part` drops all devices of a friend, and `meet` or an invite adds one. The others wait for a current list, since the
 * friend may have removed one meanwhile.
 */
function droppedBeforeRenewal(pals: PalsApi, inside: readonly PeerId[]): readonly PeerId[] {
  const gestures = inside.flatMap((device) => {
    const { mine } = PalsApi.recordOf(pals, device);
    return mine === null ? [] : { device, ...mine };
  });
  const renewedAt = Math.min(...gestures.filter(({ kind }) => kind === 'hey').map(({ seq }) => seq));
  return gestures.filter(({ kind, seq }) => kind === 'bye' && seq < renewedAt).map(({ device }) => device);
}

/** Only the block list reaches the user's other devices, and a block must not end with the device that it names. */
async function extendBlock(
  pals: PalsApi,
  peer: PeerId,
  lost: readonly PeerId[],
  inside: readonly PeerId[],
): Promise<void> {
  const blocked = new Set(pals.blocked());
  const isListed = (device: PeerId): boolean => blocked.has(device);
  const isBlocked = [...lost, ...inside].some(isListed);
  if (isBlocked && !inside.every(isListed)) await pals.block(peer);
}

/** A dropped friend's new device may have a backup from before the drop, and would go on telling this node. */
export async function declineIfDropped(pals: PalsApi, peer: PeerId, data: unknown): Promise<void> {
  const shown = shape.safeParse(data).data;
  const isDropped = (device: PeerId): boolean => PalsApi.recordOf(pals, device).mine?.kind === 'bye';
  if (PalsApi.recordOf(pals, peer).mine !== null || !shown?.statements.map(authorOf).some(isDropped)) return;
  const known = devicesIn(peer, shown, undefined)?.known;
  if (known !== undefined && [...known.inside, ...known.removed].some(isDropped)) await PalsApi.decline(pals, peer);
}

/** Whether a list is well-formed, and has a statement that is not saved. */
export function isNews(data: unknown, saved: ReadonlyMap<string, unknown>): boolean {
  const shown = shape.safeParse(data).data;
  const before = shown && (saved.get(keyOf(shown)) as KnownDevices | undefined);
  const known = new Set(before?.statements.map((signed) => shortHash(signed)));
  return shown?.statements.some((signed) => !known.has(shortHash(signed))) === true;
}

function keyOf({ name }: SignedDeviceList): string {
  return FRIEND + readHex(name, 0, NAME_BYTES);
}

/** Replaces a friend's lost devices by the added ones. Each is met at most once, so a drop meanwhile holds. */
export async function changeDevices(
  pals: PalsApi,
  friend: PeerId,
  lost: readonly PeerId[],
  added: readonly PeerId[],
): Promise<void> {
  const targets = new Set(pals.targets());
  const lists = pals.lists().filter((list) => pals.targets(list).includes(friend));
  const unmet = new Set(added.filter((one) => !targets.has(one)));
  const meetNew = async (): Promise<void> => {
    for (const device of unmet) {
      noteCause(pals, device, friend);
      await pals.meet(device, lists);
      unmet.delete(device);
    }
  };
  // Add first, so that the friend has a backlog at all times. Without room, the second attempt follows the drops.
  await meetNew().catch(() => undefined);
  for (const device of lost.filter((one) => targets.has(one))) {
    noteCause(pals, device, 'lost');
    await PalsApi.drop(pals, device);
  }
  await meetNew();
}

/**
 * Sends a friend's device the removals that it has missed. Devices of one person that are never online together would
 * otherwise go on admitting a lost one to their groups. An addition alone is no reason: it may be a thief's, which a
 * removal ends as long as the remover has not seen it.
 * @param data the device's list, which {@link receiveDeviceList} has accepted
 */
export function returnMissing(
  { peers, topic }: { readonly peers: RemoteAgents; readonly topic: string },
  peer: PeerId,
  data: unknown,
  known: KnownDevices,
): void {
  const missing = missingIn((data as SignedDeviceList).statements, known.statements).slice(-MAX_STATEMENTS);
  // If this poke is lost, the device sends its list again at its next start.
  if (missing.some(isRemoval)) peers.poke(peer, topic, YOUR_DEVICES, encodePayload(missing), () => undefined);
}

function missingIn(shown: readonly Uint8Array[], known: readonly Uint8Array[]): readonly Uint8Array[] {
  const hashes = new Set(shown.map((signed) => shortHash(signed)));
  return known.filter((signed) => !hashes.has(shortHash(signed)));
}

/** The new and validly signed statements about the user's devices among those that a peer has sent. */
export function returnedStatements(group: GroupCredentials, log: MembershipLog, data: unknown): readonly Uint8Array[] {
  const statements = shape.shape.statements.safeParse(data).data ?? [];
  return statements.filter((signed) => !log.has(log.idOf(signed)) && hasValidSignature([contextOf(group)], signed));
}

/**
 * A restored device is a stranger to the user's other devices. This message gives them its grant, and proves that it
 * has the device group's secret, as a link in that group would.
 */
export function restoreNotice(group: GroupCredentials, sender: PeerId, statements: readonly Uint8Array[]): Uint8Array {
  return encodePayload({ statements: signedDeviceList(group, statements).statements, proof: proofOf(group, sender) });
}

/** The statements of a {@link restoreNotice} with the right proof. */
export function statementsInNotice(group: GroupCredentials, sender: PeerId, data: unknown): unknown {
  const { statements, proof } = Object(data) as Readonly<Record<string, unknown>>;
  // Comparing hashes lets the time say nothing about the proof.
  return isBytes(proof) && shortHash(proof) === shortHash(proofOf(group, sender)) ? statements : undefined;
}

function proofOf({ secret }: GroupCredentials, sender: PeerId): Uint8Array {
  return deriveKey(secret, 'restored device', sender);
}

export function isRemoval(signed: Uint8Array): boolean {
  return typeOf(signed) === 'remove';
}

interface EvaluatedList {
  readonly known: KnownDevices;
  /** The ids of the open grants. */
  readonly grants: readonly string[];
  readonly unseated: readonly PeerId[];
  /** If the peer was restored, the device that made its backup. */
  readonly maker: PeerId | undefined;
}

/**
 * Verifies and evaluates a list.
 * @returns `undefined` if a signature is invalid, or the peer is not a current device
 */
function devicesIn(
  peer: PeerId,
  { creator, name, statements }: SignedDeviceList,
  before: KnownDevices | undefined,
): EvaluatedList | undefined {
  const known = new Map((before?.statements ?? []).map((signed) => [shortHash(signed), signed]));
  const context = concat([tagOf(PROTOCOL_V2, 'me signature'), name]);
  const news = statements.filter((signed) => !known.has(shortHash(signed)));
  if (
    (before !== undefined && before.creator !== creator) ||
    !news.every((signed) => hasValidSignature([context], signed))
  )
    return undefined;
  const members = new V2Roster(creator);
  members.merge([...known.values(), ...news].flatMap((signed) => decodeV2Statement(signed) ?? []));
  const person = members.members.get(peer)?.person;
  const devices = [...members.members.values()].filter(
    (member) => member.person === person && !members.isSpare(member.device),
  );
  if (!members.isIn(peer)) return undefined;
  // The grant of a device stops counting if a removal of its signer does not keep it.
  const unseated = [...(before?.inside ?? []), ...(before?.removed ?? [])].filter((one) => !members.members.has(one));
  const inside = devices.filter(({ isIn }) => isIn).map(({ device }) => device);
  const isBehind = (device: PeerId): boolean =>
    device === peer
      ? missingIn(statements, before?.statements ?? []).some(isRemoval)
      : before !== undefined && (before.behind?.includes(device) === true || news.some(isRemoval));
  const next: KnownDevices = {
    creator,
    name,
    statements: members.statements.map(({ signed }) => signed),
    inside,
    behind: inside.filter(isBehind),
    removed: [...new Set([...devices.filter(({ isIn }) => !isIn).map(({ device }) => device), ...unseated])],
  };
  const signerOf = (of: PeerId | undefined): PeerId | undefined =>
    members.grants.find(({ device }) => device === of)?.under?.device;
  const grants = members.grants.flatMap(({ id, isOpen }) => (isOpen ? id : []));
  return { known: next, grants, unseated, maker: signerOf(signerOf(peer)) };
}
