/**
 * A group under faults: messages get lost or come late, links break, disks fill up, and processes die in the middle of
 * a step, while members come and are removed. Everything follows from one seed.
 */
import { NEWEST_PROTOCOL, type GroupCredentials } from '../../../../src/extensions/groups/keys/group-credentials.ts';
import { GroupCore } from '../../../../src/extensions/groups/core/group-core.ts';
import type { GossipMark, EventOutcome as Followed } from '../../../../src/extensions/groups/core/event-outcome.ts';
import type { GroupUpdate } from '../../../../src/extensions/groups/core/group-update-types.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { MinHeap } from '../../../../src/tools/sim/min-heap.ts';
import { identityFromSeed, type Identity } from '../../../../src/transport/identity.ts';

export interface Scenario {
  readonly seed: string;
  readonly rules?: number;
  /** Devices that are members from the start. The first one made the group, and stays. */
  readonly members: number;
  /** Friends who come while the faults happen, and members who are removed then. */
  readonly newcomers: number;
  readonly removals: number;
  readonly messages: number;
  /** Faults happen for this long. */
  readonly faultsMs: number;
  readonly cuts: number;
  readonly kills: number;
  readonly fullDisks: number;
  /** Share of messages that do not reach a member who is online. */
  readonly losses: number;
}

/** Every number is 0 if the group keeps its promises. */
export interface Outcome {
  /** Messages that a member lacks at the end. */
  readonly missing: number;
  /** Messages that the app got twice. */
  readonly twice: number;
  /** Messages that somebody wrote after the removal, and others show. */
  readonly uninvited: number;
  /** Messages from after the removal that the removed one can read. */
  readonly leaked: number;
  /** Members who know other people or other messages than the creator does. */
  readonly different: number;
  /** Members who show other messages, or cannot talk to each other, after a restart without a link. */
  readonly forgetful: number;
}

const MAX_PAYLOAD_BYTES = 2_048;
const TICK_MS = 5_000;
/** Within this time members tell each other everything after they have met. */
const TALK_MS = 10_000;
/** Six heartbeats: enough to find out what got lost, even if some of them are lost, too. */
const QUIET_MS = 60_000;
const KEEP = { messages: 10_000, bytes: 2 ** 24 };
const START_MS = Date.UTC(2026, 0);

class Killed extends Error {}

export function simulate(scenario: Scenario): Outcome {
  return new World(scenario).run();
}

class World {
  readonly scenario: Scenario;
  readonly devices: Device[] = [];
  readonly links: Link[] = [];
  nowMs = START_MS;
  /** Messages that are on their author's disk. */
  readonly said: { readonly text: string; readonly by: Device; readonly atMs: number }[] = [];
  readonly secret: Uint8Array;
  readonly #agenda = new MinHeap<() => void>();
  readonly #random;
  #count = 0;

  constructor(scenario: Scenario) {
    this.scenario = scenario;
    this.#random = seededRandom(scenario.seed);
    this.secret = this.newSecret();
  }

  readonly newSecret = (): Uint8Array => Uint8Array.from({ length: 32 }, () => this.below(256));

  below(bound: number): number {
    return this.#random.below(bound);
  }

  chance(share: number): boolean {
    return this.below(1_000_000) < share * 1_000_000;
  }

  after(ms: number, run: () => void): void {
    this.#agenda.push(this.nowMs + ms, run);
  }

