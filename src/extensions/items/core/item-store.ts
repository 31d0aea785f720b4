/** Stores the newest version of each item, and ends it by a newer head, its expiry or a lack of room. Sans-I/O. */
import type { Mark } from '../../../base/agent.ts';
import { readHex, type PeerId, type RumorId } from '../../../base/ids.ts';
import { evictedEvent } from './item-losses.ts';
import { MAX_TTL_MS } from '../../../marks/keyed-marks.ts';
import type { EndedItem, EndReason, ItemKey } from '../../../marks/item-types.ts';
import { declaredHopsOf } from '../format/declared-hops.ts';
import { FINAL, type Head, type Version } from '../format/item-format.ts';
import type { Audience } from './audience.ts';
import { versionsOf } from './bounds.ts';
import { SKEW_MS, type Encoded, type ItemContext } from './item-context.ts';
import type { PeerOffers } from './peer-offers.ts';
import type { Current, Entry } from './records.ts';
import type { Room } from './room.ts';

/** A version whose signatures are valid. */
export interface Candidate {
  readonly version: Version;
  readonly rumor: Encoded;
  readonly mark: Mark;
  /** `undefined` if the schema refuses the data. */
  readonly key: ItemKey | undefined;
  readonly by: PeerId | undefined;
}

export interface Arrival {
  /** The sender, if it is known, or this node for its own publication. */
  readonly from: PeerId | undefined;
  readonly reach: number;
  /** The audience's epoch when the rumor came. It may have been forwarded long before the agent handles it. */
  readonly epoch: number;
  /** Set unless it floods: the peers that get it. */
  readonly told?: readonly PeerId[] | undefined;
  /** See {@link Entry.hopsFrom}. */
  readonly hopsFrom?: PeerId | undefined;
  /** It repeats the earlier version, whose holders therefore need no tombstone. */
  readonly isSameAudience?: boolean;
}

/** A head often overtakes its version. The earlier one is shown this much longer, so an edit shows no gap. */
const GRACE_MS = 3_000;
const RANK_BYTES = 16;
export const MAX_SIGNERS = 8;

export class ItemStore {
  readonly #context: ItemContext;
  readonly #audience: Audience;
  readonly #offers: PeerOffers;
  readonly #room: Room;

  constructor(context: ItemContext, audience: Audience, offers: PeerOffers, room: Room) {
    this.#context = context;
    this.#audience = audience;
    this.#offers = offers;
    this.#room = room;
  }

  /** Whether a version has expired, or this node knows a better one. */
  isOver({ head, expires, proof }: Version, nowMs: number): boolean {
    const entry = this.#context.entries.get(head.address);
    if (expires <= nowMs || head.version < (entry?.version ?? 0)) return true;
    return entry?.current?.version === head.version && rankOf(proof) < entry.current.rank;
  }

