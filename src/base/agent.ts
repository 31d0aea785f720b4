/**
 * Agents: the form that an app takes in hearsay, with helpers that make effects.
 * An agent receives events and returns effects; it never touches a socket, a disk or a clock. Modelled on Urbit's Gall.
 */
import type { Observable } from 'rxjs';
import type { PeerId, RumorId } from './ids.ts';
import type { Random } from './random.ts';
import type { Registers } from './register-crdt.ts';

/**
 * Where an agent publishes data for subscribers: `/` and segments, such as `/notes/latest`. Paths that start with `/~/`
 * are reserved for wrappers.
 */
export type Path = string;
/** Your own label for a request or a timer, such as `/invite/bob`. The answer arrives under the same label. */
export type Wire = string;
/** The name of a kind of data, such as `note`. At most 64 bytes. */
export type Mark = string;

/** A piece of data, with the name of its kind. */
export interface MarkedData {
  readonly mark: Mark;
  readonly data: unknown;
}

/**
 * Why a poke or a watch was refused: one of these, or the agent's own words. `not-open`: the agent takes no pokes.
 * `overloaded`: its queue is full.
 * `unreachable`: there was no link in time. Peers that we have not added only see `forbidden`, so that they do not
 * learn which agents run here.
 */
export type RefusalReason =
  'forbidden' | 'no-such-agent' | 'not-open' | 'failed' | 'overloaded' | 'unreachable' | (string & {});

/** Data from a subscription, or the answer to a request. `onAgent` receives it. */
export type Sign =
  /**
   * Data on a path we watch. `id` is set on rumors: a key for agents that keep their state elsewhere. `replayed`: kept
   * from before an upgrade. `by`: the proven author's device, if the mark is `signed`. `person`: its owner, if known.
   */
  | {
      readonly type: 'fact';
      readonly mark: Mark;
      readonly data: unknown;
      readonly id?: RumorId;
      readonly replayed?: boolean;
      readonly by?: PeerId;
      readonly person?: PeerId;
    }
  /**
   * The answer to a `watch`. A peer that refuses may accept later: then another one comes, without `refused`. It also
   * comes again after each lost link.
   */
  | { readonly type: 'watch-ack'; readonly refused?: RefusalReason }
  /** The other side ended the subscription. A lost link is not a kick: the node subscribes again by itself. */
  | { readonly type: 'kick'; readonly reason: string }
  /** The answer to a `poke`. Without `refused` the other agent accepted it. */
  | { readonly type: 'poke-ack'; readonly refused?: RefusalReason };

/**
 * The context of an event: who caused it, when, and what the agent has saved. Every handler gets it as its last
 * argument.
 */
export interface Bowl {
  /** This node. */
  readonly our: PeerId;
  /**
   * The peer that sent us the event, authenticated; `our` if it is local. A rumor comes from a neighbour, who need not
   * be its author.
   */
  readonly src: PeerId;
  /** Wall clock, ms since 1970. */
  readonly now: number;
  /** The name this agent runs under. */
  readonly agent: string;
  /**
   * The agent's saved values: `saved.get('notes')`. Deeply frozen; change them with `save` and `forget`. Always up to
   * date, also after an `await`.
   */
  readonly saved: ReadonlyMap<string, unknown>;
  /** Whether `src` may administer this node: our own process, or a peer on the node's `admins` list. */
  readonly admin: boolean;
  /**
   * Only in `onWatch` of `/~/gossip/source`: whether `src` has subscribed before, also in an earlier run. That does not
   * prove that the answers of then arrived.
   */
  readonly isReturning?: boolean;
  /** Only in an app that runs in a group. `me()` is our user's id there, which members get as `heard.by`. */
  readonly group?: { me(): PeerId };
  /** For wrappers: one object for all events between a start and the next. Use it as a key for state in RAM. */
  readonly run: object;
  /** For wrappers: looks a rumor up in the node's memory of rumors. In RAM, so it costs next to nothing. */
  readonly seen: (id: RumorId) => Seen | undefined;
  /** For wrappers: the peers that told us of a rumor in the last two minutes, or a little longer ago. */
  readonly tellers: (id: RumorId) => readonly PeerId[];
  /** Signs for this agent, with the node's key: 64 bytes. Others check it with `verifyAgent`. */
  readonly sign: (message: Uint8Array) => Uint8Array;
  /** Dice that nobody can foretell. A pure core is given them at its start; tests and simulators give seeded ones. */
  readonly random: Random;
  /** For wrappers: whom our user has blocked and labelled. Always up to date. */
  readonly trust?: Trust | undefined;
  /** For wrappers: the bounds they have to keep. */
  readonly limits: AgentLimits;
  /** For wrappers. With `false`, nobody looks at the rumors that come and go, and it is enough to count them. */
  readonly isFollowed?: boolean;
  /**
   * For wrappers: throws if the host would refuse these effects. Ask before a step that cannot be undone.
   * Values under reserved names do not count against the agent's bounds.
   * @returns the same effects. Return these, and the host does not encode their saved values again.
   * @throws HearsayError `HEARSAY_BAD_EFFECT`, `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`, `HEARSAY_OVERLOADED`
   */
  readonly check: (effects: readonly Effect[]) => readonly Effect[];
}

