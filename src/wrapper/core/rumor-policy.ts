/**
 * Decides what to do with a rumor: publish, relay, deliver, pass on or quarantine it. Pure. Rules: `test/rules.md#w6`,
 * `#w10`, `#w12` and `#w18` to `#w21`. The exchange knows which peers have it.
 */
import type { PeerId, RumorId } from '../../base/ids.ts';
import { MAX_HOPS } from '../config.ts';
import type { Context } from './context.ts';
import { leaveMs } from './delays.ts';
import type { Input, Verdict } from './messages.ts';
import type { ProxyPassing } from './proxy-passing.ts';
import { Quarantine } from './quarantine.ts';
import type { QuarantineEntry, QuarantineLimits } from './quarantine.ts';

/** The reason we give when we do not pass a rumor on (Urbit's word). */
export const REJECTED = 'gossip-rejected';

type In<Body, T extends Input<Body>['type']> = Extract<Input<Body>, { type: T }>;

/** When to relay a rumor, and how far at least. */
export interface Relaying {
  readonly delayMs: number;
  readonly leastReach: number;
}

export const NEVER: Relaying = { delayMs: Infinity, leastReach: 0 };
const AT_ONCE: Relaying = { delayMs: 0, leastReach: 0 };

export class RumorPolicy<Body> {
  readonly #context: Context<Body>;
  readonly #passing: ProxyPassing<Body>;
  readonly #quarantine: Quarantine;

  constructor(
    context: Context<Body>,
    passing: ProxyPassing<Body>,
    limits: QuarantineLimits,
    quarantined: readonly QuarantineEntry[],
  ) {
    this.#context = context;
    this.#passing = passing;
    this.#quarantine = new Quarantine(limits, quarantined);
  }

  /** With passing on, relayed rumors wait like our own, so that the timing does not show which ones are ours. */
  relaying(id: RumorId, verdict: Verdict): Relaying {
    const { config, random } = this.#context;
    if (!isRelayed(verdict)) return NEVER;
    // A rumor that we hold goes to our subscribers even without hops left, since they may not get it from anybody else.
    const leastReach = config.hops > 0 && this.#passing.has(id) ? 1 : 0;
    if (config.pass === false) return leastReach === 0 ? AT_ONCE : { delayMs: 0, leastReach };
    // At least 1 ms: a rumor that waited is offered first, like our own, and one that did not is sent at once.
    return { delayMs: Math.max(1, leaveMs(random)), leastReach };
  }

  /** @param refused pals that want to hear us and may not */
  published({ id, body, bytes, hops: most = MAX_HOPS }: In<Body, 'Published'>, refused: readonly PeerId[]): void {
    const { config, given, our } = this.#context;
    // Urbit decrements before it looks, and crashes.
    if (config.hops === 0 || most === 0)
      return this.#context.emit({ type: 'Remember', id, hops: 0, delivered: true, relayed: false });
    // test/rules.md#same-start
    const hops = Math.min(most, config.pass === 'stem' ? given.hops : config.hops) - 1;
    if (config.pass === false)
      this.#context.emit({ type: 'Publish', id, hops, body, from: our, had: true, isHidden: false });
    const passed = config.pass !== false && this.#passing.take({ id, body, bytes, hops, from: our, delivered: true });
    this.#context.emit({ type: 'ReportPublished', id, hops, body, passed, refused });
  }

  /** See test/rules.md#first-answers. */
  firstAnswer({ to, id, seen, body }: In<Body, 'FirstAnswerGiven'>): void {
    const { config, maxHops } = this.#context;
    const isHidden = seen === undefined && this.#passing.has(id);
    if (config.hops === 0 || !this.#context.mayTell(to) || isHidden) return;
    const hops = seen === undefined ? 0 : Math.min(seen.hops, maxHops) - 1;
    if (hops >= 0) this.#context.emit({ type: 'Answer', id, hops, body });
  }

  received({ id, from, hops, verdict, bytes, body }: In<Body, 'RumorHeard'>): void {
    this.#passing.proxies.responded(from);
    this.#passing.publishedCopyReceived(id, from, hops);
    if (verdict.type === 'unknown') this.#addToQuarantine(id, from, bytes, body);
  }

  /** A rumor to pass on: test/rules.md#w19 and #loops. The answer does not show whether we had seen it. */
  poked({ id, from, hops: onWire, seen, verdict, bytes, body }: In<Body, 'RumorPoked'>): void {
    const { config, maxHops } = this.#context;
    // Before we look whether we know the rumor, because the refusal must not show that.
    const hasRoom = config.pass === false || this.#passing.admits(from, bytes);
    if (!this.#context.mayHear(from) || config.hops === 0 || !hasRoom)
      return this.#context.emit({ type: 'Refuse', reason: REJECTED });
    this.#passing.proxies.responded(from);
    const hops = Math.min(onWire, maxHops - 1);
    const had = seen?.delivered === true;
    if (this.#passing.has(id)) return void this.#passing.take({ id, body, bytes, hops, from, delivered: had });
    if (seen?.relayed === true) return;
    if (verdict.type === 'invalid') {
      this.#context.emit({ type: 'Remember', id, hops: 0, delivered: true, relayed: false });
      this.#context.notice({
        name: 'invalid-data',
        peer: from,
        reason: verdict.reason,
        ...(verdict.error !== undefined && { error: verdict.error }),
      });
      if (!had) this.#context.emit({ type: 'Deliver', id, from, body });
    } else if (config.pass === false) {
      this.#context.emit({ type: 'Publish', id, hops, body, from, had, isHidden: false });
    } else {
      const isNew = config.pass === true && !had;
      this.#passing.take({ id, body, bytes, hops, from, delivered: had }, isNew);
      if (isNew) this.#context.emit({ type: 'Deliver', id, from, body });
    }
  }

  quarantineRead({ id }: In<Body, 'QuarantineRead'>): void {
    this.#quarantine.delete(id);
    this.#context.emit({ type: 'ForgetQuarantined', id });
  }

  #addToQuarantine(id: RumorId, from: PeerId, bytes: number, body: Body): void {
    if (this.#quarantine.has(id)) return;
    const { order, dropped } = this.#quarantine.add(id, bytes);
    for (const oldest of dropped) this.#context.emit({ type: 'ForgetQuarantined', id: oldest });
    if (order !== undefined) this.#context.emit({ type: 'SaveQuarantined', id, order, from, body });
    const count = dropped.length + (order === undefined ? 1 : 0);
    if (count > 0) this.#context.notice({ name: 'quarantine-full', count });
  }
}

/**
 * Rumors of an unknown mark are relayed unchecked. Those of an unknown kind may have other rules, so they stay here.
 */
function isRelayed(verdict: Verdict): boolean {
  return verdict.type === 'valid' || (verdict.type === 'unknown' && verdict.what === 'mark');
}