  isNews({ address, version }: Head): boolean {
    return version > (this.#context.entries.get(address)?.version ?? 0);
  }

  /**
   * Under `pass`, hops count from a version's publisher, who may change with each edit. So an edit that has not lowered
   * the limit goes as far from here as the earlier versions did, or their readers would only get its tombstone.
   */
  declaredBy(version: Version): Entry['declared'] {
    const hops = declaredHopsOf(version);
    if (hops === undefined) return undefined;
    const entry = this.#context.entries.get(version.head.address);
    if (entry?.declared === undefined || hops < entry.declared.hops) return { hops, reach: 0 };
    return { hops, reach: Math.max(entry.declared.reach, this.#offers.reachOf(entry)) };
  }

  receive(candidate: Candidate, arrival: Arrival): void {
    const { entries, bodies, nowMs } = this.#context;
    const { address } = candidate.version.head;
    if (this.isOver(candidate.version, nowMs)) return this.#onOutdated(candidate, arrival);
    const entry = entries.get(address);
    if (arrival.isSameAudience === true) entries.patch(address, { since: undefined });
    if (candidate.key === undefined && entry?.current?.id !== candidate.rumor.id) this.#unstore(address, 'replaced');
    if (entry?.current?.id !== candidate.rumor.id || !bodies.has(address)) return this.#store(candidate, arrival);
    if (arrival.reach > entry.reach) entries.patch(address, { reach: arrival.reach, hopsFrom: arrival.hopsFrom });
  }

  /**
   * Takes a verified head without its version.
   * @param from the sender, if it is known, or this node if it has signed the head
   * @param rumor the rumor that carries it, if any
   */
  bury(head: Head, from: PeerId | undefined, rumor?: RumorId): void {
    const { entries, nowMs, setup } = this.#context;
    if (!this.isNews(head)) return;
    const { address } = head;
    const { current } = this.#raise(head, from, rumor);
    if (current === undefined) this.makeRoom();
    else if (from === setup.our) this.#end(address, undefined);
    else if (head.version === FINAL) this.#end(address, 'withdrawn');
    else entries.patch(address, { current: { ...current, replacedAt: current.replacedAt ?? nowMs + GRACE_MS } });
  }

  /** Notes a version that this node sends on without storing it, so that its replies and tombstones find their way. */
  noteForwarded(head: Head, { from, reach, epoch }: Arrival): void {
    const context = this.#context;
    const known = context.entries.get(head.address);
    if (known !== undefined && (known.current !== undefined || known.version > head.version)) return;
    const { since = epoch } = known?.version === head.version ? known : this.#raise(head, from);
    context.entries.patch(head.address, { ...this.#waysBack(head.address, from), reach, since });
    this.makeRoom();
  }

  /** @returns whether the item was stored */
  remove(address: string): boolean {
    if (!this.#context.bodies.has(address)) return false;
    this.#unstore(address, undefined);
    this.#context.entries.patch(address, { isRemoved: true, offers: undefined });
    this.makeRoom();
    return true;
  }

  /** Sends the stored version no further, and deletes it. A later one is welcome. */
  drop(address: string): void {
    const id = this.#context.entries.get(address)?.current?.id;
    if (id !== undefined) this.#context.emit({ type: 'retract', id });
    this.#unstore(address, 'replaced');
  }

  /** A crash may have come before the outbox saved them. */
  repeatRetractions(): void {
    for (const [, { ids }] of this.#context.retractions.all())
      for (const id of ids) this.#context.emit({ type: 'retract', id });
  }

  /** @param isFinal a retraction erases the relay's copy, and so waits for a confirmed clock */
  sweep(isFinal: boolean): void {
    const { entries, nowMs } = this.#context;
    for (const address of entries.due(nowMs)) {
      const current = entries.get(address)?.current;
      if (current === undefined) entries.delete(address);
      else if (current.replacedAt !== undefined) this.#end(address, 'replaced');
      else {
        if (isFinal) this.#context.emit({ type: 'retract', id: current.id });
        this.#end(address, 'expired');
      }
    }
    this.makeRoom();
  }

  makeRoom(): void {
    const evicted: string[] = [];
    for (let address = this.#room.surplusItem; address !== undefined; address = this.#room.surplusItem) {
      evicted.push(address);
      const { current, offers } = this.#context.entries.get(address) ?? {};
      if (current !== undefined && offers !== undefined) this.#context.emit({ type: 'retract', id: current.id });
      this.#unstore(address, 'evicted');
    }
    this.#context.reportEvicted(evicted, 'item-quota');
    const forgotten: string[] = [];
    for (let address = this.#room.surplusEntry; address !== undefined; address = this.#room.surplusEntry) {
      forgotten.push(address);
      this.#context.entries.delete(address);
    }
    this.#context.reportEvicted(forgotten, 'tombstones');
  }

  /** The flood may have gone on before this node handled the newer head. The tombstone then follows it. */
  #onOutdated({ version, rumor }: Candidate, { from, reach, epoch, told }: Arrival): void {
    const { entries, nowMs } = this.#context;
    const { address } = version.head;
    const entry = entries.get(address);
    this.#context.emit({ type: 'retract', id: rumor.id });
    if (entry === undefined || entry.version <= version.head.version || version.expires <= nowMs) return;
    if (version.expires > entry.until) entries.patch(address, { until: version.expires });
    const reached = reach === 0 ? [] : (told ?? this.#audience.since(epoch));
    this.#offers.sendHead(address, from === undefined ? reached : [from, ...reached]);
  }

  #store(candidate: Candidate, { from, reach, epoch, told, hopsFrom }: Arrival): void {
    const context = this.#context;
    const { head } = candidate.version;
    const { address } = head;
    const isLocal = from === context.setup.our;
    const isNews = this.isNews(head);
    const entry = (isNews ? undefined : context.entries.get(address)) ?? this.#raise(head, from, candidate.rumor.id);
    const rival = entry.current?.version === head.version ? entry.current.id : undefined;
    if (rival !== undefined && rival !== candidate.rumor.id) context.emit({ type: 'retract', id: rival });
    const isRemoved = entry.isRemoved === true && !isLocal;
    const hasBegun = entry.since !== undefined;
    context.entries.set(address, {
      ...(context.entries.get(address) ?? entry),
      share: context.shareOf(from),
      ...this.#waysBack(address, from),
      signers: this.#signersWith(address, entry, candidate.by),
      current: this.#currentOf(candidate, reach, isLocal),
      reach: hasBegun ? Math.max(entry.reach, reach) : reach,
      declared: this.declaredBy(candidate.version),
      since: Math.min(entry.since ?? epoch, epoch),
      told: hasBegun ? entry.told : told,
      offers: told?.length === 0 ? this.#firstOffers(from) : undefined,
      hopsFrom: hopsFromAfter(entry, { reach, hopsFrom }),
      narrowedTo: undefined,
      isRemoved: isRemoved || undefined,
    });
    if (!isRemoved) context.bodies.set(address, candidate.rumor.bytes);
    if (isLocal) context.notices.delete(address);
    else if (!isRemoved && candidate.key !== undefined) context.notices.set(address, { type: 'version' });
    this.makeRoom();
  }

  /** A blocked signer stays, so that further devices cannot show the item again. */
  #signersWith(address: string, { signers }: Entry, by: PeerId | undefined): Entry['signers'] {
    if (by === undefined || signers?.includes(by) === true) return signers;
    if (signers === undefined || signers.length < MAX_SIGNERS) return [...(signers ?? []), by];
    const peer = signers.find((signer) => !this.#context.peers.isBlocked(signer)) ?? by;
    this.#context.report(evictedEvent('signers', { peer, detail: [address] }));
    return [...signers, by].filter((signer) => signer !== peer);
  }

  #firstOffers(from: PeerId | undefined): Entry['offers'] {
    const { setup, isDiscreet } = this.#context;
    return from === undefined || from === setup.our || isDiscreet ? {} : { [from]: 'has' };
  }

  /** A friend is a better way than another device of the user, which may stay off. */
  #waysBack(address: string, from: PeerId | undefined): Pick<Entry, 'via' | 'firstVia'> {
    const context = this.#context;
    const entry = context.entries.get(address);
    const known = entry?.via ?? context.routes.get(address)?.via;
    const friend = context.peers.isOwn(known) || context.secrets.has(address) ? undefined : known;
    const isSibling = from !== context.setup.our && context.peers.isOwn(from);
    const via = context.viaOf(isSibling ? (friend ?? from) : (from ?? known));
    return { via, firstVia: context.viaOf(entry?.firstVia ?? (friend === via ? undefined : friend)) };
  }

  #currentOf({ version, rumor, mark, key, by }: Candidate, reach: number, isLocal: boolean): Current {
    const { entries, peers, setup } = this.#context;
    const { head, replyKey, expires, proof } = version;
    const before = entries.get(head.address)?.current;
    return {
      id: rumor.id,
      mark,
      key: key ?? '',
      version: head.version,
      rank: rankOf(proof),
      by,
      replyKey,
      expires,
      isNear: by === undefined ? reach > 0 : peers.isPal(by),
      isShown: key !== undefined && (isLocal || !setup.isFiltered),
      wasShown: key !== undefined && before !== undefined && isKnownToApp(before),
      ...(key === undefined && { isUnread: true }),
    };
  }

  /** Records a newer head, and sends it after the version that it ends. */
  #raise(head: Head, from: PeerId | undefined, rumor?: RumorId): Entry {
    const context = this.#context;
    const { address, version } = head;
    const before = context.entries.get(address);
    const until = Math.max(before?.until ?? 0, Math.min(head.keepUntil, context.nowMs + MAX_TTL_MS + SKEW_MS));
    const holders = before === undefined ? this.#inheritedHolders(head, from) : this.#offers.holdersOf(address, before);
    const reach = before === undefined ? 0 : this.#offers.reachOf(before);
    const entry = {
      share: context.shareOf(from),
      ...before,
      head: head.bytes,
      version,
      until,
      reach,
      past: this.#pastOf(before, reach),
      since: undefined,
      offers: undefined,
    };
    context.entries.set(address, entry);
    if (before?.current !== undefined && before.current.replacedAt === undefined)
      this.#retract(address, before.current.id, until);
    const secret = context.secrets.get(address);
    if (secret !== undefined)
      context.secrets.patch(address, {
        ...versionsOf([secret], version),
        until: Math.max(secret.until, until),
      });
    // The sender gets the head back, so that the heads of all friends have one audience, and share an envelope.
    this.#offers.sendHead(address, holders.every((peer) => peer === from) ? [] : holders, rumor);
    return entry;
  }

  /** Adds the readers of a version that ends now to those of the earlier ones. */
  #pastOf(ended: Entry | undefined, reach: number): Entry['past'] {
    const { past, since, told } = ended ?? {};
    if (since === undefined || reach === 0) return past;
    if (told === undefined) return { ...past, since: past?.since ?? since };
    const people = told.map((peer) => this.#context.peers.personOf(peer));
    return { ...past, told: [...new Set([...(past?.told ?? []), ...people])] };
  }

  /** The lost device may have forwarded an item that its backup lacks. Under `pass`, a withdrawal floods. */
  #inheritedHolders({ version }: Head, from: PeerId | undefined): readonly PeerId[] {
    const { setup, peers, isDiscreet } = this.#context;
    const isFromFriend = from !== undefined && peers.isPal(from) && !peers.isOwn(from);
    if (setup.restore === undefined || version !== FINAL || isDiscreet || !isFromFriend) return [];
    return peers.admitted().filter((peer) => peers.isPal(peer));
  }

  #retract(address: string, id: RumorId, until: number): void {
    const { secrets, retractions, hasOutbox } = this.#context;
    this.#context.emit({ type: 'retract', id });
    if (hasOutbox === false || !secrets.has(address)) return;
    // A reissue and an edit can share a commit.
    const previous = retractions.get(address)?.ids.slice(-1) ?? [];
    retractions.set(address, { ids: [...previous, id], until });
  }

