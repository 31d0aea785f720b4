/** The state that the parts of the item core share, and the effects that wait for the next commit. Sans-I/O. */
import type { AgentEvent, Effect, Mark, Wire } from '../../../base/agent.ts';
import type { RestoreKind } from '../../../base/backup-records.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import { evictedEvent, type EvictedCode } from './item-losses.ts';
import type { RuledMark } from '../../../marks/mark-schemas.ts';
import type { GossipConfig } from '../../../wrapper/config.ts';
import type { Origin, Scope, Version } from '../format/item-format.ts';
import { HEAD_POKE } from '../format/item-names.ts';
import type {
  Entry,
  Inheritance,
  LocalLetter,
  Notice,
  Restore,
  Retractions,
  Route,
  Secret,
  Silence,
  Standing,
  Thread,
} from './records.ts';
import { Table } from './table.ts';

export interface Encoded {
  readonly id: RumorId;
  readonly bytes: Uint8Array;
}

/** The item core's view of the user's trust. All answers are up to date. */
export interface PeersPort {
  mayTell(peer: PeerId): boolean;
  /** The pals whom `tell` admits, and the subscribers. */
  admitted(): readonly PeerId[];
  mutuals(): readonly PeerId[];
  isMutual(peer: PeerId): boolean;
  isPal(peer: PeerId): boolean;
  /** Whether the peer is blocked, or a removed device. */
  isBarred(peer: PeerId): boolean;
  isBlocked(peer: PeerId | undefined): boolean;
  /** Like {@link isBlocked}, but false while the user's trust is being loaded, when everybody counts as blocked. */
  isKnownBlocked?(peer: PeerId): boolean;
  isOwn(peer: PeerId | undefined): boolean;
  /** Whether the user has removed this device of theirs. */
  wasOwn?(peer: PeerId): boolean;
  /** See `Trust.revoked`. */
  revoked?(): readonly PeerId[];
  /** See `Trust.isUnaware`. */
  isUnaware?(peer: PeerId): boolean;
  personOf(peer: PeerId): PeerId;
  /** The present devices of the friend who has removed this one. */
  heirsOf?(peer: PeerId): readonly PeerId[];
  /** The peer and its owner's other devices, without this node. */
  devicesOf(peer: PeerId): readonly PeerId[];
  hasLabel(peer: PeerId, label: string): boolean;
  /** Whether the user has added this peer, and it is a device of this person. */
  isFriendsDevice(peer: PeerId, person: PeerId): boolean;
}

/** The item core's view of the gossip below it. */
export interface GossipPort {
  readonly config: GossipConfig;
  readonly maxHops: number;
  /** The `hops` in the app's code. */
  readonly givenHops: number;
  /** The most hops that any copy of a rumor had left here, as far as the node remembers. */
  reachOf(id: RumorId): number;
  /** Whether proxy passing holds the rumor. */
  isPassing(id: RumorId): boolean;
  /** The version in a stored rumor. */
  versionIn(rumor: Uint8Array): Version | undefined;
  /** Makes a rumor of a head, a sealed reply or, under a keyed mark, a version. */
  encode(mark: Mark, content: Uint8Array): Encoded;
  /** Makes a rumor of a version in its stored form, whether or not the app still has such a mark. */
  reissue(origin: Origin, version: Uint8Array): Encoded;
}

export interface ItemSetup {
  readonly our: PeerId;
  readonly scope: Scope;
  /** Wall clock of the start, ms since 1970. */
  readonly startMs: number;
  readonly saved: ReadonlyMap<string, unknown>;
  /** The most bytes of all stored items. */
  readonly maxBytes: number;
  /** The longest `ttlMs` of the app's marks. */
  readonly ttlMs: number;
  /** The app has the operator `incoming`, so an item is hidden until that has let it through. */
  readonly isFiltered: boolean;
  /** Set on a restored device. */
  readonly restore?: RestoreKind | undefined;
  readonly isClockConfirmed?: () => boolean;
  readonly ruleOf: (mark: Mark) => Pick<RuledMark, 'direct' | 'notify' | 'ttlMs'> | undefined;
  /** Whether this version of the app has a schema that the reply fits. */
  readonly canRead: (letter: LocalLetter) => boolean;
  readonly peers: PeersPort;
  readonly gossip: GossipPort;
  /** A CSPRNG, except in tests. */
  readonly draw: (length: number) => Uint8Array;
}