  run(): Outcome {
    const { members, newcomers, removals, messages, faultsMs, cuts, kills, fullDisks } = this.scenario;
    this.#add();
    for (let i = 1; i < members; i += 1) this.#join();
    this.#pass(TALK_MS);

    const times = (count: number, strike: () => void): void => {
      for (let i = 0; i < count; i += 1) this.after(this.below(faultsMs), strike);
    };
    const somebody = (): Device => this.devices[this.below(this.devices.length)]!;
    times(messages, () => this.#say(somebody()));
    times(newcomers, () => this.#join());
    times(removals, () => this.#remove(this.devices[1 + this.below(members - 1)]!));
    times(cuts, () => this.links[this.below(this.links.length)]!.cut());
    times(kills, () => (somebody().killIn = this.below(5)));
    times(fullDisks, () => (somebody().fullUntilMs = this.nowMs + this.below(10_000)));
    for (let ms = 0; ms < faultsMs; ms += 1_000)
      this.after(ms, () => this.links.forEach((link) => this.chance(0.1) && link.restore()));
    this.#pass(faultsMs);
    for (const device of this.devices) [device.killIn, device.fullUntilMs] = [Infinity, 0];
    for (const link of this.links) link.cut();
    this.#pass(1_000);
    for (const link of this.links) link.restore();
    this.#pass(TALK_MS);

    // Nothing breaks any more, but last words may get lost. Nobody learns of them with a new link or a later message.
    const calmMs = this.nowMs;
    for (const device of this.devices) this.after(this.below(1_000), () => this.#say(device));
    this.#pass(QUIET_MS);
    return this.#outcome(calmMs);
  }

  publish(from: Device, mark: GossipMark, sealed: Uint8Array): void {
    for (const device of this.devices) {
      if (device === from || !from.isOnline || this.chance(this.scenario.losses)) continue;
      const isLate = this.chance(0.05);
      this.after(1 + this.below(isLate ? 20_000 : 200), () => device.isOnline && device.heard(mark, sealed));
    }
  }

  #pass(ms: number): void {
    const untilMs = this.nowMs + ms;
    while (this.#agenda.nextMs <= untilMs) {
      this.nowMs = this.#agenda.nextMs;
      this.#agenda.pop()!();
    }
    this.nowMs = untilMs;
  }

  #add(): Device {
    const device = new Device(this, this.devices.length);
    // All can reach the creator, and some of the others.
    for (const [i, other] of this.devices.entries())
      if (i === 0 || this.chance(0.4)) this.links.push(new Link(this, device, other));
    this.devices.push(device);
    device.start();
    return device;
  }

  /** A new friend comes, whom one of the members lets in. */
  #join(): void {
    const device = this.#add();
    const letIn = (): void => {
      const hosts = this.devices.filter((each) => each !== device && each.removedAtMs === Infinity);
      const host = hosts[this.below(hosts.length)]!;
      host.act((core) => core.membership.admit(device.id, false, device.name));
      if (!host.isKnown(device)) return this.after(1_000, letIn);
      for (const link of this.links) if (link.ends.includes(device)) link.restore();
    };
    letIn();
  }

  /** The device is removed while its last message is on the way. */
  #remove(device: Device): void {
    const [creator] = this.devices;
    this.#say(device);
    creator!.act((core) => core.membership.remove([device.id]));
    if (!creator!.isKnown(device)) device.removedAtMs = Math.min(device.removedAtMs, this.nowMs);
  }

  #say(by: Device): void {
    this.#count += 1;
    const text = `${this.#count} `.padEnd(this.chance(0.1) ? 2 * MAX_PAYLOAD_BYTES : 20, '.');
    const atMs = this.nowMs;
    by.act(
      (core) => core.append({ data: text }),
      () => this.said.push({ text, by, atMs }),
    );
  }

  /** @param calmMs when the faults were over */
  #outcome(calmMs: number): Outcome {
    const [creator] = this.devices;
    // Who was removed may have let somebody in whom the creator had not heard of. That one is not a member either.
    const inside = this.devices.filter((device) => creator!.isKnown(device));
    const outside = this.devices.filter((device) => !inside.includes(device));
    let [missing, uninvited, leaked] = [0, 0, 0];
    for (const { text, by, atMs } of this.said) {
      const shown = inside.filter((device) => device.shows(text)).length;
      if (inside.includes(by)) missing += inside.length - shown;
      if (by.removedAtMs < atMs) uninvited += shown;
      if (inside.includes(by) && atMs >= calmMs) leaked += outside.filter((device) => device.shows(text)).length;
    }
    const different = inside.filter(({ state }) => state !== inside[0]!.state).length;
    const twice = this.devices.reduce((sum, device) => sum + device.twice, 0);
    return { missing, twice, uninvited, leaked, different, forgetful: this.#countForgetful(inside) };
  }

  /** Starts everybody again, without a link. */
  #countForgetful(devices: readonly Device[]): number {
    for (const link of this.links) link.cut();
    const readers = (device: Device): string => {
      const [[, sealed] = []] = device.core.during(this.nowMs, () => device.core.append({ data: 'hello' })).published;
      return devices.flatMap((other) => (sealed !== undefined && other.reads(sealed) ? other.name : [])).join();
    };
    const readersBefore = devices.map(readers);
    const statesBefore = devices.map(({ state }) => state);
    for (const device of devices) device.start();
    const states = devices.map(({ state }) => state);
    return devices.filter((device, i) => states[i] !== statesBefore[i] || readers(device) !== readersBefore[i]).length;
  }
}

