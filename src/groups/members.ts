/** The members of a group, as one of them knows them, and what a member can say about others. Pure. */
import type { PeerId } from '../ids.ts';
import type { Earlier } from './earlier-members.ts';
import type { Grant } from './grants.ts';
import { isLinkKey, KeyAccess, lineOf } from './key-access.ts';
import type { Member } from './membership.ts';
import { hasRoom, personAt, takeCensus } from './rules.ts';
import type { Census, Place } from './rules.ts';
import { byAge, MAX_REPLACED, MAX_SAID, QUOTAS } from './statements.ts';
import type { Add, Agreement, NewSecret, Profile, Removal, Said, Statement } from './statements.ts';

/** A device confirms goodbyes only while it has more removals left than this: its user needs the rest (our choice). */
const RESERVED_REMOVALS: number = MAX_SAID / 2;

export class Members {
  readonly creator: PeerId;
  #census: Census;
  /** Everybody who is, or was, in. */
  all: ReadonlyMap<PeerId, Member>;
  #earlier: Earlier = { said: [], secrets: [] };
  /** Ids of grants that this object has seen ended. */
  #witnessed: ReadonlySet<string> = new Set();
  /** Derived from the census on demand. */
  #access: KeyAccess | undefined;
  #grants: readonly Grant[] | undefined;

