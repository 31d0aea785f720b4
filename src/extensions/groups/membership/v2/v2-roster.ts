/** The members of a group under protocol v2, and the statements that a member can sign about them. Sans-I/O. */
import type { PeerId } from '../../../../base/ids.ts';
import type { TranslatedV1 } from '../v1/translation-to-v2.ts';
import { isLinkKey, lineOf, type KeyRules } from '../../keys/key-access.ts';
import { BaseRoster } from '../base-roster.ts';
import { personAt, type EvaluatedGrant } from '../log-evaluation-result.ts';
import { hasRoom, evaluateV2, MAX_GRANTS } from './evaluate-v2.ts';
import { StatementIndex } from './statement-index.ts';
import {
  MAX_REPLACED,
  MAX_PER_GRANT,
  QUOTAS,
  type Add,
  type NewSecret,
  type ProfileStatement,
  type Removal,
  type SignedStatement,
  type Statement,
} from '../statement-types.ts';

/** A device confirms goodbyes only while it has more removals left than this: its user needs the rest (our choice). */
const RESERVED_REMOVALS: number = MAX_PER_GRANT / 2;

export class V2Roster extends BaseRoster {
  #v1: TranslatedV1 = { statements: [], secrets: [] };

  constructor(creator: PeerId) {
    super(creator, evaluateV2(creator, []));
  }

  /**
   * Adds statements.
   * @param earlier the translated v1 statements of an upgraded group
   * @returns whether anything changed
   */
  merge(statements: readonly SignedStatement[], earlier: TranslatedV1 = this.#v1): boolean {
    const lasting = this.own;
    this.#v1 = earlier;
    return this.adopt(evaluateV2(this.creator, [...earlier.statements, ...lasting, ...statements]));
  }

  protected signingGrantOf(device: PeerId): EvaluatedGrant | undefined {
    const open = this.state.grants.filter((grant) => grant.device === device && grant.ends.length === 0);
    // Anybody can claim a device, so it signs under an unanswered claim only if it has no other grant.
    return open.find((grant) => grant.home !== undefined || !this.isClaimed(grant)) ?? open[0];
  }

  protected origin(
    by: PeerId,
    grantId: string = this.signingGrantOf(by)?.add ?? '',
  ): { readonly place: string; readonly count: number } {
    const person = this.members.get(by)?.person;
    const counts = this.statements
      .filter((one) => this.members.get(one.by)?.person === person || one.id === grantId)
      .map(({ statement }) => statement.count);
    return { place: grantId, count: Math.max(0, ...counts) + 1 };
  }

  protected keyRules(): KeyRules {
    let index: StatementIndex | undefined;
    return { removalsOf: (grant) => (index ??= new StatementIndex(this.creator, this.statements)).removalsOf(grant) };
  }