/** A member's copy of a group, without a node. @param saved what its agent saved before */
export function coreOf(
  identity: Identity,
  name: string,
  credentials: GroupCredentials,
  saved: ReadonlyMap<string, unknown>,
  nowMs: number,
  newSecret: () => Uint8Array,
): GroupCore {
  const place = {
    our: identity.id,
    saved,
    limits: { maxPayloadBytes: MAX_PAYLOAD_BYTES, maxSavedBytes: 64 * 2 ** 20, maxLogBytes: 64 * 2 ** 20 },
    sign: (message: Uint8Array) => identity.sign(message),
  };
  return new GroupCore(place, nowMs, credentials, { person: identity.id, name }, KEEP, newSecret);
}

/** One device: its copy of the group, its disk, and its app. */
class Device {
  readonly name: string;
  readonly id: PeerId;
  core!: GroupCore;
  killIn = Infinity;
  fullUntilMs = 0;
  removedAtMs = Infinity;
  twice = 0;
  readonly #world: World;
  readonly #identity: Identity;
  /** What the agent saved. */
  readonly #disk = new Map<string, unknown>();
  /** Messages that the app shows. */
  #shown = new Map<string, string>();
  #run = 0;

  constructor(world: World, number: number) {
    this.#world = world;
    this.#identity = identityFromSeed(new Uint8Array(32).fill(number + 1));
    this.id = this.#identity.id;
    this.name = `n${number}`;
  }

  get neighbours(): readonly Device[] {
    return this.#world.links.flatMap((link) => link.neighbourOf(this) ?? []);
  }

  get isOnline(): boolean {
    return this.neighbours.length > 0;
  }

