/** Reconciles the user's friends and their labels with the device map, and sends friends the signed device list. */
import type { Subscription } from 'rxjs';
import { shortHash } from '../keys/group-crypto.ts';
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { PalsHandle } from '../../pals/pals-handle.ts';
import type { RemoteAgents } from '../../runtime/broadcast/remote-agent-interfaces.ts';
import { takeCause } from './manual-or-automatic-pal-changes.ts';
import type { FriendChangeCause } from './manual-or-automatic-pal-changes.ts';
import { groupTag } from './friend-device-revocation.ts';
import { DEVICES } from './device-linking-agent.ts';
import { endedKey, PAL, VIA } from './device-map.ts';
import type { DeviceMap } from './device-map.ts';
import { isRemoval, MAX_COVERED } from './signed-device-lists.ts';
import type { SignedDeviceList } from './signed-device-lists.ts';

export interface FriendListSyncPort {
  readonly our: PeerId;
  readonly pals: PalsHandle;
  readonly peers: RemoteAgents;
  /**
   * The name by which peers address `hearsay/me` on the network. Every node runs that built-in agent, which receives
   * each friend's list of their devices.
   */
  readonly topic: string;
}

/**
 * A snapshot of the device group, the hidden group of the user's own devices. The field `inside` lists the devices that
 * are members of it now.
 */
export interface OwnDeviceState {
  readonly inside: readonly PeerId[];
  /** The user's devices, including those that were removed. */
  readonly all: readonly PeerId[];
  /** The ids of the groups that any of the user's devices is in. */
  groups(): readonly string[];
  /** The signed list of the user's own devices, which is sent to friends. */
  deviceList(): SignedDeviceList;
  /**
   * `false` while the removal of one of the user's devices is still being written to disk. During that time two fields
   * of this object disagree: `deviceList`, the signed list of devices that is sent to friends, already includes the
   * removal, while `inside`, the user's current devices, still has the removed device.
   */
  readonly isCurrent: boolean;
}

/** The user's labels for a friend. */
type Labels = readonly string[];

/**
 * The writes that result from reconciling friends. `entries` go to the replicated device map. `agreed` has the labels
 * as now reconciled, and is saved only on this device, as the base of the next three-way merge.
 */
interface Writes {
  readonly entries: Record<string, unknown>;
  readonly agreed: Record<string, Labels | undefined>;
}

/**
 * The key prefix under which this device records locally that a friend was dropped, while the device map is too full to
 * record it.
 */
const DROPPED = 'dropped/';
/**
 * Connected peers are remembered so that friends among them can be sent the user's device list when it changes. This is
 * the limit on their number (our choice). It equals the default limit on a node's links.
 */
const MAX_LINKS = 256;

export class FriendListSync {
  readonly #port: FriendListSyncPort;
  readonly #map: DeviceMap;
  readonly #ours: () => OwnDeviceState;
  /** Peers that have connected, and may still be connected. */
  readonly #links = new Set<PeerId>();
  /**
   * Friends are sent a signed list of the user's own devices. For each friend, this has the hash of the list that was
   * last sent, and whether the friend accepted it.
   */
  readonly #sentLists = new Map<PeerId, { readonly hash: string; isTaken: boolean }>();
  #changes: Subscription | undefined;
  /** The user's devices, as of the last time that the friends were reconciled with the device map. */
  #inside: readonly PeerId[] = [];

  constructor(port: FriendListSyncPort, map: DeviceMap, ours: () => OwnDeviceState) {
    this.#port = port;
    this.#map = map;
    this.#ours = ours;
  }

