/** Deletes the own envelopes that are too old or too many. Readers find a gap, and the writer gets an event. */
import { confirmedNow, localTimeOf } from '../../../base/confirmed-clock.ts';
import { ITEM_BYTES } from '../../keepers/wire.ts';
import { HEAD_POKE, OWN_POKE } from '../../../marks/reserved-paths.ts';
import { revealGap } from '../core/drafts.ts';
import { MAX_CHAIN_BYTES, type OwnEnvelope, type OwnChain } from '../core/own-chain.ts';
import { RUMOR_LIFE_MS } from '../core/read-position.ts';
import { entriesIn } from '../format/entries.ts';
import { kindIn } from '../format/outbox-keys.ts';
import type { OutboxPort } from '../outbox-port.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';

export interface ChainTrimmerPort extends Pick<OutboxPort, 'clock' | 'events'> {
  readonly records: OutboxRecords;
}

const MESSAGES: readonly string[] = ['rumor', 'reference', 'bundle', 'poke'];

export class ChainTrimmer {
  readonly #port: ChainTrimmerPort;

  constructor(port: ChainTrimmerPort) {
    this.#port = port;
  }

  /** @returns when the next envelope expires */
  trim(): number {
    const { records, clock } = this.#port;
    for (const [context, chain] of records.chains) {
      const expired = chain.expired(confirmedNow(clock));
      const unsent = expired.filter(({ added, subject }) => added > chain.head.confirmed && subject === undefined);
      this.#delete(context, chain, expired);
      this.#report(context, unsent, 'age');
      this.#shed(context, chain, chain.oldest(chain.bytes - MAX_CHAIN_BYTES, 0, endsItems), 'size');
    }
    return localTimeOf(clock, Math.min(...Array.from(records.chains.values(), ({ expiresMs }) => expiresMs)));
  }

  /** Frees this much of the user's quota in the largest chain of rumors that can. @returns whether one did */
  makeRoom(bytes: number): boolean {
    const ofRumors = [...this.#port.records.chains].filter(([context]) => kindIn(context) === 'rumors');
    for (const [context, chain] of ofRumors.sort(([, a], [, b]) => b.bytes - a.bytes)) {
      const oldest = chain.oldest(bytes, ITEM_BYTES);
      this.#shed(context, chain, oldest, 'quota');
      if (oldest.length > 0) return true;
    }
    return false;
  }

  #shed(context: string, chain: OwnChain, envelopes: readonly OwnEnvelope[], reason: 'quota' | 'size'): void {
    this.#delete(context, chain, envelopes);
    // A writer never learns what was read, and an event for each old rumor would nearly always be a false alarm.
    const recentMs = kindIn(context) === 'rumors' ? this.#port.clock.now() - RUMOR_LIFE_MS : 0;
    this.#report(
      context,
      envelopes.filter(({ serial }) => serial > recentMs),
      reason,
    );
  }

  #delete(context: string, chain: OwnChain, envelopes: readonly OwnEnvelope[]): void {
    const readers = chain.delete(envelopes);
    if (readers.length > 0 && kindIn(context) === 'rumors') revealGap(chain, readers, this.#port.clock.now());
  }

  #report(context: string, envelopes: readonly OwnEnvelope[], reason: 'quota' | 'size' | 'age'): void {
    const { records, events } = this.#port;
    const count = envelopes
      .flatMap(({ content }) => entriesIn(content))
      .filter(({ type }) => MESSAGES.includes(type)).length;
    if (count === 0) return;
    const [, app] = [...records.apps].find(([topic]) => context.endsWith(topic)) ?? [];
    events.emit({ type: 'outbox-trimmed', agent: app?.name, reason, count });
  }
}

/** Without a head, a reader keeps a withdrawn item, and without its key, the user's other device cannot withdraw it. */
export function endsItems({ content }: OwnEnvelope): boolean {
  return entriesIn(content).some((entry) => entry.type === 'poke' && [HEAD_POKE, OWN_POKE].includes(entry.mark));
}
