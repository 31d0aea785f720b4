/** Decides with how many hops a logged call is offered to one subscriber, under the trust of one moment. */
import type { Bowl } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isOwnDevice, personOf } from '../../../base/own-devices.ts';
import { inAudience } from './audience.ts';
import type { Call } from './call-codec.ts';
import type { Segment } from './segments.ts';

type Bounds = readonly [least: number, most: number];

export class OfferPolicy {
  readonly #to: PeerId;
  readonly #bowl: Bowl;
  readonly #hops: number;
  readonly #maxHops: number;
  readonly #bounds = new Map<PeerId, Bounds>();

  constructor(to: PeerId, hops: number, maxHops: number, bowl: Bowl) {
    this.#to = to;
    this.#hops = hops;
    this.#maxHops = maxHops;
    this.#bowl = bowl;
  }

  /** The links that a call with `hops` left may cross, beginning with the one to the subscriber. 0 withholds it. */
  reachOf({ by, isLocal, audience }: Call, hops: number): number {
    if (isLocal === true || (audience !== undefined && !inAudience(audience, this.#to, this.#bowl))) return 0;
    const [least, most] = this.#boundsOf(by ?? null);
    return Math.min(most, Math.max(least, hops));
  }

  /** Changes whenever the offers from a segment would, and needs only its head. */
  versionOf({ version, head }: Segment): string {
    const audiences = head.audiences.map((key) => inAudience(key, this.#to, this.#bowl));
    return [version, ...head.authors.flatMap((by) => this.#boundsOf(by)), ...audiences].join();
  }

  /** At least how many calls of a segment are offered, by its head. It must not count a withheld call. */
  leastOf({ head }: Segment): number {
    const isClosed = head.authors.some((by) => this.#boundsOf(by)[1] === 0);
    if (isClosed || !head.audiences.every((key) => inAudience(key, this.#to, this.#bowl))) return 0;
    // The user's other devices also get calls without hops, and may know the number of local ones.
    return isOwnDevice(this.#to, this.#bowl) ? head.hops.length : head.hops.filter((hops) => hops > 0).length;
  }

  #boundsOf(by: PeerId | null): Bounds {
    // Own unsigned calls get no rule of their own, which would reveal their author.
    if (by === null) return [0, this.#maxHops];
    if (!this.#bounds.has(by)) this.#bounds.set(by, this.#signedBounds(by));
    return this.#bounds.get(by)!;
  }

  /** A link between the devices of one person takes no hop, and neither does the way back to the author. */
  #signedBounds(by: PeerId): Bounds {
    const [to, bowl] = [this.#to, this.#bowl];
    if (bowl.trust?.isBlocked(by) === true) return [0, 0];
    if (isOwnDevice(by, bowl)) return [1, this.#hops];
    return [isOwnDevice(to, bowl) || personOf(to, bowl) === personOf(by, bowl) ? 1 : 0, this.#maxHops];
  }
}
