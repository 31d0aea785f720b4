/** Gives the user's other devices the seeds of items, the keys of conversations, and the replies. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { OWN_POKE, wireOf } from '../format/item-names.ts';
import type { SharedRecord } from '../format/shared-records.ts';
import type { ItemContext } from './item-context.ts';
import type { Letter, Secret, Thread } from './records.ts';

/** Below the 12 KiB of a lasting poke, and above the largest record. */
const MAX_BATCH_BYTES = 11 * 1_024;

export class DeviceSync {
  readonly #context: ItemContext;

  constructor(context: ItemContext) {
    this.#context = context;
  }

  /** Sends a new or changed record to all devices but the one that has sent it. */
  share(type: SharedRecord['type'], address: string, from?: PeerId): void {
    const { peers, setup } = this.#context;
    const devices = peers.devicesOf(setup.our).filter((device) => device !== from);
    if (devices.length > 0) this.#send(devices, this.#recordAt(type, address));
  }

  /** Sends all records to a device that has not had them. */
  greet(peer: PeerId): void {
    const { peers, standings, secrets, threads, letters } = this.#context;
    if (!peers.isOwn(peer) || standings.get(peer)?.isSynced === true) return;
    standings.patch(peer, { isSynced: true });
    this.#send(
      [peer],
      [
        ...[...secrets.all()].flatMap(([address]) => this.#recordAt('secret', address)),
        ...[...threads.all()].flatMap(([address]) => this.#recordAt('thread', address)),
        ...[...letters.all()].flatMap(([address]) => this.#recordAt('letter', address)),
      ],
    );
  }

  /** The device's next subscription brings it all records. */
  refused(peer: PeerId): void {
    if (this.#context.standings.get(peer)?.isSynced === true) this.#context.standings.patch(peer, { isSynced: false });
  }

  /** Merges a record of another device. Any order of arrival gives the same result. */
  receive(record: SharedRecord, from: PeerId): void {
    if (record.until > this.#context.nowMs && this.#merge(record)) this.share(record.type, record.address, from);
  }

  /** @returns whether anything has changed */
  #merge({ type, address, ...fields }: SharedRecord): boolean {
    if (type === 'secret') return this.#mergeSecret(address, fields as Secret);
    return type === 'thread'
      ? this.#mergeThread(address, fields as Thread)
      : this.#mergeLetter(address, fields as Letter);
  }

  #mergeSecret(address: string, secret: Secret): boolean {
    const { secrets, entries } = this.#context;
    const known = secrets.get(address);
    const labels = [...new Set([...(known?.labels ?? []), ...secret.labels])];
    const version = Math.max(secret.version, known?.version ?? 0, entries.get(address)?.version ?? 0);
    const until = Math.max(secret.until, known?.until ?? 0);
    if (known?.version === version && known.until === until && known.labels.length === labels.length) return false;
    secrets.set(address, { ...secret, version, labels, until });
    return true;
  }

  #mergeThread(conversation: string, thread: Thread): boolean {
    const { threads } = this.#context;
    if (thread.until <= (threads.get(conversation)?.until ?? 0)) return false;
    threads.set(conversation, thread);
    return true;
  }

  #mergeLetter(id: string, letter: Letter): boolean {
    const { letters, routes, notices, setup } = this.#context;
    const { isMine, via, until } = letter;
    if (letters.has(id) || routes.get(id)?.isOpened === true) return false;
    letters.set(id, { ...letter, isShown: isMine, state: isMine ? 'left' : undefined });
    routes.set(id, { ...routes.get(id), via, isOpened: true, share: setup.our, until });
    if (!isMine) notices.set(id, { type: 'reply' });
    return true;
  }

  /** An own reply is shared only once it has left. */
  #recordAt(type: SharedRecord['type'], address: string): readonly SharedRecord[] {
    const { secrets, threads, letters } = this.#context;
    if (type !== 'letter') {
      const record = (type === 'secret' ? secrets : threads).get(address);
      return record === undefined ? [] : [{ type, address, ...record } as SharedRecord];
    }
    const letter = letters.get(address);
    if (letter === undefined || (letter.isMine && letter.state !== 'left')) return [];
    const { mark, payload, sentAt, by, item, conversation, isMine, via, until } = letter;
    return [{ type, address, mark, payload, sentAt, by, item, conversation, isMine, via, until }];
  }

  #send(devices: readonly PeerId[], records: readonly SharedRecord[]): void {
    for (const batch of batchesOf(records))
      this.#context.poke(devices, wireOf('own'), OWN_POKE, batch, Math.max(...batch.map(({ until }) => until)));
  }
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