/** What our user has said about people. Each answer holds for all devices of a person. */
export interface Trust {
  isBlocked(peer: PeerId): boolean;
  /** Our user's own devices have every label. */
  hasLabel(peer: PeerId, label: string): boolean;
  /** The first device of the person who has signed that this one is theirs. Known of our user and of friends. */
  personOf?(peer: PeerId): PeerId | undefined;
  /** The config that our user has chosen for that agent, on any device. */
  choicesOf?(agent: string): Registers | undefined;
  /** Why another device of our user may trust more people than this one. */
  warnings?(): readonly AgentEvent[];
}

/**
 * The node's bounds that a wrapper has to keep. Quarantined rumors are of an unknown kind and wait for an upgrade, held
 * ones wait for their proxy, and recent ones may still travel further.
 */
export interface AgentLimits {
  readonly maxPayloadBytes: number;
  readonly maxQueuedBytes: number;
  readonly maxQuarantined: number;
  readonly maxQuarantinedBytes: number;
  readonly maxHeld: number;
  readonly maxHeldBytes: number;
}

/** The node's memory of one rumor. It keeps an agent from getting the same one twice. */
export interface Seen {
  /** The most hops that any copy had left on arrival, 0 to 15. For our own rumors, the config's. */
  readonly hops: number;
  /** The agent has received it. */
  readonly delivered: boolean;
  /** We published it or passed it on. */
  readonly relayed: boolean;
}

/**
 * Something an agent asks its node to do: send, save, set a timer. Make effects with the helpers below, and return them
 * from a handler. All changes of one event are saved together, or none of them. Whatever the event sends leaves after
 * that.
 */
export type Effect =
  | FactEffect
  | { readonly type: 'kick'; readonly paths: readonly Path[]; readonly peer?: PeerId; readonly reason?: string }
  | {
      readonly type: 'poke';
      readonly wire: Wire;
      readonly peer: PeerId;
      readonly agent: string;
      readonly mark: Mark;
      readonly data: unknown;
    }
  | { readonly type: 'watch'; readonly wire: Wire; readonly peer: PeerId; readonly agent: string; readonly path: Path }
  | { readonly type: 'leave'; readonly wire: Wire; readonly peer: PeerId; readonly agent: string }
  | { readonly type: 'wait'; readonly wire: Wire; readonly delayMs: number }
  | { readonly type: 'rest'; readonly wire: Wire }
  | { readonly type: 'save'; readonly key: string; readonly value: unknown }
  | { readonly type: 'forget'; readonly key: string }
  | { readonly type: 'refuse'; readonly reason: RefusalReason }
  | WrapperEffect;

/** Data for subscribers. Make it with `fact`. */
export interface FactEffect {
  readonly type: 'fact';
  /** Everyone subscribed to one of these gets it. With none, only the subscriber that `onWatch` is answering. */
  readonly paths: readonly Path[];
  readonly mark: Mark;
  readonly data: unknown;
  /** On `/~/gossip/source`: how far this datum may travel, 0 to 15, if that is less than the config's hops. */
  readonly hops?: number;
}

