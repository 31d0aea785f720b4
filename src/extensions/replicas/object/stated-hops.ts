/** Among friends, no default of `hops` suits a store or a class: one hop splits its data, and more would leak them. */
import type { Agent, WrappedObject } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import { traitsOf } from '../../../base/traits.ts';
import type { SharingOptions } from '../../../wrapper/option-types.ts';

interface WithReach extends WrappedObject {
  readonly needsGroup?: boolean;
}

/**
 * Only the code counts, and no saved `configure`: a program must start on a new device if it starts on an old one.
 * An open network has a right default, which crosses it.
 */
export function withReach(wrapped: WrappedObject, { hops, tell }: SharingOptions): WithReach {
  return { ...wrapped, needsGroup: hops === undefined && tell !== 'anybody' };
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function expectStatedHops(agent: Agent): void {
  const wrapped: WithReach | undefined = traitsOf(agent).wrapped;
  if (wrapped?.needsGroup !== true) return;
  throw new HearsayError('HEARSAY_BAD_CONFIG', {
    field: 'hops',
    message:
      'Say who shares this store or class. Run it with `{ in: group }`, and all members have the same state. Or give `withGossip` the option `hops`: with 1, only your friends get your changes, so their states can differ. With more, their friends get them, too.',
  });
}
