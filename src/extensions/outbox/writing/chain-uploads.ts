/** Seals the envelopes of the own chains, and makes each relay's outbox equal to them. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import { confirmedNow } from '../../../base/confirmed-clock.ts';
import { hasPassed } from '../../../base/confirmed-time.ts';
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Outcome } from './app-writer.ts';
import { ChainMirror, type Progress } from '../core/chain-mirror.ts';
import type { OwnEnvelope, OwnChain } from '../core/own-chain.ts';
import { RUMOR_LIFE_MS } from '../core/read-position.ts';
import { seal } from '../format/envelope.ts';
import { chainNameOf, proofOf, storeIdOf, type OutboxKeys } from '../format/outbox-keys.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import { newEpoch, type OutboxRecords } from '../saved/outbox-records.ts';

const PAIR_KEY_BYTES = 32;
const NOTHING = new Uint8Array(0);

export class ChainUploads {
  readonly #records: OutboxRecords;
  readonly #keys: OutboxKeys;
  readonly #clock: Clock;
  readonly #store: { readonly shelf: string; readonly proof: Uint8Array };
  readonly #names = new Map<string, string>();
  readonly #mirrors = new WeakMap<KeeperSession, Map<OwnChain, ChainMirror>>();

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

  /** Whether this relay is new, or has less than it had. The next upload ends that. */
  hasLostData(session: KeeperSession): boolean {
    return [...this.#records.chains].some(([context, chain]) => {
      const { reached, confirmed } = chain.head;
      return this.#progressAt(session, context, chain).added < (reached?.[session.keeper] ?? confirmed);
    });
  }

  /** A chain that a relay refuses holds up no other chain, and no other relay. `full` means that none took it. */
  async upload(sessions: readonly KeeperSession[]): Promise<Outcome> {
    for (const session of sessions) session.excessBytes = 0;
    const byChain = await Promise.all(
      Array.from(this.#records.chains, ([context, chain]) =>
        Promise.all(sessions.map((session) => this.#mirror(session, context, chain))),
      ),
    );
    if (byChain.some((refusals) => refusals.includes('full') && !refusals.includes(undefined))) return 'full';
    return byChain.flat().every((refused) => refused === undefined) ? 'done' : 'failed';
  }

  /** @param all the sessions with all relays. `undefined` while one is away, which will need the deletions */
  forgetDeletions(all: readonly KeeperSession[] | undefined): void {
    for (const [context, chain] of this.#records.chains)
      chain.forgetDeletions(Math.min(...(all?.map((one) => this.#progressAt(one, context, chain).changed) ?? [0])));
  }

  /** Deletes the chains from before a loss of this device's database, once their rumors are too old to read. */
  async deleteUnknown(session: KeeperSession): Promise<void> {
    const known = new Set([...this.#records.chains.keys()].map((context) => this.#nameOf(context)));
    for (const chain of session.chainNames)
      if (!known.has(chain) && hasPassed(session.chain(chain).last + RUMOR_LIFE_MS, confirmedNow(this.#clock)))
        await session.write({ ...this.#store, chain, after: null, mark: '', items: [] });
  }

  /** @returns the reason for a refusal */
  async #mirror(session: KeeperSession, context: string, chain: OwnChain): Promise<string | undefined> {
    const name = this.#nameOf(context);
    const mirror = this.#mirrorOf(session, chain);
    const confirm = (): void => mirror.confirm(session.keeper, session.chain(name), this.#records.relays.keepers);
    confirm();
    for (let write = mirror.next(session.chain(name)); write !== undefined; write = mirror.next(session.chain(name))) {
      const { revision } = chain.head;
      if (chain.head.sent < revision) chain.update({ sent: revision });
      // A serial or a count that has left must never be used again.
      if (!(await this.#records.save())) return 'failed';
      await this.#keys.prepare(write.envelopes.flatMap((envelope) => chain.readersOf(envelope)));
      if (chain.head.revision !== revision) continue;
      const { envelopes, ...marks } = write;
      const items = envelopes.map((envelope) => [envelope.serial, this.#sealed(context, chain, envelope)] as const);
      const refused = await session.write({ ...this.#store, ...marks, chain: name, items });
      if (refused === 'full') mirror.foundNoRoom();
      if (refused !== undefined) return refused;
      mirror.wrote(write);
      // A relay reports its new state before it answers.
      if (session.chain(name).mark !== write.mark) return 'behind';
      confirm();
    }
    return undefined;
  }

  #sealed(context: string, chain: OwnChain, envelope: OwnEnvelope): Uint8Array {
    const slots = chain.slotsOf(envelope).flatMap(([reader, count]) => {
      const key = this.#keys.pairWith(reader)?.write;
      return key === undefined ? [] : { key, count };
    });
    const { serial, content } = envelope;
    // An empty item would delete a reserved envelope, so it gets a key that nobody has.
    if (slots.length === 0 && envelope.slots.some(([index]) => index < 0))
      slots.push({ key: primitives().randomBytes(PAIR_KEY_BYTES), count: 0 });
    return slots.length === 0 ? NOTHING : seal({ slots, context, serial, content }, primitives().randomBytes);
  }

  #progressAt(session: KeeperSession, context: string, chain: OwnChain): Progress {
    return this.#mirrorOf(session, chain).progressAt(session.chain(this.#nameOf(context)));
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
