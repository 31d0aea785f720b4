/**
 * Records which running agent owns each wrapped object. The owner is identified by `bowl.run`, a token that lasts until
 * the agent stops or restarts. Ownership is exclusive, because an object in two apps would mix their calls.
 */
import type { Bowl } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';

export const owners: WeakMap<object, object> = new WeakMap();

/**
 * Makes an agent the owner of a wrapped object, until the agent stops or restarts.
 * @throws HearsayError `HEARSAY_ALREADY_RUNNING` if the object already has an owner
 */
export function claim(object: object, { run, agent }: Pick<Bowl, 'run' | 'agent'>): void {
  if (owners.has(object))
    throw new HearsayError('HEARSAY_ALREADY_RUNNING', {
      field: 'object',
      message: `The object of \`${agent}\` already runs in another app. Close that app, or wrap another object.`,
    });
  owners.set(object, run);
}
