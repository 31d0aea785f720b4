/** The handles that `node.run` returns. Types only. */
import type { Observable } from 'rxjs';
import type { Agent, MarkedData, Publication, Rumor } from '../../base/agent.ts';
import type { Explanation, Trace } from '../../base/delivery-trace-types.ts';
import type { RumorId } from '../../base/ids.ts';
import type { AppEvent } from '../../base/stranded-event.ts';
import type { DeclaredAgent, DeclaredApp } from '../../marks/define-agent.ts';
import type { MarkInput, MarkOf, MarkOutput, MarkSchemas, ProofOf, UnknownData } from '../../marks/define-marks.ts';
import type { SchemaOf, SchemaTable } from '../../marks/mark-schemas.ts';
import type { InputOf, OutputOf, Schema } from '../../marks/schema-validation.ts';
import type { GossipConfig } from '../../wrapper/config.ts';
import type { Members } from '../../wrapper/room/member-types.ts';
import type { GossipEvents, SchemasOf } from '../../wrapper/with-gossip.ts';
import type { CoreStatus, CoreStatusSource } from './status-types.ts';

/** A running agent. `close()` stops it and keeps what it saved. `await using` closes it too. @category Agents */
export interface App extends AsyncDisposable {
  /** The name that was given to `node.run`. */
  readonly name: string;
  /**
   * Gives the agent a command. Resolves once its changes are committed. Plain data are copied, so you may reuse them.
   * @throws HearsayError `HEARSAY_REFUSED`, `HEARSAY_OVERLOADED`, `HEARSAY_TIMEOUT`, `HEARSAY_STORE_FAILED`,
   *   `HEARSAY_CLOSED`, or `HEARSAY_AGENT_FAILED` with what the handler threw as its cause. A `HearsayError` of the
   *   event, such as `HEARSAY_TOO_LARGE` for a `save`, is passed on as it is
   * @category Agents
   */
  poke(mark: string, data?: unknown): Promise<void>;
  /**
   * Reads from the agent: returns what its `onPeek` returns.
   * @throws HearsayError `HEARSAY_CLOSED`
   * @category Agents
   */
  peek(path: string): unknown;
  /**
   * Subscribes to the facts on a path of the agent. Completes when the agent kicks the subscriber, stops or restarts.
   * Fails with `HEARSAY_REFUSED` if the agent refuses or is closed already, and as {@link poke} does if `onWatch`
   * throws.
   * @category Agents
   */
  watch(path: string): Observable<MarkedData>;
  /**
   * The agent's problems and changes of status: `failed`, `lagged`, `config-differs`, `bad-rumor`, … Each subscriber
   * first gets the events of the agent's start, 100 at most.
   */
  readonly events$: Observable<AppEvent>;
  /**
   * Emits after the agent has handled events, so its state may have changed. Events of one turn emit once. A hot
   * Observable.
   * @category Agents
   */
  readonly changed$: Observable<void>;
  /** Stops the agent, as `await using` does. Its saved values stay. */
  close(): Promise<void>;
}

/**
 * A received or forwarded rumor: one case per mark, and `gossip-unknown` for a rumor that the app cannot read.
 * @category Agents
 */
export type HeardRumor<S extends SchemaTable> =
  { [M in MarkOf<S>]: Rumor<M, MarkOutput<S, M>> & ProofOf<S[M]> }[MarkOf<S>] | Rumor<'gossip-unknown', UnknownData>;
/**
 * A rumor that this app has published, with the subscribers to which it was sent. Its `data` are the value that the
 * agent passed in, so they have the input type of the mark's schema, and not the type that the schema parses them to.
 * @category Agents
 */
export type PublishedRumor<S extends SchemaTable> = {
  [M in MarkOf<S>]: Rumor<M, MarkInput<S, M>> & Publication;
}[MarkOf<S>];

