/**
 * Brings a restored device up to date from the records that the backup's maker has kept. Until then, the device offers
 * none of the user's items from its backup, since any of them may have been withdrawn. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { DIRECT_POKE } from '../../../marks/reserved-paths.ts';
import { tagOf, type BackupHeader, type KeptRecord, type Tags } from '../format/backup-format.ts';
import { FINAL, isTrueHead } from '../format/item-format.ts';
import { wireOf } from '../format/item-names.ts';
import { parseReply, type SealedReply } from '../format/reply-format.ts';
import type { SharedRecord } from '../format/shared-records.ts';
import type { Audience } from './audience.ts';
import type { DeviceSync } from './device-sync.ts';
import type { ItemContext } from './item-context.ts';
import type { Candidate, ItemStore } from './item-store.ts';
import type { OwnItems } from './own-items.ts';
import { isReader } from './readers.ts';
import type { LocalLetter } from './records.ts';
import type { ReplyRoutes } from './reply-routes.ts';

interface Parts {
  readonly audience: Audience;
  readonly store: ItemStore;
  readonly own: OwnItems;
  readonly routes: ReplyRoutes;
  readonly sync: DeviceSync;
}

const GAPS = {
  'no-records':
    'No relay has the keys that are newer than the backup, so any later items and conversations are lost here.',
  pass: 'Under `pass`, a backup gets no later keys, so any later items and conversations are lost here.',
  friends: 'The backup lacks some of your friends. They keep your items until you add them again.',
  trust: 'The backup admits friends whom you had excluded since. Check them before you publish or edit anything.',
  'former-friend': 'Former friends have brought some items, and may not tell this device when those end.',
  'no-key': 'A removed device of yours has published an item whose key this one lacks. It stays until it expires.',
} as const;

export class Recovery {
  readonly #context: ItemContext;
  readonly #parts: Parts;
  /** The addresses that were reported in this run. */
  readonly #orphans = new Set<string>();

  constructor(context: ItemContext, parts: Parts) {
    this.#context = context;
    this.#parts = parts;
    context.entries.follow((address, entry) => entry ?? this.#orphans.delete(address));
  }

  begin(): void {
    const { restores, standings, peers, setup, isRecovering, nowMs } = this.#context;
    const restore = restores.get(setup.our);
    if (!isRecovering || restore?.friends !== undefined) return;
    // The user's other devices may have read nothing of what the lost one had sent them.
    for (const device of peers.devicesOf(setup.our)) standings.patch(device, { isSynced: false, pagedTo: undefined });
    for (const [device] of restores.all()) restores.delete(device);
    restores.set(setup.our, { ...restore, atMs: nowMs, friends: this.#friends.map((peer) => peers.personOf(peer)) });
  }

  /** A start that is cut short takes all records again, which changes nothing. */
  take(record: KeptRecord, candidate: Candidate | undefined, maker: PeerId, { admitted }: BackupHeader): void {
    const { sealed, isShed } = record;
    const shared = this.#renewed(record.shared);
    const { secrets, nowMs } = this.#context;
    if (shared.until <= nowMs) return;
    const isNews = this.#parts.sync.receive(shared, maker);
    // The restore itself repeats or names this reply.
    if (isNews && shared.type === 'letter') this.#context.routes.patch(shared.address, { sentBy: undefined });
    if (isNews && sealed !== undefined) this.#adopt(sealed);
    if (isNews && isShed) this.#context.reportEvicted([shared.address], 'replies-of-lost-device');
    if (shared.type !== 'secret' || !secrets.has(shared.address)) return;
    this.#takeItem(record, candidate?.version.head.address === shared.address ? candidate : undefined, maker, admitted);
    this.#parts.own.recovered(shared.address);
  }

  /** @param header `undefined` if nothing could be read. A later start with an outbox then tries again */
  finish(header: BackupHeader | undefined, isWhole: boolean): void {
    const context = this.#context;
    const { restores, setup } = context;
    const wasTold = restores.get(setup.our)?.wasTold === true;
    context.isRecovering = false;
    if (header === undefined && wasTold) return;
    if (!wasTold) {
      this.#resendUnanswered();
      this.#parts.routes.forwardAgain();
      context.reportEvicted(this.#parts.routes.shed, 'replies-of-lost-device');
    }
    if (header === undefined) restores.patch(setup.our, { wasTold: true });
    else restores.set(setup.our, { isDone: true, atMs: restores.get(setup.our)?.atMs });
    const gap = this.#gapIn(header, isWhole);
    if (gap !== undefined) context.report({ name: 'unrecovered', value: gap, reason: GAPS[gap] });
    const withheld = new Set(
      [...context.inheritances.all()].flatMap(([, one]) => (one.expires > 0 ? one.withheld : [])),
    );
    if (withheld.size > 0)
      context.report({ name: 'unrecovered', value: 'trust', reason: GAPS.trust, detail: [...withheld] });
    const absent = [...context.inheritances.all()].flatMap(([address]) => this.#nameIfAbsent(address) ?? []);
    if (absent.length === 0) return;
    const reason = 'The relay has lost the data of some of your items. You can still withdraw or replace them.';
    context.report({ name: 'unrecovered', value: 'no-data', reason, count: absent.length, detail: absent });
  }

  /** A removed device will send no more keys, so the items that it has signed without sharing one stay as they are. */
  reportOrphans(addresses: Iterable<string>): void {
    const { entries, secrets, peers, setup, isRecovering } = this.#context;
    if (setup.restore === undefined || isRecovering) return;
    for (const address of addresses) {
      const { mark, key, by } = entries.get(address)?.current ?? {};
      if (by === undefined || secrets.has(address) || this.#orphans.has(address) || !peers.wasOwn?.(by)) continue;
      this.#orphans.add(address);
      this.#context.report({ name: 'unrecovered', value: 'no-key', reason: GAPS['no-key'], detail: [{ mark, key }] });
    }
  }

  /**
   * Friends stop reading the outbox of a removed device, so this one repeats the replies that have left there, or names
   * those that it cannot. Under `pass`, a repetition would name their author.
   */
  resendOfRemoved(): void {
    const { routes, peers, isDiscreet, isRecovering, hasOutbox } = this.#context;
    if (hasOutbox === undefined || isRecovering) return;
    const ids = new Set([...routes.all()].flatMap(([id, { sentBy }]) => (sentBy && peers.wasOwn?.(sentBy) ? id : [])));
    if (ids.size === 0) return;
    const lacking: string[] = [];
    for (const id of this.#unanswered().filter((one) => ids.has(one))) {
      const reply = isDiscreet ? undefined : parseReply(routes.get(id)?.bytes);
      if (reply === undefined) lacking.push(id);
      else this.#resend(reply);
    }
    for (const id of ids) routes.patch(id, { sentBy: undefined });
    // Without an outbox, a reply has left only once a friend has it.
    if (hasOutbox) this.#context.reportEvicted(lacking, 'replies-of-lost-device');
  }

  /** The peer has added this device. */
  noteAware(peer: PeerId): void {
    const { standings } = this.#context;
    if (this.#isLinked && standings.get(peer)?.isAware !== true) standings.patch(peer, { isAware: true });
  }

  /** A friend sends the end of an item to the devices that it knew, which this one may not have been. */
  reportEstranged(): void {
    const { entries, secrets, restores, standings, peers, setup, gossip, isRecovering } = this.#context;
    const isLinked = this.#isLinked;
    const restoredMs = isLinked ? Infinity : restores.get(setup.our)?.atMs;
    const { hear } = gossip.config;
    if (restoredMs === undefined || isRecovering || (hear !== 'mutuals' && hear !== 'targets')) return;
    const isHeard = (peer: PeerId): boolean =>
      hear === 'mutuals' ? peers.isMutual(peer) : peers.isFriendsDevice(peer, peer);
    const isAware = (peer: PeerId): boolean => standings.get(peer)?.isAware === true;
    const isFormer = (via: PeerId): boolean =>
      !peers.isOwn(via) && peers.wasOwn?.(via) !== true && !peers.isBlocked(via) && !peers.devicesOf(via).some(isHeard);
    // A linked device has no gap in its past, so it misses nothing from a friend who has known it.
    const mayBeSilent = (via: PeerId): boolean => isFormer(via) && !(isLinked && peers.devicesOf(via).some(isAware));
    const formers = new Map<PeerId, boolean>();
    const detail: string[] = [];
    for (const [address, { via, current, isRemoved }] of entries.all()) {
      if (via === undefined || current === undefined || current.version > restoredMs || isRemoved === true) continue;
      if (secrets.has(address) || this.#orphans.has(address)) continue;
      if (!formers.has(via)) formers.set(via, mayBeSilent(via));
      if (formers.get(via) === true) detail.push(address);
    }
    for (const address of detail) this.#orphans.add(address);
    if (detail.length > 0)
      this.#context.report({ name: 'unrecovered', value: 'former-friend', reason: GAPS['former-friend'], detail });
  }

  #renewed(record: SharedRecord): SharedRecord {
    const context = this.#context;
    if (record.type !== 'letter' || record.until > context.nowMs) return record;
    return { ...record, until: context.endWith(record.item, context.threads.get(record.conversation)?.until ?? 0) };
  }

  #gapIn(header: BackupHeader | undefined, isWhole: boolean): keyof typeof GAPS | undefined {
    const { peers, isDiscreet } = this.#context;
    if (isDiscreet || header?.isDiscreet === true) return 'pass';
    if (header === undefined || !isWhole) return 'no-records';
    const known = new Set(this.#friends.map((peer) => tagOf(peers.personOf(peer))));
    return header.admitted.every((tag) => known.has(tag)) ? undefined : 'friends';
  }

  #nameIfAbsent(address: string): object | undefined {
    const { secrets, entries, inheritances, nowMs } = this.#context;
    const { mark, key, version = FINAL } = secrets.get(address) ?? {};
    const isLive = version !== FINAL && (inheritances.get(address)?.expires ?? 0) > nowMs;
    return isLive && entries.get(address)?.current?.version !== version ? { mark, key } : undefined;
  }

  #takeItem(record: KeptRecord, candidate: Candidate | undefined, maker: PeerId, admitted: Tags): void {
    const { entries, inheritances, peers, setup } = this.#context;
    const { store, audience } = this.#parts;
    const { head, reach, expires } = record;
    const { address, until } = record.shared;
    const version = head?.version ?? 0;
    if (version < (entries.get(address)?.version ?? 0)) return;
    const readers = new Set(record.told ?? admitted);
    const wasReader = (peer: PeerId): boolean => readers.has(tagOf(peers.personOf(peer)));
    const friends = this.#friends;
    inheritances.set(address, {
      version,
      expires,
      withheld: this.#revived(
        address,
        version,
        friends.filter((peer) => !wasReader(peer)),
      ),
      until,
    });
    const told = record.told && friends.filter(wasReader);
    if (candidate !== undefined) {
      this.#context.emit({ type: 'remember', id: candidate.rumor.id, hops: 0, delivered: true, relayed: false });
      return store.receive(candidate, { from: maker, reach, epoch: audience.epoch, told });
    }
    if (head?.address !== address || !store.isNews(head) || !isTrueHead(setup.scope, head)) return;
    store.bury(head, maker);
    // With its reach, greetings bring the head to the friends who have not read it from the lost device.
    entries.patch(address, { reach });
  }

  /** The people among these who may read the item only because the backup has set back the user's trust. */
  #revived(address: string, version: number, excluded: readonly PeerId[]): readonly PeerId[] {
    const { inheritances, restores, secrets, peers, setup } = this.#context;
    const earlier = inheritances.get(address);
    const people = excluded
      .filter((peer) => peers.mayTell(peer) && isReader(peer, secrets.get(address), peers))
      .map((peer) => peers.personOf(peer))
      .filter((person) => restores.get(setup.our)?.friends?.some((friend) => peers.personOf(friend) === person));
    return [...new Set([...people, ...(earlier?.version === version ? earlier.withheld : [])])];
  }

  /** A reply in the backup may have left only for the lost device's outbox, which friends stop reading. */
  #resendUnanswered(): void {
    const { letters, routes } = this.#context;
    const unanswered = new Set(this.#unanswered());
    for (const [id, letter] of letters.all()) {
      if (!letter.isMine || letter.state === 'failed') continue;
      const reply = parseReply(routes.get(id)?.bytes);
      if (letter.state === 'waiting' && letter.isWithFriend !== true) this.#resendWaiting(id, letter, reply);
      else if (reply !== undefined && unanswered.has(id)) this.#resend(reply);
    }
  }

  /** The ids of the own replies that no later one of the other end shows to have arrived. */
  #unanswered(): readonly string[] {
    const letters = [...this.#context.letters.all()];
    const answeredAt = new Map<string, number>();
    for (const [, { isMine, conversation, sentAt }] of letters)
      if (!isMine) answeredAt.set(conversation, Math.max(sentAt, answeredAt.get(conversation) ?? 0));
    return letters.flatMap(([id, { isMine, conversation, sentAt }]) =>
      isMine && sentAt >= (answeredAt.get(conversation) ?? 0) ? id : [],
    );
  }

  /** A backup has no pokes, so nothing would end the wait of a reply that cannot leave again. */
  #resendWaiting(id: string, { item, until, mailboxes: ends = [] }: LocalLetter, reply: SealedReply | undefined): void {
    const context = this.#context;
    const ways = reply ? this.#resend(reply) : [];
    const keptUntil = context.endWith(item, until);
    const mailboxes = reply ? context.poke(ends, wireOf('direct', id), DIRECT_POKE, reply.bytes, keptUntil) : [];
    const hasWay = ways.length + mailboxes.length > 0;
    context.letters.patch(id, hasWay ? { ways, mailboxes } : { state: 'failed', reason: 'no-route' });
  }

  /** Keeps the bytes as those of any own reply, since this device's backups and a friend's new device need them. */
  #adopt(reply: SealedReply): void {
    const { letters, setup } = this.#context;
    const item = letters.get(reply.id)?.item;
    this.#parts.routes.remember(reply, setup.our, { item, bytes: reply.bytes, isOpened: true });
    this.#resend(reply);
  }

  /** @returns the peers to which it goes */
  #resend(reply: SealedReply): readonly PeerId[] {
    const { routes } = this.#parts;
    const { threads, letters } = this.#context;
    const way = letters.get(reply.to) ?? routes.wayTo(reply.to) ?? threads.get(reply.conversation);
    return way === undefined ? [] : routes.poke(reply, routes.peersOn(way), way.item);
  }

  get #isLinked(): boolean {
    const { peers, setup } = this.#context;
    return setup.restore === undefined && peers.personOf(setup.our) !== setup.our;
  }

  get #friends(): readonly PeerId[] {
    const { peers } = this.#context;
    return [...new Set([...peers.admitted(), ...peers.mutuals()])].filter((peer) => !peers.isOwn(peer));
  }
}
