/**
 * What replaces the links between nodes: each message takes its time, and arrives in order. There is no cryptography,
 * and no limit to what a line can carry. Shell.
 */
import { isPeerId } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../base/limits.ts';
import type { Link } from '../../../base/metrics.ts';
import { parseAddress } from '../../../transport/address/address.ts';
import { VERSION } from '../../../transport/channel/hello.ts';
import { LOST } from '../../../transport/link-core/events.ts';
import type { AnyLinks, SearchResult } from '../../../transport/links/links.ts';
import type { LinksOptions } from '../../../transport/links/options.ts';
import { unreachable } from '../../../transport/transport.ts';
import type { Connection, Listening } from '../../../transport/transport.ts';
import type { Latency } from '../gossip/latencies.ts';
import type { VirtualTime } from './virtual-time.ts';

/** A socket and our handshake take two round trips. */
const HANDSHAKE_TRIPS = 4;
/** Until a peer that vanished is missed: a heartbeat of silence, then a ping without an answer. */
const SILENCE_MS = 2 * DEFAULT_NODE_LIMITS.heartbeatMs;

export class LinkNetwork {
  readonly time: VirtualTime;
  readonly latency: Latency;
  readonly ends: Map<PeerId, SimulatedLinks> = new Map();
  /** Those that listen. */
  readonly byAddress: Map<string, SimulatedLinks> = new Map();
  readonly traffic: { messages: number; bytes: number } = { messages: 0, bytes: 0 };
  /** Whether a partition keeps two people from dialling each other. */
  isCut: (a: number, b: number) => boolean = () => false;

  constructor(time: VirtualTime, latency: Latency) {
    this.time = time;
    this.latency = latency;
  }

  /** Whom a peer id or an address stands for. */
  find(target: string): SimulatedLinks | undefined {
    return isPeerId(target) ? this.ends.get(target) : this.byAddress.get(parseAddress(target).url);
  }
}

/** One end of a link. Both ends have the same wire. */
interface LinkEnd {
  readonly other: SimulatedLinks;
  readonly wire: object;
  readonly isDialled: boolean;
  readonly traffic: { sentBytes: number; receivedBytes: number };
}

export class SimulatedLinks implements AnyLinks {
  readonly id: PeerId;
  readonly #network: LinkNetwork;
  readonly #person: number;
  readonly #options: LinksOptions;
  readonly #up = new Map<PeerId, LinkEnd>();
  /** Over all links. */
  readonly traffic = { sentBytes: 0, receivedBytes: 0 };
  /** Where it listens. */
  #address: string | undefined;
  isAway = false;
  #isClosed = false;

  constructor(network: LinkNetwork, person: number, options: LinksOptions) {
    this.id = options.identity.id;
    this.#network = network;
    this.#person = person;
    this.#options = options;
    network.ends.set(this.id, this);
  }

  listen(address: string): Promise<string> {
    this.#address = address;
    this.#network.byAddress.set(address, this);
    return Promise.resolve(address);
  }

  /** Nobody needs a door where everybody can be dialled. */
  openDoor(address: string): Promise<Listening> {
    return Promise.reject(unreachable(address));
  }

  /** Nobody looks around in a network that is simulated. */
  openGate(address: string): Promise<Listening> {
    return this.openDoor(address);
  }

  /** All links are direct here. */
  add(_peer: PeerId, socket: Connection): void {
    socket.terminate();
  }

