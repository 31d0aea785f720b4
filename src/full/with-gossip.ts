/** The `withGossip` of `hearsay`: that of the core, with items, stores and classes. */
import type { Agent } from '../base/agent.ts';
import { expect } from '../base/errors.ts';
import { hostOf } from '../base/wrapper-host.ts';
import { itemsOf } from '../extensions/items/keyed.ts';
import type { GossipInPlace, InPlaceOptions } from '../extensions/replicas/in-place/in-place-types.ts';
import type { GossipObject, ObjectOptions } from '../extensions/replicas/object/object-types.ts';
import type { GossipStore, StateOptions } from '../extensions/replicas/state/state-types.ts';
import type { DeclaredAgent } from '../marks/define-agent.ts';
import type { MarkSchemas } from '../marks/define-marks.ts';
import type { Schema } from '../marks/schema-validation.ts';
import {
  expectArguments,
  wrap,
  wrapEventsOrAgent,
  type GossipAgent,
  type GossipEvents,
} from '../wrapper/with-gossip.ts';
import type { ObjectPart } from '../wrapper/wrapped-run.ts';
import { checkingTraits } from '../wrapper/dropped-traits.ts';
import type { EventAudiences, EventMarks, EventSchemas } from '../wrapper/events/event-marks.ts';
import type { EventsTarget } from '../wrapper/events/target-types.ts';
import { optionsOf } from '../wrapper/form-options.ts';
import { GossipRun } from '../wrapper/gossip-run.ts';
import type { InPlaceMethods } from '../extensions/replicas/in-place/method-types.ts';
import { inPlaceForm } from '../extensions/replicas/in-place/in-place-form.ts';
import type { Interceptors } from '../wrapper/intercept/operator-types.ts';
import { LayeredObject } from '../extensions/replicas/layer/layered-object.ts';
import type { Form } from '../extensions/replicas/layer/replica.ts';
import { hooksOf } from '../extensions/replicas/object/hooks-of.ts';
import { beginLoggedRun } from '../extensions/replicas/object/lazy-logged-run.ts';
import { objectAgent } from '../extensions/replicas/object/object-agent.ts';
import {
  needsAuthors,
  targetOf,
  type Methods,
  type ObjectRules,
  type CheckedObject,
} from '../extensions/replicas/object/options.ts';
import { withReach } from '../extensions/replicas/object/stated-hops.ts';
import type { SharingOptions, TargetOf } from '../wrapper/option-types.ts';
import type { EventsOptions, GossipOptions, OptionsOf } from './gossip-options.ts';
import { stateForm } from '../extensions/replicas/state/state-form.ts';

/**
 * Shares the events of a message handler. Its listeners run as before, and also for the events of friends. An app
 * without such an object gives `{}` as the target, and uses `app.publish` and `app.received$`.
 * @returns an agent that can run in one app at a time
 * @throws HearsayError `HEARSAY_BAD_CONFIG` naming the field, the rule and the value
 * @category Basics
 * @example
 * await node.run('chat', withGossip(emitter, { events: { chat: z.string() }, hops: 2 }));
 * emitter.emit('chat', 'hello');
 */
export function withGossip<const E extends EventSchemas, Shapes = unknown, Presence extends Schema = Schema>(
  target: EventsTarget<NoInfer<E>>,
  options: EventsOptions<E, Presence> & { readonly events: EventAudiences<E, Shapes> },
): GossipEvents<EventMarks<E>, Presence>;
/**
 * Shares a store. Its actions run once, as before, and their changes travel. Call it where the store is created.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, or `HEARSAY_BAD_DATA` naming a value that cannot be shared
 * @beta
 * @example
 * const shared = withGossip(useBoard, { state: zustandState(['columns']), existing: 'share' });
 * const app = await node.run('board', shared, { in: group });
 */
export function withGossip<T extends object, State>(store: T, options: StateOptions<T, State>): GossipStore;
/**
 * Shares an instance of a class. Its calls travel, and its call sites stay as they are.
 * @throws HearsayError `HEARSAY_BAD_CONFIG` naming the field, the rule and the value
 * @beta
 * @example
 * const methods = { set: args(z.string(), z.number()) };
 * const adopt = () => [...stock].map((entry) => ['set', ...entry]);
 * const shared = withGossip(stock, { methods, reset: () => stock.clear(), adopt, inPlace: true });
 * await node.run('stock', shared, { in: group });
 * stock.set('milk', 2);
 */
export function withGossip<
  T extends object,
  M extends InPlaceMethods<T, By>,
  By extends boolean = false,
  State = unknown,
>(object: T, options: InPlaceOptions<T, M, By, State>): GossipInPlace<M>;
/**
 * Shares an object whose methods may be asynchronous. `app.call` has the listed methods. A call there is
 * applied here, stored, and applied to the object of everybody who hears it.
 * @returns an agent that can run in one app at a time
 * @throws HearsayError `HEARSAY_BAD_CONFIG` naming the field, the rule and the value
 * @beta
 * @example
 * const adopt = () => tips.list().map((film) => ['add', film] as const);
 * const shared = withGossip(tips, { methods: { add: z.string() }, reset: () => tips.clear(), adopt, hops: 2 });
 * const app = await node.run('tips', shared);
 * await app.call.add('Stalker');
 */
