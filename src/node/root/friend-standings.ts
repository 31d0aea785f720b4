/** Answers the host's questions on the user's friends: whom a message is owed, and who may be reached. */
import type { Readership, Unreachable } from '../../base/address-book.ts';
import type { Trust } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import type { PalRecord } from '../../pals/core/types.ts';
import type { FriendsLookup, Standing } from '../../runtime/host/host-port.ts';
import type { GossipConfig } from '../../wrapper/config.ts';
import { HearTellPeerPolicy } from '../../wrapper/core/hear-tell-peer-policy.ts';

export interface FriendStandingsPort {
  readonly our: PeerId;
  readonly trust: Trust;
  network(): Pick<NetworkLayer, 'awaited' | 'hasBackedOff'>;
  /** The peers whose invites the user is redeeming. */
  inviters(): readonly PeerId[];
  recordOf(peer: PeerId): PalRecord;
  devicesOf(peer: PeerId): readonly PeerId[];
  /** Includes the heirs of a removed first device, whose id stays the person's. */
  furtherDevicesOf(person: PeerId): readonly PeerId[];
  labelled(label: string): readonly PeerId[];
}

export class FriendStandings implements FriendsLookup {
  readonly #port: FriendStandingsPort;

  constructor(port: FriendStandingsPort) {
    this.#port = port;
  }

  get inviters(): readonly PeerId[] {
    return this.#port.inviters();
  }

  /** A friend who has not answered yet is absent, and not excluded. Nothing is sent before `tell` admits it. */
  standingsUnder(
    config: unknown,
    field: 'hear' | 'tell' = 'tell',
    inviters: readonly PeerId[] = this.inviters,
  ): (peer: PeerId) => Standing {
    const policy = HearTellPeerPolicy.current(this.#port.our, this.#port.trust);
    for (const inviter of inviters) policy.apply('meet', inviter);
    return (peer) => {
      const refusal = policy.refusal((config as GossipConfig)[field], peer);
      if (refusal === 'not-mutual') return !inviters.includes(peer) && this.#hasLeft(peer) ? 'left' : 'owed';
      if (refusal === undefined) return 'owed';
      return refusal === 'not-a-pal' ? 'parted' : 'excluded';
    };
  }

  /** As {@link standingsUnder}, from this device's record alone. */
  refusalOf(device: PeerId, config: unknown): Unreachable | undefined {
    const { our, trust } = this.#port;
    if (device === our || this.isOwn(device)) return 'own-device';
    const { lists, theirs } = this.#port.recordOf(device);
    const isInviter = this.inviters.includes(device);
    if (lists === null && !isInviter) return this.isBlocked(device) ? 'blocked' : 'not-a-pal';
    const policy = new HearTellPeerPolicy(our, trust);
    policy.apply('meet', device);
    if (theirs?.kind === 'hey') policy.apply('near', device);
    const refusal = policy.refusal((config as GossipConfig).tell, device);
    return refusal === 'not-mutual' && (isInviter || !this.#hasLeft(device)) ? undefined : refusal;
  }

  readershipUnder(config: unknown, inviters: readonly PeerId[] = this.inviters): Readership {
    const { trust } = this.#port;
    const standingOf = this.standingsUnder(config, 'tell', inviters);
    const known = new Set([...(trust.listed?.('targets') ?? []), ...(trust.listed?.('leeches') ?? []), ...inviters]);
    const people = new Map<PeerId, PeerId>();
    const members = new Map<string, PeerId[]>();
    for (const device of known) {
      if (standingOf(device) !== 'owed' || this.isOwn(device)) continue;
      people.set(device, this.personOf(device) ?? device);
      for (const label of this.#port.recordOf(device).lists ?? [])
        if (members.get(label)?.push(device) === undefined) members.set(label, [device]);
    }
    return { config, people, members };
  }

  membersOf(label: string): readonly PeerId[] {
    return this.#port.labelled(label);
  }

  /** The second look-up searches all friends, and is rarely needed. */
  *devicesNamedBy(id: PeerId): Generator<PeerId> {
    yield* this.devicesOf(id);
    yield* this.#port.furtherDevicesOf(id);
  }

  personOf(peer: PeerId): PeerId | undefined {
    return this.#port.trust.personOf?.(peer);
  }

  isAlone(): boolean {
    const friends = [...(this.#port.trust.listed?.('targets') ?? []), ...this.inviters];
    return friends.every((peer) => this.isBlocked(peer) || this.isOwn(peer));
  }

  isBlocked(peer: PeerId): boolean {
    return this.#port.trust.isBlocked(peer);
  }

  isOwn(peer: PeerId): boolean {
    const { our, trust } = this.#port;
    if (trust.isRemoved?.(peer) === true) return trust.successorsOf?.(peer) === undefined;
    const person = trust.personOf?.(peer);
    return person !== undefined && person === trust.personOf?.(our);
  }

  devicesOf(peer: PeerId): readonly PeerId[] {
    return this.#port.trust.successorsOf?.(peer) ?? this.#port.devicesOf(peer);
  }

  hasOtherDevices(peer: PeerId): boolean {
    return this.#port.devicesOf(peer).length > 1 || (this.#port.trust.personOf?.(peer) ?? peer) !== peer;
  }

  awaited(peers: readonly PeerId[]): void {
    this.#port.network().awaited(peers);
  }

  hasBackedOff(): boolean {
    return this.#port.network().hasBackedOff;
  }

  /** A `bye` from before the user's `meet` has ended an earlier friendship, and is no answer. */
  #hasLeft(peer: PeerId): boolean {
    const { mine, theirs } = this.#port.recordOf(peer);
    return theirs?.kind === 'bye' && theirs.seq >= (mine?.seq ?? 0);
  }
}
