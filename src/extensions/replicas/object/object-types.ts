/** The options, the agent and the handle of the form `methods`. Types only. */
import type { Agent } from '../../../base/agent.ts';
import type { MarkSchemas } from '../../../marks/define-marks.ts';
import type { CoreApp } from '../../../node/api/app-types.ts';
import type { SharingOptions } from '../../../wrapper/option-types.ts';
import type { ObjectRules, Calls } from './options.ts';
import type { StatusSource } from '../../status/app-status.ts';

declare const methodsOf: unique symbol;

/** The options of `withGossip` for an object that is not an agent. @beta */
export interface ObjectOptions<T, M, By extends boolean = false, State = unknown>
  extends SharingOptions, ObjectRules<By, State> {
  /**
   * The shared methods, each with the [schema](../../../../docs/reference/gossip.md#schemas) of its one argument. For a
   * method without an argument, use `z.undefined()`. Methods must be
   * [deterministic](../../../../docs/extensions/classes/README.md#rules-for-methods), and may return a promise.
   */
  readonly methods: M & { readonly [K in Exclude<keyof M, keyof T>]: never };
}

/**
 * An object under `withGossip`. The extra property exists only for the type checker, which learns from it which methods
 * are replicated.
 * @beta
 */
export interface GossipObject<M> extends Agent {
  readonly [methodsOf]: M;
}

/**
 * A running object under `withGossip`. In its streams, `mark` is the name of a method and `data` its argument.
 * @beta
 */
export interface ObjectApp<M>
  extends Omit<CoreApp<M extends MarkSchemas ? M : never>, 'publish' | keyof StatusSource>, StatusSource {
  /**
   * The object's replicated methods. Each applies its call to the local object, stores the call, and publishes it to
   * other nodes. If the method throws, nothing is stored or published. A later replay may compute another result than
   * the call has returned. Among friends, a call under `hops: 0` is never sent, also after `hops` has risen.
   * @throws HearsayError `HEARSAY_BAD_DATA` for an argument that does not fit its schema, `HEARSAY_TOO_LARGE`,
   *   `HEARSAY_AGENT_FAILED` with what the method threw as its cause, `HEARSAY_OVERLOADED`, `HEARSAY_CLOSED`
   */
  readonly call: Calls<M>;
}
