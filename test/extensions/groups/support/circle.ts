/**
 * Members of a group with real keys and no nodes: each has a core, a clock and a disk. They hear each other at once, as
 * long as they are linked.
 */
import { concat } from '../../../../src/base/util/concat.ts';
import {
  contextOf,
  type GroupCredentials,
  type SignedKind,
} from '../../../../src/extensions/groups/keys/group-credentials.ts';
import { GroupCore } from '../../../../src/extensions/groups/core/group-core.ts';
import type { EventOutcome } from '../../../../src/extensions/groups/core/event-outcome.ts';
import type { Retention } from '../../../../src/extensions/groups/messages/retention.ts';
import type { KeeperRequest } from '../../../../src/extensions/groups/keepers/client/keeper-ports.ts';
import type { Entry } from '../../../../src/extensions/groups/messages/message-log.ts';
import type { KnownPerson, GroupUpdate } from '../../../../src/extensions/groups/core/group-update-types.ts';
import { CausalOrder } from '../../../../src/extensions/groups/messages/causal-order.ts';
import { Keyring, SECRET_BYTES, shortHash, signed } from '../../../../src/extensions/groups/keys/keyring.ts';
import { DEFAULT_NODE_LIMITS } from '../../../../src/base/limits.ts';
import { encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { seededRandom, type Random } from '../../../../src/base/random.ts';
import { identityFromSeed, type Identity } from '../../../../src/transport/identity.ts';

export const NOW = 1_700_000_000_000;
const KEEP: Retention = { messages: 10_000, bytes: 2 ** 24 };

export class Circle {
  readonly secret: Uint8Array = new Uint8Array(32).fill(1);
  readonly members: Member[] = [];
  nowMs = NOW;
  /** Everything that members told one neighbour, in bytes. */
  traffic = 0;
  #line: (() => void)[] = [];
  readonly #dice: Random = seededRandom('circle');

  /** The version of the group protocol. */
  get rules(): number {
    return 3;
  }

  /** The version under which the group began, if it has moved. */
  get began(): number | undefined {
    return undefined;
  }

  /** The first one makes the group, and lets the others in. All are linked. */
  constructor(...names: readonly string[]) {
    for (const name of names) this.join(name);
  }

  /** @param owner lets in a device of its own */
  join(name: string, owner?: Member): Member {
    const [first] = this.members;
    const member = new Member(this, name, first?.creator, owner?.identity.id);
    if (first !== undefined)
      (owner ?? first).act((core) => core.membership.admit(member.identity.id, owner !== undefined, name));
    this.members.push(member);
    member.connect();
    return member;
  }

  /** Keys and secrets are the same each time: when somebody makes a new secret depends on them. */
  newSecret(): Uint8Array {
    return Uint8Array.from({ length: SECRET_BYTES }, () => this.#dice.below(256));
  }

  /** Something that happens after everything else that is under way. */
  later(run: () => void): void {
    this.#line.push(run);
  }

  settle(): void {
    for (let run = this.#line.shift(); run !== undefined; run = this.#line.shift()) run();
  }

  /** Something goes from friend to friend, and reaches all who are online. */
  spread(mark: 'said' | 'now', sealed: Uint8Array, from: Member): void {
    for (const other of this.members) if (other !== from && other.isOnline) this.later(() => other.hear(mark, sealed));
    this.settle();
  }

  /** Time goes by, in steps as in a node. */
  pass(ms: number): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      this.nowMs += 5_000;
      for (const member of this.members) {
        if (this.nowMs % 10_000 === 0) member.publish('now', (core) => core.author.sendHeartbeat(null));
        member.act((core) => core.tick());
      }
      this.settle();
    }
  }
}

/** The same under group protocol v2. */
export class CircleOfV2 extends Circle {
  override get rules(): number {
    return 2;
  }
}

export class Member {
  readonly identity: Identity;
  readonly creator: Identity['id'];
  readonly person: Identity['id'];
  readonly news: GroupUpdate[] = [];
  /** What it wants of keepers. Nobody here does it. */
  readonly wishes: KeeperRequest[] = [];
  core!: GroupCore;
  saved = new Map<string, unknown>();
  /** How far the clock is ahead. */
  aheadMs = 0;
  isOnline = false;
  /** Members who never become neighbours. */
  readonly strangers = new Set<Member>();
  name: string;
  readonly circle: Circle;

  constructor(circle: Circle, name: string, creator?: Identity['id'], person?: Identity['id']) {
    this.circle = circle;
    this.identity = identityFromSeed(circle.newSecret());
    this.name = name;
    this.creator = creator ?? this.identity.id;
    this.person = person ?? this.identity.id;
    this.start();
  }

  get nowMs(): number {
    return this.circle.nowMs + this.aheadMs;
  }

  /** Starts with what is on disk. */
  start(): void {
    this.core = new GroupCore(
      {
        our: this.identity.id,
        saved: this.saved,
        limits: DEFAULT_NODE_LIMITS,
        sign: (bytes: Uint8Array) => this.identity.sign(bytes),
      },
      this.nowMs,
      this.credentials,
      { person: this.person, name: this.name },
      KEEP,
      () => this.circle.newSecret(),
    );
  }

  get credentials(): GroupCredentials {
    const { secret, rules, began } = this.circle;
    return { creator: this.creator, secret, rules, began };
  }

  /** The neighbours. */
  get others(): readonly Member[] {
    return this.circle.members.filter(
      (other) => other !== this && other.isOnline && !this.strangers.has(other) && !other.strangers.has(this),
    );
  }

  connect(): void {
    this.isOnline = true;
    for (const other of this.others) {
      this.act((core) => core.sync.met(other.identity.id));
      other.act((core) => core.sync.met(this.identity.id));
    }
    this.circle.settle();
  }

  disconnect(): void {
    for (const other of this.others) {
      this.act((core) => core.neighbours.left(other.identity.id));
      other.act((core) => core.neighbours.left(this.identity.id));
    }
    this.isOnline = false;
  }

  restart(): void {
    this.disconnect();
    this.start();
    this.connect();
  }

  /** @returns whether the core refused */
  act(run: (core: GroupCore) => unknown): boolean {
    const outcome = this.core.during(this.nowMs, () => void run(this.core));
    if (outcome.refused === undefined) this.#perform(outcome);
    return outcome.refused !== undefined;
  }

  say(data: unknown): void {
    this.publish('said', (core) => core.append({ data: data }));
  }

  publish(_mark: 'said' | 'now', make: (core: GroupCore) => void): void {
    this.act(make);
    this.circle.settle();
  }

  /** Signs whatever another version may sign. */
  sign(body: unknown, kind?: SignedKind): Uint8Array {
    const context = contextOf(this.credentials, kind);
    return signed(this.identity.id, (bytes) => this.identity.sign(concat([context, bytes])), body);
  }

  /** Says something to a neighbour that our own core would not say. @returns whether it was refused */
  tell(other: Member, ...messages: readonly unknown[]): boolean {
    const ring = new Keyring(this.circle.secret, this.circle.rules);
    const refused = messages.filter((message) =>
      other.act((core) => core.neighbours.received(this.identity.id, ring.seal('sync', encodePayload(message))!)),
    );
    this.circle.settle();
    return refused.length > 0;
  }

  /** Says that it has this, and gives it before our own core answers. */
  give(other: Member, name: string, list: readonly Uint8Array[], summary: unknown = list.map(shortHash)): void {
    const bytes = encodePayload(list);
    this.tell(other, { type: 'have', summaries: { [name]: summary } }, { type: 'give', name, part: 0, of: 1, bytes });
  }

  /** @returns whether it may travel on */
  hear(mark: 'said' | 'now', sealed: Uint8Array): boolean {
    let travels = false;
    this.act((core) => (travels = core.broadcasts.receive(mark, sealed)));
    return travels;
  }

  get people(): readonly KnownPerson[] {
    const { snapshot: all } = this.core;
    return all.type === 'all' ? all.people : [];
  }

  get names(): readonly string[] {
    return this.people.map(({ name }) => name).sort();
  }

  get entries(): readonly Entry[] {
    const { snapshot: all } = this.core;
    return all.type === 'all' ? all.entries : [];
  }

  /** What the member reads, in order. */
  get texts(): readonly unknown[] {
    const { entries } = this;
    const order = new CausalOrder();
    for (const entry of entries) order.add(entry);
    return [...entries]
      .sort(
        (a, b) =>
          order.rankOf(a) - order.rankOf(b) ||
          (a.author === b.author ? a.number - b.number : a.author < b.author ? -1 : 1),
      )
      .map(({ data }) => data);
  }

  #perform({ saves, updates: news, published, unicasts: told, keeperRequests: wishes }: EventOutcome): void {
    this.wishes.push(...wishes);
    for (const [key, value] of saves) {
      if (value === undefined) this.saved.delete(key);
      else this.saved.set(key, value);
    }
    this.news.push(...news);
    for (const one of told) this.circle.later(() => this.#tell(one));
    for (const [mark, sealed] of published) if (this.isOnline) this.circle.spread(mark, sealed, this);
  }

  #tell({ to, sealed, hasDelta: isGift }: EventOutcome['unicasts'][number]): void {
    const { length } = sealed;
    if (length > DEFAULT_NODE_LIMITS.maxPayloadBytes) throw new Error(`${length} bytes are no message`);
    const other = this.others.find(({ identity }) => identity.id === to);
    if (other === undefined || !this.isOnline) return;
    this.circle.traffic += length;
    other.act((core) => core.neighbours.received(this.identity.id, sealed));
    if (isGift) this.act((core) => core.neighbours.delivered(to));
  }
}
