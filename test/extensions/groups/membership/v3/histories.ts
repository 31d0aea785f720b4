/**
 * Seeded sets of statements for comparing two implementations of docs/protocol/membership.md. Most statements are
 * plausible in their author's partial view. The others are stale, unauthorised, inauthentic or malformed. Each history
 * draws its own mix of moves (swarm testing), so that some are all disputes and others all successions.
 */
import { createHash } from 'node:crypto';
import { encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import { seededRandom, type Random } from '../../../../../src/base/random.ts';

export interface History {
  readonly creator: string;
  /** With filler in place of signatures. */
  readonly signed: readonly Uint8Array[];
  readonly reign: string;
}

type Fields = Record<string, unknown>;

/** A statement as its author meant it. Statements that are spoiled later are remembered, too. */
interface Said {
  readonly id: Buffer;
  readonly type: string;
  readonly place: Grant;
  readonly count: number;
}

interface Grant {
  readonly id: Buffer;
  readonly device: Buffer;
  readonly parent?: Grant;
  readonly isOwn?: boolean;
  readonly isKey?: boolean;
}

/** A seed whose remainder by {@link FLOOD_EVERY} is an index here exceeds that large quota. */
const FLOODS = ['add', 'claim', 'claims', 'removal', 'restrict', 'release'] as const;
type Flood = (typeof FLOODS)[number] | 'full';
const FLOOD_EVERY = 1000;
/** One seed in so many overflows the limit of 4,096 grants. */
const FULL_EVERY = 5000;

const NONE = Buffer.alloc(0);
const FILLER = Buffer.alloc(64, 0x55);
const NAMES = ['', ' ', 'a\n', 'a\u202e', '🫨', 'x'.repeat(64), 'x'.repeat(65), 'é'.repeat(32), 'é'.repeat(33)];
const ODD_VALUES = [
  ...[undefined, undefined, null, true, false, 0, -1, 1.5, 2 ** 53 - 1, 2n ** 53n, 'admins', 'owner', {}, []],
  ...[NONE, Buffer.alloc(8), Buffer.alloc(31), Buffer.alloc(32), Buffer.alloc(33), [NONE], [Buffer.alloc(31)], [1]],
  ...[[[NONE, 1]], [[Buffer.alloc(32), -1]], [[Buffer.alloc(32)]], [[Buffer.alloc(32), 1, 1]]],
];
const OPTIONAL = ['isKey', 'knew', 'expiresMs', 'link', 'isRevocation', 'out', 'forgot', 'other'];

export function historyOf(seed: number): History {
  const flood = seed % FULL_EVERY === FLOODS.length ? 'full' : FLOODS[seed % FLOOD_EVERY];
  const random = seededRandom(`membership ${seed}`);
  if (!flood) return new Story(random).tell(4 + random.below(22));
  // Later moves often cut or forget the whole flood, so the first flood of each kind has none.
  return new Story(random, flood).tell(Math.floor(seed / FLOOD_EVERY) % 7);
}

function claimantOf(grant: Grant): Grant {
  return grant.isOwn && grant.parent ? claimantOf(grant.parent) : grant;
}

/** Without creation. */
function lineOf(grant: Grant): Grant[] {
  return grant.parent ? [grant, ...lineOf(grant.parent)] : [];
}

function idsOf(items: readonly { readonly id: Buffer }[]): Buffer[] {
  return items.map(({ id }) => id);
}

class Story {
  readonly #random: Random;
  readonly #signed: Uint8Array[] = [];
  readonly #said: Said[] = [];
  readonly #grants: Grant[];
  readonly #creation: Grant;
  /** Percentages that hold for the whole history. */
  readonly #spoiled: number = 0;
  readonly #careless: number = 0;
  /** The statements that the next author has seen. */
  #view: readonly Said[] = [];
  /** The reigns that somebody follows. Most authors follow the last. */
  readonly #reigns: { readonly id: Buffer; readonly owner: Grant; admins: Grant[] }[];

  constructor(random: Random, flood?: Flood) {
    this.#random = random;
    this.#creation = { id: NONE, device: this.#fresh() };
    this.#grants = [this.#creation];
    this.#reigns = [{ id: NONE, owner: this.#creation, admins: [] }];
    if (flood) this.#flood(flood);
    this.#spoiled = this.#pick([0, 0, 3, 12]);
    this.#careless = this.#pick([3, 15, 40]);
  }

  tell(steps: number): History {
    const moves = [
      () => this.#invite(this.#anybody()),
      () => this.#claim(this.#anybody()),
      () => this.#useKey(),
      () => this.#removeSomebody(),
      () => this.#dispute(),
      () => this.#leave(this.#anybody()),
      () => this.#restrict(this.#officer()),
      () => this.#release(this.#officer()),
      () => this.#charter(),
      () => this.#succession(),
      () => this.#forget(this.#chance(50) ? this.#officer() : this.#anybody()),
      () => this.#chatter(),
    ].flatMap((move) => Array.from({ length: this.#pick([0, 1, 1, 2, 6]) }, () => move));
    moves.push(() => this.#invite(this.#anybody()));

    for (let i = this.#random.below(5); i > 0; i -= 1) this.#invite(this.#anybody());
    for (let step = 0; step < steps; step += 1) {
      this.#look();
      this.#pick(moves)();
    }

    const lost = steps < 4 ? 0 : this.#pick([0, 0, 0, 6]);
    const reign = this.#chance(4) ? this.#anyId() : this.#chance(25) ? this.#pick(this.#reigns).id : this.#reign().id;
    return {
      creator: this.#creation.device.toString('hex'),
      signed: this.#signed.filter(() => !this.#chance(lost)),
      reign: reign.toString('hex'),
    };
  }

  #chance(percent: number): boolean {
    return this.#random.below(100) < percent;
  }

  #slips(): boolean {
    return this.#chance(this.#careless);
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)] as T;
  }

  #some<T>(items: readonly T[], percent: number): T[] {
    return items.filter(() => this.#chance(percent));
  }

  #fresh(): Buffer {
    const bytes = Buffer.allocUnsafe(32).fill(0);
    bytes.writeUInt32BE(this.#random.below(2 ** 32));
    return bytes;
  }

  /** All so far, all up to a while ago, or all with gaps. */
  #look(): void {
    const kind = this.#random.below(10);
    if (kind < 6) this.#view = this.#said;
    else if (kind < 9) this.#view = this.#said.slice(0, -1 - this.#random.below(8));
    else this.#view = this.#some(this.#said, 70);
  }

  #seen(type: string): Said[] {
    return this.#view.filter((each) => each.type === type);
  }

  #anyId(): Buffer {
    return this.#said.length > 0 && this.#chance(70) ? this.#pick(this.#said).id : this.#fresh();
  }

  #anybody(): Grant {
    const grant = this.#pick(this.#grants);
    return grant.isKey && !this.#slips() ? this.#anybody() : grant;
  }

  #somebody(): Grant {
    return this.#slips() ? this.#pick(this.#grants) : claimantOf(this.#anybody());
  }

  #devicesOf(person: Grant): Grant[] {
    return this.#grants.filter((grant) => grant === person || claimantOf(grant) === person);
  }

  #keysOf(devices: readonly Grant[]): Grant[] {
    return this.#grants.filter(({ isKey, parent }) => isKey && parent && devices.includes(parent));
  }

  #reign(): { readonly id: Buffer; readonly owner: Grant; admins: Grant[] } {
    return this.#pick(this.#slips() ? this.#reigns : this.#reigns.slice(-1));
  }

  #officer(): Grant {
    const { owner, admins } = this.#reign();
    return this.#slips() ? this.#anybody() : this.#pick(this.#devicesOf(this.#pick([owner, ...admins])));
  }

  /** The ids that a careful author would list, or fewer, or others. */
  #list(wanted: readonly { readonly id: Buffer }[]): Buffer[] {
    if (!this.#slips()) return idsOf(wanted);
    return [...idsOf(this.#some(wanted, this.#pick([0, 50, 85]))), ...this.#some([this.#anyId()], 30)];
  }

  #keepsAt(places: readonly Grant[]): Buffer[] {
    const targeted = [...places, ...this.#keysOf(places)];
    return this.#list(this.#view.filter(({ place }) => targeted.includes(place)));
  }

  #positions(grants: readonly Grant[]): unknown[] {
    const listed = this.#slips() ? [...this.#some(grants, 60), ...grants.slice(0, 1), this.#anybody()] : grants;
    return listed.map(({ device }) => [device, this.#random.below(10)]);
  }

  #say(place: Grant, type: string, fields: Fields): Said {
    const person = claimantOf(place);
    let highest = 0;
    // An author has seen at least its own grant and its own statements.
    for (const each of this.#said)
      if (each.place === place || each.id === place.id) highest = Math.max(highest, each.count);
    for (const each of this.#view) if (claimantOf(each.place) === person) highest = Math.max(highest, each.count);
    const count = this.#slips() && this.#chance(40) ? this.#random.below(highest + 2) : highest + 1;
    const map = { type, place: place.id, count, ...fields };
    const bytes = this.#chance(this.#spoiled) ? this.#spoil(place, map) : this.#bytes(place.device, map);
    const said = { id: this.#publish(bytes), type, place, count };
    this.#said.push(said);
    return said;
  }

  #bytes(author: Buffer, payload: unknown): Buffer {
    return Buffer.concat([author, FILLER, encodePayload(payload)]);
  }

  #publish(bytes: Buffer): Buffer {
    this.#signed.push(new Uint8Array(bytes));
    return createHash('sha256').update(bytes).digest();
  }

  /** Most changes make the statement malformed or inauthentic. Some only bring it to the edge of that. */
  #spoil({ device }: Grant, map: Fields): Buffer {
    const kind = this.#random.below(100);
    if (kind < 35) return this.#bytes(device, { ...map, [this.#pick(Object.keys(map))]: this.#pick(ODD_VALUES) });
    if (kind < 55) return this.#bytes(device, { ...map, [this.#pick(OPTIONAL)]: this.#pick(ODD_VALUES) });
    if (kind < 68) return this.#bytes(device, { ...map, name: this.#pick(NAMES) });
    if (kind < 80) return this.#bytes(this.#anybody().device, map);
    if (kind < 84) return this.#bytes(device, { ...map, place: this.#anyId() });
    if (kind < 87) return this.#bytes(device, this.#pick([null, 7, 'add', [map], NONE]));
    if (kind < 90) return this.#bytes(device, map).subarray(0, this.#pick([0, 31, 96, 97, -1]));
    if (kind < 92) return Buffer.concat([this.#bytes(device, map), Buffer.of(0)]);
    const size = (kind < 98 ? 4096 : 131_072) + this.#random.below(2);
    const type = size < 5000 && this.#chance(70) ? 'poll' : map['type'];
    const padded = (length: number): Buffer => this.#bytes(device, { ...map, type, padding: Buffer.alloc(length) });
    return padded(Math.max(0, 2 * size - padded(size).length));
  }

  #add(parent: Grant, kind: { isOwn: boolean; isKey?: boolean }): Grant {
    const device = this.#chance(12) ? this.#pick(this.#grants).device : this.#fresh();
    const link = kind.isKey && this.#chance(50) ? { link: this.#fresh(), expiresMs: 1 } : {};
    const after = this.#grants.length % 5 === 0 ? { after: 3 } : {};
    const { id } = this.#say(parent, 'add', {
      device,
      name: 'Ann',
      reign: this.#reign().id,
      ...kind,
      ...link,
      ...after,
    });
    const grant = { id, device, parent, ...kind };
    this.#grants.push(grant);
    return grant;
  }

  #invite(place: Grant): Grant {
    return this.#add(place, { isOwn: false });
  }

  #claim(place: Grant): Grant {
    const grant = this.#add(place, this.#slips() && this.#chance(20) ? { isOwn: true, isKey: true } : { isOwn: true });
    if (this.#chance(80)) this.#say(grant, 'agree', {});
    return grant;
  }

  /** Makes a key, or uses one, perhaps for the second time. */
  #useKey(): void {
    const keys = this.#grants.filter(({ isKey }) => isKey);
    const key =
      keys.length > 0 && this.#chance(55)
        ? this.#pick(keys)
        : this.#add(this.#anybody(), { isOwn: false, isKey: true });
    if (this.#chance(15)) return;
    const { id } = this.#invite(key);
    if (this.#chance(65))
      this.#say(key, 'remove', { grant: key.id, keeps: this.#chance(60) ? [id] : this.#keepsAt([key]), last: 0 });
  }

  #remove(place: Grant, target: Grant, expels: boolean): void {
    const grant = this.#slips() && this.#chance(30) ? this.#anyId() : target.id;
    const knew = this.#chance(20) ? { knew: this.#random.below(3) } : {};
    if (expels) {
      const all = this.#devicesOf(target);
      this.#say(place, 'expel', { grant, keeps: this.#keepsAt(all), last: this.#positions(all), ...knew });
    } else {
      const revocation = this.#chance(15) ? { isRevocation: true } : {};
      this.#say(place, 'remove', {
        grant,
        keeps: this.#keepsAt([target]),
        last: this.#random.below(10),
        ...knew,
        ...revocation,
      });
    }
  }

  #removeSomebody(): void {
    const expels = this.#chance(50);
    const target = this.#chance(15) ? this.#officer() : expels ? this.#somebody() : this.#pick(this.#grants);
    const above = this.#pick([this.#creation, ...lineOf(target)]);
    this.#remove(this.#chance(50) ? this.#officer() : this.#pick(this.#devicesOf(claimantOf(above))), target, expels);
  }

  #leave(place: Grant): void {
    const expels = this.#chance(25);
    for (let times = this.#pick([1, 1, 1, 2, 4]); times > 0; times -= 1)
      this.#remove(place, expels ? claimantOf(place) : place, expels);
  }

  /** Devices of one person remove each other, none knowing of the others' removals: in a ring, or at random. */
  #dispute(): void {
    const person = claimantOf(this.#anybody());
    for (let lacking = 2 + this.#random.below(3) - this.#devicesOf(person).length; lacking > 0; lacking -= 1)
      this.#claim(this.#pick(this.#devicesOf(person)));
    this.#view = [...this.#view];
    const devices = this.#some(this.#devicesOf(person), 85).slice(-5);
    const step = this.#pick([1, devices.length - 1, 0]);
    devices.forEach((device, i) =>
      this.#remove(device, step === 0 ? this.#pick(devices) : (devices[(i + step) % devices.length] as Grant), false),
    );
  }

  #restrict(place: Grant): void {
    const person = this.#somebody();
    const devices = this.#devicesOf(person);
    if (this.#chance(15)) this.#add(this.#pick(devices), { isOwn: false, isKey: true });
    const keys = this.#keysOf(devices);
    this.#say(place, 'restrict', {
      grant: person.id,
      keeps: this.#keepsAt(devices),
      last: this.#positions(devices),
    });
    if (this.#chance(30)) this.#invite(this.#pick([...devices, ...keys, ...keys]));
  }

  #release(place: Grant): void {
    const ends = this.#list(this.#some(this.#seen('restrict'), 60));
    for (let times = this.#pick([1, 1, 2]); times > 0; times -= 1)
      this.#say(place, 'release', { ends, last: this.#positions(this.#some(this.#grants, 60)) });
  }

  /** The fields that a charter and a succession share. `needed` are grants whose lines it should pin. */
  #terms(admins: readonly Grant[], needed: readonly Grant[]): Fields {
    const past = this.#some(this.#view, this.#pick([0, 0, 25, 100]));
    const lines = [...admins, ...needed, ...past.map(({ place }) => place)].flatMap(lineOf);
    return {
      admins: [...idsOf(admins), ...this.#some([this.#anyId()], 5)],
      inviters: this.#pick(['members', 'members', 'admins']),
      keeps: this.#list([...past, ...new Set(lines)]),
      voids: idsOf([...this.#some(this.#view, this.#pick([0, 0, 15])), ...this.#some(this.#seen('succession'), 30)]),
    };
  }

  #admins(before: readonly Grant[]): Grant[] {
    return [...this.#some(before, 75), ...Array.from({ length: this.#random.below(3) }, () => this.#somebody())];
  }

  #charter(): void {
    const reign = this.#reign();
    const place = this.#slips() ? this.#officer() : this.#pick(this.#devicesOf(reign.owner));
    reign.admins = this.#admins(reign.admins);
    const replaces = this.#list(this.#seen('charter'));
    this.#say(place, 'charter', { reign: reign.id, ...this.#terms(reign.admins, []), replaces });
    if (reign.admins.length > 0 && this.#chance(40))
      this.#remove(this.#pick(reign.admins), this.#somebody(), this.#chance(50));
  }

  /** A handover, or a proposal by anybody. */
  #succession(): void {
    const before = this.#reign();
    const place = this.#chance(55) ? this.#pick(this.#devicesOf(before.owner)) : this.#anybody();
    const [owner, admins] = [this.#somebody(), this.#admins(before.admins)];
    // Now and then it is the last within its quota, or the first beyond it.
    for (let times = this.#chance(3) ? 15 + this.#random.below(2) : 0; times > 0; times -= 1)
      this.#say(place, 'succession', {
        reign: before.id,
        owner: NONE,
        admins: [],
        inviters: 'members',
        keeps: idsOf(lineOf(place)),
        voids: [],
      });
    const named = this.#chance(3) ? this.#anyId() : owner.id;
    const { id } = this.#say(place, 'succession', {
      reign: before.id,
      owner: named,
      ...this.#terms(admins, [owner, place]),
    });
    this.#reigns.splice(this.#chance(65) ? this.#reigns.length : 0, 0, { id, owner, admins });
    if (this.#chance(25)) this.#say(this.#anybody(), 'profile', { name: 'Ben', key: this.#fresh(), reign: id });
  }

  #forget(place: Grant): void {
    // A removal outlasts the grant that it ended, if somebody else has forgotten that.
    if (this.#chance(20))
      this.#say(place, 'remove', { grant: this.#fresh(), keeps: [], last: 0, isRevocation: this.#chance(50) });
    const own = this.#view.filter((each) => each.place === place);
    this.#say(place, 'forget', { keeps: idsOf(this.#some(own, this.#pick([0, 50, 85]))) });
  }

  /** Statements without authority over others, often more of one type than its quota. */
  #chatter(): void {
    const place = this.#anybody();
    const type = this.#pick(['agree', 'profile', 'secret', 'secret', 'secret', 'poll']);
    const times = type === 'poll' && this.#chance(15) ? 16 + this.#random.below(3) : this.#pick([1, 1, 2, 3]);
    for (let i = 0; i < times; i += 1) {
      if (type === 'agree') this.#say(place, type, {});
      if (type === 'poll')
        this.#say(place, this.#pick(['poll', 'constructor', 'unknown', '']), { keeps: 7, isOwn: true });
      if (type === 'profile') this.#say(place, type, { name: 'Ben', key: this.#fresh(), reign: this.#reign().id });
      if (type !== 'secret') continue;
      const hash = this.#chance(40) ? Buffer.alloc(32, 0x80) : this.#fresh();
      const hints = this.#chance(30) ? { out: Buffer.alloc(8), forgot: [[this.#anybody().id, 1]] } : {};
      this.#say(place, type, { hash, replaces: this.#list(this.#seen('secret')), ...hints });
    }
  }

  /** Exceeds a large quota by a few statements. Later moves see only a sample. */
  #flood(kind: Flood): void {
    const isByOwner = kind === 'restrict' || kind === 'release' || this.#chance(50);
    const people = [isByOwner ? this.#creation : this.#invite(this.#creation)];
    // The order of their turns decides whose grants are beyond the limit.
    if (kind === 'full') people.push(this.#invite(this.#creation), this.#invite(this.#creation));
    if (kind === 'full')
      this.#say(this.#creation, 'charter', {
        reign: NONE,
        ...this.#terms(this.#some(people, 60), []),
        inviters: 'members',
        replaces: [],
      });
    const link = (person: Grant): Grant => {
      const grant = this.#claim(person);
      this.#say(grant, 'agree', {});
      return grant;
    };
    const places = people.flatMap((person) =>
      kind === 'full' || kind === 'claims' ? [person, link(person), link(person)] : [person],
    );
    const quota = { add: 512, full: 512, claim: 128, claims: 90, removal: 1024, restrict: 256, release: 256 }[kind];
    for (const place of places) {
      const base = this.#said.find(({ id }) => id === place.id)?.count ?? 0;
      for (let i = quota + 1 + this.#random.below(6); i > 0; i -= 1) {
        const [device, isOwn, isSample] = [this.#fresh(), kind.startsWith('claim'), i < 3];
        const grant = kind === 'removal' && isSample ? this.#invite(place).id : device;
        const fields = {
          removal: { type: 'remove', grant, keeps: [], last: i },
          restrict: { type: 'restrict', grant, keeps: [], last: [[device, 1]] },
          release: { type: 'release', ends: [this.#anyId()], last: [[device, 1]] },
        }[kind as string] ?? { type: 'add', device, isOwn, name: 'Cat', reign: NONE };
        const count = base + 1 + (i === 1 ? 500 : this.#random.below(500));
        const id = this.#publish(this.#bytes(place.device, { ...fields, place: place.id, count }));
        if (isSample) this.#said.push({ id, type: fields.type, place, count });
        if (isSample && fields.type === 'add') this.#grants.push({ id, device, parent: place, isOwn });
      }
    }
    // The newest claim is beyond the limit if its turn comes late enough. Then what its device says has no grant.
    if (places.length > 1) link(places.at(-1) as Grant);
  }
}