export function withGossip<T extends object, M extends Methods<T, By>, By extends boolean = false, State = unknown>(
  object: T,
  options: ObjectOptions<T, M, By, State>,
): GossipObject<M>;
/**
 * Adds gossip to an agent that was created with `defineAgent`. The handle that `node.run` returns for the result keeps
 * the `poke` and `peek` types that the agent declared.
 */
export function withGossip<S extends MarkSchemas, P, R>(
  inner: DeclaredAgent<P, R>,
  options: GossipOptions<S> & Interceptors<NoInfer<S>>,
): GossipAgent<S> & DeclaredAgent<P, R>;
/**
 * Lets an agent gossip: whatever it publishes reaches the user's friends, then their friends, as far as `hops` allows.
 *
 * - **Publish** by returning `marks.invent(mark, data)` from any handler.
 * - **Receive** in `onAgent`: `marks.heard(wire, sign)` is the message, typed by its mark. Each message comes once.
 * - **Answer** a new subscriber in `onWatch('/~/gossip/source')`: it alone gets the `marks.answer(mark, data)` that you
 *   return. That runs at every reconnection, and `isReturning` in its context tells which it is. `onLeave` says when
 *   the subscriber left.
 *
 * `hops`, `hear`, `tell` and `pass` apply until `configure` changes them. Those changes are saved.
 * @returns an agent that can run in several nodes at once
 * @throws HearsayError `HEARSAY_BAD_CONFIG` naming the field, the rule and the value
 * @example
 * const app = withGossip(agent, { marks, hops: 2 });
 * const chat = await node.run('chat', app);
 */
export function withGossip<S extends MarkSchemas>(
  inner: Agent,
  options: GossipOptions<S> & Interceptors<NoInfer<S>>,
): GossipAgent<S>;
/** The compiler explains only the last overload, so this one picks the form that the options name. */
export function withGossip<
  T extends object,
  const E = never,
  Access = never,
  InPlace = never,
  M = never,
  Given = never,
  By extends boolean = false,
  State = unknown,
>(target: TargetOf<T, E, Given>, options: OptionsOf<T, E, Access, InPlace, M, Given, By, State>): GossipAgent;
export function withGossip(inner: object, given: object): Agent {
  return checkingTraits(wrapInForm(inner, given as AnyOptions));
}

function wrapInForm(inner: object, options: AnyOptions): Agent {
  expectArguments(inner, options, '`events`, `state`, `methods` or `marks`');
  if ('state' in options) return wrapStore(inner, options);
  if ('inPlace' in options) return wrapInPlace(inner, options);
  if (!('methods' in options)) return wrapEventsOrAgent(inner, options, itemsOf);
  const [{ methods, ...rules }, sharing] = optionsOf(options, 'methods');
  return wrapObject(targetOf(inner, methods, rules as ObjectRules), sharing);
}

type AnyOptions =
  | EventsOptions
  | GossipOptions
  | StateOptions<object>
  | ObjectOptions<object, object, boolean>
  | InPlaceOptions<object, object, boolean>;

function wrapStore(store: object, options: StateOptions<object>): Agent {
  const [rules, sharing] = optionsOf(options, 'state');
  return wrapForm(store, stateForm(store, rules), sharing);
}

function wrapInPlace(object: object, { inPlace, ...options }: InPlaceOptions<object, object, boolean>): Agent {
  expect([true, false, undefined].includes(inPlace), 'inPlace', 'to be true or false', inPlace);
  if (!inPlace) return wrapInForm(object, options as ObjectOptions<object, object>);
  const [{ methods, ...rules }, sharing] = optionsOf(options, 'inPlace');
  // Both tell who made a call.
  if (rules.by === true || rules.digest !== undefined)
    expect(sharing.pass === undefined, 'pass', 'to be left out with `by` or `digest`', sharing.pass);
  return wrapForm(object, inPlaceForm(object, methods, rules), sharing);
}

function wrapForm(object: object, form: Form, sharing: SharingOptions): Agent {
  const layered = new LayeredObject(object, form, {
    allowsPass: sharing.pass !== undefined,
    pinsAudience: sharing.pinAudience === true,
  });
  return layered.extend(wrapObject(layered.target, sharing));
}

/** @internal */
export function wrapObject(target: CheckedObject, sharing: SharingOptions): Agent {
  const { agent, marks, wrapped } = objectAgent(target);
  const object: ObjectPart = {
    target,
    wrapped: withReach(wrapped, sharing),
    needsAuthors: needsAuthors(target),
    isLogged: target.replay,
    begin(inner, code, bowl) {
      const exchange = hostOf(bowl).exchange();
      if (target.replay && exchange !== undefined)
        return beginLoggedRun({ inner, code, target }, target, exchange, bowl);
      return new GossipRun(inner, code, bowl, hooksOf(target, bowl));
    },
  };
  return wrap(agent, marks, sharing, { object, itemsOf });
}
