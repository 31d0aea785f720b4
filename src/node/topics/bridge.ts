/**
 * Bridges copy messages from one topic to another. Cycles of bridges are safe: a copy is the same message as its
 * original, so each topic publishes it once. Each crossing also costs a hop, which ends the cycle even if the bridges
 * transform the message (the option `map`), so that each copy is new.
 */
import { lastValueFrom, merge, ReplaySubject, Subject, Subscription, takeUntil, timer, type Observable } from 'rxjs';
import { expectOptions } from '../../base/argument-checks.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import type { TopicMessage } from './topic-message-format.ts';
import type { TopicBacklog } from './shared-topic.ts';
import type { Published, Topic } from './topic-types.ts';
import { TopicHandle } from './topic-handle.ts';

/** Options of {@link bridge}. @category Networks */
export interface BridgeOptions {
  /**
   * A message crosses only if this returns a truthy value. If it throws or returns a promise, the message is `Dropped`.
   * @defaultValue all messages cross
   */
  readonly filter?: (bytes: Uint8Array) => boolean;
  /**
   * Returns the bytes to send instead. Give several bridges between the same topics the same `map`, or messages arrive
   * more than once.
   * @defaultValue no change
   */
  readonly map?: (bytes: Uint8Array) => Uint8Array;
}

/**
 * An event of a bridge, from `bridge.events$`. There is none for messages that the other topic already has.
 * @category Networks
 */
export type BridgeEvent =
  /** The message was [published](../../../docs/reference/topics.md#published) in the topic named `to`. */
  | { readonly type: 'Crossed'; readonly to: string; readonly published: Published }
  /**
   * The message was not published there. `reason` is one of `Published`, or one of these. `no-hops`: Crossing uses up a
   * hop, and the message would have none left after it. `too-large`: It exceeds `maxMessageBytes` of the other topic.
   * `failed`: `filter` or `map` threw `error`, `filter` returned a promise, `map` returned no bytes, the disk failed,
   * or another network refused the message.
   */
  | {
      readonly type: 'Dropped';
      readonly to: string;
      readonly reason: 'no-hops' | 'too-large' | 'failed' | NonNullable<Published['reason']>;
      readonly error?: unknown;
    };

/** A bridge between two topics. It closes when you leave one of them. @category Networks */
export interface Bridge extends AsyncDisposable {
  /** The number of messages that crossed. */
  readonly crossed: number;
  /**
   * The number of messages that the bridge should have copied to the destination topic but could not, for example
   * because they were too large or had no hops left.
   */
  readonly dropped: number;
  /**
   * An event for each dropped message. There is none for a message that `filter` rejects, or that the other topic
   * refuses as `known`.
   */
  readonly events$: Observable<BridgeEvent>;
  /**
   * Closes the bridge, but does not leave the topics. Resolves once each message that was sent with `topic.gossip`
   * before this call has crossed or counts as dropped. Safe to call twice.
   */
  close(): Promise<void>;
}

/** The type of {@link bridge}. @category Networks */
export interface BridgeMaker {
  /**
   * Copies all messages from one topic to another, also those that this node sends. The topics can belong to different
   * nodes.
   * @throws HearsayError `HEARSAY_BAD_CONFIG` if one is not from `node.join`, or if both are the same topic
   */
  (from: Topic, to: Topic, options?: BridgeOptions): Bridge;
  /**
   * Copies messages both ways. `there` has the options for messages from `one` to `other`, `back` those for the way
   * back.
   */
  both(one: Topic, other: Topic, options?: { readonly there?: BridgeOptions; readonly back?: BridgeOptions }): Bridge;
}

