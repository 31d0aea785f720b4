/** The options, the agent and the handle of the form `state`. Types only. */
import type { Agent } from '../../../base/agent.ts';
import type { SharingOptions } from '../../../wrapper/option-types.ts';
import type { formOf } from '../../../wrapper/with-gossip.ts';
import type { ObjectApp } from '../object/object-types.ts';
import type { StateRules } from './shared-store.ts';
import type { StateHistory } from '../layer/state-history.ts';
import type { StatePart } from './changes.ts';

/** The options of `withGossip` for a store, whose changes travel. @beta */
export interface StateOptions<T, State = unknown> extends SharingOptions, StateRules<T, State> {}

/** A store under `withGossip`. The extra property exists only for the type checker. @beta */
export interface GossipStore extends Agent {
  readonly [formOf]: 'state';
}

/** A running store under `withGossip`. @beta */
export interface StateApp extends Omit<ObjectApp<{ '~state': (value: unknown) => StatePart }>, 'call'>, StateHistory {
  /**
   * Resolves once the changes so far are on disk. It rejects if the latest change, or one that was still unsaved, was
   * refused and undone. The other changes stay, so repeat only those for which `call-rejected` came. After the close it
   * rejects with `HEARSAY_CLOSED`.
   * @throws HearsayError why the latest change, or one that was still unsaved, was refused and undone
   */
  saved(): Promise<void>;
}
