/** The options, the agent and the handle of the form `inPlace`. Types only. */
import type { Agent } from '../../../base/agent.ts';
import type { SharingOptions } from '../../../wrapper/option-types.ts';
import type { formOf } from '../../../wrapper/with-gossip.ts';
import type { StateApp } from '../state/state-types.ts';
import type { ObjectApp } from '../object/object-types.ts';
import type { InPlaceCalls, ShownMarks } from './method-types.ts';
import type { InPlaceRules } from './in-place-replica.ts';

/** The options of `withGossip` for an object whose call sites stay as they are. @beta */
export interface InPlaceOptions<T, M, By extends boolean = false, State = unknown>
  extends SharingOptions, InPlaceRules<By, State> {
  /**
   * `true`: from `node.run` until the app closes, the object's listed methods are replaced by ones that share their
   * calls.
   */
  readonly inPlace: true;
  /**
   * The shared methods, each with the [schema](../../../../docs/reference/gossip.md#schemas) of its one argument, or
   * with [`args`](../../../../docs/reference/gossip.md#args). They are synchronous and
   * [deterministic](../../../../docs/extensions/classes/README.md#rules-for-methods).
   */
  readonly methods: M & { readonly [K in Exclude<keyof M, keyof T>]: never };
}

/** An object under `withGossip` with `inPlace`. The extra property exists only for the type checker. @beta */
export interface GossipInPlace<M> extends Agent {
  readonly [formOf]: { readonly methods: M };
}

/** A running object under `inPlace`. In its streams, `data` is a method's argument, or the list of its `args`. @beta */
export interface InPlaceApp<M> extends Omit<ObjectApp<ShownMarks<M>>, 'call'>, Pick<StateApp, 'saved'> {
  /** Calls a method of the object, and awaits {@link saved}. */
  readonly call: InPlaceCalls<M>;
}