/** The allowance for clocks that differ. */
export const SKEW_MS = 86_400_000;
const COARSE_STEP_MS = 86_400_000;
/** The app is warned when this share of a bound is used (our choice). */
export const WARNING_SHARE = 0.8;
/** Keys, ways and replies outlast their item by the life of a forward in an outbox, where its renewal may wait. */
const RENEWAL_WAIT_MS = 30 * 86_400_000;
/** The one share of all peers that are no pals. */
const ANYBODY = '*';

export class ItemContext {
  readonly setup: ItemSetup;
  readonly peers: PeersPort;
  readonly gossip: GossipPort;
  readonly entries: Table<Entry>;
  /** The rumor of each stored item's current version. */
  readonly bodies: Table<Uint8Array>;
  readonly secrets: Table<Secret>;
  readonly retractions: Table<Retractions>;
  readonly threads: Table<Thread>;
  readonly letters: Table<LocalLetter>;
  readonly expiredLetters: Table<LocalLetter>;
  readonly silences: Table<Silence>;
  readonly routes: Table<Route>;
  readonly notices: Table<Notice>;
  readonly standings: Table<Standing>;
  readonly inheritances: Table<Inheritance>;
  readonly restores: Table<Restore>;
  /** By revoked device whose removal this one has heard of: how often this one has moved the items for it. */
  readonly revoked: Table<number>;
  /** This restored device has yet to read the records that are newer than its backup. */
  isRecovering: boolean;
  /** Wall clock of the current event, ms since 1970. */
  nowMs: number;
  /** `undefined` until the host has said so, just after the start. */
  hasOutbox: boolean | undefined;
  /** The outputs of `incoming` that cannot be saved, by the stored bytes that they stem from. */
  readonly outputs: WeakMap<Uint8Array, { readonly data: unknown }> = new WeakMap();
  #hasSentDirectly = false;
  #effects: Effect[] = [];

  constructor(setup: ItemSetup) {
    const { saved } = setup;
    this.setup = setup;
    this.nowMs = setup.startMs;
    this.peers = setup.peers;
    this.gossip = setup.gossip;
    this.entries = new Table<Entry>('entry', saved, dueOf);
    this.bodies = new Table('body', saved);
    this.secrets = new Table<Secret>('secret', saved, untilOf);
    this.retractions = new Table<Retractions>('retracted', saved, untilOf);
    this.threads = new Table<Thread>('thread', saved, ({ until }) => until + RENEWAL_WAIT_MS);
    this.letters = new Table<LocalLetter>('letter', saved, keptUntilOf);
    this.expiredLetters = new Table<LocalLetter>('expired', saved, (letter) => keptUntilOf(letter) + RENEWAL_WAIT_MS);
    this.silences = new Table<Silence>('silence', saved, untilOf);
    this.routes = new Table<Route>(
      'route',
      saved,
      ({ item, bytes, until }) => until + (item !== undefined && bytes === undefined ? RENEWAL_WAIT_MS : 0),
    );
    this.notices = new Table('notice', saved);
    this.standings = new Table<Standing>('standing', saved, untilOf);
    this.inheritances = new Table<Inheritance>('inherited', saved, untilOf);
    this.restores = new Table('restore', saved);
    this.revoked = new Table('revoked', saved);
    this.isRecovering = setup.restore !== undefined && this.restores.get(setup.our)?.isDone !== true;
  }

