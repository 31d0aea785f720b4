/**
 * Keeps a link from overtaking the envelopes that a friend's further device has inherited, which its backlog lacks.
 * Each subscription of that device is sent an Inherited record, until one has acknowledged it. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Peer } from '../../../runtime/exchange/peer.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';

const SERIAL_BYTES = 8;

export class Inheritances {
  readonly #records: OutboxRecords;
  readonly #topic: string;
  /** By subscription: the sequence number of the record whose Ack waits for the inherited envelopes. */
  readonly #sentAt = new WeakMap<Peer['sending'], number>();

  constructor(records: OutboxRecords, topic: string) {
    this.#records = records;
    this.#topic = topic;
  }

  /** Implements `PeerTable.takeInherited`. */
  take({ id, sending }: Peer): Uint8Array | undefined {
    const serial = this.#records.apps.get(this.#topic)?.inherited?.[id];
    if (serial === undefined) return undefined;
    const sentAt = this.#sentAt.get(sending);
    if (sentAt !== undefined) {
      if (sending.acked > sentAt) endInheritances(this.#records, this.#topic, (device) => device === id);
      return undefined;
    }
    this.#sentAt.set(sending, sending.sent);
    const body = new Uint8Array(SERIAL_BYTES);
    new DataView(body.buffer).setBigUint64(0, BigInt(serial), true);
    return body;
  }
}

export function endInheritances(records: OutboxRecords, topic: string, isOver: (device: PeerId) => boolean): void {
  const record = records.apps.get(topic);
  const all = Object.entries(record?.inherited ?? {});
  const open = all.filter(([device]) => !isOver(device as PeerId));
  if (record === undefined || open.length === all.length) return;
  record.inherited = open.length > 0 ? Object.fromEntries(open) : undefined;
  records.appChanged(topic);
  records.write();
}

/** 0 for a malformed body, so that nothing waits for it. */
export function serialIn(body: Uint8Array): number {
  return body.length < SERIAL_BYTES ? 0 : Number(new DataView(body.buffer, body.byteOffset).getBigUint64(0, true));
}