  /** @param reason `undefined` if the app itself is the cause */
  #end(address: string, reason: EndReason | undefined): void {
    const { entries } = this.#context;
    const entry = entries.get(address);
    this.#unstore(address, reason);
    if (entry !== undefined) entries.patch(address, { current: undefined, reach: this.#offers.reachOf(entry) });
  }

  #unstore(address: string, reason: EndReason | undefined): void {
    const { entries, bodies, notices, secrets } = this.#context;
    const current = entries.get(address)?.current;
    if (!bodies.has(address)) return;
    bodies.delete(address);
    notices.delete(address);
    if (reason === undefined || current === undefined || !isKnownToApp(current)) return;
    const { mark, key, by } = current;
    const item: EndedItem = { address, mark, key, reason, isMine: secrets.has(address), ...(by && { by }) };
    notices.set(address, { type: 'ended', item });
    this.#context.emit({ type: 'report', report: { type: 'ended', item } });
  }
}

function isKnownToApp({ isShown, wasShown, wasHandled }: Current): boolean {
  return isShown || wasShown || wasHandled === true;
}

function hopsFromAfter(entry: Entry, { reach, hopsFrom }: Pick<Arrival, 'reach' | 'hopsFrom'>): Entry['hopsFrom'] {
  return entry.since !== undefined && entry.reach >= reach ? (entry.hopsFrom ?? hopsFrom) : hopsFrom;
}

function rankOf(proof: Uint8Array): string {
  return readHex(proof, 0, RANK_BYTES);
}
