/**
 * Gives the user's other devices the seeds of items, the keys of conversations, the replies, and the ways back of
 * others' items. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { OWN_POKE, wireOf } from '../format/item-names.ts';
import { parseReply } from '../format/reply-format.ts';
import type { SharedRecord, SharedSeal, SharedWay } from '../format/shared-records.ts';
import { versionsOf } from './bounds.ts';
import type { ItemContext } from './item-context.ts';
import type { Letter, Secret, Thread } from './records.ts';
import type { ReplyRoutes } from './reply-routes.ts';

/** Below the 12 KiB of a lasting poke, and above the largest record. */
const MAX_BATCH_BYTES = 11 * 1_024;
/** About a quarter of a peer's queue of lasting pokes (our choice). */
const PAGE_BATCHES = 96;
/** Precedes the position of every record. */
const START = '';
/** Keys go ahead of the replies that need them. */
const TYPES = ['secret', 'thread', 'letter', 'via', 'sealed'] as const;
/** The share of the routes that other devices have reported. Their own items bound them. */
const DEVICES = 'devices';

/** A version with no hops has gone nowhere, and so sets no limit. */
export function lowestLimit(limits: readonly (number | undefined)[]): number | undefined {
  const set = limits.filter((hops): hops is number => hops !== undefined && hops > 0);
  return set.length === 0 ? undefined : Math.min(...set);
}

/** Of two limits that one version number has got on two devices, the lower counts. */
export function latestLimit(secrets: readonly Secret[]): Secret['limit'] {
  return secrets.flatMap(({ limit }) => limit ?? []).sort((a, b) => b.version - a.version || a.hops - b.hops)[0];
}

export class DeviceSync {
  readonly #context: ItemContext;
  readonly #routes: ReplyRoutes;

  constructor(context: ItemContext, routes: ReplyRoutes) {
    this.#context = context;
    this.#routes = routes;
  }

  /** Sends a new or changed record to all devices but the one that has sent it. */
  share(type: SharedRecord['type'], address: string, from?: PeerId): void {
    const { peers, setup } = this.#context;
    const devices = peers.devicesOf(setup.our).filter((device) => device !== from);
    const records = devices.length === 0 ? [] : this.recordAt(type, address);
    const readers = devices.filter((device) => records.every((record) => this.#isFor(record, device)));
    this.#send(readers, records, `${type} ${address}`);
  }

  /** Sends all records to a device that has not had them, in pages: each follows once the one before has left. */
  greet(peer: PeerId): void {
    const { peers, standings } = this.#context;
    if (peers.isOwn(peer) && standings.get(peer)?.isSynced !== true) this.#sendPage(peer, START, PAGE_BATCHES);
  }

  /** Any lasting poke to the peer has left. @param subject the end of its wire */
  left(peer: PeerId, subject: string): void {
    const { peers, standings } = this.#context;
    const pagedTo = standings.get(peer)?.pagedTo;
    if (pagedTo === undefined || !peers.isOwn(peer)) return;
    // The queue was full, and will have drained when a single batch at its end has left.
    if (pagedTo === START) this.#sendPage(peer, START, 1);
    else if (subject === pageEndOf(peer, pagedTo)) this.#sendPage(peer, pagedTo, PAGE_BATCHES);
  }

  /** The device gets all records again: at its next subscription, or once its full queue moves. */
  refused(peer: PeerId, reason: string): void {
    this.#context.standings.patch(peer, { isSynced: false, pagedTo: reason === 'full' ? START : undefined });
  }

  #sendPage(peer: PeerId, after: string, maxBatches: number): void {
    let count = 0;
    let pagedTo: string | undefined;
    for (const batch of batchesOf(this.#recordsAfter(after).filter((record) => this.#isFor(record, peer)))) {
      const last = batch.at(-1);
      count += 1;
      pagedTo = count === maxBatches && last !== undefined ? positionOf(last) : undefined;
      this.#send([peer], batch, pagedTo && pageEndOf(peer, pagedTo));
      if (pagedTo !== undefined) break;
    }
    this.#context.standings.patch(peer, { isSynced: true, pagedTo });
  }

  /** A new key can come ahead of the news of a removal. After that news, a device of the user was linked again. */
  #isFor(record: SharedRecord, device: PeerId): boolean {
    const isKeptFrom = record.type === 'secret' && record.moved?.notFor.includes(device) === true;
    return !isKeptFrom || this.#context.revoked.has(device);
  }

  /** A record that changes behind the position reaches the device through {@link share}. */
  #recordsAfter(after: string): readonly SharedRecord[] {
    const { secrets, threads, letters, entries, nowMs } = this.#context;
    const tables = { secret: secrets, thread: threads, letter: letters, via: entries, sealed: letters };
    return TYPES.flatMap((type) => [...tables[type].all()].flatMap(([address]) => this.recordAt(type, address)))
      .map((record) => ({ record, position: positionOf(record) }))
      .filter(({ record, position }) => position > after && record.until > nowMs)
      .sort((a, b) => (a.position < b.position ? -1 : 1))
      .map(({ record }) => record);
  }

