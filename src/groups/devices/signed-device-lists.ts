/**
 * Signed device lists, by which friends accept all of a user's devices (docs/protocol/devices.md, "Showing devices to
 * friends"). A list has the membership statements of the device group, without its secret or topic. Their signatures
 * are valid in no other group.
 */
import * as z from 'zod/mini';
import { concat } from '../../base/util/concat.ts';
import { contextOf, PROTOCOL_V2, tagOf } from '../keys/group-credentials.ts';
import type { GroupCredentials } from '../keys/group-credentials.ts';
import { V2Roster } from '../membership/v2/v2-roster.ts';
import { authorOf, hasValidSignature, shortHash } from '../keys/group-crypto.ts';
import { decodeV2Statement } from '../membership/v2/statement-wire.ts';
import { isPeerId, readHex } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { PalsHandle } from '../../pals/pals-handle.ts';
import type { RemoteAgents } from '../../runtime/broadcast/remote-agent-interfaces.ts';
import { noteCause } from './manual-or-automatic-pal-changes.ts';
import type { DeviceLoss } from './friend-device-revocation.ts';
import { FRIEND, YOUR_DEVICES } from './device-linking-agent.ts';

export interface SignedDeviceList {
  readonly creator: PeerId;
  /**
   * A hash that identifies the user's device group. It is part of the signing context of that group's statements, so a
   * friend needs it to verify their signatures. It does not reveal the group's topic.
   */
  readonly name: Uint8Array;
  readonly statements: readonly Uint8Array[];
}

/** A friend's saved device list, with the current and the removed devices that follow from its statements. */
export interface KnownDevices extends SignedDeviceList {
  readonly inside: readonly PeerId[];
  readonly removed: readonly PeerId[];
}

const NAME_BYTES = 32;
/**
 * The most statements in a signed device list: more than a person with 32 devices ever needs. Each new one costs a
 * signature check.
 */
const MAX_STATEMENTS = 128;
/**
 * When a user removes a lost device, the user's node sends each friend a list of the groups from which the user's
 * remaining devices will remove it. Friends remove the lost device from all other groups. This is the most groups in
 * that list (our choice). A full list takes 13 KiB.
 */
export const MAX_COVERED = 1_024;

const shape = z.object({
  creator: z.custom<PeerId>(isPeerId),
  name: z.custom<Uint8Array>(isBytes).check(z.refine(({ length }) => length === NAME_BYTES)),
  statements: z.array(z.custom<Uint8Array>(isBytes)).check(z.maxLength(MAX_STATEMENTS)),
  covered: z.optional(z.array(z.string()).check(z.maxLength(MAX_COVERED))),
}) satisfies z.ZodMiniType<SignedDeviceList, unknown>;

/**
 * Caches the type of each membership statement. Without the cache, all statements of the device group would be decoded
 * for each friend who connects, to pick those for the signed device list.
 */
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

/**
 * Handles the signed list of a person's devices that a peer has sent. If that person is a friend, the devices become
 * pals, until the friend removes them from the list. Only the changes since the last list apply, so a device that the
 * user has dropped is not added again. The list of a blocked person, friend or not, is saved, too, so that the block
 * covers all their devices.
 * @param learn receives the verified list before any pal is added or dropped, so that the node already knows which
 *   devices belong to the same person
 * @param remove removes from this node's groups the devices that the friend has newly reported as lost
 * @returns the key and the value to save, or `undefined` if the list is invalid, or the peer is neither a friend nor
 *   blocked
 * @throws HearsayError `HEARSAY_OVERLOADED` if a device cannot be added because the list of pals is full
 */
export async function receiveDeviceList(
  pals: PalsHandle,
  peer: PeerId,
  data: unknown,
  saved: ReadonlyMap<string, unknown>,
  learn: (known: KnownDevices) => void,
  remove: (loss: DeviceLoss) => Promise<void>,
): Promise<readonly [key: string, known: KnownDevices] | undefined> {
  const shown = shape.safeParse(data).data;
  const targets = new Set(pals.targets());
  if (shown === undefined) return undefined;
  const key = FRIEND + readHex(shown.name, 0, NAME_BYTES);
  const before = saved.get(key) as KnownDevices | undefined;
  const blocked = new Set(pals.blocked());
  const isBlocked = [peer, ...(before?.inside ?? [])].some((one) => blocked.has(one));
  // The peer has sent a list of its owner's devices, made of signed membership statements. Ignore it unless the peer is
  // a pal, a pal has signed one of the statements, or the list concerns a person whom the user has blocked. Otherwise
  // any stranger could make this node spend time on verifying signatures.
  if (!isBlocked && ![peer, ...shown.statements.map(authorOf)].some((one) => targets.has(one))) return undefined;
  // People send their friends a signed list of their devices, which names their device group. Refuse this list if its
  // sender is a device in a list that was saved earlier for a different device group. Otherwise a stolen device could
  // create a new device group, in which its owner cannot remove it, and so remain this node's pal.
  const others = [...saved].filter(([other]) => other.startsWith(FRIEND) && other !== key);
  if (others.some(([, other]) => (other as KnownDevices).inside.includes(peer))) return undefined;
  const known = devicesIn(peer, shown, before);
  const friend = known && [...known.inside, ...known.removed].find((device) => targets.has(device));
  if (known === undefined || (friend === undefined && !isBlocked)) return undefined;
  const { inside, removed } = known;
  const lost = removed.filter((device) => before?.removed.includes(device) !== true);
  const { covered } = shown;
  const isLoss = friend !== undefined && lost.length > 0 && covered !== undefined;
  const removing = isLoss ? remove({ lost, inside, covered }) : undefined;
  await Promise.allSettled([removing]);
  learn(known);
  // A peer has sent an updated list of its user's devices. If the update removes a device that this node has blocked,
  // block the sending peer, too: a person must not escape a block by replacing the blocked device.
  if (lost.some((device) => blocked.has(device) && before?.inside.includes(device) === true)) await pals.block(peer);
  if (friend === undefined) return [key, known];
  const added = inside.filter((device) => before?.inside.includes(device) !== true);
  await changeDevices(pals, friend, lost, added);
  // If removing the friend's lost devices from a group has failed, this throws. The device list is then not saved, and
  // the friend sends it again on its next connection.
  await removing;
  return [key, known];
}

