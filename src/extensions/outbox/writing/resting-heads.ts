/**
 * Lets the chain of pokes stand in for the queues of absent friends. A head that a relay has leaves those queues, and
 * returns to a friend's once that friend can be poked, since the friend may never read at the relay again. I/O adapter.
 *
 * Invariant: a head that no link has brought to a reader is in that reader's queue, or in an envelope after `pokedTo`.
 */
import type { PeerId } from '../../../base/ids.ts';
import { groupBy } from '../../../base/util/group-by.ts';
import { dataIn } from '../../../marks/payload-cbor-codec.ts';
import { recordsNameOf, type Delivery, type SavedPoke } from '../../../runtime/host/lasting/lasting-poke-table.ts';
import { SavedRecords } from '../../../runtime/host/state/saved-records.ts';
import { parseHead } from '../../items/format/item-format.ts';
import { HEAD_POKE, wireOf } from '../../items/format/item-names.ts';
import type { AttachedApp } from '../apps/attached-app.ts';
import type { OwnChain, OwnEnvelope } from '../core/own-chain.ts';
import { entriesIn } from '../format/entries.ts';
import { contextOf } from '../format/outbox-keys.ts';
import type { KeeperPort } from '../outbox-port.ts';
import { OutboxRecords, type AppRecord } from '../saved/outbox-records.ts';

export class RestingHeads {
  readonly #app: AttachedApp;
  readonly #chain: OwnChain;
  readonly #record: AppRecord;
  readonly #records: OutboxRecords;
  /** The readers whose queues have all their heads again. */
  readonly #awake = new Set<PeerId>();
  #hasSwept = false;

  constructor(app: AttachedApp, chain: OwnChain, record: AppRecord, records: OutboxRecords) {
    this.#app = app;
    this.#chain = chain;
    this.#record = record;
    this.#records = records;
    if (app.takesPoke(HEAD_POKE)) app.lasting.followLinks((peer) => this.#wake(peer));
  }

  /** The node dials a former pal only for a poke. */
  trustChanged(): void {
    for (const [reader] of this.#chain.head.readers) if (this.#app.lasting.isWorthTrying(reader)) this.#wake(reader);
  }

  /** @param left the deliveries that a relay has just confirmed. The first call adds those of earlier runs */
  rest(left: readonly Delivery[], admitted: ReadonlySet<PeerId>): void {
    const { lasting } = this.#app;
    const mayRest = (peer: PeerId): boolean =>
      admitted.has(peer) &&
      !this.#awake.has(peer) &&
      !lasting.isWorthTrying(peer) &&
      this.#records.contacts.relaysOf(peer).some((keeper) => this.#chain.isAt(keeper));
    for (const [peer, heads] of groupBy(left.filter(isHead), ({ peer }) => peer))
      if (mayRest(peer)) lasting.drop(heads);
    if (this.#hasSwept) return;
    this.#hasSwept = true;
    const earlier = [...admitted].filter(mayRest).flatMap((peer) => [...lasting.queueOf(peer)]);
    lasting.drop(this.#inChain(earlier.filter((one) => isHead(one) && one.state === 'left')));
  }

  /** Notes the readers who have taken all their heads. */
  turn(): void {
    for (const peer of this.#awake) {
      if (hasHead(this.#app.lasting.queueOf(peer))) continue;
      this.#awake.delete(peer);
      this.#record.pokedTo = { ...this.#record.pokedTo, [peer]: this.#chain.head.serial };
      this.#records.appChanged(this.#app.topic);
      this.#records.write();
    }
  }

  #wake(peer: PeerId): void {
    const reader = this.#chain.head.readers.findIndex(([id]) => id === peer);
    if (reader < 0 || this.#awake.has(peer)) return;
    const pokedTo = this.#record.pokedTo?.[peer] ?? 0;
    const versions = new Map<string, number>();
    const latest = new Map<string, SavedPoke>();
    for (const envelope of this.#chain.envelopes) {
      if (envelope.serial <= pokedTo || !envelope.slots.some(([index]) => index === reader)) continue;
      for (const payload of headsIn(envelope)) {
        const { address, version = 0 } = parseHead(dataIn(payload)) ?? {};
        const wire = wireOf('head', address);
        if (version < (versions.get(wire) ?? 0)) continue;
        versions.set(wire, version);
        latest.set(wire, [this.#app.name, HEAD_POKE, payload, envelope.untilMs, [[peer, wire, true]]]);
      }
    }
    if (latest.size === 0) return;
    // A head in the queue is at least as new.
    for (const { wire } of this.#app.lasting.queueOf(peer)) latest.delete(wire);
    this.#awake.add(peer);
    this.#app.lasting.repeat([...latest.values()]);
  }

  /** The outbox may have been erased or trimmed since these have left. */
  #inChain(deliveries: readonly Delivery[]): readonly Delivery[] {
    if (deliveries.length === 0) return [];
    const listings = [...this.#chain.envelopes].flatMap((envelope) => {
      const readers = new Set(this.#chain.readersOf(envelope));
      return headsIn(envelope).map((payload) => ({ head: payload.join(), readers }));
    });
    const byHead = groupBy(listings, ({ head }) => head);
    return [...groupBy(deliveries, ({ poke }) => poke)].flatMap(([{ payload }, same]) => {
      const found = byHead.get(payload.join()) ?? [];
      return same.filter(({ peer }) => found.some(({ readers }) => readers.has(peer)));
    });
  }
}

/**
 * Saves all resting heads in the queues again. Call it before the outbox is erased, and before any app starts.
 * @returns whether they are on disk
 */
export async function requeueHeads(
  { store, clock }: KeeperPort,
  saved: ReadonlyMap<string, unknown>,
): Promise<boolean> {
  const { apps, chains } = new OutboxRecords(store, clock, saved);
  for (const [topic, { name, pokedTo = {} }] of apps) {
    const chain = chains.get(contextOf('pokes', topic));
    if (name === undefined || chain === undefined) continue;
    const pokes = [...chain.envelopes].flatMap((envelope) => {
      const readers = chain.readersOf(envelope).filter((peer) => envelope.serial > (pokedTo[peer] ?? 0));
      return (readers.length === 0 ? [] : headsIn(envelope)).map((payload): SavedPoke => {
        const wire = wireOf('head', parseHead(dataIn(payload))?.address);
        return [name, HEAD_POKE, payload, envelope.untilMs, readers.map((peer) => [peer, wire, true])];
      });
    });
    const queues = new SavedRecords(store, clock, recordsNameOf(name));
    // Negative keys load first, so a newer head replaces these. A repeat overwrites them.
    for (const [at, poke] of pokes.entries()) queues.change(String(at - pokes.length), () => poke);
    if (!(await queues.saved().finally(() => queues.close()))) return false;
  }
  return true;
}

function isHead({ poke }: Delivery): boolean {
  return poke.mark === HEAD_POKE;
}

function hasHead(queue: Iterable<Delivery>): boolean {
  for (const delivery of queue) if (isHead(delivery)) return true;
  return false;
}

function headsIn({ content }: OwnEnvelope): readonly Uint8Array[] {
  return entriesIn(content).flatMap((entry) =>
    entry.type === 'poke' && entry.mark === HEAD_POKE ? entry.payload : [],
  );
}
