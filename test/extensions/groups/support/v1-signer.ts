/** Drafts the membership statements of group protocol v1, as its nodes did, for the tests of their reader. */
import type { PeerId } from '../../../../src/base/ids.ts';
import type { MembershipLog, OwnProfile } from '../../../../src/extensions/groups/membership/membership-log.ts';
import { decodeV1Statement } from '../../../../src/extensions/groups/membership/v1/statement-decoder.ts';
import {
  V1Roster,
  type V1Removal,
  type V1Statement,
} from '../../../../src/extensions/groups/membership/v1/v1-roster.ts';
import { v1NameOf } from '../../../../src/extensions/groups/membership/v1/v1-name.ts';

/** What the logs of all versions can do. */
export type SigningLog = Pick<
  MembershipLog,
  'members' | 'isIn' | 'mayAdd' | 'mayRemove' | 'signed' | 'merge' | 'admit' | 'remove' | 'introduce'
>;

const LATEST = Number.MAX_SAFE_INTEGER;
const NOBODY = '9'.repeat(63).concat('0') as PeerId;

export class DraftingRoster extends V1Roster {
  isIn(device: PeerId): boolean {
    return this.members.get(device)?.isIn === true;
  }

  canAdd(by: PeerId): boolean {
    const trial = this.#after(by, { type: 'add', device: NOBODY, isOwn: false, name: 'x', at: LATEST });
    // In a full group, a new grant can displace another.
    return trial.isIn(NOBODY) && trial.evaluatedGrants.length > this.evaluatedGrants.length;
  }

  canRemove(by: PeerId, device: PeerId): boolean {
    return !this.#after(by, this.removal(device, 0, '')).isIn(device);
  }

  /** @param secret the hash of a new epoch secret, or "" */
  removal(device: PeerId, upTo: number, secret: string): V1Removal {
    const keeps = this.statements.filter(({ by }) => by === device).map(({ id }) => id);
    const open = this.evaluatedGrants.filter((grant) => grant.device === device && grant.keeps === undefined);
    return { type: 'remove', device, adds: open.map(({ add }) => add), keeps, upTo, secret };
  }

  #after(by: PeerId, statement: V1Statement): DraftingRoster {
    const trial = new DraftingRoster(this.creator);
    trial.learn([...this.statements, { id: 'trial', by, statement, signed: new Uint8Array(0) }]);
    return trial;
  }
}

export class V1Signer extends DraftingRoster implements SigningLog {
  readonly #our: PeerId;

  constructor(our: PeerId, creator: PeerId) {
    super(creator);
    this.#our = our;
  }

  mayAdd(): boolean {
    return this.canAdd(this.#our);
  }

  mayRemove(device: PeerId): boolean {
    return this.canRemove(this.#our, device);
  }

  signed(isOfV1: boolean): ReadonlyMap<string, Uint8Array> {
    return new Map(isOfV1 ? this.statements.map(({ id, signed }) => [id, signed]) : []);
  }

  merge(signed: readonly Uint8Array[]): boolean {
    return this.learn(signed.flatMap((one) => decodeV1Statement(one) ?? []));
  }

  *admit(device: PeerId, isOwn: boolean, name: string): Iterable<V1Statement> {
    yield { type: 'add', device, isOwn, name: v1NameOf(name, device.slice(0, 8)), at: this.#now };
  }

  *remove(devices: ReadonlyMap<PeerId, number>, newSecret: () => string): Iterable<V1Statement> {
    for (const [device, upTo] of devices) yield this.removal(device, upTo, device === this.#our ? '' : newSecret());
  }

  /** A `profile` with the name in plain characters, and then a `name` if the full one differs. */
  *introduce({ person, name }: OwnProfile): Iterable<V1Statement> {
    const [our, plain] = [this.#our, v1NameOf(name, person.slice(0, 8))];
    if (!this.isIn(our)) return;
    const last = this.lastOf(our, 'profile')?.statement;
    const isKnown = this.members.get(our)!.person === person && this.plainNameOf(person) === plain;
    const isSigned = last?.type === 'profile' && last.person === person && last.name === plain;
    if (!isKnown && !isSigned) yield { type: 'profile', person, name: plain, at: this.#now };
    if (this.nameOf(person) !== name && this.lastOf(our, 'name')?.statement.name !== name)
      yield { type: 'name', name, at: this.#now };
  }

  /** A time after that of every known statement. */
  get #now(): number {
    return 1 + Math.max(0, ...this.statements.map(({ statement }) => ('at' in statement ? statement.at : 0)));
  }
}
