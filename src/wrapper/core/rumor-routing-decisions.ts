/**
 * Decides whether to publish, forward or deliver a rumor, to pass it to a proxy, or to set it aside as unreadable
 * (quarantine). The exchange tracks which peers have it. Rules: `test/rules.md#w6`, `#w10`, `#w12` and `#w18` to
 * `#w21`. Sans-I/O.
 */
import type { PeerId, RumorId } from '../../base/ids.ts';
import { MAX_HOPS } from '../config.ts';
import type { GossipContext } from './gossip-context.ts';
import { leaveMs } from './proxy-passing-delays.ts';
import type { Input, Verdict } from './inputs-and-effects.ts';
import type { ProxyPassing } from './proxy-passing.ts';
import { Quarantine, type QuarantineEntry, type QuarantineLimits } from './quarantine.ts';

/**
 * The reason that this node gives a peer when it refuses a rumor that the peer hands it for proxy passing. The string
 * is the same as in Urbit's `/lib/gossip`.
 */
export const REJECTED = 'gossip-rejected';

type In<Body, T extends Input<Body>['type']> = Extract<Input<Body>, { type: T }>;

/**
 * How to forward a received rumor. `delayMs` is the wait before it is forwarded. `leastReach` is a lower bound on its
 * remaining hops: with 1, it is forwarded even if it arrived without hops left. The value 1 is used when a flooded copy
 * arrives of a rumor that this node still holds for proxy passing. This node may then never publish the held rumor, so
 * the copy may be its subscribers' only chance to get it.
 */
export interface Relaying {
  readonly delayMs: number;
  readonly leastReach: number;
}

export const NEVER: Relaying = { delayMs: Infinity, leastReach: 0 };
const AT_ONCE: Relaying = { delayMs: 0, leastReach: 0 };

export class RumorRoutingDecisions<Body> {
  readonly #context: GossipContext<Body>;
  readonly #passing: ProxyPassing<Body>;
  readonly #quarantine: Quarantine;

  constructor(
    context: GossipContext<Body>,
    passing: ProxyPassing<Body>,
    limits: QuarantineLimits,
    quarantined: readonly QuarantineEntry[],
  ) {
    this.#context = context;
    this.#passing = passing;
    this.#quarantine = new Quarantine(limits, quarantined);
  }

  /**
   * Decides when a received rumor is forwarded. With `pass` on, it is delayed like this node's own rumors, so that
   * timing does not reveal the author.
   */
  relaying(id: RumorId, verdict: Verdict): Relaying {
    const { config, random } = this.#context;
    if (!isRelayed(verdict)) return NEVER;
    // This node may be holding a rumor for proxy passing when it receives the same rumor by flooding. That shows that
    // the rumor has been published, so this node stops holding it, and will not publish it itself. Its subscribers may
    // have no other source for the rumor, so forward the received copy for one hop, even if it has no hops left.
    const leastReach = config.hops > 0 && this.#passing.has(id) ? 1 : 0;
    if (config.pass === false) return leastReach === 0 ? AT_ONCE : { delayMs: 0, leastReach };
    // With proxy passing on, peers must not be able to tell a forwarded rumor from one that this node wrote. So the
    // forwarding delay is at least 1 ms. The exchange then first announces the rumor by its id, as it does this node's
    // own rumors, whereas it would send an undelayed rumor in full at once.
    return { delayMs: Math.max(1, leaveMs(random)), leastReach };
  }

  /**
   * Publishes a rumor of the local agent, or starts proxy passing for it.
   * @param refused the pals that will not get the rumor because `tell` excludes them, for the report to the app
   */
  published({ id, body, bytes, hops: most = MAX_HOPS }: In<Body, 'Published'>, refused: readonly PeerId[]): void {
    const { config, given, our } = this.#context;
    // With 0 hops, send nothing. Urbit's /lib/gossip decrements the hops before it checks for 0, and crashes.
    if (config.hops === 0 || most === 0)
      return this.#context.emit({ type: 'Remember', id, hops: 0, delivered: true, relayed: false });
    // With `pass: 'stem'`, the stricter mode of proxy passing, a new rumor starts with the hop limit that the app's
    // code passed to `withGossip`, which is the same for all users. A limit that the user has set is not used, since
    // the rumor carries its hop count, and an unusual count could identify the author: test/rules.md#same-start.
    const hops = Math.min(most, config.pass === 'stem' ? given.hops : config.hops) - 1;
    if (config.pass === false)
      this.#context.emit({ type: 'Publish', id, hops, body, from: our, had: true, isHidden: false });
    const passed = config.pass !== false && this.#passing.take({ id, body, bytes, hops, from: our, delivered: true });
    this.#context.emit({ type: 'ReportPublished', id, hops, body, passed, refused });
  }

  /**
   * Sends a new subscriber one of the rumors that the agent's `onWatch` returned for it, if the rumor has hops left.
   * See test/rules.md#first-answers.
   */
  firstAnswer({ to, id, seen, body }: In<Body, 'FirstAnswerGiven'>): void {
    const { config, maxHops } = this.#context;
    const isHidden = seen === undefined && this.#passing.has(id);
    if (config.hops === 0 || !this.#context.mayTell(to) || isHidden) return;
    const hops = seen === undefined ? 0 : Math.min(seen.hops, maxHops) - 1;
    if (hops >= 0) this.#context.emit({ type: 'Answer', to, id, hops, body });
  }

  received({ id, from, hops, verdict, bytes, body }: In<Body, 'RumorHeard'>): void {
    this.#passing.proxies.responded(from);
    this.#passing.publishedCopyReceived(id, from, hops);
    if (verdict.type !== 'unknown') return;
    // This rumor has an unknown kind or mark, so it is quarantined: saved until a later version of the app can read it.
    // With proxy passing on, the saved copy must not record which peer sent it, since that could reveal its author.
    // This node's own id is saved as the sender instead, and stands for "sender unknown".
    const { config, our } = this.#context;
    this.#addToQuarantine(id, config.pass === false ? from : our, bytes, body);
  }

  /**
   * Handles a peer's request that this node be a rumor's proxy (test/rules.md#w19, test/rules.md#loops). The reply does
   * not reveal whether this node had seen the rumor.
   */
  poked({ id, from, hops: onWire, seen, verdict, bytes, body }: In<Body, 'RumorPoked'>): void {
    const { config, maxHops } = this.#context;
    // A peer asks this node to be a rumor's proxy. Check that the peer is within its quota of rumors held at this node
    // before checking whether the rumor is a duplicate. In the other order, a peer over its quota would be refused only
    // for new rumors, which would reveal whether this node had already seen the rumor.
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

  isQuarantined(idStart: string): boolean {
    return this.#quarantine.ids.some((id) => id.startsWith(idStart));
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
 * Whether a rumor is forwarded. A rumor with an unknown mark is forwarded without a schema check. A rumor with an
 * unknown format version (`kind`) is not, because a newer protocol may have other forwarding rules for it.
 */
function isRelayed(verdict: Verdict): boolean {
  return verdict.type === 'valid' || (verdict.type === 'unknown' && verdict.what === 'mark');
}