  constructor(creator: PeerId) {
    this.creator = creator;
    this.#census = takeCensus(creator, []);
    this.all = membersIn(this.#census.places);
  }

  /** Adds statements. @param earlier what was said before the group moved here @returns whether anything changed */
  merge(statements: readonly Said[], earlier: Earlier = this.#earlier): boolean {
    const before = this.#census.stored;
    const lasting = this.own;
    this.#earlier = earlier;
    const ended = this.#census.places.filter(({ add, ends }) => ends.length > 0 || this.#witnessed.has(add));
    this.#witnessed = new Set(ended.map(({ add }) => add));
    this.#access = this.#grants = undefined;
    this.#census = takeCensus(this.creator, [...earlier.said, ...lasting, ...statements]);
    this.all = membersIn(this.#census.places);
    const { stored } = this.#census;
    return before.size !== stored.size || [...stored.keys()].some((id) => !before.has(id));
  }

  get access(): KeyAccess {
    if (this.#access !== undefined) return this.#access;
    const secrets = { counted: this.#counted<NewSecret>('secret'), current: this.current };
    return (this.#access = new KeyAccess(this.creator, this.#census, secrets, this.#witnessed));
  }

  get grants(): readonly Grant[] {
    if (this.#grants !== undefined) return this.#grants;
    const grants = new Map<Place | undefined, Grant>();
    for (const place of this.#census.places) {
      const { add: id, device, under, ends } = place;
      const grant = { id, device, person: personAt(place).add, under: grants.get(under) };
      grants.set(place, { ...grant, isOwn: this.#isClaimed(place), isOpen: ends.length === 0 });
    }
    return (this.#grants = [...grants.values()]);
  }

  get statements(): readonly Said[] {
    return [...this.#census.stored.values()];
  }

  /** Devices whose only grants do not count, since a removal of the signer does not keep them. */
  get uncounted(): readonly PeerId[] {
    const named = this.statements.flatMap(({ statement }) =>
      statement.type === 'add' && statement.isKey !== true ? statement.device : [],
    );
    return [...new Set(named)].filter((device) => !this.all.has(device));
  }

  /** Those that were said with these rules. */
  get own(): readonly Said[] {
    const earlier = new Set(this.#earlier.said);
    return this.statements.filter((one) => !earlier.has(one));
  }

  has(id: string): boolean {
    return this.#census.stored.has(id);
  }

  isIn(device: PeerId): boolean {
    return this.all.get(device)?.isIn === true;
  }

  /** Whether the device is out, and did not leave by itself. */
  isRemoved(device: PeerId): boolean {
    const places = this.#census.places.filter((place) => place.device === device);
    // A goodbye names all grants that its device knew, so one that names them all came after any removal.
    const isLastWord = ({ by, statement }: Said<Removal>): boolean =>
      by === device && places.every(({ add }) => statement.ends.includes(add));
    if (this.isIn(device) || places.some(({ ends }) => ends.some(isLastWord))) return false;
    return places.some(({ ends }) => !ends.some(({ by }) => by === device));
  }

  /** What the person is called: the last that one of the devices said, or the one who let the first one in. */
  nameOf(person: PeerId): string {
    const said = this.#counted<Profile>('profile').filter(({ by }) => this.all.get(by)?.person === person);
    const given = this.#counted<Add>('add').filter(({ statement }) => statement.device === person);
    return [...(said.length > 0 ? said : given)].sort(byAge).at(-1)?.statement.name ?? person.slice(0, 8);
  }

  /** What the device last said about itself. */
  profileBy(device: PeerId): Profile | undefined {
    return this.#profileOf(device)?.statement;
  }

  /** The same, after the statements that let the device in. */
  papersOf(device: PeerId): readonly Said[] {
    const profile = this.#profileOf(device);
    return profile === undefined ? [] : this.withOrigins([profile]);
  }

  #profileOf(device: PeerId) {
    const said = this.#counted<Profile>('profile').filter(({ by }) => by === device);
    return said.sort(byAge).at(-1);
  }

  /** Whether it is the spare key of a backup: one of a person's devices that never says anything about itself. */
  isSpare(device: PeerId): boolean {
    const { isIn, person } = this.all.get(device) ?? { isIn: false };
    return isIn && person !== device && this.profileBy(device) === undefined;
  }

  /**
   * The id of an open grant in which the device's owner calls it one of their own, if the device has yet to agree.
   * @param person the owner's first device in this group
   * @param isOwn whether a device is linked to this one
   */
  toAgree(device: PeerId, person: PeerId, isOwn: (other: PeerId) => boolean = () => false): string | undefined {
    return this.#census.places.find((place) => {
      const { under, home, ends } = place;
      if (place.device !== device || ends.length > 0 || home !== undefined || !this.#isClaimed(place)) return false;
      return under !== undefined && (personAt(under).device === person || isOwn(under.device));
    })?.add;
  }

  #isClaimed({ add }: Place): boolean {
    const statement = this.#census.counted.get(add)?.statement;
    return statement?.type === 'add' && statement.isOwn;
  }

  /** The hashes of the secrets that make the group's key. In order, and the same for all. */
  get secrets(): readonly string[] {
    const replaced = new Set(this.#counted<NewSecret>('secret').flatMap(({ statement }) => statement.replaces));
    const earlier = this.#earlier.secrets.filter((hash) => !replaced.has(hash));
    return [...new Set([...earlier, ...this.current.map(({ statement }) => statement.hash)])].sort();
  }

  /** The statements that name those. */
  get current(): readonly Said<NewSecret>[] {
    const all = this.#counted<NewSecret>('secret');
    const replaced = new Set(all.flatMap(({ statement }) => statement.replaces));
    return all.filter(({ id }) => !replaced.has(id));
  }

  /** The removals that count, newest first. */
  get removals(): readonly Said[] {
    return [...new Set(this.#census.places.flatMap(({ ends }) => ends))].sort(byAge).reverse();
  }

  /** Whether a removal that counts names that grant, which nobody may have seen. */
  isRevoked(grant: string): boolean {
    return this.#counted<Removal>('remove').some(({ statement }) => statement.ends.includes(grant));
  }

  /** The statements that let that device in. */
  addsOf(device: PeerId): readonly Said[] {
    return this.#counted<Add>('add').filter(({ statement }) => statement.device === device);
  }

  /** The removals that ended the places of that device. */
  endsOf(device: PeerId): readonly Said[] {
    return this.isIn(device)
      ? []
      : this.#census.places.filter((place) => place.device === device).flatMap(({ ends }) => ends);
  }

  /** The same, and the removals of devices that let it in too late for that to count. */
  reasonsAgainst(device: PeerId): readonly Said[] {
    const asked = new Set([device]);
    const { counted, places } = this.#census;
    const reasons: Said[] = [];
    for (const one of asked) {
      reasons.push(...this.endsOf(one));
      for (const { id, by, statement } of this.statements)
        if (statement.type === 'add' && statement.device === one && !this.isIn(one) && !counted.has(id)) {
          asked.add(by);
          // The signer may be back, under another grant.
          reasons.push(...(places.find(({ add }) => add === statement.place)?.ends ?? []));
        }
    }
    return reasons;
  }

  /** Whether that device signed it with the rules before, and a removal with these ones does not keep it. */
  isTooLate({ by, id }: Pick<Said, 'by' | 'id'>): boolean {
    const earlier = new Set(this.#earlier.said);
    const ends = this.#census.places.flatMap((place) => (place.device === by ? place.ends : []));
    return ends.some((end) => !earlier.has(end) && !end.statement.keeps.includes(id));
  }

  /** These statements, after all that they need to count for somebody who knows nothing. */
  withOrigins(said: readonly Said[]): readonly Said[] {
    const { counted, places } = this.#census;
    const overruled = this.statements.filter(({ id, statement }) => statement.type === 'remove' && !counted.has(id));
    const agreements = new Map(this.#counted<Agreement>('agree').map((one) => [one.statement.place, one]));
    const found = new Set<Said>();
    const take = (one: Said | undefined): void => {
      if (one === undefined || found.has(one)) return;
      take(counted.get(one.statement.place));
      found.add(one);
      // It speaks for its person.
      take(agreements.get(one.id));
      // The reader may know a removal of its author, and not the removal which overrules that one.
      for (const { statement } of overruled as readonly Said<Removal>[])
        if (statement.ends.includes(one.statement.place)) {
          for (const end of places.find(({ add }) => add === statement.place)?.ends ?? []) take(end);
          // Where devices remove each other, the oldest one's statement that the removal does not keep decides.
          const { ends, keeps } = statement;
          take([...counted.values()].find((said) => ends.includes(said.statement.place) && !keeps.includes(said.id)));
        }
    };
    said.forEach(take);
    return [...found];
  }

  /** Whether that device can let one more in. */
  mayAdd(by: PeerId): boolean {
    const place = this.#placeOf(by);
    return place !== undefined && this.#left(place, 'add') > 0 && hasRoom(this.#census.places, place);
  }

  /** How many more removals that device can sign. */
  removalsLeft(by: PeerId): number {
    const place = this.#placeOf(by);
    return place === undefined ? 0 : this.#left(place, 'remove');
  }

  /** Whether that device would be out if `by` removed it. */
  mayRemove(by: PeerId, device: PeerId): boolean {
    if (this.removalsLeft(by) === 0) return false;
    return !this.#after(by, this.removal(by, device, 0)).isIn(device);
  }

  /** The members as they would be with one more statement. */
  #after(by: PeerId, statement: Statement): Members {
    const trial = new Members(this.creator);
    trial.merge([...this.statements, { id: 'trial', by, statement, signed: new Uint8Array(0) }]);
    return trial;
  }

  /** @param by a device that is in, as in the methods below, or a key that can let one in */
  add(by: PeerId, device: PeerId, isOwn: boolean, name: string, isKey?: boolean): Add {
    return { type: 'add', ...this.#origin(by), device, isOwn, name, isKey };
  }

  /**
   * @param upTo the device's last message that still counts
   * @param unseen ids of statements by the device that nobody has seen yet, and that count all the same
   */
  removal(by: PeerId, device: PeerId, upTo: number, unseen: readonly string[] = []): Removal {
    const ends = this.#census.places.filter((place) => place.device === device).map(({ add }) => add);
    // Its keys that nobody has used end with it. If a stolen device has removed ours, that must not count.
    const unused = new Set(
      this.#census.places.flatMap(({ add, isKey, ends: by }) => (isKey && by.length === 0 ? [add] : [])),
    );
    // A goodbye may arrive without the newest removal of a device, so it keeps those that this one replaced, too.
    const replaced = this.statements.filter(({ statement }) => by === device && statement.type === 'remove');
    const keeps = [...this.#census.counted.values(), ...replaced]
      .filter((one) => one.by === device && !unused.has(one.id))
      .filter(({ statement }) => statement.type !== 'remove' || statement.device !== by)
      .map(({ id }) => id);
    // Another device may have removed it, and known of more.
    const known = this.endsOf(device).flatMap(({ statement }) => (statement.type === 'remove' ? statement.keeps : []));
    const more = [...unseen, ...known].filter((id) => !this.has(id));
    return { type: 'remove', ...this.#origin(by), device, ends, keeps: [...new Set([...keeps, ...more])], upTo };
  }

  /** Ends a grant that nobody has seen. Its device is unknown, so the grant's id stands in for that. */
  revocation(by: PeerId, grant: string): Removal {
    return {
      type: 'remove',
      ...this.#origin(by),
      device: grant.repeat(2) as PeerId,
      ends: [grant],
      keeps: [],
      upTo: 0,
    };
  }

  /** Removals that were undone, as `by` can sign them again. */
  repeated(by: PeerId): readonly Removal[] {
    const our = this.#placeOf(by);
    if (our === undefined) return [];
    return [...this.access.undone].flatMap(([place, { statement }]) => {
      const isAbove = place.device !== by && lineOf(place).some((one) => personAt(one) === personAt(our));
      const { device, keeps, upTo } = statement;
      const ended = this.#census.places.filter((one) => one.device === device && one.ends.length > 0);
      const ends = [place, ...ended].map(({ add }) => add);
      const removal = { type: 'remove' as const, ...this.#origin(by), device, ends, keeps, upTo };
      // One that would not count would be signed again at every tick, until the quota is used up.
      return isAbove && this.#after(by, removal).#census.counted.has('trial') ? [removal] : [];
    });
  }

  /** @param grant see {@link toAgree} */
  agreement(by: PeerId, grant?: string): Agreement {
    return { type: 'agree', ...this.#origin(by, grant) };
  }

  profile(by: PeerId, name: string, key: Uint8Array): Profile {
    return { type: 'profile', ...this.#origin(by), name, key };
  }

  /** Replaces all secrets, also those that we lack. So nobody can stop a group by keeping one. */
  newSecret(by: PeerId, hash: string): NewSecret {
    const ids = [...this.current, ...this.#counted<NewSecret>('secret')].map(({ id }) => id);
    // The current ones come first, since a statement has no room for more.
    const replaces = [...new Set([...this.#earlier.secrets, ...ids])].slice(0, MAX_REPLACED);
    const place = this.#placeForSecrets(by) ?? this.#placeOf(by);
    const out = this.access.outFor(place);
    return { type: 'secret', ...this.#origin(by, place?.add), hash, replaces, ...(out !== undefined && { out }) };
  }

  /** Whether a new secret of that device would count. */
  mayRotate(by: PeerId): boolean {
    return this.#placeForSecrets(by) !== undefined;
  }

  /** The secrets that a removal keeps use up the quota of a grant, also once that removal is overruled. */
  #placeForSecrets(device: PeerId): Place | undefined {
    const hasRoomAt = ({ add }: Place): boolean => {
      const kept = this.statements.flatMap(({ by, statement }) =>
        statement.type === 'remove' && by !== device && statement.ends.includes(add) ? statement.keeps : [],
      );
      const secrets = this.#counted('secret').filter(
        ({ id, statement }) => statement.place === add && kept.includes(id),
      );
      return secrets.length < QUOTAS.secret;
    };
    const own = this.#census.places.filter((one) => one.device === device && one.ends.length === 0 && one.home);
    return [this.#placeOf(device), ...own].find((place) => place !== undefined && hasRoomAt(place));
  }

  /**
   * Devices that are out, but only by their own word or that of devices that came after them. They could take it back.
   * @returns those that `by` should remove, too, so that they cannot
   */
  toConfirm(by: PeerId): readonly PeerId[] {
    const our = this.#placeOf(by);
    if (our === undefined) return [];
    const room = Math.max(0, this.#left(our, 'remove') - RESERVED_REMOVALS);
    const ours = personAt(our);
    const isBefore = ({ statement }: Said, place: Place): boolean => {
      const author = this.#census.places.find(({ add }) => add === statement.place);
      return author !== undefined && (personAt(author) !== personAt(place) || author.since < place.since);
    };
    const devices = this.#census.places
      .filter(({ ends }) => ends.length > 0)
      .filter((place) => {
        const inviter = lineOf(personAt(place).under).find((one) => !isLinkKey(one));
        return personAt(place) === ours ? our.since < place.since : inviter !== undefined && personAt(inviter) === ours;
      })
      .filter((place) => !place.ends.some((end) => isBefore(end, place)))
      .map(({ device }) => device);
    return [...new Set(devices)].filter((device) => !this.isIn(device)).slice(0, room);
  }

  /** Backup keys of people whom the person of `by` let in, and whose devices are all out. */
  orphans(by: PeerId): readonly PeerId[] {
    const our = this.#placeOf(by);
    const open = this.#census.places.filter(({ ends }) => ends.length === 0);
    const isOrphan = ({ home }: Place): boolean =>
      home !== undefined &&
      home.ends.length > 0 &&
      lineOf(home.under).some((one) => our !== undefined && personAt(one) === personAt(our)) &&
      open.every((one) => one.home !== home || this.isSpare(one.device));
    return open.filter(isOrphan).map(({ device }) => device);
  }

  #placeOf(device: PeerId): Place | undefined {
    const open = this.#census.places.filter((place) => place.device === device && place.ends.length === 0);
    // Anybody can claim a device. It speaks from such a grant only if it has no other.
    return open.find((place) => place.home !== undefined || !this.#isClaimed(place)) ?? open[0];
  }

  #origin(by: PeerId, place = this.#placeOf(by)?.add ?? ''): { readonly place: string; readonly count: number } {
    const person = this.all.get(by)?.person;
    const counts = this.statements
      .filter((one) => this.all.get(one.by)?.person === person || one.id === place)
      .map(({ statement }) => statement.count);
    return { place, count: Math.max(0, ...counts) + 1 };
  }

  #left({ add }: Place, type: 'add' | 'remove'): number {
    const said = this.statements.filter(({ statement }) => statement.place === add && statement.type === type);
    return Math.max(0, MAX_SAID - said.length);
  }

  #counted<S extends Statement>(type: S['type']): Said<S>[] {
    return [...this.#census.counted.values()].filter((one): one is Said<S> => one.statement.type === type);
  }
}

/** A device with several places has the best of them. A key is no member. */
function membersIn(places: readonly Place[]): ReadonlyMap<PeerId, Member> {
  const members = new Map<PeerId, Member>();
  for (const place of places) {
    const { device, isKey, ends } = place;
    if (isKey) continue;
    const upTo = Math.min(...ends.map(({ statement }) => statement.upTo));
    const member = { device, person: personAt(place).device, isIn: ends.length === 0, upTo };
    const before: Member = members.get(device) ?? member;
    const [best, other] = !before.isIn && upTo > before.upTo ? [member, before] : [before, member];
    const former = other.isIn || other.person === best.person ? before.former : other;
    members.set(device, former === undefined ? best : { ...best, former });
  }
  return members;
}
