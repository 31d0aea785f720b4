/**
 * A world of people on a virtual clock. Everybody runs the package's own cores or, for comparison, the reference's.
 * Pure. Links have latencies, and fail only when one of the two leaves.
 */
import { assert } from '../../../base/errors.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import type { GossipConfig } from '../../../wrapper/config.ts';
import { Agenda } from '../agenda.ts';
import type { NodeIndex } from '../nodes.ts';
import { TraceHash } from '../trace-hash.ts';
import type { FriendGraph } from './graphs.ts';
import type { Latency } from './latencies.ts';
import { Person } from './person.ts';
import type { Surroundings } from './person.ts';
import { SimulatedRumor } from './simulated-rumor.ts';

export interface WorldOptions {
  readonly targets: FriendGraph;
  /** The neighbours of each node in the topic's overlay, which count for `anybody`. @defaultValue none */
  readonly neighbors?: FriendGraph;
  readonly latency: Latency;
  readonly random: Random;
  readonly config: (node: NodeIndex) => GossipConfig;
  /** Behave like the others, but note where they first heard of a rumor. @defaultValue none */
  readonly spies?: ReadonlySet<NodeIndex>;
  /** Behave like the others, but drop rumors that are passed to them. @defaultValue none */
  readonly blackHoles?: ReadonlySet<NodeIndex>;
  /** Called for each frame between two nodes. @defaultValue nothing happens */
  readonly onFrame?: (from: NodeIndex, to: NodeIndex, bytes: number) => void;
  /** Everybody follows the rules of reference.ts. @defaultValue false */
  readonly isReference?: boolean;
}

/** By then all watches are open. The longest of a million latencies is near 700 ms, and a watch takes two. */
const SETTLED_MS = 10_000;

export class World implements Surroundings {
  readonly trace: TraceHash = new TraceHash();
  readonly spies: ReadonlySet<NodeIndex>;
  readonly blackHoles: ReadonlySet<NodeIndex>;
  readonly onFrame: Required<WorldOptions>['onFrame'];
  /** Rumors that an agent got twice. Must stay 0. */
  repeats = 0;
  readonly #latency: Latency;
  readonly #people: readonly Person[];
  readonly #byPeer: Map<string, Person> = new Map();
  readonly #rumors: Map<number, SimulatedRumor> = new Map();
  readonly #agenda = new Agenda();
  #said = 0;

  /** Starts everybody, and waits until all watches are open. */
  constructor({
    targets,
    neighbors = [],
    latency,
    random,
    config,
    spies = new Set(),
    blackHoles = new Set(),
    onFrame = () => undefined,
    isReference = false,
  }: WorldOptions) {
    this.#latency = latency;
    this.spies = spies;
    this.blackHoles = blackHoles;
    this.onFrame = onFrame;
    this.#people = targets.map(
      (_, index) =>
        new Person(
          this,
          index,
          {
            our: index.toString(16).padStart(64, '0') as PeerId,
            config: config(index),
            random: random.fork(`person ${index}`),
          },
          isReference,
        ),
    );
    for (const person of this.#people) this.#byPeer.set(person.peer, person);
    for (const person of this.#people) person.step({ type: 'Started' });
    for (const [index, added] of targets.entries()) {
      for (const target of added) {
        const [one, other] = [this.#person(index), this.#person(target)];
        one.meet(other.peer);
        other.step({ type: 'PalChanged', change: 'near', peer: one.peer });
      }
    }
    for (const [index, others] of neighbors.entries())
      for (const other of others)
        this.#person(index).step({ type: 'NeighborChanged', change: 'up', peer: this.#person(other).peer });
    this.runFor(SETTLED_MS);
  }

  get nowMs(): number {
    return this.#agenda.nowMs;
  }

  get size(): number {
    return this.#people.length;
  }

  audiences(): FriendGraph {
    return this.#people.map(({ subscribers }) => [...subscribers].map(({ index }) => index));
  }

  say(origin: NodeIndex): SimulatedRumor {
    const person = this.#person(origin);
    const rumor = new SimulatedRumor((this.#said += 1), origin, person.config.hops - 1, this.size, this.nowMs);
    this.#rumors.set(this.#said, rumor);
    person.say(rumor);
    return rumor;
  }

  /** All links of a node go down, until it is back. */
  leave(node: NodeIndex): void {
    const person = this.#person(node);
    person.isAway = true;
    person.absences += 1;
    for (const other of new Set([...person.subscribers, ...person.sources])) {
      person.lose(other);
      other.lose(person);
    }
  }

  comeBack(node: NodeIndex): void {
    const person = this.#person(node);
    person.isAway = false;
    for (const other of person.sources) person.listenTo(other);
    for (const other of person.subscribers) other.listenTo(person);
  }

  runFor(ms: number): void {
    this.#agenda.runUntil(this.nowMs + ms);
  }

  /** Drops all rumors so far. None may still be on its way. */
  forget(): void {
    this.#rumors.clear();
  }

  // For people.

  after(ms: number, happen: () => void): void {
    this.#agenda.add(this.nowMs + ms, happen);
  }

  send(from: Person, to: Person, arrive: () => void): void {
    if (from.isAway || to.isAway) return;
    const absences = from.absences + to.absences;
    this.after(this.#latency(from.index, to.index), () => {
      if (from.absences + to.absences === absences) arrive();
    });
  }

  note(person: Person, what: string): void {
    this.trace.add(Math.round(this.nowMs));
    this.trace.add(person.index);
    this.trace.addName(what);
  }

  at(peer: string): Person {
    const person = this.#byPeer.get(peer);
    assert(person !== undefined, 'people know only people of their world');
    return person;
  }

  rumor(id: RumorId): SimulatedRumor {
    return this.#rumor(parseInt(id, 16));
  }

  rumorAt(bytes: Uint8Array, idAt: number): SimulatedRumor {
    return this.#rumor(new DataView(bytes.buffer, bytes.byteOffset + idAt).getUint32(0, true));
  }

  #rumor(number: number): SimulatedRumor {
    const rumor = this.#rumors.get(number);
    assert(rumor !== undefined, `rumor ${number} exists`);
    return rumor;
  }

  #person(index: NodeIndex): Person {
    const person = this.#people[index];
    assert(person !== undefined, `person ${index} exists`);
    return person;
  }
}
