/** The membership log of group protocol v1, as this device sees it and adds to it (docs/protocol/appendix-v1.md). */
import type { PeerId } from '../../../../base/ids.ts';
import { v1NameOf } from '../../../../marks/v1-name.ts';
import type { Grant } from '../grants.ts';
import type { MembershipLog, OwnProfile } from '../membership-log.ts';
import { V1Roster, type V1Grant, type V1Statement } from './v1-roster.ts';
import { decodeV1Statement } from './statement-decoder.ts';
import { shortHash } from '../../keys/keyring.ts';

export class V1MembershipLog extends V1Roster implements MembershipLog {
  readonly #our: PeerId;
  /** In group protocol v1 only a removal rotates the key, and it carries its own secret. */
  readonly isKeyStale = false;
  readonly suspended: readonly PeerId[] = [];
  readonly uncounted: readonly PeerId[] = [];
  readonly removalProofs: readonly (readonly Uint8Array[])[] = [];
  readonly removalsLeft: number = Infinity;

  constructor(our: PeerId, creator: PeerId) {
    super(creator);
    this.#our = our;
  }

  get grants(): readonly Grant[] {
    const own = new Set(this.statements.filter(({ statement: s }) => s.type === 'add' && s.isOwn).map(({ id }) => id));
    const grants = new Map<V1Grant | undefined, Grant>();
    for (const grant of this.evaluatedGrants) {
      const { add: id, device, above, keeps } = grant;
      const under = grants.get(above[0]);
      const person = under !== undefined && own.has(id) && grant.person === above[0]!.person ? under.person : id;
      grants.set(grant, { id, device, person, under, isOwn: own.has(id), isOpen: keeps === undefined });
    }
    return [...grants.values()];
  }

  get hasLeft(): boolean {
    return !this.isIn(this.#our) && this.goodbyes.length > 0;
  }

  get goodbyes(): readonly Uint8Array[] {
    const ours = this.statements.filter(({ by }) => by === this.#our);
    return ours.flatMap(({ statement: s, signed }) => (s.type === 'remove' && s.device === this.#our ? [signed] : []));
  }

  idOf(signed: Uint8Array): string {
    return shortHash(signed);
  }

  mayRead(device: PeerId): boolean {
    return this.isIn(device);
  }

  isRevoked(): boolean {
    return false;
  }

  hasProfile(device: PeerId): boolean {
    return this.lastOf(device, 'profile') !== undefined;
  }

  /** Always false: in v1 a device joins a person only by signing a profile, so a spare key cannot be recognised. */
  isSpare(): boolean {
    return false;
  }

  sealedBoxKey(): undefined {
    return undefined;
  }

  mayAdd(): boolean {
    return this.canAdd(this.#our);
  }

  mayRemove(device: PeerId): boolean {
    return this.canRemove(this.#our, device);
  }

  /** Only removed devices are outside: v1 gives the whole membership log to any other neighbour. */
  isOutside(peer: PeerId): boolean {
    return this.isRemoved(peer);
  }

  proofFor(): ReadonlyMap<string, Uint8Array> {
    return this.signed(false);
  }

  get keyProof(): readonly Uint8Array[] {
    return [];
  }

  get profileProof(): readonly Uint8Array[] {
    return [];
  }

  signed(wantsExtended: boolean): ReadonlyMap<string, Uint8Array> {
    const some = this.statements.filter(({ isExtended = false }) => isExtended === wantsExtended);
    return new Map(some.map(({ id, signed }) => [id, signed]));
  }

  merge(signed: readonly Uint8Array[]): boolean {
    return this.learn(signed.flatMap((one) => decodeV1Statement(one) ?? []));
  }

  *admit(device: PeerId, isOwn: boolean, name: string, nowMs: number): Iterable<V1Statement> {
    yield { type: 'add', device, isOwn, name: v1NameOf(name, device.slice(0, 8)), at: nowMs };
  }

  *remove(devices: ReadonlyMap<PeerId, number>, newSecret: () => string): Iterable<V1Statement> {
    for (const [device, upTo] of devices) yield this.removal(device, upTo, device === this.#our ? '' : newSecret());
  }

  *revoke(): Iterable<V1Statement> {
    // Group protocol v1 drops a removal whose grant is unknown.
  }

  *rotateKey(): Iterable<V1Statement> {
    // Yields nothing: in group protocol v1 only a removal rotates the group key.
  }

  *introduce(profile: OwnProfile, nowMs: number): Iterable<V1Statement> {
    for (const type of ['profile', 'name'] as const) {
      const statement = introduction(type, this.#our, profile, this, nowMs);
      if (statement !== undefined) yield statement;
    }
  }
}

/**
 * The statement that publishes this device's person and name. `undefined` for a non-member, if the log agrees already,
 * or if this device has signed it before, whatever another device has signed since.
 * @param type `profile` comes first, with the name in plain characters. `name` follows if the full name differs
 */
function introduction(
  type: 'profile' | 'name',
  our: PeerId,
  { person, name }: OwnProfile,
  roster: V1Roster,
  nowMs: number,
): V1Statement | undefined {
  const before = roster.members.get(our);
  if (before?.isIn !== true) return undefined;
  const plain = v1NameOf(name, person.slice(0, 8));
  const last = roster.lastOf(our, type)?.statement;
  // The time must follow that of all statements by the person's devices, even if a clock was ahead then.
  const at = Math.max(nowMs, roster.newestAt(before.person, type) + 1);
  if (type === 'name') return roster.nameOf(person) === name || last?.name === name ? undefined : { type, name, at };
  const isKnown = before.person === person && roster.plainNameOf(person) === plain;
  const isSigned = last?.type === 'profile' && last.person === person && last.name === plain;
  return isKnown || isSigned ? undefined : { type, person, name: plain, at };
}
