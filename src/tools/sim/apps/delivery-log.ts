/** Records which person receives which message, and when, for `Simulation.heard`. */
import { isDeepStrictEqual } from 'node:util';
import type { Observable } from 'rxjs';
import type { AgentEvent } from '../../../base/agent.ts';
import { liveOf } from '../../../node/handles/received-readers.ts';

/** The source of a person's messages: an app under `withGossip`, or a group. @beta */
export type MessageSource =
  | {
      readonly published$: Observable<ObservedMessage>;
      readonly received$: Observable<ObservedMessage>;
      readonly events$: Observable<AgentEvent>;
    }
  | {
      /** The stream of a group. The simulation reads `id`, `data` and `from.me` of each message. */
      readonly messages$: Observable<{
        readonly id: string;
        readonly data: unknown;
        readonly from: { readonly me: boolean };
      }>;
    };

/** The fields of a rumor that the simulation reads. @beta */
export interface ObservedMessage {
  readonly id: string;
  readonly data: unknown;
  /** The hops that are left, as in a `Rumor`. */
  readonly hops: number;
}

/** The arrival of a message at one simulated person. @beta */
export interface MessageDelivery {
  /** The index of the simulated person who received the message, from 0. */
  readonly person: number;
  /**
   * The time since the message was first published or received, which without proxy passing is when the author sent it.
   */
  readonly afterMs: number;
  /**
   * The links that its first copy crossed, which is exact only without proxy passing. It is `undefined` for a group,
   * and for an app in a group.
   */
  readonly hops: number | undefined;
}

interface TrackedMessage {
  readonly data: unknown;
  readonly atMs: number;
  /** The hops that the message has left when it reaches the author's friends. */
  readonly hops: number | undefined;
  readonly deliveries: MessageDelivery[];
}

export class DeliveryLog {
  readonly #now: () => number;
  readonly #messages = new Map<string, TrackedMessage>();

  constructor(now: () => number) {
    this.#now = now;
  }

  listen(person: number, source: MessageSource): void {
    if ('messages$' in source) {
      source.messages$.subscribe(({ id, data, from }) =>
        from.me ? this.#sent(id, data) : this.#received(person, id, data),
      );
    } else {
      // Only an app in a group has `isComplete`. Its messages have no hop limit, and always report 0 hops left.
      const left = (hops: number): number | undefined => ('isComplete' in source ? undefined : hops);
      source.published$.subscribe(({ id, data, hops }) => this.#sent(id, data, left(hops)));
      liveOf(source.received$).subscribe(({ id, data, hops }) => this.#received(person, id, data, left(hops)));
    }
  }

  /** Lists the deliveries of the matching messages, by increasing delay. */
  of(message: unknown): readonly MessageDelivery[] {
    const isMeant =
      typeof message === 'function'
        ? (message as (data: unknown) => boolean)
        : (data: unknown): boolean => isDeepStrictEqual(data, message);
    const found = [...this.#messages.values()].filter(({ data }) => isMeant(data));
    return found.flatMap(({ deliveries }) => deliveries).sort((a, b) => a.afterMs - b.afterMs || a.person - b.person);
  }

  /**
   * Tracks a message from its first sighting. A proxy publishes it a second time, and an answer to a new subscriber is
   * never published.
   */
  #sent(id: string, data: unknown, hops?: number): TrackedMessage {
    const tracked = this.#messages.get(id) ?? { data, atMs: this.#now(), hops, deliveries: [] };
    this.#messages.set(id, tracked);
    return tracked;
  }

  #received(person: number, id: string, data: unknown, left?: number): void {
    const { atMs, hops, deliveries } = this.#sent(id, data, left);
    deliveries.push({
      person,
      afterMs: this.#now() - atMs,
      hops: hops === undefined || left === undefined ? undefined : hops - left + 1,
    });
  }
}
