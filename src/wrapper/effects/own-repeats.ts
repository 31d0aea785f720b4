/**
 * Finds a message that repeats the app's own data under a mark that does not state `repeat`. Equal data are one
 * message, so nobody would get it. Data that a friend has published first are no fault of the app, and pass.
 */
import type { Bowl } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { RumorId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { ruleOf, type MarkCodec } from '../../marks/define-marks.ts';
import type { GossipCore } from '../core/gossip-core.ts';
import type { Input } from '../core/inputs-and-effects.ts';
import type { Body } from '../rumor/decode-body.ts';

/** The own ids of this run that are remembered, for the messages that the log does not show as own (our choice). */
const MAX_OWN_IDS = 4_096;

export class OwnRepeats {
  readonly #marks: MarkCodec;
  readonly #core: Pick<GossipCore<Body>, 'config' | 'heldRoute'>;
  readonly #ids = new Set<RumorId>();
  /** The ids of one event, which the log gets only at its end. */
  #latest: { readonly bowl: Bowl; readonly ids: RumorId[] } | undefined;

  constructor(marks: MarkCodec, core: Pick<GossipCore<Body>, 'config' | 'heldRoute'>) {
    this.#marks = marks;
    this.#core = core;
  }

  /** Notes a message that is about to be published. @returns its refusal, if it is such a repeat */
  check(
    { id, body, hops: limit = Infinity }: Extract<Input<Body>, { type: 'Published' }>,
    bowl: Bowl,
  ): HearsayError | undefined {
    const { mark } = body.shown;
    const rule = ruleOf(this.#marks, mark);
    if (rule === undefined || rule.repeat !== undefined || rule.key !== undefined) return undefined;
    const hops = Math.min(limit, this.#core.config.hops);
    const seen = bowl.seen(id);
    if (this.#latest?.bowl !== bowl) this.#latest = { bowl, ids: [] };
    const isOfEvent = this.#ids.has(id) && this.#latest.ids.includes(id);
    if (seen === undefined && !isOfEvent && this.#core.heldRoute(id) === undefined) {
      this.#latest.ids.push(id);
      return void keepNewest(this.#ids.add(id), MAX_OWN_IDS);
    }
    const isOwn = rule.signed === true || this.#ids.has(id) || hostOf(bowl).isOwnRumor(id);
    // The log sends a message further if it gets more hops.
    const goesFurther = this.#core.config.pass === false && seen?.relayed === true && hops > seen.hops;
    if (!isOwn || hops === 0 || goesFurther) return undefined;
    const message = `Nobody gets this \`${mark}\`: the app has published the same data before, and equal data are one message. Give the mark \`repeat: true\` to send them again, or \`repeat: false\` to ignore them.`;
    return new HearsayError('HEARSAY_BAD_DATA', { field: 'data', message, value: 'repeated' });
  }
}