  async connect(address: string): Promise<PeerId> {
    const other = this.#network.find(parseAddress(address).peer ?? address);
    if (other === undefined || !(await this.#dial(other))) throw unreachable(address);
    return other.id;
  }

  /** Everybody knows all addresses. */
  async search(target: string): Promise<SearchResult> {
    const other = this.#network.find(target);
    const isUp = other !== undefined && other !== this && (await this.#dial(other));
    return { peer: isUp ? other.id : undefined, isForeign: false };
  }

  send(peer: PeerId, message: Uint8Array, rest: Uint8Array = new Uint8Array(0)): boolean {
    return this.#send(peer, [message, rest], undefined);
  }

  /** A parcel arrives in one piece. */
  sendParcel(peer: PeerId, label: Uint8Array, parts: readonly Uint8Array[]): boolean {
    return this.#send(peer, parts, label.slice());
  }

  #send(peer: PeerId, parts: readonly Uint8Array[], label: Uint8Array | undefined): boolean {
    const end = this.#up.get(peer);
    if (end === undefined) return false;
    // The sender may use its bytes again.
    const bytes = Buffer.concat(parts);
    const { traffic } = this.#network;
    traffic.messages += 1;
    traffic.bytes += bytes.length;
    this.traffic.sentBytes += bytes.length;
    end.traffic.sentBytes += bytes.length;
    this.#later(end.other, 1, () => end.other.#receive(this.id, end.wire, bytes, label));
    return true;
  }

  congested(): boolean {
    return false;
  }

  isCarried(): boolean {
    return false;
  }

  isUp(peer: PeerId): boolean {
    return this.#up.has(peer);
  }

  versionOf(): number {
    return VERSION;
  }

  peers(): PeerId[] {
    return [...this.#up.keys()];
  }

  list(): readonly Link[] {
    const ends = [...this.#up.values()];
    return ends.map(({ other, isDialled, traffic }) => ({
      peer: other.id,
      isCarried: false,
      via: undefined,
      address: isDialled ? other.#address : undefined,
      ...traffic,
      rttMs: 2 * this.#network.latency(this.#person, other.#person),
      version: VERSION,
    }));
  }

  isDialled(peer: PeerId): boolean {
    return this.#up.get(peer)?.isDialled === true;
  }

  disconnect(peer: PeerId, reason: string): void {
    const end = this.#up.get(peer);
    if (end === undefined) return;
    this.#network.time.after(0, this.#person, () => this.#lose(end, reason));
    this.#later(end.other, 1, () => end.other.#loseWire(this.id, end.wire, reason));
  }

  close(): Promise<void> {
    this.#isClosed = true;
    for (const peer of this.#up.keys()) this.disconnect(peer, 'closed');
    return Promise.resolve();
  }

  /** Vanishes without a word. What is on its way to here is lost. */
  leave(): void {
    this.isAway = true;
    for (const peer of this.peers()) this.breakLink(peer);
  }

  /**
   * Breaks one link. The frames on their way to here are lost, and so are those that the peer sends until it notices.
   * @param silenceMs until it does
   */
  breakLink(peer: PeerId, silenceMs: number = SILENCE_MS): void {
    const end = this.#up.get(peer);
    if (end === undefined) return;
    this.#lose(end, LOST);
    this.#network.time.after(silenceMs, this.#person, () => end.other.#loseWire(this.id, end.wire, LOST));
  }

  /** Is there again, and dials its friends, as a computer does that wakes up. */
  comeBack(): void {
    this.isAway = false;
    this.#options.events.onWoken();
  }

  get #isOnline(): boolean {
    return !this.isAway && !this.#isClosed;
  }

  #later(other: SimulatedLinks, trips: number, run: () => void): void {
    this.#network.time.after(
      Math.max(1, trips * this.#network.latency(this.#person, other.#person)),
      this.#person,
      run,
    );
  }

  /** Resolves with whether there is a link now. */
  #dial(other: SimulatedLinks): Promise<boolean> {
    if (this.isUp(other.id)) return Promise.resolve(true);
    return new Promise((resolve) => this.#later(other, HANDSHAKE_TRIPS, () => resolve(this.#establish(other))));
  }

  #establish(other: SimulatedLinks): boolean {
    if (this.isUp(other.id)) return true;
    if (!this.#isOnline || !other.#isOnline || this.#network.isCut(this.#person, other.#person)) return false;
    // It may not have missed us yet.
    other.#loseWire(this.id, other.#up.get(this.id)?.wire, LOST);
    const wire = {};
    this.#linkUp({ other, wire, isDialled: true, traffic: { sentBytes: 0, receivedBytes: 0 } });
    other.#linkUp({ other: this, wire, isDialled: false, traffic: { sentBytes: 0, receivedBytes: 0 } });
    return true;
  }

  #linkUp(end: LinkEnd): void {
    const { other, isDialled } = end;
    this.#up.set(other.id, end);
    this.#options.events.onUp(other.id, {
      dialled: isDialled ? other.#address : undefined,
      host: `person-${other.#person}`,
      isCarried: false,
    });
  }

  #receive(from: PeerId, wire: object, bytes: Uint8Array, label: Uint8Array | undefined): void {
    const end = this.#up.get(from);
    if (end?.wire !== wire) return;
    this.traffic.receivedBytes += bytes.length;
    end.traffic.receivedBytes += bytes.length;
    if (label === undefined) this.#options.events.onMessage(from, bytes);
    else this.#options.events.onParcel(from, label, bytes, 0);
  }

  #loseWire(peer: PeerId, wire: object | undefined, reason: string): void {
    const end = this.#up.get(peer);
    if (end !== undefined && end.wire === wire) this.#lose(end, reason);
  }

  #lose(end: LinkEnd, reason: string): void {
    const { id } = end.other;
    if (this.#up.get(id) !== end) return;
    this.#up.delete(id);
    this.#options.events.onDown(id, reason, reason === LOST);
  }
}