  /** The members and messages that the app shows, as text. */
  get state(): string {
    const { people } = this.core.snapshot as Extract<GroupUpdate, { type: 'all' }>;
    const inside = people.flatMap((person) => person.inside.map((device) => `${person.name} ${device}`));
    return JSON.stringify([inside.sort(), [...this.#shown.values()].sort()]);
  }

  isKnown({ id }: Device): boolean {
    const { people } = this.core.snapshot as Extract<GroupUpdate, { type: 'all' }>;
    return people.some(({ inside }) => inside.includes(id));
  }

  shows(text: string): boolean {
    return [...this.#shown.values()].includes(text);
  }

  reads(sealed: Uint8Array): boolean {
    let isRead = false;
    this.core.during(this.#world.nowMs, () => (isRead = this.core.broadcasts.receive('said', sealed)));
    return isRead;
  }

  /** A new process, with the same disk. */
  start(): void {
    this.#run += 1;
    this.killIn = Infinity;
    this.#load();
    this.#tick(true);
  }

  #load(): void {
    const { secret, devices, nowMs, newSecret } = this.#world;
    const credentials = {
      creator: devices[0]?.id ?? this.id,
      secret,
      rules: this.#world.scenario.rules ?? NEWEST_PROTOCOL,
    };
    this.core = coreOf(this.#identity, this.name, credentials, new Map(this.#disk), nowMs, newSecret);
    this.#show(this.core.snapshot);
  }

  /** Every ten seconds a heartbeat. */
  #tick(isHere: boolean): void {
    this.later(TICK_MS, () => {
      if (isHere) this.act((core) => core.author.sendHeartbeat(null));
      this.act((core) => core.tick());
      this.#tick(!isHere);
    });
  }

  /** Later, unless the process ends before. */
  later(ms: number, run: () => void): void {
    const process = this.#run;
    this.#world.after(ms, () => process === this.#run && run());
  }

  heard(mark: GossipMark, sealed: Uint8Array): void {
    this.act((core) => core.broadcasts.receive(mark, sealed));
  }

  /**
   * One event: what it changes is saved, then the rest happens.
   * @param saved called once it is on disk
   * @returns whether it is
   */
  act(run: (core: GroupCore) => unknown, saved?: () => void): boolean {
    const outcome = this.core.during(this.#world.nowMs, () => void run(this.core));
    if (outcome.refused !== undefined) return false;
    try {
      this.#mayDie();
      this.#save(outcome);
      saved?.();
      this.#perform(outcome);
      return true;
    } catch (error) {
      if (!(error instanceof Killed)) throw error;
      for (const link of this.#world.links) if (link.ends.includes(this)) link.cut();
      this.start();
      return false;
    }
  }

  /** If the disk takes nothing, the device starts again from what is there, and loses its neighbours. */
  #save({ saves }: Followed): void {
    if (saves.length > 0 && this.#world.nowMs < this.fullUntilMs) throw new Killed();
    for (const [key, value] of saves) {
      if (value === undefined) this.#disk.delete(key);
      else this.#disk.set(key, value);
    }
  }

  #perform({ updates: news, unicasts: told, published }: Followed): void {
    for (const one of news) this.#show(one);
    for (const { to, sealed, hasDelta: isGift } of told) {
      this.#mayDie();
      const link = this.#world.links.find((each) => each.neighbourOf(this)?.id === to);
      if (link === undefined) this.later(1, () => this.act((core) => core.neighbours.left(to)));
      else link.carry(this, sealed, isGift);
    }
    for (const [mark, sealed] of published) {
      this.#mayDie();
      this.#world.publish(this, mark, sealed);
    }
  }

  #mayDie(): void {
    this.killIn -= 1;
    if (this.killIn < 0) throw new Killed();
  }

  #show(news: GroupUpdate): void {
    if (news.type === 'all') this.#shown = new Map();
    if (news.type !== 'all' && news.type !== 'messages' && news.type !== 'dropped') return;
    for (const { author, number, data } of news.entries) {
      const key = `${author} ${number}`;
      if (news.type === 'dropped') this.#shown.delete(key);
      else if (this.#shown.has(key)) this.twice += 1;
      else this.#shown.set(key, data as string);
    }
  }
}

/** Carries what two neighbours say to each other, in order. A cut loses what is on its way, and each end notices. */
class Link {
  readonly ends: readonly [Device, Device];
  readonly #world: World;
  #epoch = 0;
  #isUp = false;
  readonly #last = [0, 0];

  constructor(world: World, a: Device, b: Device) {
    this.#world = world;
    this.ends = [a, b];
  }

  /** The device at the other end, if the link is up. */
  neighbourOf(device: Device): Device | undefined {
    const side = this.ends.indexOf(device);
    return this.#isUp && side >= 0 ? this.ends[1 - side] : undefined;
  }

  restore(): void {
    if (this.#isUp) return;
    this.#isUp = true;
    this.#notice((end, other) => end.act((core) => core.sync.met(other.id)));
  }

  cut(): void {
    if (!this.#isUp) return;
    this.#isUp = false;
    this.#notice((end, other) => end.act((core) => core.neighbours.left(other.id)));
  }

  /** Each end notices a change a little later, unless there is another one before. */
  #notice(tell: (end: Device, other: Device) => void): void {
    this.#epoch += 1;
    const epoch = this.#epoch;
    for (const [end, other] of [this.ends, [...this.ends].reverse() as [Device, Device]])
      end.later(1 + this.#world.below(100), () => epoch === this.#epoch && tell(end, other));
  }

  carry(from: Device, data: Uint8Array, isGift: boolean): void {
    const side = this.ends.indexOf(from);
    const to = this.ends[1 - side]!;
    const epoch = this.#epoch;
    const { nowMs, below } = this.#world;
    this.#last[side] = Math.max(this.#last[side]!, nowMs + 1 + below.call(this.#world, 100));
    this.#world.after(this.#last[side] - nowMs, () => {
      if (epoch !== this.#epoch) return;
      to.act((core) => core.neighbours.received(from.id, data));
      if (isGift) from.act((core) => core.neighbours.delivered(to.id));
    });
  }
}
