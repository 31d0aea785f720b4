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

/**
 * A running store under `withGossip`. The event `call-rejected` of a store, or of an object in place, has one of these
 * reasons:
 * - `invalid`, `too-large`, `unknown-format`, `not-saved`: The change does not fit the schema or a limit, has a form
 *   that this version cannot read, or could not be saved. The event has `error`.
 * - `not-saved`: After a rollback of your app: the newer version made more than 32 edits before `ready`. The last 32
 *   await its return, and each earlier one is reported. `value` has the data after that edit.
 * - `threw`: The method threw. The event has `error`, `method` and `args`.
 * - `gone`: The target of a single step was removed. The event has `path` and `value`.
 * - `cycle`: A single step would have moved a record into itself. The event has `path` and `value`.
 * - `misplaced`: The string was replaced whole, so typed text went to its end, and cut text stayed. The event has
 *   `path` and `value`.
 * - `superseded`: Other existing data or another [creation](../../../../docs/extensions/stores/reference.md#creations)
 *   came first, or somebody has removed the record in that place. The event has `path` and `value`.
 * - `superseded`: After an undo or a revert: steps gave way to later work. The event has `count`.
 * - `overridden`: With `migrations`: a newer version's earlier write or removal beats this write. The event has `path`,
 *   and the migrated `value`.
 * - `ambiguous`: One [id from a counter](../../../../docs/extensions/stores/reference.md#ids-from-a-counter) would
 *   remove two records. The event has `error` and `path`.
 * - `adopted`: With `inPlace`: a page made this call, and closed before the app's very first start. The data that
 *   `adopt` has shared may have its effect, so it is not made again. The event has `method` and `args`.
 * - `revoked`: In a group: a removal, a sign-out or a demotion has dropped changes of this device from the log.
 * @beta
 */
export interface StateApp extends Omit<ObjectApp<{ '~state': (value: unknown) => StatePart }>, 'call'>, StateHistory {
  /**
   * Resolves once the changes so far are on disk. It rejects if the latest change, or one that was still unsaved, was
   * refused and undone. The other changes stay, so repeat only those for which `call-rejected` came. After the close it
   * rejects with `HEARSAY_CLOSED`.
   * @throws HearsayError why the latest change, or one that was still unsaved, was refused and undone
   */
  saved(): Promise<void>;
}