  /**
   * Merges a record of another device. Any order of arrival gives the same result.
   * @returns whether anything has changed
   */
  receive(record: SharedRecord, from: PeerId): boolean {
    const hasChanged = record.until > this.#context.nowMs && this.#merge(record, from);
    if (hasChanged) this.share(record.type, record.address, from);
    return hasChanged;
  }

  /** @returns whether anything has changed */
  #merge({ type, address, ...fields }: SharedRecord, from: PeerId): boolean {
    if (type === 'secret') return this.#mergeSecret(address, fields as Secret);
    if (type === 'via') return this.#mergeWay(address, fields as SharedWay);
    if (type === 'sealed') return this.#mergeSeal(address, fields as SharedSeal);
    return type === 'thread'
      ? this.#mergeThread(address, fields as Thread)
      : this.#mergeLetter(address, fields as Letter, from);
  }

  #mergeSecret(address: string, secret: Secret): boolean {
    const { secrets, entries } = this.#context;
    const known = secrets.get(address) ?? secret;
    const labels = [...new Set([...known.labels, ...secret.labels])];
    const merged = {
      ...versionsOf([secret, known], entries.get(address)?.version ?? 0),
      until: Math.max(secret.until, known.until),
      hops: lowestLimit([secret.hops, known.hops]),
      audience: known.audience ?? secret.audience,
      limit: latestLimit([known, secret]),
      moved: known.moved ?? secret.moved,
    };
    const isSame = Object.entries(merged).every(([field, value]) => known[field as keyof Secret] === value);
    if (secrets.has(address) && isSame && labels.length === known.labels.length) return false;
    secrets.set(address, { ...secret, ...merged, labels });
    return true;
  }

  /** So this device's replies need not wait for the one that has brought it the item. */
  #mergeWay(address: string, { via, until }: SharedWay): boolean {
    const { entries, routes, peers } = this.#context;
    const entry = entries.get(address);
    if (entry?.via !== undefined && !peers.isOwn(entry.via)) return false;
    if (entry === undefined) routes.set(address, { via, share: DEVICES, until });
    else entries.patch(address, { via });
    return entry !== undefined;
  }

  #mergeThread(conversation: string, thread: Thread): boolean {
    const { threads } = this.#context;
    if (thread.until <= (threads.get(conversation)?.until ?? 0)) return false;
    threads.set(conversation, thread);
    return true;
  }

  #mergeLetter(id: string, letter: Letter, from: PeerId): boolean {
    const { letters, routes, notices, setup } = this.#context;
    const { isMine, item, via } = letter;
    const until = this.#context.endWith(item, letter.until);
    if (letters.has(id) || routes.get(id)?.isOpened === true) return false;
    letters.set(id, { ...letter, isShown: isMine, state: isMine ? 'left' : undefined });
    const atMs = this.#context.coarseNowMs(setup.ttlMs);
    const route = { ...routes.get(id), atMs, item, via, isEarly: undefined, isOpened: true, share: setup.our, until };
    // No `sealed` record follows under `pass`, or for a reply that release 0.10 or earlier saved.
    routes.set(id, isMine ? { ...route, sentBy: from } : route);
    if (!isMine) notices.set(id, { type: 'reply' });
    return true;
  }

  #mergeSeal(id: string, { bytes, via }: SharedSeal): boolean {
    const { letters, routes, setup } = this.#context;
    const [letter, route, reply] = [letters.get(id), routes.get(id), parseReply(bytes)];
    if (letter?.isMine !== true || reply === undefined || (route?.bytes ?? route?.shedTo) !== undefined) return false;
    this.#routes.remember(reply, setup.our, { ...route, item: letter.item, bytes, isOpened: true, sentBy: via });
    return true;
  }

  /** An own reply is shared only once it has left. */
  recordAt(type: SharedRecord['type'], address: string): readonly SharedRecord[] {
    const { secrets, threads, letters } = this.#context;
    if (type === 'via') return this.#wayAt(address);
    if (type === 'sealed') return this.#sealAt(address);
    if (type !== 'letter') {
      const record = (type === 'secret' ? secrets : threads).get(address);
      return record === undefined ? [] : [{ type, address, ...record } as SharedRecord];
    }
    const letter = letters.get(address);
    if (letter === undefined || (letter.isMine && letter.state !== 'left')) return [];
    const { mark, payload, sentAt, by, item, conversation, isMine, via } = letter;
    const until = letter.until > this.#context.nowMs ? letter.until : this.#context.endWith(item, letter.until);
    return [{ type, address, mark, payload, sentAt, by, item, conversation, isMine, via, until }];
  }

  /** Under `pass`, a repetition of the user's replies alone would name their author. */
  #sealAt(address: string): readonly SharedRecord[] {
    const { letters, routes, setup, isDiscreet } = this.#context;
    const { bytes, sentBy = setup.our, until = 0 } = routes.get(address) ?? {};
    if (isDiscreet || bytes === undefined || letters.get(address)?.state !== 'left') return [];
    return [{ type: 'sealed', address, bytes, via: sentBy, until }];
  }

  #wayAt(address: string): readonly SharedRecord[] {
    const { entries, secrets, peers } = this.#context;
    const { via, current } = entries.get(address) ?? {};
    if (via === undefined || current === undefined || peers.isOwn(via) || secrets.has(address)) return [];
    // A new device has never met a former friend.
    if (!peers.devicesOf(via).some((device) => peers.isPal(device))) return [];
    return [{ type: 'via', address, via, until: current.expires }];
  }

  /** @param subject if set, the poke replaces a waiting one about the same */
  #send(devices: readonly PeerId[], batch: readonly SharedRecord[], subject: string | undefined): void {
    if (batch.length === 0) return;
    this.#context.poke(devices, wireOf('own', subject), OWN_POKE, batch, Math.max(...batch.map(({ until }) => until)));
  }
}

/** Sorts by type, and replies by their time. It is the same after a restart. */
function positionOf(record: SharedRecord): string {
  const time = record.type === 'letter' ? String(record.sentAt).padStart(16, '0') : '';
  return `${TYPES.indexOf(record.type)} ${time} ${record.address}`;
}

/** It names the peer, since the host gives one answer for equal pokes that leave through the outbox. */
function pageEndOf(peer: PeerId, position: string): string {
  return `${peer} ${position}`;
}

function* batchesOf(records: readonly SharedRecord[]): Iterable<readonly SharedRecord[]> {
  let batch: SharedRecord[] = [];
  let bytes = 0;
  for (const record of records) {
    const { length } = encodePayload(record);
    if (bytes + length > MAX_BATCH_BYTES && batch.length > 0) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(record);
    bytes += length;
  }
  if (batch.length > 0) yield batch;
}
