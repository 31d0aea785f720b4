/** An app's stored log of rumors, loaded without links and without the app. I/O adapter. */
import { confirmedNow } from '../../../base/confirmed-clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import { randomHashKey } from '../../../store/seen/random-hash-key.ts';
import type { RumorPart } from '../../../store/store.ts';
import { Exchange, type ExchangeIo, type RelayTerms } from '../../exchange/exchange.ts';
import { TruncationPlan } from '../../exchange/truncation-plan.ts';
import { topicOf } from '../broadcast-registry.ts';
import type { HostPort } from '../host-port.ts';
import { MAX_RUMORS, StoredLog } from './stored-log.ts';

export type ClosedLogPort = Pick<HostPort, 'store' | 'limits' | 'clock' | 'networkId' | 'outbox' | 'friends'>;

/** A closed app either needs nothing before a position, or makes the truncation at a position wait for its outbox. */
export type Claim = { readonly type: 'clear' | 'holds'; readonly position: number };

export class ClosedLog {
  copiedBytes = 0;
  readonly exchange: Exchange<RelayTerms>;
  readonly #agent: string;
  readonly #port: ClosedLogPort;
  #loading: Promise<void> | undefined;

  constructor(agent: string, port: ClosedLogPort) {
    const config = { maxRumors: MAX_RUMORS, maxBytes: 0, offerFromBytes: 0, maxAnswerBytes: 0 };
    // Without links and an app, an exchange only reads the journal.
    const io: Pick<ExchangeIo<RelayTerms>, 'load' | 'personOf' | 'confirmedNow'> = {
      confirmedNow: () => confirmedNow(port.clock),
      personOf: (id) => port.friends.personOf(id as PeerId),
      load: (number, at, bytes) => {
        this.#loading = new Promise((resolve, reject) =>
          port.store.readRumor(at, bytes, (record, error) =>
            error ? reject(error) : resolve(this.exchange.loaded(number, record)),
          ),
        );
      },
    };
    this.#agent = agent;
    this.#port = port;
    this.exchange = new Exchange(config, randomHashKey(), io as ExchangeIo<RelayTerms>);
  }

  async load(parts: readonly RumorPart[]): Promise<StoredLog> {
    const { store } = this.#port;
    const stored = new StoredLog(store, this.#agent, this.exchange);
    await stored.load(parts, (await store.readAgent(this.#agent, 'stubs'))?.handed ?? 0);
    return stored;
  }

  /** @returns a copy of the rumor's record, or `undefined` if the journal no longer has it */
  async read(slot: number): Promise<Uint8Array | undefined> {
    const { log } = this.exchange.parts;
    while (log.read(slot) === undefined) await this.#loading;
    return log.read(slot)?.slice();
  }

  async save(parts: readonly RumorPart[], position: number, maxCopiedBytes: number): Promise<Claim> {
    const { limits, clock } = this.#port;
    const { exchange } = this;
    const stored = await this.load(parts);
    exchange.fates.rest();
    const wireName = topicOf(this.#port.networkId, this.#agent);
    const plan = new TruncationPlan(exchange, {
      position,
      windowBytes: limits.maxPayloadWindowBytes,
      maxCopiedBytes,
      nowMs: confirmedNow(clock),
      isRunning: false,
      awaitsUpload: (id) => this.#port.outbox?.()?.awaitsUpload(wireName, id) === true,
    });
    if (plan.mustWait) return { type: 'holds', position };

    const { log } = exchange.parts;
    const survivors = log.numbersBefore(Infinity).length - log.numbersBefore(position).length + plan.copies.length;
    // Without a rumor the cursors say nothing, and the app leaves the journal for good.
    if (survivors > 0) exchange.saveAllCursors();
    for (const number of plan.copies) {
      while (!exchange.rewrite(number)) await this.#loading;
      this.copiedBytes += log.bytesOf(log.rumors.slotOf(number));
    }
    const copiesAt = await this.#write(log.take());
    stored.truncate(position);
    return { type: 'clear', position: parts.find((part) => part.position >= position)?.position ?? copiesAt };
  }

  /** @returns the position of the entries, or `Infinity` if there are none */
  async #write(rumors: readonly Uint8Array[]): Promise<number> {
    if (rumors.length === 0) return Infinity;
    const position = await new Promise<number>((resolve, reject) =>
      this.#port.store.append({ agent: this.#agent, rumors }, (error, at = 0) => (error ? reject(error) : resolve(at))),
    );
    this.exchange.wrote(position);
    return position;
  }
}