  get nextDueMs(): number {
    return Math.min(...this.#tables.map(({ nextDueMs }) => nextDueMs));
  }

  /** Under `pass`, an author must act like any holder, and the app learns no sender. */
  get isDiscreet(): boolean {
    return this.gossip.config.pass !== false;
  }

  /**
   * The time for a field that others read. Friends see who is online when, so under `pass` it is rounded to a day, or
   * to a tenth of a shorter life.
   */
  coarseNowMs(lifeMs: number, round: (steps: number) => number = Math.floor): number {
    const stepMs = Math.max(1, Math.min(COARSE_STEP_MS, Math.ceil(lifeMs / 10)));
    return this.isDiscreet ? stepMs * round(this.nowMs / stepMs) : this.nowMs;
  }

  /** Applies an own item's limits to a reach. Under `pass`, fewer hops for own items would name their author. */
  hopsOf(address: string, reach: number): number {
    const secret = this.secrets.get(address);
    if (secret === undefined || this.isDiscreet) return reach;
    return Math.min(reach, secret.hops ?? Infinity, this.gossip.config.hops);
  }

  isDirect(mark: Mark): boolean {
    return !this.isDiscreet && this.setup.ruleOf(mark)?.direct === true;
  }

  /** A reply lasts as long as the latest version of its item, even if it was sealed for an earlier one. */
  endWith(item: string | undefined, expires: number): number {
    return Math.max(expires, this.entries.get(item ?? '')?.current?.expires ?? 0);
  }

  isBlocked({ signers = [] }: Entry): boolean {
    return signers.some((device) => this.peers.isBlocked(device));
  }

  /** A way back names a friend by the person's id, so it outlasts the removal of a device. */
  viaOf(sender: PeerId | undefined): PeerId | undefined {
    if (sender === undefined) return undefined;
    return this.peers.isOwn(sender) ? sender : this.peers.personOf(sender);
  }

  shareOf(sender: PeerId | undefined): string {
    if (sender === undefined) return ANYBODY;
    return sender === this.setup.our || this.peers.isPal(sender) ? sender : ANYBODY;
  }

  emit(effect: Effect): void {
    this.#effects.push(effect);
  }

  report(event: AgentEvent): void {
    this.emit({ type: 'report', report: { type: 'event', event } });
  }

  reportEvicted(addresses: readonly string[], code: EvictedCode): void {
    if (addresses.length > 0) this.report(evictedEvent(code, { count: addresses.length, detail: addresses }));
  }

  /** The age of a record whose time a peer has chosen. A date in the future must not keep it ahead of honest ones. */
  plausibleTime(claimedMs: number): number {
    return claimedMs > this.nowMs + SKEW_MS ? 0 : claimedMs;
  }

  /** Under `pass`, tells the app once that a head or a reissue of an own item has taken no proxy. */
  sentDirectly(): void {
    if (!this.isDiscreet || this.#hasSentDirectly) return;
    this.#hasSentDirectly = true;
    this.report({ name: 'pass-hides-nothing', reason: 'a change of an item has gone to its holders directly' });
  }

  /** A head has no content and only ends a version, so it passes a block. */
  mayPoke(peer: PeerId, mark: Mark): boolean {
    const { peers, setup } = this;
    return peer !== setup.our && (!peers.isBarred(peer) || (mark === HEAD_POKE && peers.isBlocked(peer)));
  }

  /** Sends a lasting poke to each of the peers that may get it. @returns those peers */
  poke(
    peers: Iterable<PeerId>,
    wire: Wire,
    mark: Mark,
    data: unknown,
    lastsUntilMs: number,
    { rung = [], mayWait = false }: { readonly rung?: readonly PeerId[]; readonly mayWait?: boolean } = {},
  ): readonly PeerId[] {
    const { scope } = this.setup;
    const reached = [...new Set(peers)].filter((peer) => this.mayPoke(peer, mark));
    for (const peer of reached)
      this.emit({
        type: 'poke',
        wire,
        peer,
        agent: scope[1],
        mark,
        data,
        lastsUntilMs,
        ...(rung.includes(peer) && { rings: true }),
        ...(mayWait && { mayWait }),
      });
    return reached;
  }

  /**
   * Offers a rumor to one peer, as a first answer.
   * @returns whether the config allows that
   */
  answer(to: PeerId, { id, bytes }: Encoded, reach: number, tracked?: 'due' | 'posted'): boolean {
    const { config, maxHops } = this.gossip;
    if (reach === 0 || config.hops === 0 || !this.peers.mayTell(to) || this.gossip.isPassing(id)) return false;
    this.emit({
      type: 'answer',
      to,
      id,
      body: bytes,
      hops: Math.min(reach, maxHops) - 1,
      load: () => bytes,
      ...(tracked && { tracked }),
    });
    return true;
  }

  /** The changes and messages since the last call. */
  take(): readonly Effect[] {
    const effects = this.#effects;
    this.#effects = [];
    return [...this.#tables.flatMap((table) => table.takeChanges()), ...effects];
  }

  get #tables(): readonly Pick<Table<unknown>, 'nextDueMs' | 'takeChanges'>[] {
    const { entries, bodies, secrets, retractions, notices, standings } = this;
    const ofReplies = [this.threads, this.letters, this.expiredLetters, this.silences, this.routes];
    const ofDevices = [this.inheritances, this.restores, this.revoked];
    return [entries, bodies, secrets, retractions, ...ofReplies, notices, standings, ...ofDevices];
  }
}

/** When a version stops being shown. */
export function endOf({ expires, replacedAt = Infinity }: NonNullable<Entry['current']>): number {
  return Math.min(expires, replacedAt);
}

export function keptUntilOf({ keptUntil, until }: LocalLetter): number {
  return keptUntil ?? until;
}

function dueOf({ current, until }: Entry): number {
  return current === undefined ? until : endOf(current);
}

function untilOf({ until }: { readonly until?: number | undefined }): number | undefined {
  return until;
}