  /** The stored statements that were signed under v2, without the translations from v1. */
  get own(): readonly SignedStatement[] {
    const earlier = new Set(this.#v1.statements);
    return this.statements.filter((one) => !earlier.has(one));
  }

  /** The hashes of the current epoch secrets, sorted. They include those of v1 until a `secret` replaces them. */
  override get secrets(): readonly string[] {
    const replaced = new Set(this.counted<NewSecret>('secret').flatMap(({ statement }) => statement.replaces));
    const earlier = this.#v1.secrets.filter((hash) => !replaced.has(hash));
    return [...new Set([...earlier, ...super.secrets])].sort();
  }

  /** Whether a v2 removal of its author cuts this v1 statement. */
  isTooLate({ by, id }: Pick<SignedStatement, 'by' | 'id'>): boolean {
    const earlier = new Set(this.#v1.statements);
    const ends = this.state.grants.flatMap((grant) => (grant.device === by ? grant.ends : []));
    return ends.some((end) => !earlier.has(end) && !end.statement.keeps.includes(id));
  }

  /** Whether an `upgrade` statement counts. A link key cannot sign one: its holder may be no member. */
  get isUpgraded(): boolean {
    return this.counted('unknown').some(
      ({ statement }) =>
        'isUpgrade' in statement &&
        statement.isUpgrade &&
        this.state.grants.some(({ add, isKey }) => add === statement.place && !isKey),
    );
  }

  upgrade(by: PeerId): object {
    return { type: 'upgrade', ...this.origin(by) };
  }

  /** Whether the quota of `by` and the group's size limits allow `by` to admit one more device. */
  mayAdd(by: PeerId): boolean {
    const grant = this.signingGrantOf(by);
    const { grants } = this.state;
    return grant !== undefined && this.#left(grant, 'add') > 0 && grants.length < MAX_GRANTS && hasRoom(grants, grant);
  }

  /** How many more removals that device can sign. */
  removalsLeft(by: PeerId): number {
    const grant = this.signingGrantOf(by);
    return grant === undefined ? 0 : this.#left(grant, 'remove');
  }

  /** Whether a removal of `device` by `by` would take effect, found by a trial evaluation. */
  mayRemove(by: PeerId, device: PeerId): boolean {
    if (this.removalsLeft(by) === 0) return false;
    return !this.#after(by, this.removal(by, device, 0)).isIn(device);
  }

  /** A trial roster with one more statement, whose id is `trial`. */
  #after(by: PeerId, statement: Statement): V2Roster {
    const trial = new V2Roster(this.creator);
    trial.merge([...this.statements, { id: 'trial', by, statement, signed: new Uint8Array(0) }]);
    return trial;
  }

  /** Drafts an `add`. `by` is its signer: a member's device, or a link key. */
  add(by: PeerId, device: PeerId, isOwn: boolean, name: string, isKey?: boolean): Add {
    return { type: 'add', ...this.origin(by), device, isOwn, name, isKey };
  }

  /**
   * Drafts a removal.
   * @param upTo the number of the device's last message that still counts
   * @param unseen ids of statements by the device that nobody has seen yet, and that count all the same
   */
  removal(by: PeerId, device: PeerId, upTo: number, unseen: readonly string[] = []): Removal {
    const ends = this.state.grants.filter((grant) => grant.device === device).map(({ add }) => add);
    // The device's unused link keys end with it. Its removal of `by` is not kept either, since it may be stolen.
    const unused = new Set(
      this.state.grants.flatMap(({ add, isKey, ends: by }) => (isKey && by.length === 0 ? [add] : [])),
    );
    // A goodbye may arrive without the newest removal of a device, so it keeps those that this one replaced, too.
    const replaced = this.statements.filter(({ statement }) => by === device && statement.type === 'remove');
    const keeps = [...this.state.counted.values(), ...replaced]
      .filter((one) => one.by === device && !unused.has(one.id))
      .filter(({ statement }) => statement.type !== 'remove' || statement.device !== by)
      .map(({ id }) => id);
    // An earlier removal of the device may keep statements that have not arrived here.
    const known = this.endsOf(device).flatMap(({ statement }) => (statement.type === 'remove' ? statement.keeps : []));
    const more = [...unseen, ...known].filter((id) => !this.has(id));
    return { type: 'remove', ...this.origin(by), device, ends, keeps: [...new Set([...keeps, ...more])], upTo };
  }

  /** Drafts the removal of a grant that nobody has seen. Its device is unknown, so the grant's id stands in. */
  revocation(by: PeerId, grant: string): Removal {
    return {
      type: 'remove',
      ...this.origin(by),
      device: grant.repeat(2) as PeerId,
      ends: [grant],
      keeps: [],
      upTo: 0,
    };
  }

  /** Drafts again the removals that were undone, where `by` has the authority. */
  repeated(by: PeerId): readonly Removal[] {
    const our = this.signingGrantOf(by);
    if (our === undefined) return [];
    return [...this.access.undone].flatMap(([grant, { statement }]) => {
      const isAbove = grant.device !== by && lineOf(grant).some((one) => personAt(one) === personAt(our));
      const { device, keeps, upTo } = statement;
      const ended = this.state.grants.filter((one) => one.device === device && one.ends.length > 0);
      const ends = [grant, ...ended].map(({ add }) => add);
      const removal = { type: 'remove' as const, ...this.origin(by), device, ends, keeps, upTo };
      // A removal that would not count would be signed again at every tick, until the quota is used up.
      return isAbove && this.#after(by, removal).state.counted.has('trial') ? [removal] : [];
    });
  }

  profile(by: PeerId, name: string, key: Uint8Array): ProfileStatement {
    return { type: 'profile', ...this.origin(by), name, key };
  }

  /**
   * Drafts a `secret` that replaces all others, also those that this device lacks. So withholding one stalls nobody.
   */
  newSecret(by: PeerId, hash: string): NewSecret {
    const ids = [...this.current, ...this.counted<NewSecret>('secret')].map(({ id }) => id);
    // The current secrets come first, since the list may be cut at its limit.
    const replaces = [...new Set([...this.#v1.secrets, ...ids])].slice(0, MAX_REPLACED);
    const grant = this.#grantForSecrets(by) ?? this.signingGrantOf(by);
    const out = this.access.outFor(grant);
    return { type: 'secret', ...this.origin(by, grant?.add), hash, replaces, ...(out !== undefined && { out }) };
  }

  /** Whether the device has quota left for a `secret` statement, so that a key rotation by it would count. */
  mayRotate(by: PeerId): boolean {
    return this.#grantForSecrets(by) !== undefined;
  }

  /** A grant of the device with quota for a secret. Secrets that a removal keeps use it up, even if overruled. */
  #grantForSecrets(device: PeerId): EvaluatedGrant | undefined {
    const hasRoomAt = ({ add }: EvaluatedGrant): boolean => {
      const kept = this.statements.flatMap(({ by, statement }) =>
        statement.type === 'remove' && by !== device && statement.ends.includes(add) ? statement.keeps : [],
      );
      const secrets = this.counted('secret').filter(
        ({ id, statement }) => statement.place === add && kept.includes(id),
      );
      return secrets.length < QUOTAS.secret;
    };
    const own = this.state.grants.filter((one) => one.device === device && one.ends.length === 0 && one.home);
    return [this.signingGrantOf(device), ...own].find((grant) => grant !== undefined && hasRoomAt(grant));
  }

  /**
   * The devices whose removal `by` should confirm with one of its own. They are out only by their own goodbye, or by a
   * removal from a junior device of their person, so they could undo it.
   */
  toConfirm(by: PeerId): readonly PeerId[] {
    const our = this.signingGrantOf(by);
    if (our === undefined) return [];
    const room = Math.max(0, this.#left(our, 'remove') - RESERVED_REMOVALS);
    const ours = personAt(our);
    const isBefore = ({ statement }: SignedStatement, grant: EvaluatedGrant): boolean => {
      const author = this.state.grants.find(({ add }) => add === statement.place);
      return author !== undefined && (personAt(author) !== personAt(grant) || author.since < grant.since);
    };
    const devices = this.state.grants
      .filter(({ ends }) => ends.length > 0)
      .filter((grant) => {
        const inviter = lineOf(personAt(grant).under).find((one) => !isLinkKey(one));
        return personAt(grant) === ours ? our.since < grant.since : inviter !== undefined && personAt(inviter) === ours;
      })
      .filter((grant) => !grant.ends.some((end) => isBefore(end, grant)))
      .map(({ device }) => device);
    return [...new Set(devices)].filter((device) => !this.isIn(device)).slice(0, room);
  }

  #left({ add }: EvaluatedGrant, type: 'add' | 'remove'): number {
    const statements = this.statements.filter(({ statement }) => statement.place === add && statement.type === type);
    return Math.max(0, MAX_PER_GRANT - statements.length);
  }
}
