/**
 * Admits a friend's or a member's restored device to the groups that its user joined after the backup
 * (docs/protocol/devices.md, "Groups for a restored device"). Only a person's own devices can claim one, so it joins as
 * a new person.
 */
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { RemoteAgents } from '../../runtime/common/remote-agent-interfaces.ts';
import type { DeviceGroup } from '../groups/api/group-internals.ts';
import type { GroupRegistry } from '../groups/invites/group-registry.ts';
import type { GroupWelcome } from '../groups/invites/group-registry-agent.ts';
import { contextsOf, credentialsOf, idOfGroup } from '../groups/keys/group-credentials.ts';
import { authorOf, hasValidSignature } from '../groups/keys/keyring.ts';
import type { RunningGroups } from '../groups/lifecycle/running-groups.ts';
import { devicesWith } from '../groups/membership/grants.ts';
import type { MembershipLog } from '../groups/membership/membership-log.ts';
import { hasReaderSibling } from '../groups/membership/sibling-devices.ts';
import { SUCCESSORS, YOUR_GROUPS } from './device-linking-agent.ts';
import { groupTag, lostKey } from './friend-device-revocation.ts';

/** The most groups in one answer (our choice: about 128 KiB). The device asks again for the others. */
export const MAX_WELCOMES = 256;

/** A restored device's request, with the facts that follow from its verified device list. */
export interface GroupsRequest {
  readonly device: PeerId;
  /** The groups that it has, each as a {@link groupTag}. */
  readonly known: readonly string[];
  /** Its person's current devices. */
  readonly inside: readonly PeerId[];
  /** The devices that this list is the first to remove. */
  readonly lost: readonly PeerId[];
  /** The ids of the open grants in its device group. That of a spare key is the id of its backup. */
  readonly grants: readonly string[];
}

export interface ProvenWelcome extends GroupWelcome {
  /** A statement that a device of the receiver's user signed in the group, so that no friend can plant a group. */
  readonly proof: Uint8Array;
}

/** For each grant that this device signed for a restored one: the grants that made its person a member. */
type Successors = Readonly<Record<string, readonly string[]>>;

interface AdmissionPort {
  readonly our: PeerId;
  readonly registry: GroupRegistry;
  readonly running: RunningGroups;
  readonly peers: RemoteAgents;
  readonly topic: string;
  linked(): readonly PeerId[];
}

/** Admits the device wherever its person is a member, and sends it the credentials. */
export async function admitRestored(port: AdmissionPort, request: GroupsRequest): Promise<void> {
  const { our, registry, peers, topic } = port;
  const { device, known, inside, lost } = request;
  // A running device of the friend does it better, as the same person. Without an answer, the request comes again.
  if (lost.length === 0 && port.linked().some((peer) => peer !== device && inside.includes(peer))) return;
  const others = [...registry.groups].filter(([, saved]) => !known.includes(groupTag(our, idOfGroup(saved))));
  const results = await Promise.allSettled(others.map(([name]) => admitTo(name, port, request)));
  const all = results.flatMap((result) => (result.status === 'fulfilled' ? (result.value ?? []) : []));
  const isComplete = all.length <= MAX_WELCOMES && results.every(({ status }) => status === 'fulfilled');
  const payload = encodePayload({ groups: all.slice(0, MAX_WELCOMES), isComplete }, Infinity);
  peers.poke(device, topic, YOUR_GROUPS, payload, () => undefined);
}