/** One side of a bridge: a topic of a node, or of another network. */
export interface BridgeEnd {
  readonly name: string;
  readonly maxMessageBytes: number;
  /** Emits all messages, including those that a bridge copied here. */
  readonly allMessages$: Observable<TopicMessage>;
  /** Emits when this side of the bridge has closed for good. */
  readonly ended$: Observable<unknown>;
  /** The messages that this end has accepted, and that `allMessages$` has yet to emit. */
  backlog?(): TopicBacklog | undefined;
  /**
   * Whether the topic on this side of the bridge has already seen these bytes, so that they need not be copied to it.
   */
  knows?(bytes: Uint8Array): boolean;
  /**
   * Publishes a message from the other side of the bridge in this side's topic, unless that topic has already seen it.
   */
  publishCopy(message: TopicMessage): Promise<Published>;
}

/**
 * One direction of a bridge. Each message waits for `waitMs`, and is skipped if another bridge has copied it meanwhile.
 * That avoids duplicates in a network such as gossipsub.
 */
type Direction = readonly [from: BridgeEnd, to: BridgeEnd, options: BridgeOptions, waitMs?: number];

/** The most delayed messages in one bridge (our choice: about 64 MB at the default limit of 64 KiB each). */
const MAX_WAITING = 1_000;

export class TopicBridge implements Bridge {
  crossed = 0;
  dropped = 0;
  readonly #events = new Subject<BridgeEvent>();
  readonly events$: Observable<BridgeEvent> = this.#events.asObservable();
  readonly #pending = new Set<Promise<void>>();
  readonly #subscription = new Subscription();
  readonly #closing = new ReplaySubject<void>(1);
  readonly #sources: readonly BridgeEnd[];
  /** The messages that the bridge must still copy before it closes, by source topic. Set when it begins to close. */
  #backlogs: ReadonlyMap<BridgeEnd, TopicBacklog | undefined> | undefined;
  #closed: Promise<void> | undefined;

