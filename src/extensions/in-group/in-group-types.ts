/** The option `in` of `node.run`, and what it adds to an app's handle. Types only. */
import type { Group } from '../groups/group-types.ts';
import type { StatusSource } from '../status/app-status.ts';

/** The options of `node.run`. Any other is refused. @beta */
export interface RunOptions {
  /**
   * Runs an app from `withGossip` among the members of this group, and nobody else. `hops`, `hear` and `tell` do not
   * apply there. `undefined` fails with `HEARSAY_BAD_CONFIG`, so that a missing group never shares the app with all
   * friends. So does any other option.
   */
  readonly in?: Pick<Group, 'name' | 'leave' | 'people'>;
}

/**
 * The additional properties of an app that runs in a group. All but the status are the same for its other apps.
 * @beta
 */
export interface InGroup extends StatusSource {
  /**
   * `false` while this device knows of messages that it is missing, so the app's state may differ from that of other
   * members. `events$` emits `incomplete` and `complete` for each change.
   */
  readonly isComplete: boolean;
  /**
   * The bytes that the messages of all apps in the group take, and their quota. At 80 % `events$` emits `nearly-full`,
   * and at `maxBytes` writes fail.
   */
  readonly storage: { readonly usedBytes: number; readonly maxBytes: number };
}