async function admitTo(name: string, port: AdmissionPort, request: GroupsRequest): Promise<ProvenWelcome | undefined> {
  const { our, registry, running } = port;
  const { device, inside, lost } = request;
  const group = await running.openForFriends(name);
  // The group may have been closed until now, so a removal or a demotion may be on its way.
  await group.barrier.unheard(() => [], true);
  const own = [...inside, ...lost];
  await group.command((core) => {
    const { members } = core;
    const siblings = own.filter((one) => members.mayRead(one) && members.hasProfile(one));
    if (!members.mayRead(our) || siblings.length === 0 || members.members.has(device)) return;
    if (isOutdated(request, members, core.map.values)) return;
    const { person } = members.members.get(siblings[0]!)!;
    if (members.roles?.mayInvite !== true || !members.mayAdd() || hasReaderSibling(members, device, siblings)) {
      const reason = 'this person has restored a backup that lacks this group. Their new device needs an invite';
      return group.warn({ name: 'not-linked', person, reason });
    }
    core.membership.admit(device, false, members.nameOf(person));
    const [grant] = openGrantsOf([device], members);
    if (grant !== undefined)
      core.save({ [SUCCESSORS]: { ...successorsIn(group), [grant]: openGrantsOf(siblings, members) } });
  });
  const [{ members, statements }, saved] = [group.shell, registry.groups.get(name)];
  if (saved === undefined || !members.mayRead(our) || !members.mayRead(device)) return undefined;
  const proof = statements
    .filter((signed) => own.includes(authorOf(signed)))
    .sort((a, b) => a.length - b.length)
    .find((signed) => hasValidSignature(contextsOf(saved), signed));
  return proof && { name, ...credentialsOf(saved), person: members.members.get(device)!.person, proof };
}

/** Whether the group knows of a removal or a revocation that the list lacks, as the list of a thief would. */
function isOutdated(
  { inside, grants }: GroupsRequest,
  members: MembershipLog,
  map: ReadonlyMap<string, unknown>,
): boolean {
  const isOut = (one: PeerId): boolean =>
    members.isRemoved(one) || members.suspended.includes(one) || map.has(lostKey(one));
  return inside.some(isOut) || grants.some((id) => members.isRevoked(id));
}

/** Removes each device that this one admitted for a person whom another member removed without having seen that. */
export async function removeSuccessorsOfExpelled(group: DeviceGroup): Promise<void> {
  const isSuspect = ([grant, siblings]: readonly [string, readonly string[]]): boolean =>
    !isOpen(grant, group.shell.members) || !siblings.some((one) => isOpen(one, group.shell.members));
  if (!Object.entries(successorsIn(group)).some(isSuspect)) return;
  // The mark of a lost device can arrive after its removal.
  await group.barrier.unheard(() => [], false);
  const expelled = (): readonly (readonly PeerId[])[] => {
    const { members, map, membership } = group.shell.core;
    const expulsions = members.expulsions.filter(
      ({ device, by }) => members.isIn(by) && !map.replica.writersOf(lostKey(device)).includes(by),
    );
    return Object.entries(successorsIn(group))
      .filter(isSuspect)
      .flatMap(([grant, siblings]) => {
        const device = members.grants.find((one) => one.id === grant && one.isOpen)?.device;
        if (device === undefined || !expulsions.some((one) => siblings.includes(one.grant))) return [];
        const devices = devicesWith([device], members.grants);
        return membership.refusalToRemove(devices) === undefined ? [devices] : [];
      });
  };
  await group.barrier.removeAutomatically(expelled().flat(), () =>
    group.command((core) => {
      const { members, membership } = core;
      // One removal can include the devices of the next.
      for (const devices of expelled())
        if (devices.some((one) => members.isIn(one)) && membership.refusalToRemove(devices) === undefined)
          membership.remove(devices);
      const all = Object.entries(successorsIn(group));
      const open = all.filter(([grant]) => isOpen(grant, members));
      if (open.length < all.length) core.save({ [SUCCESSORS]: open.length > 0 ? Object.fromEntries(open) : undefined });
    }),
  );
}

function successorsIn(group: DeviceGroup): Successors {
  return (group.shell.savedValue(SUCCESSORS) ?? {}) as Successors;
}

function openGrantsOf(devices: readonly PeerId[], { grants }: MembershipLog): readonly string[] {
  return grants.flatMap((grant) => (grant.isOpen && devices.includes(grant.device) ? grant.id : []));
}

function isOpen(id: string, { grants }: MembershipLog): boolean {
  return grants.some((grant) => grant.id === id && grant.isOpen);
}