/** Effects for wrappers such as `withGossip`. An ordinary agent does not need them. */
export type WrapperEffect =
  /**
   * Calls `onWatch` again for watches by peers that it refused: by one peer, or by all. The peer hears of it only if it
   * is accepted.
   */
  | { readonly type: 'reconsider'; readonly paths: readonly Path[]; readonly peer?: PeerId }
  /** Into the seen-set. Hops only ever rise, `relayed` is only ever set. */
  | {
      readonly type: 'remember';
      readonly id: RumorId;
      readonly hops: number;
      readonly delivered: boolean;
      readonly relayed: boolean;
    }
  | PublishEffect
  /** A rumor for the one subscriber being served. */
  | { readonly type: 'answer'; readonly id: RumorId; readonly body: Uint8Array; readonly hops: number }
  /** An event for this agent itself: `onAgent(wire, sign)` with that `src`. */
  | { readonly type: 'deliver'; readonly wire: Wire; readonly sign: Sign; readonly src: PeerId; readonly bytes: number }
  /**
   * How far rumors of others may go from here: at most `maxHops`. `isSilent`: nothing leaves. `isDiscreet`: the node
   * soon forgets who told it what.
   * `isPublic`: anybody may hear us, so a new subscriber also gets the latest rumors.
   */
  | {
      readonly type: 'relay';
      readonly maxHops: number;
      readonly isSilent: boolean;
      readonly isDiscreet: boolean;
      readonly isPublic: boolean;
    }
  /** For `published$`, `received$`, `relayed$`, `config$` and `events$` of the app. */
  | { readonly type: 'report'; readonly report: Report };

/** A rumor for everybody who subscribes to this agent's rumors. */
export interface PublishEffect {
  readonly type: 'publish';
  readonly id: RumorId;
  /** Valid until the host has taken it. */
  readonly body: Uint8Array;
  /** How much further its receivers may pass it on. */
  readonly hops: number;
  /** The agent has had it. If not, it comes to `onRumor`. */
  readonly had: boolean;
  /** The peer that asked us to publish it. */
  readonly from?: PeerId;
  /** It must look like a rumor that we relay. */
  readonly isHidden: boolean;
}

/** A rumor as it lies in a frame, valid until the call returns: half an id, then the body. */
export interface RawRumor {
  readonly bytes: Uint8Array;
  readonly idAt: number;
  readonly bodyAt: number;
  readonly end: number;
  /** How much further we may pass it on. */
  readonly hops: number;
  /** The peer that brought it, if it is still known. */
  readonly from: PeerId | undefined;
  /** It just came, and we never had it. */
  readonly isNew?: boolean;
}

/** A rumor as a wrapper read it. The host keeps it until the agent's turn comes. */
export interface ReadRumor {
  readonly id: RumorId;
  /** When it may go on from here: 0 at once, `Infinity` never. */
  readonly delayMs: number;
  /** How far it may go from here, whatever its peer said: 0 as a rule. */
  readonly leastReach: number;
  /** A report to the app, even if the agent fails on the rumor. */
  readonly report?: Report | undefined;
}

/** Rumors that nobody looks at. */
export interface CountReport {
  readonly type: 'counted';
  readonly what: 'published' | 'received' | 'relayed';
  readonly count: number;
}

/** News from a wrapper to the app. */
export type Report =
  | { readonly type: 'received' | 'relayed'; readonly rumor: Rumor }
  /** The host adds the peers that got it, and those that did not. */
  | { readonly type: 'published'; readonly rumor: Rumor & Publication }
  | CountReport
  /** The user has chosen fields of the config on this device, perhaps the values that they had. */
  | { readonly type: 'chosen' }
  | { readonly type: 'config'; readonly config: unknown }
  | { readonly type: 'event'; readonly event: AgentEvent };

/** A message that travels from friend to friend, as the app's streams show it. */
export interface Rumor<Mark_ extends Mark = Mark, Data = unknown> {
  /** A hash of app, mark and data. The same message has the same id everywhere. */
  readonly id: RumorId;
  readonly mark: Mark_;
  readonly data: Data;
  /** How many more times it may be passed on: by us if we received it, by our subscribers if we sent it. */
  readonly hops: number;
  /** The peer that sent it to us, or ourselves if we published it. Not necessarily the author. */
  readonly src: PeerId;
  /** The device that wrote a `signed` message, proven. */
  readonly by?: PeerId;
  /** The owner of that device, as in `heard.person`. Only on `received$`. */
  readonly person?: PeerId;
}