  constructor(directions: readonly Direction[]) {
    this.#sources = directions.map(([from]) => from);
    for (const [from, to, options, waitMs = 0] of directions) {
      this.#subscription.add(
        from.allMessages$.subscribe({
          next: (message) => {
            if (this.#backlogs === undefined || this.#backlogs.get(from)?.has(message) === true)
              this.#forward(message, to, options, waitMs);
          },
          complete: () => void this.close(),
        }),
      );
      if (from instanceof TopicHandle && to instanceof TopicHandle) this.#subscription.add(to.feedFrom(from));
      this.#subscription.add(merge(from.ended$, to.ended$).subscribe(() => void this.close()));
    }
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#backlogs = new Map(this.#sources.map((from) => [from, from.backlog?.()]));
    this.#closing.next();
    const waits = [...this.#backlogs.values()].flatMap((backlog) => backlog?.done ?? []);
    if (waits.length > 0) await Promise.all(waits);
    this.#subscription.unsubscribe();
    await Promise.all(this.#pending);
    this.#events.complete();
  }

  #forward(message: TopicMessage, to: BridgeEnd, options: BridgeOptions, waitMs: number): void {
    if (waitMs > 0 && this.#pending.size >= MAX_WAITING)
      return this.#emit({ type: 'Dropped', to: to.name, reason: 'overloaded' });
    const crossing = this.#cross(message, to, options, waitMs)
      .catch((error: unknown): BridgeEvent => ({ type: 'Dropped', to: to.name, reason: 'failed', error }))
      .then((event) => {
        this.#pending.delete(crossing);
        if (event !== undefined) this.#emit(event);
      });
    this.#pending.add(crossing);
  }

  async #cross(
    message: TopicMessage,
    to: BridgeEnd,
    { filter, map }: BridgeOptions,
    waitMs: number,
  ): Promise<BridgeEvent | undefined> {
    if (waitMs > 0) await lastValueFrom(timer(waitMs).pipe(takeUntil(this.#closing)), { defaultValue: undefined });
    if (to.knows?.(message.bytes) === true || (filter !== undefined && !accepts(filter, message.bytes)))
      return undefined;
    const drop = (reason: Extract<BridgeEvent, { type: 'Dropped' }>['reason']): BridgeEvent => ({
      type: 'Dropped',
      to: to.name,
      reason,
    });
    const hops = message.hops - 1;
    if (hops < 1) return drop('no-hops');
    const bytes = map === undefined ? message.bytes : copyOf(map(message.bytes));
    if (bytes.length > to.maxMessageBytes) return drop('too-large');
    const published = await to.publishCopy({ ...message, bytes, hops });
    if (published.accepted) return { type: 'Crossed', to: to.name, published };
    return published.reason === undefined || published.reason === 'known' ? undefined : drop(published.reason);
  }

  #emit(event: BridgeEvent): void {
    if (event.type === 'Crossed') this.crossed += 1;
    else this.dropped += 1;
    this.#events.next(event);
  }
}

/**
 * Connects two topics. It works until you leave one of them or close the bridge. It copies all messages of `from` to
 * `to`, also those that this node sends. Throws `HEARSAY_BAD_CONFIG` for an unknown option, if an argument is no topic,
 * or if both are the same topic.
 * @category Networks
 * @example
 * const [news, archive] = [await node.join({ name: 'news' }), await node.join({ name: 'archive' })];
 * bridge(news, archive, { filter: (bytes) => bytes.length < 1000 });
 * bridge.both(news, archive); // or both ways
 */
export const bridge: BridgeMaker = Object.assign(
  (from: Topic, to: Topic, options: BridgeOptions = {}): Bridge => new TopicBridge([directionOf(from, to, options)]),
  {
    both: (
      one: Topic,
      other: Topic,
      options: { readonly there?: BridgeOptions; readonly back?: BridgeOptions } = {},
    ): Bridge => {
      // A top-level `filter` would be ignored, and everything would cross.
      expectBridgeOptions(options, ['there', 'back']);
      const { there = {}, back = {} } = options;
      return new TopicBridge([directionOf(one, other, there), directionOf(other, one, back)]);
    },
  },
);

function directionOf(from: Topic, to: Topic, options: BridgeOptions): Direction {
  const ends = [endOf('from', from), endOf('to', to)] as const;
  if (ends[0].sharesWith(ends[1])) throw notBridgeable('to', to);
  expectBridgeOptions(options, ['filter', 'map']);
  return [...ends, options];
}

/**
 * Rejects unknown options, so that a misspelt or misplaced `filter` does not make a bridge copy every message.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function expectBridgeOptions(options: object, known: readonly string[]): void {
  expectOptions(options, known);
  for (const [field, value] of Object.entries(options)) {
    if (field === 'filter' || field === 'map')
      expect(value === undefined || typeof value === 'function', field, 'to be a function', value);
  }
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG` if the topic is not from `node.join` */
export function endOf(field: string, topic: Topic): TopicHandle {
  if (topic instanceof TopicHandle) return topic;
  throw notBridgeable(field, topic);
}

function notBridgeable(field: string, topic: Topic): HearsayError {
  return new HearsayError('HEARSAY_BAD_CONFIG', {
    field,
    rule: 'to be a topic from `node.join`, and not the same as the other one',
    value: topic?.name,
  });
}

/**
 * Applies a filter.
 * @throws HearsayError `HEARSAY_ASYNC_VALIDATOR` for a promise, which would always be truthy
 */
function accepts(filter: (bytes: Uint8Array) => unknown, bytes: Uint8Array): boolean {
  const answer = filter(bytes);
  if (typeof (answer as Partial<PromiseLike<unknown>> | null | undefined)?.then !== 'function') return Boolean(answer);
  // An unhandled rejection would end the process.
  Promise.resolve(answer).catch(() => undefined);
  throw new HearsayError('HEARSAY_ASYNC_VALIDATOR', {
    field: 'filter',
    message: 'The filter of a bridge answered with a promise, so the message did not cross. Answer at once.',
  });
}

/** Copies the result of `map`, which may reuse its buffer for the next message. */
function copyOf(bytes: unknown): Uint8Array {
  if (isBytes(bytes)) return new Uint8Array(bytes);
  throw new HearsayError('HEARSAY_BAD_DATA', { field: 'map', rule: 'to return a Uint8Array', value: typeof bytes });
}
