/** The run that each wrapped object belongs to. An object in two apps would mix their calls. */
import type { Bowl } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';

export const owners: WeakMap<object, object> = new WeakMap();

/** @throws HearsayError `HEARSAY_ALREADY_RUNNING` */
export function claim(object: object, { run, agent }: Bowl): void {
  if (owners.has(object))
    throw new HearsayError('HEARSAY_ALREADY_RUNNING', {
      field: 'object',
      message: `The object of \`${agent}\` already runs in another app. Close that app, or wrap another object.`,
    });
  owners.set(object, run);
}