/** The peers that got a message directly from us when we published it. Nobody knows how far it travels from there. */
export interface Publication {
  /** Subscribers whose links carry it now. */
  readonly sent: readonly PeerId[];
  /**
   * Subscribers that did not get it, and why. `owed`: it follows when the link has room again.
   * `gossip-forbidden`: this pal asked to hear us, but `tell` does not allow it.
   */
  readonly refused: readonly { readonly peer: PeerId; readonly reason: string }[];
  /** It goes to a proxy first, so no subscriber has it yet. */
  readonly passed: boolean;
  /** The app has published or received the same data before. They are the same message, so nobody gets it twice. */
  readonly known: boolean;
}

/**
 * Something worth knowing about an agent, from `app.events$`. The names are stable, and docs/agents.md lists them. The
 * other fields explain.
 */
export interface AgentEvent {
  /** Such as `failed`, `lagged`, `bad-rumor` or `watch-refused`. */
  readonly name: string;
  readonly peer?: PeerId;
  readonly reason?: string;
  /** How many, if the event counts something. */
  readonly count?: number;
  readonly error?: Error;
  readonly detail?: unknown;
}

/**
 * A function that makes the effects when their turn comes, with the context of that moment. Useful in an Observable,
 * whose emissions queue like other events.
 * @example
 * onInit: () => prices$.pipe(map((price) => ({ saved }) => save('highest', Math.max(price, Number(saved.get('highest')
 * ?? 0)))))
 */
export type Deferred = (bowl: Bowl) => Effect | readonly Effect[] | undefined | void;
/** Nothing, one effect, several, or a function that makes them. */
export type Emission = Effect | readonly Effect[] | Deferred | undefined | void;
/**
 * The result of a handler. The agent gets no other event until a promise settles, for `limits.handlerTimeoutMs` at
 * most. An Observable does not hold it up: each emission is an event of its own.
 */
export type Effects = Emission | Promise<Emission> | Observable<Emission>;

/**
 * An app, as an object of handlers. All are optional. The node calls them one event at a time, and does what they
 * return.
 * @example
 * const counter: Agent = {
 *   onPoke: (_command, { saved }) => save('count', Number(saved.get('count') ?? 0) + 1),
 *   onPeek: (_path, { saved }) => saved.get('count') ?? 0,
 * };
 * const app = await node.run('counter', counter);
 * await app.poke('add', 1);
 * app.peek('/'); // 1
 */
export interface Agent {
  /** The very first start under this name in this directory. */
  readonly onInit?: (bowl: Bowl) => Effects;
  /** Every later start. Saved values and timers are still there, but subscriptions are not: make them again here. */
  readonly onLoad?: (bowl: Bowl) => Effects;
  /**
   * A command: from our own `app.poke`, or from a peer if `open.pokes` lists its mark. Return `refuse(reason)` to turn
   * it down.
   */
  readonly onPoke?: (command: MarkedData, bowl: Bowl) => Effects;
  /**
   * Somebody subscribes to a path. Return `fact([], mark, data)` to send the newcomer what it missed, or
   * `refuse(reason)` to turn it away.
   */
  readonly onWatch?: (path: Path, bowl: Bowl) => Effects;
  /** A subscriber left, or its link was lost. */
  readonly onLeave?: (path: Path, bowl: Bowl) => Effects;
  /** Data from a subscription of ours, or the answer to a request. `wire` is the label that we gave it. */
  readonly onAgent?: (wire: Wire, sign: Sign, bowl: Bowl) => Effects;
  /** A timer that we set with `wait` is due. */
  readonly onWake?: (wire: Wire, bowl: Bowl) => Effects;
  /** Somebody reads with `app.peek(path)`. Return the value, or `undefined` if there is nothing at this path. */
  readonly onPeek?: (path: Path, bowl: Bowl) => unknown;
  /** A handler of ours failed, and its effects were dropped. */
  readonly onFail?: (error: Error, bowl: Bowl) => Effects;
  /**
   * For wrappers: a run is over, because the agent stops or restarts. Must not throw.
   * @param run the `run` of its contexts
   */
  readonly onStop?: (run: object) => void;
  /**
   * For wrappers that gossip: reads a new rumor, in the turn it came in. Changes nothing, and may be asked again after
   * a restart.
   * @returns why it is none, if it is none
   */
  readonly readRumor?: (rumor: RawRumor, bowl: Bowl) => ReadRumor | string;
  /** For wrappers that gossip: the turn of a rumor that `readRumor` read. */
  readonly onRumor?: (rumor: ReadRumor, bowl: Bowl) => Effects;
  /**
   * For wrappers that gossip. With `false`, rumors only reach peers that are connected now, and leave nothing on disk.
   * @defaultValue true
   */
  readonly keepsRumors?: boolean;
  /**
   * For wrappers that gossip. With `true`, we offer relayed rumors of any size, and send them to those who ask. Fits
   * apps whose users mostly hear the author: a copy then costs 24 bytes. But each hop takes a round trip more.
   * @defaultValue false: only rumors from `limits.offerFromBytes` on
   */
  readonly offersRumors?: boolean;
  /** For `withGossip`: set if the agent stands for an object, whose app then has `call`. */
  readonly wrapped?: WrappedObject;
  /** Pokes and paths that are open to other peers. By default none is. A path opens itself and everything below it. */
  readonly open?: { readonly pokes?: readonly Mark[]; readonly paths?: readonly Path[] };
}