  linked(peer: PeerId): void {
    // This node sends each friend the list of the user's devices. If this peer refused the last list or never
    // acknowledged it, send the list again on this new link. In the meantime the peer may have updated to a release
    // that understands such lists, or added this node as a pal.
    if (this.#sentLists.get(peer)?.isTaken !== true) this.#sentLists.delete(peer);
    this.#links.delete(peer);
    this.#links.add(peer);
    keepNewest(this.#links, MAX_LINKS);
    if (this.#changes !== undefined) this.#sendDeviceList(peer);
  }

  /** Adds, drops and labels friends as the device map says, and writes the user's local changes there. */
  async reconcile(): Promise<void> {
    const { our, pals } = this.#port;
    const { inside, all } = this.#ours();
    this.#inside = inside;
    const targets = new Set<string>(pals.targets());
    const devices = all.filter((device) => device !== our && inside.includes(device) !== targets.has(device));
    const entries = this.#map.all<Labels | false>(PAL);
    const friends = new Set([...entries.keys(), ...targets]);
    for (const device of all) friends.delete(device);
    const [lists, agreed] = [this.#lists, this.#map.agreed<Labels>(PAL)];
    const writes: Writes = { entries: {}, agreed: {} };
    for (const [pal, [cause]] of this.#map.agreed<readonly FriendChangeCause[]>(DROPPED)) {
      writes.agreed[DROPPED + pal] = undefined;
      if (targets.has(pal)) continue;
      friends.delete(pal);
      Object.assign(writes.entries, parted(pal as PeerId, cause).entries);
    }
    // A friend who cannot be added, because the list of pals is full, must not hold up the others.
    await Promise.allSettled([
      ...devices.map((device) => (inside.includes(device) ? pals.meet(device) : PalsHandle.drop(pals, device))),
      ...Array.from(friends, (pal) => {
        const ours = targets.has(pal) ? (lists.get(pal) ?? []) : undefined;
        return this.#reconcileFriend(pal as PeerId, ours, agreed.get(pal) ?? [], writes);
      }),
    ]);
    await this.#map.write(writes.entries, writes.agreed);
    // Publish local changes of pals only after the first reconciliation. Before that, this device may still have a
    // friend whom the user has dropped elsewhere, and would tell the other devices to add that friend again.
    this.#changes ??= this.#follow();
    for (const peer of this.#links) this.#sendDeviceList(peer);
  }

  /**
   * Merges one friend's local labels with those in the device map, by a three-way merge.
   * @param ours the local labels. `undefined` for a peer who is no friend here
   * @param agreed the labels at the last reconciliation
   */
  async #reconcileFriend(pal: PeerId, ours: Labels | undefined, agreed: Labels, writes: Writes): Promise<void> {
    const noted = this.#map.get(PAL + pal) as Labels | false | undefined;
    const cause = noted === undefined ? takeCause(this.#port.pals, pal) : undefined;
    if (cause !== undefined && cause !== 'lost') writes.entries[VIA + pal] = cause;
    const before = cause === undefined ? agreed : ours!;
    const scope = this.#scopeOf(pal, cause);
    const isEnded = (label: string): boolean => scope.some((one) => this.#map.get(endedKey(one, label)) === true);
    if (noted === false || isEnded('')) {
      if (agreed.length > 0) writes.agreed[PAL + pal] = undefined;
      if (noted !== false) Object.assign(writes.entries, parted(pal).entries);
      return ours && PalsHandle.drop(this.#port.pals, pal);
    }
    const [added, all] = [without(ours ?? [], before), merged(noted ?? ours!, before, ours ?? before)];
    const next = all.filter((label) => added.includes(label) || !isEnded(label));
    // When the user drops a friend or one of a friend's labels, a tombstone in the device map records that. This friend
    // remains a friend after merging this device's list of friends with the device map's, so any tombstones for the
    // friend, or for the labels that the friend still has, must be cleared. Collect them before awaiting the update of
    // the friend's labels on this device, so that a tombstone that arrives from another device during that wait is not
    // cleared with them.
    const overruled = ['', ...next]
      .flatMap((label) => [pal, ...scope].map((one) => endedKey(one, label)))
      .filter((key) => this.#map.get(key) === true);
    await this.#label(pal, ours, next);
    for (const key of overruled) writes.entries[key] = null;
    for (const label of [...without(before, ours ?? before), ...without(all, next)])
      writes.entries[endedKey(pal, label)] = true;
    if (noted === undefined || !isSame(next, noted)) writes.entries[PAL + pal] = next;
    if (!isSame(next, agreed)) writes.agreed[PAL + pal] = next;
  }

  /**
   * When the user drops a friend or one of a friend's labels, the device map records a tombstone under the id of one of
   * that friend's devices. This returns the ids under which to look for tombstones that apply to the friend's device
   * `pal`:
   * - `pal` itself. It is left out while any device of the user runs release 9ff840f. That release cannot delete a
   *   tombstone, so the user could never add the friend or the label again on such a device.
   * - If `pal` was added automatically, as a further device of an existing friend, the id of that friend's device from
   *   which `pal` inherited its labels.
   */
  #scopeOf(pal: PeerId, cause: FriendChangeCause | undefined): readonly string[] {
    const isOutdated = (id: PeerId): boolean => this.#map.isOutdated(id);
    const via = cause ?? (this.#map.get(VIA + pal) as PeerId | undefined);
    return [...(this.#inside.some(isOutdated) ? [] : [pal]), ...(via === undefined ? [] : [via])];
  }

  /**
   * Sets a friend's labels in this device's friend graph, and adds the friend if necessary.
   * @param before the current labels, or `undefined` for a peer who is no friend yet
   */
  async #label(pal: PeerId, before: Labels | undefined, next: Labels): Promise<void> {
    const { pals } = this.#port;
    const [added, gone] = [without(next, before ?? []), without(before ?? [], next)];
    if (before === undefined || added.length > 0) await pals.meet(pal, added);
    if (gone.length > 0) await PalsHandle.drop(pals, pal, gone);
  }

  /** The labels of each friend who has some. */
  get #lists(): ReadonlyMap<string, Labels> {
    const { pals } = this.#port;
    const found = new Map<string, string[]>();
    for (const list of pals.lists())
      for (const pal of pals.targets(list)) found.set(pal, [...(found.get(pal) ?? []), list]);
    return found;
  }

  close(): void {
    this.#changes?.unsubscribe();
  }

  #follow(): Subscription {
    const { pals } = this.#port;
    return pals.changes$.subscribe({
      next: ({ type, peer }) => {
        if ((type !== 'meet' && type !== 'part') || this.#ours().all.includes(peer)) return;
        const isFriend = (this.#map.get(PAL + peer) ?? false) !== false;
        const cause = takeCause(pals, peer);
        if (isFriend === (type === 'meet')) return;
        const { entries, agreed } =
          type === 'meet' ? met(peer, this.#lists.get(peer) ?? [], cause) : parted(peer, cause);
        // If the write to the device map fails, record locally that the friend was dropped. Otherwise the next
        // reconciliation would find the friend in the map, and add them again. An added friend needs no such record:
        // the reconciliation writes it to the map anyway.
        const forLater = type === 'part' ? { [DROPPED + peer]: cause === undefined ? [] : [cause] } : {};
        this.#map
          .write(entries, agreed)
          .catch(() => this.#map.write({}, forLater))
          // If this second write fails too, the disk has failed. The node reports disk failures itself, so ignore the
          // error here.
          .catch(() => undefined);
      },
      error: () => undefined,
    });
  }

  /**
   * Sends a friend the signed list of the user's devices, unless the friend was sent the same list before. A friend
   * whose release is too old to support several devices refuses the list.
   */
  #sendDeviceList(peer: PeerId): void {
    const { pals, peers, topic } = this.#port;
    const { all, inside, deviceList, groups, isCurrent } = this.#ours();
    // Do not send the friend the list of the user's devices while the removal of a lost device is still being written
    // to disk. Along with that list go the groups from which the user's remaining devices will remove the lost one
    // themselves, and until the write ends, this node may get those groups wrong. A later correction would be ignored,
    // since a friend acts on a lost device only when first told of it.
    if (!isCurrent || all.includes(peer) || !pals.targets().includes(peer)) return;
    const devices = deviceList();
    // A user with only one device has no need to send friends a device list, unless the user has revoked a backup.
    // Friends must learn of that, so that they do not accept a device that is restored from it.
    if (all.length < 2 && !devices.statements.some(isRemoval)) return;
    // If one of the user's devices was removed, as after its loss, also tell the friend which groups the user's
    // remaining devices are in. They remove the lost device from those groups themselves, and the friend's node removes
    // it from any other group that it shares with the lost device.
    const ids = all.length > inside.length ? groups() : undefined;
    const isListed = ids !== undefined && ids.length <= MAX_COVERED;
    const payload = encodePayload({ ...devices, ...(isListed && { covered: ids.map((id) => groupTag(peer, id)) }) });
    const hash = shortHash(payload);
    if (this.#sentLists.get(peer)?.hash === hash) return;
    const showing = { hash, isTaken: false };
    this.#sentLists.set(peer, showing);
    peers.poke(peer, topic, DEVICES, payload, (refused) => (showing.isTaken = refused === undefined));
  }
}

/**
 * Returns the entries to write to the device map when a peer has become a friend on this device. The map may have
 * tombstones that record that the user once took a label off this friend. If the user added the friend by hand, the
 * entries clear the tombstones of the labels that the friend has now. If the node added the friend automatically, those
 * tombstones stay.
 */
function met(pal: PeerId, lists: Labels, cause: FriendChangeCause | undefined): Writes {
  const cleared = ['', ...(cause === undefined ? lists : [])].map((label) => [endedKey(pal, label), null] as const);
  return {
    entries: { [PAL + pal]: lists, [VIA + pal]: cause ?? null, ...Object.fromEntries(cleared) },
    agreed: cause === undefined || lists.length === 0 ? {} : { [PAL + pal]: lists },
  };
}

/**
 * The writes to the device map for a peer that is no longer a pal. If the user dropped the peer (`cause` is undefined),
 * they include a tombstone, a record of that decision. The tombstone also drops the same friend's other devices, if
 * they became pals automatically because this peer listed them. If the peer was dropped only because the friend
 * reported that device as lost, no tombstone is written, and the friend's other devices stay pals.
 */
function parted(pal: PeerId, cause?: FriendChangeCause): Writes {
  return { entries: { [PAL + pal]: false, ...(cause === undefined && { [endedKey(pal, '')]: true }) }, agreed: {} };
}

/**
 * A three-way merge of a friend's labels. It starts from those in the device map (`noted`), and applies the user's
 * changes on this device: the difference between the labels at the last reconciliation (`before`) and now (`ours`).
 */
function merged(noted: Labels, before: Labels, ours: Labels): Labels {
  const added = without(ours, before);
  return [...without(without(noted, without(before, ours)), added), ...added].sort();
}

function without(lists: Labels, others: Labels): Labels {
  return lists.filter((list) => !others.includes(list));
}

function isSame(one: Labels, other: Labels): boolean {
  return without(one, other).length + without(other, one).length === 0;
}