/** A running agent under `withGossip`. Its streams of rumors are hot Observables. @category Basics */
export interface CoreApp<S extends SchemaTable = MarkSchemas, Status extends CoreStatus = CoreStatus>
  extends App, CoreStatusSource<Status> {
  /**
   * Publishes a message, as `marks.invent` does in a handler. The agent's own handlers do not get it. Resolves once it
   * is on disk, with its id, or with `undefined` if `outgoing` has dropped or delayed it. With `durable: false` it does
   * not wait for the disk. `published$` says who got it.
   * @param hops how far this message may travel, if that is less than the config allows
   * @throws HearsayError `HEARSAY_UNKNOWN_MARK`, `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`, `HEARSAY_OVERLOADED`,
   *   `HEARSAY_STORE_FAILED`, `HEARSAY_CLOSED`, `HEARSAY_AGENT_FAILED` if `outgoing` throws, `HEARSAY_BAD_EFFECT` for
   *   `hops` outside 0 to 15, `HEARSAY_REFUSED` while `hops` is 0 in the config
   */
  publish<M extends MarkOf<S>, Id extends RumorId | undefined | void = RumorId | undefined>(
    mark: M,
    data: MarkInput<S, M>,
    hops?: number,
  ): Promise<Id>;
  /**
   * Changes the app's gossip config, such as `hops`, `hear` and `tell`. Fields that you leave out stay as they are.
   * Resolves once the change is saved and in effect.
   * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_OVERLOADED`, `HEARSAY_STORE_FAILED`, `HEARSAY_CLOSED`
   */
  configure(change: Partial<GossipConfig>): Promise<void>;
  /**
   * Rumors that the agent published. A rumor's `hops` is the hop count that remains when it reaches this node's
   * subscribers.
   */
  readonly published$: Observable<PublishedRumor<S>>;
  /**
   * Rumors that the agent received, each once, except those on which `onAgent` fails. One with an unknown mark is
   * delivered again later (docs/reference/gossip.md#unknowndata). Their `hops` are those left at this node. Without
   * `onAgent`, messages wait on disk while there is no subscriber, and the last ones can come again after a crash.
   */
  readonly received$: Observable<HeardRumor<S>>;
  /** Rumors of others that arrive with hops left, and that this node forwards to any subscriber that lacks them. */
  readonly relayed$: Observable<HeardRumor<S>>;
  /** The app's gossip config. A subscriber gets the current one at once, and then each change. */
  readonly config$: Observable<GossipConfig>;
  /**
   * Reports each step that each message takes through this node. A hot Observable, which costs nothing while nobody
   * subscribes. The node's answers to a new subscriber, such as stored calls, are not traced.
   */
  readonly trace$: Observable<Trace>;
  /**
   * Says in sentences where the latest published or received message is and why, which friends and bootstrap nodes have
   * no link and why, and lists the app's problems. The text is for a programmer to read, and may change.
   * @throws HearsayError `HEARSAY_CLOSED`
   */
  explain(): Promise<string>;
  /**
   * Explains how a message came here, where it went, and which peers did not get it and why. That also works after a
   * restart. The app learns its pals a few milliseconds after `node.run` resolves. Until then, a pal can show as
   * `refused` with the reason `not-a-pal`.
   *
   * Groups: It always returns `undefined` in a group.
   * @returns `undefined` if the message has left the app's log (docs/reference/limits.md#gossip)
   */
  explain(id: string): Explanation | undefined;
}

type RequestOf<S> = { [M in keyof S & string]: S[M] extends { readonly reply: Schema } ? M : never }[keyof S & string];
type ReplyOf<Event> = Event extends { readonly reply: infer Reply extends Schema } ? OutputOf<Reply> : never;

/** Presence and requests, in a room and among friends. @category Basics */
export interface RoomCalls<S extends SchemaTable = MarkSchemas, Presence extends Schema = Schema> {
  /**
   * Lists this node among the members, with this value in place of the last, until the app closes. Call it as often as
   * you like: the others get the newest value, 20 times a second at most. It needs the option `presence`.
   * @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE` above 1 KiB, `HEARSAY_BAD_CONFIG` without `presence`,
   *   `HEARSAY_CLOSED`
   */
  present(value: InputOf<Presence>): Promise<void>;
  /**
   * Emits who is here at once, and after each change: in a room all members, and otherwise the connected friends. Only
   * those who have called {@link present} are listed. It fails without the option `presence`.
   */
  readonly members$: Observable<Members<OutputOf<Presence>>>;
  /**
   * Sends an event with `reply` to one connected friend or member, and resolves with the result of their handler.
   * Nothing is stored, and the handler runs at most once. `outgoing` and `incoming` see neither message.
   * @throws the signal's reason, or HearsayError `HEARSAY_REFUSED` with an {@link AskRefusal} as its `value`,
   *   `HEARSAY_TIMEOUT` after 30 s, `HEARSAY_UNKNOWN_MARK`, `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`,
   *   `HEARSAY_OVERLOADED`, `HEARSAY_CLOSED`
   */
  ask<M extends RequestOf<S>>(
    id: string,
    event: M,
    data: InputOf<SchemaOf<S[M]>>,
    options?: { readonly signal?: AbortSignal | undefined },
  ): Promise<ReplyOf<S[M]>>;
}

/** A running event source under `withGossip`. @category Basics */
export interface CoreEventsApp<S extends SchemaTable = MarkSchemas, Presence extends Schema = Schema>
  extends Omit<CoreApp<S>, 'received$'>, RoomCalls<S, Presence> {
  /**
   * The events of others that the target got, each once. It has no `gossip-unknown`. If the target is `{}`, events
   * wait on disk while there is no subscriber, and the last ones can come again after a crash.
   */
  readonly received$: Observable<{ [M in MarkOf<S>]: Rumor<M, MarkOutput<S, M>> & ProofOf<S[M]> }[MarkOf<S>]>;
}

/** The type of app that `node.run` returns for an agent. @category Advanced */
export type CoreAppOf<A extends Agent> =
  A extends GossipEvents<infer S, infer Presence>
    ? CoreEventsApp<S, Presence>
    : WithDeclared<A, SchemasOf<A> extends infer S extends MarkSchemas ? CoreApp<S> : App>;
type WithDeclared<A, Handle> =
  A extends DeclaredAgent<infer P, infer R> ? Omit<Handle, 'poke' | 'peek'> & DeclaredApp<P, R> : Handle;
