/** What the host tells `withGossip` about the order of the app's calls and the changes of trust. */
import type { Readership } from './address-book.ts';

/** A point in the program's order. */
export interface Moment {
  /** Set once trust has changed since: who could read the app's messages until then. */
  readonly past?: Readership | undefined;
  /** The change was asked for while the call's handler waited, and nothing shows whether that handler has asked. */
  readonly isDoubtful?: boolean;
}

export interface CallOrder {
  /** That of the running event. */
  momentOfEvent(): Moment;
  /** That of a call which the program makes now, and which follows all that it has asked for. */
  momentOfCall(): Moment;
  /** Set if the running event is a call of the app that a change of trust has overtaken. */
  overtakenMoment(): Moment | undefined;
  /** Call it just before the app's config changes. */
  endMoment(): void;
  /** The changes of trust and the calls that must apply before the running handler's messages. */
  earlierCalls(): Promise<unknown> | undefined;
  /** Whether the running event passes a handler that waits. */
  isPassing(): boolean;
}

/** Where no node runs the agent, nothing waits. */
export const NO_ORDER: CallOrder = {
  momentOfEvent: () => ({}),
  momentOfCall: () => ({}),
  overtakenMoment: () => undefined,
  endMoment: () => undefined,
  earlierCalls: () => undefined,
  isPassing: () => false,
};
