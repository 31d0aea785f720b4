/**
 * The agent incarnation (`bowl.run`) that owns each wrapped object. Ownership is exclusive, because an object in two
 * apps would mix their calls.
 */
import type { Bowl } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';

export const owners: WeakMap<object, object> = new WeakMap();

/**
 * Makes the agent's current incarnation (`bowl.run`) the owner of a wrapped object.
 * @throws HearsayError `HEARSAY_ALREADY_RUNNING` if it already has one
 */
export function claim(object: object, { run, agent }: Bowl): void {
  if (owners.has(object))
    throw new HearsayError('HEARSAY_ALREADY_RUNNING', {
      field: 'object',
      message: `The object of \`${agent}\` already runs in another app. Close that app, or wrap another object.`,
    });
  owners.set(object, run);
}
