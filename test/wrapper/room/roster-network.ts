/** Rosters on links that keep their order, and deliver when a test says so. A signature is the signer's number. */
import type { PeerId } from '../../../src/base/ids.ts';
import { seededRandom } from '../../../src/base/random.ts';
import { encodeLinkState, type MemberRecord } from '../../../src/wrapper/room/member-record.ts';
import { OwnRecords } from '../../../src/wrapper/room/own-records.ts';
import { Roster } from '../../../src/wrapper/room/roster.ts';

export const idOf = (number: number): PeerId => number.toString(16).padStart(4, '0').repeat(16) as PeerId;
export const numberOf = (id: string): number => parseInt(id.slice(0, 4), 16);

export class RosterNode {
  readonly roster: Roster;
  readonly own: OwnRecords;
  readonly told: string[] = [];
  epoch: number;
  value: number | undefined;
  checks = 0;
  dueMs = 0;

  constructor(number: number, epoch: number, seed: number) {
    const our = idOf(number);
    this.roster = new Roster({
      our,
      isAuthentic: ({ id, signature }) => ((this.checks += 1), signature.join() === signatureOf(id).join()),
      valueOf: ({ body }) => ({ data: body[0] }),
      forged: (source) => this.told.push(`forged by ${numberOf(source)}`),
      overflowed: () => this.told.push('full'),
    });
    this.roster.setRoom(true);
    const port = { our, random: seededRandom(seed), roster: this.roster, sign: () => signatureOf(our) };
    this.own = new OwnRecords(epoch, port);
    this.epoch = this.own.beginEpoch();
  }

  review(nowMs: number): void {
    const dueMs = this.roster.review(nowMs);
    if (this.own.isBehind) this.epoch = this.own.beginEpoch();
    const links = this.roster.publicLinks;
    const state = encodeLinkState({ links, address: new Uint8Array(1) });
    const stateMs = this.own.offerLinkState(state, undefined, links.size === 0, nowMs);
    const valueMs = this.value === undefined ? Infinity : this.own.offerValue(Uint8Array.of(this.value), nowMs);
    this.dueMs = Math.min(dueMs, stateMs, valueMs);
  }
}

export function signatureOf(id: PeerId): Uint8Array {
  return Uint8Array.of(numberOf(id) >> 8, numberOf(id));
}

export class RosterNetwork {
  readonly nodes: RosterNode[];
  nowMs = 0;
  /** The batches on their way, by `from to`. */
  readonly #wires = new Map<string, (readonly MemberRecord[])[]>();
  #starts = 0;

  constructor(count: number) {
    this.nodes = Array.from({ length: count }, (_, number) => new RosterNode(number, 0, (this.#starts += 1)));
  }

  link(one: number, other: number): void {
    if (one === other || this.#wires.has(`${one} ${other}`)) return;
    for (const [from, to] of [
      [one, other],
      [other, one],
    ] as const) {
      this.#wires.set(`${from} ${to}`, []);
      this.nodes[from]!.roster.addReader(idOf(to));
      this.#review(from);
    }
  }

  cut(one: number, other: number): void {
    for (const [from, to] of [
      [one, other],
      [other, one],
    ] as const) {
      this.#wires.delete(`${from} ${to}`);
      this.nodes[from]!.roster.removeReader(idOf(to));
      this.nodes[from]!.roster.removeSource(idOf(to));
      this.#review(from);
    }
  }

  present(number: number, value: number): void {
    this.nodes[number]!.value = value;
    this.#review(number);
  }

  /** @param isRestored its disk goes back to the first start */
  restart(number: number, isRestored: boolean): void {
    for (const other of this.#neighboursOf(number)) this.cut(number, other);
    this.nodes[number] = new RosterNode(number, isRestored ? 0 : this.nodes[number]!.epoch, (this.#starts += 1));
  }

  /** Each pick delivers the first batch of one busy wire. */
  deliver(picks: readonly number[]): void {
    for (const pick of picks) {
      const busy = [...this.#wires].filter(([, batches]) => batches.length > 0);
      const [wire, batches] = busy[pick % busy.length] ?? [];
      if (wire === undefined) return;
      const [from, to] = wire.split(' ').map(Number) as [number, number];
      this.nodes[to]!.roster.receive(idOf(from), batches!.shift()!);
      this.#review(to);
    }
  }

  /** Lets time pass, while nothing is delivered. */
  wait(ms: number, each: () => void = () => undefined): void {
    const endMs = this.nowMs + ms;
    for (each(); this.nowMs < endMs; each()) {
      this.nowMs = Math.max(this.nowMs + 1, Math.min(endMs, ...this.nodes.map(({ dueMs }) => dueMs)));
      for (const [number, { dueMs }] of this.nodes.entries()) if (dueMs <= this.nowMs) this.#review(number);
    }
  }

  settle(ms: number): void {
    this.wait(ms, () => {
      while ([...this.#wires.values()].some(({ length }) => length > 0)) this.deliver([0]);
    });
  }

  listAt(number: number): string[] {
    const listed = this.nodes[number]!.roster.listed(this.nowMs);
    return listed.map(({ id, value }) => `${numberOf(id)}=${String(value)}`).sort();
  }

  trueListAt(number: number): string[] {
    const reached = new Set([number]);
    for (const one of reached) for (const other of this.#neighboursOf(one)) reached.add(other);
    const others = [...reached].filter((one) => one !== number && this.nodes[one]!.value !== undefined);
    return others.map((one) => `${one}=${this.nodes[one]!.value}`).sort();
  }

  #neighboursOf(number: number): number[] {
    return [...this.nodes.keys()].filter((other) => this.#wires.has(`${number} ${other}`));
  }

  #review(number: number): void {
    const node = this.nodes[number]!;
    node.review(this.nowMs);
    for (const to of this.#neighboursOf(number)) {
      const news = node.roster.takeNews(idOf(to));
      if (news.length > 0) this.#wires.get(`${number} ${to}`)!.push(news);
    }
  }
}
