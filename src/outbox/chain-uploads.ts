/** Seals the letters of the own chains, and makes each relay's outbox equal to them. I/O adapter. */
import type { Clock } from '../base/clock.ts';
import { primitives } from '../base/crypto/index.ts';
import type { PeerId } from '../base/ids.ts';
import { MAX_WRITE_BYTES } from '../keepers/outbox-wire.ts';
import type { Outcome } from './app-writer.ts';
import { ChainMirror } from './core/chain-mirror.ts';
import { revealGap } from './core/drafts.ts';
import { MAX_CHAIN_BYTES, type Letter, type OwnChain } from './core/own-chain.ts';
import { RUMOR_LIFE_MS } from './core/read-position.ts';
import { seal } from './format/envelope.ts';
import { chainNameOf, kindIn, proofOf, storeIdOf, type OutboxKeys } from './format/outbox-keys.ts';
import type { KeeperSession } from './keeper-session.ts';
import { newEpoch, type OutboxRecords } from './outbox-records.ts';

const NOTHING = new Uint8Array(0);

export class ChainUploads {
  readonly #records: OutboxRecords;
  readonly #keys: OutboxKeys;
  readonly #clock: Clock;
  readonly #store: { readonly shelf: string; readonly proof: Uint8Array };
  readonly #names = new Map<string, string>();
  readonly #mirrors = new WeakMap<KeeperSession, Map<OwnChain, ChainMirror>>();
  /** The relays that are known to have less than they had. */
  readonly #behind = new WeakSet<KeeperSession>();

  constructor(our: PeerId, records: OutboxRecords, keys: OutboxKeys, clock: Clock) {
    this.#records = records;
    this.#keys = keys;
    this.#clock = clock;
    this.#store = { shelf: storeIdOf(our, keys.secret), proof: proofOf(keys.secret) };
  }

  /** Call it before adding envelopes. @returns the chains in which a relay has envelopes that are unknown here */
  reconcile(sessions: readonly KeeperSession[]): ReadonlySet<OwnChain> {
    const forgotten = new Set<OwnChain>();
    for (const session of sessions)
      for (const [context, chain] of this.#records.chains) {
        const relayed = session.chain(this.#nameOf(context));
        if (this.#mirrorOf(session, chain).reconcile(relayed, newEpoch, this.#clock.now())) forgotten.add(chain);
      }
    return forgotten;
  }

  /** Whether this relay lacks changes that were confirmed, for the first time since it last had all. */
  hasFallenBehind(session: KeeperSession): boolean {
    const isBehind = [...this.#records.chains].some(
      ([context, chain]) => this.#revisionAt(session, context, chain) < chain.head.confirmed,
    );
    const isNews = isBehind && !this.#behind.has(session);
    this.#behind[isBehind ? 'add' : 'delete'](session);
    return isNews;
  }

  /** Deletes the envelopes that are too old or too many. @returns when the next one expires */
  trim(): number {
    const nowMs = this.#clock.now();
    for (const [context, chain] of this.#records.chains)
      this.#lose(context, chain, [...chain.expire(nowMs), ...chain.shed(chain.bytes - MAX_CHAIN_BYTES)]);
    return Math.min(...Array.from(this.#records.chains.values(), ({ expiresMs }) => expiresMs));
  }

  /** A chain that a relay refuses holds up no other chain, and no other relay. */
  async upload(sessions: readonly KeeperSession[]): Promise<Outcome> {
    const chains = [...this.#records.chains];
    const refusals = await Promise.all(
      sessions.flatMap((session) => chains.map(([context, chain]) => this.#mirror(session, context, chain))),
    );
    for (const [context, chain] of chains)
      if (chain.hasDeletions)
        chain.forgetDeletions(Math.min(...sessions.map((one) => this.#revisionAt(one, context, chain))));
    if (refusals.every((refused) => refused === undefined)) return 'done';
    if (!refusals.includes('full')) return 'failed';
    return chains.some(([, { isConfirmed }]) => !isConfirmed) && this.#makeRoom() ? 'more' : 'full';
  }

  /** Deletes the chains from before a loss of this device's database, once their rumors are too old to read. */
  async deleteUnknown(session: KeeperSession): Promise<void> {
    const known = new Set([...this.#records.chains.keys()].map((context) => this.#nameOf(context)));
    for (const chain of session.chainNames)
      if (!known.has(chain) && session.chain(chain).last + RUMOR_LIFE_MS < this.#clock.now())
        await session.write({ ...this.#store, chain, after: null, mark: '', items: [] });
  }

  /** Old rumors make way for new ones. Their readers learn of the gap. */
  #makeRoom(): boolean {
    const ofRumors = [...this.#records.chains].filter(([context]) => kindIn(context) === 'rumors');
    for (const [context, chain] of ofRumors.sort(([, a], [, b]) => b.bytes - a.bytes)) {
      const { revision } = chain.head;
      this.#lose(context, chain, chain.shed(2 * MAX_WRITE_BYTES));
      if (chain.head.revision > revision) return true;
    }
    return false;
  }

  #lose(context: string, chain: OwnChain, readers: readonly PeerId[]): void {
    if (readers.length > 0 && kindIn(context) === 'rumors') revealGap(chain, readers, this.#clock.now());
  }

  /** @returns the reason for a refusal */
  async #mirror(session: KeeperSession, context: string, chain: OwnChain): Promise<string | undefined> {
    const name = this.#nameOf(context);
    const mirror = this.#mirrorOf(session, chain);
    for (let write = mirror.next(session.chain(name)); write !== undefined; write = mirror.next(session.chain(name))) {
      const { revision } = chain.head;
      if (chain.head.sent < revision) chain.update({ sent: revision });
      // A serial or a count that has left must never be used again.
      if (!(await this.#records.save())) return 'failed';
      if (chain.head.revision !== revision) continue;
      const { letters, ...marks } = write;
      const items = letters.map((letter) => [letter.serial, this.#sealed(context, chain, letter)] as const);
      const refused = await session.write({ ...this.#store, ...marks, chain: name, items });
      if (refused !== undefined) return refused;
      mirror.wrote(write);
      // A relay reports its new state before it answers.
      if (session.chain(name).mark !== write.mark) return 'behind';
    }
    mirror.confirm(this.#revisionAt(session, context, chain));
    return undefined;
  }

  #sealed(context: string, chain: OwnChain, letter: Letter): Uint8Array {
    const slots = chain.slotsOf(letter).flatMap(([reader, count]) => {
      const key = this.#keys.pairWith(reader)?.write;
      return key === undefined ? [] : { key, count };
    });
    const { serial, content } = letter;
    return slots.length === 0 ? NOTHING : seal({ slots, context, serial, content }, primitives().randomBytes);
  }

  #revisionAt(session: KeeperSession, context: string, chain: OwnChain): number {
    return this.#mirrorOf(session, chain).revisionAt(session.chain(this.#nameOf(context)));
  }

  #mirrorOf(session: KeeperSession, chain: OwnChain): ChainMirror {
    const mirrors = this.#mirrors.get(session) ?? new Map<OwnChain, ChainMirror>();
    const mirror = mirrors.get(chain) ?? new ChainMirror(chain);
    this.#mirrors.set(session, mirrors.set(chain, mirror));
    return mirror;
  }

  #nameOf(context: string): string {
    const name = this.#names.get(context) ?? chainNameOf(this.#keys.secret, context);
    this.#names.set(context, name);
    return name;
  }
}
