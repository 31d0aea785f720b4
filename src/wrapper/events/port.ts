/** The one interface to which each target of the form `events` is adapted. */
import type { AgentEvent, Mark } from '../../base/agent.ts';
import type { Surplus } from '../../marks/audience.ts';
import type { EndedItem } from '../../marks/item-types.ts';
import type { Message } from '../intercept/operator-types.ts';
import type { SharedEvent } from './event-marks.ts';

export type Events = ReadonlyMap<Mark, SharedEvent>;
export type Methods<Name extends string> = Record<Name, (...given: unknown[]) => unknown>;

export interface PortListener {
  /** Whether this listener only reports the events of an app that is closing. */
  readonly isRefusing: boolean;
  /** The app has made an own event, which is {@link heard} only after more of its code has run. */
  called(event: Message, surplus: Surplus | undefined): void;
  /** @param token the object that stands for a delivery, if the event is its echo */
  heard(event: Message, token: unknown, surplus?: Surplus): void;
  /** Events that the app means to share stay local. Each reason is reported once. */
  notShared(reason: string): void;
  /** Each reason is reported once. */
  warn(event: AgentEvent): void;
  /** A delivery has reached no handler. */
  unheard(event: Message): void;
  failed(error: unknown): void;
}

export interface Port {
  /** `undefined` for an emitter or a Subject, which echoes only during the dispatch. */
  readonly echoes: boolean | undefined;
  readonly waits?: boolean | undefined;
  /** Whether `listen` may run again without a consequence. An app's own `subscribe` may open a connection. */
  readonly isPassive: boolean;
  /** @returns the function that ends this, which may throw or reject */
  listen(listener: PortListener): () => unknown;
  /** @param note called with an object that the target hands back, before it does */
  dispatch(event: Message, note: (token: object) => void): unknown;
  ended?(item: EndedItem): unknown;
  /** Whether `dispatch` gives the result of a handler of this event. */
  hasResult?(mark: Mark): boolean;
  /** Whether the app is certain to have no listener for this event. */
  isUnheard?(mark: Mark): boolean;
}

/** The data of an event with these arguments. `arity` is set under `args`. */
export function dataOf(given: readonly unknown[], arity: number | undefined): unknown {
  return arity === undefined ? given[0] : given.slice(0, arity);
}

export function argumentsOf(data: unknown, arity: number | undefined): readonly unknown[] {
  return arity !== undefined && Array.isArray(data) ? data : [data];
}

export function surplusOf(given: readonly unknown[], arity: number | undefined): Surplus | undefined {
  const declared = arity ?? 1;
  return given.findLastIndex((one) => one !== undefined) < declared
    ? undefined
    : { values: given.slice(declared), arity };
}

export function hasMethods(value: unknown, ...names: string[]): boolean {
  return names.every((name) => typeof Reflect.get(Object(value), name) === 'function');
}