async function changeDevices(
  pals: PalsHandle,
  friend: PeerId,
  lost: readonly PeerId[],
  added: readonly PeerId[],
): Promise<void> {
  const targets = new Set(pals.targets());
  const lists = pals.lists().filter((list) => pals.targets(list).includes(friend));
  // Remove the devices that the friend has lost from this node's pals before adding the friend's new devices. Adding
  // can fail when the list of pals is full, and such a failure must not leave a lost device among the pals.
  for (const device of lost.filter((one) => targets.has(one))) {
    noteCause(pals, device, 'lost');
    await PalsHandle.drop(pals, device);
  }
  for (const device of added.filter((one) => !targets.has(one))) {
    noteCause(pals, device, friend);
    await pals.meet(device, lists);
  }
}

/**
 * Helps a friend's device catch up on removals. Each device of a friend sends this node a device list: the signed
 * statements that say which devices belong to that friend. If the list lacks a removal that this node has learned from
 * the friend's other devices, this sends the missing statements back. Without that, if the friend's devices are never
 * online together, the sender would go on admitting a removed device, such as a lost one, to the friend's groups.
 * @param data the device list that `peer` sent, which {@link receiveDeviceList} has accepted
 */
export function returnMissing(
  { peers, topic }: { readonly peers: RemoteAgents; readonly topic: string },
  peer: PeerId,
  data: unknown,
  known: KnownDevices,
): void {
  const shown = new Set((data as SignedDeviceList).statements.map((signed) => shortHash(signed)));
  const missing = known.statements.filter((signed) => !shown.has(shortHash(signed))).slice(-MAX_STATEMENTS);
  // A friend's device has sent a signed list of that friend's devices, made of membership statements. If the list lacks
  // a removal that this node knows of, reply with the missing statements. The reply needs no retry: if it is lost, the
  // device sends its outdated list again at its next start, and gets another reply.
  if (missing.some(isRemoval)) peers.poke(peer, topic, YOUR_DEVICES, encodePayload(missing), () => undefined);
}

/**
 * Parses a list of membership statements of the user's device group, and returns those with valid signatures. A
 * friend's node sends such a list when it notices that this device has missed the removal of one of the user's devices.
 */
export function returnedStatements(group: GroupCredentials, data: unknown): readonly Uint8Array[] {
  const statements = shape.shape.statements.safeParse(data).data ?? [];
  return statements.filter((signed) => hasValidSignature([contextOf(group)], signed));
}

export function isRemoval(signed: Uint8Array): boolean {
  return typeOf(signed) === 'remove';
}

/**
 * Verifies a signed device list, by which a friend shows which devices are theirs. The list consists of the membership
 * statements of that friend's device group. Computes the friend's current and removed devices from those statements,
 * together with the ones from earlier lists (`before`).
 * @returns `undefined` if a signature is invalid, the list names a different creator of the device group than earlier
 *   lists did, or `peer` is not one of the current devices
 */
function devicesIn(
  peer: PeerId,
  { creator, name, statements }: SignedDeviceList,
  before: KnownDevices | undefined,
): KnownDevices | undefined {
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
  // A device that was listed before also counts as removed if its grant has stopped counting. That happens when the
  // device that admitted it is removed by a statement that does not preserve this grant.
  const unseated = [...(before?.inside ?? []), ...(before?.removed ?? [])].filter((one) => !members.members.has(one));
  return {
    creator,
    name,
    statements: members.statements.map(({ signed }) => signed),
    inside: devices.filter(({ isIn }) => isIn).map(({ device }) => device),
    removed: [...new Set([...devices.filter(({ isIn }) => !isIn).map(({ device }) => device), ...unseated])],
  };
}