/** What an app needs to know of the object that its agent stands for. */
export interface WrappedObject {
  /** The shared methods. A poke with one of these names as its mark calls it. */
  readonly methods: readonly Mark[];
  /** Whether one of them is on the stack. */
  isInside(): boolean;
  /** Takes the method's argument out of the data of a rumor. */
  argumentOf(data: unknown): unknown;
}

/**
 * Sends data to everyone subscribed to one of these paths: `fact(['/notes'], 'note', 'milk')`. In `onWatch`, `[]`
 * stands for the new subscriber alone.
 */
export function fact(paths: readonly Path[], mark: Mark, data: unknown): Effect {
  return { type: 'fact', paths, mark, data };
}

/** Ends subscriptions to these paths: everybody's, or those of one peer, as in `kick(['/notes'], bob)`. */
export function kick(paths: readonly Path[], peer?: PeerId, reason?: string): Effect {
  return { type: 'kick', paths, ...(peer !== undefined && { peer }), ...(reason !== undefined && { reason }) };
}

/**
 * Sends a command to an agent of another peer, or of our own node. The answer reaches `onAgent` on `wire`, as a
 * `poke-ack`.
 * @example poke('/invite/bob', bob, 'chat', 'invite', { room: 'kitchen' })
 */
export function poke(wire: Wire, peer: PeerId, agent: string, mark: Mark, data: unknown): Effect {
  return { type: 'poke', wire, peer, agent, mark, data };
}

/**
 * Subscribes to a path of another agent. `onAgent` gets the answer, the data and the end on `wire`. After a lost link
 * the node subscribes again by itself.
 * @example watch('/notes/bob', bob, 'notes', '/notes')
 */
export function watch(wire: Wire, peer: PeerId, agent: string, path: Path): Effect {
  return { type: 'watch', wire, peer, agent, path };
}

/** Ends our own subscription. Nothing more arrives on `wire`. */
export function leave(wire: Wire, peer: PeerId, agent: string): Effect {
  return { type: 'leave', wire, peer, agent };
}

/**
 * Sets a timer: `onWake(wire)` runs in `delayMs`, 0 to 2^31 - 1 (almost 25 days). A second timer on the same wire
 * replaces the first. Timers survive restarts.
 */
export function wait(wire: Wire, delayMs: number): Effect {
  return { type: 'wait', wire, delayMs };
}

/** Cancels a timer, if there is one on this wire. */
export function rest(wire: Wire): Effect {
  return { type: 'rest', wire };
}

/**
 * Saves a value on disk. Read it with `bowl.saved.get(key)`. It must be plain data: no `Date`, `Map` or class instance.
 */
export function save(key: string, value: unknown): Effect {
  return { type: 'save', key, value };
}

/** Deletes a saved value. */
export function forget(key: string): Effect {
  return { type: 'forget', key };
}

/**
 * Turns down the poke or the subscription that a handler is answering: `refuse('full')`. Drops the other effects of the
 * event.
 */
export function refuse(reason: RefusalReason): Effect {
  return { type: 'refuse', reason };
}
