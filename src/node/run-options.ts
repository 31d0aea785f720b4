/** The arguments of `node.run`, and their checks. */
import { expect, HearsayError } from '../errors.ts';

/** The options of `node.run`. There are none, and any that is given is refused. */
export type RunOptions = Readonly<Record<string, never>>;

/**
 * An option may limit who hears the app, so an unknown one is refused, even if its value is `undefined`.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function checkRun(agent: unknown, options: unknown = {}): void {
  expect(Object(agent) === agent, 'agent', 'to be an object of handlers, or to come from `withGossip`', agent);
  expect(typeof options === 'object' && options !== null, 'options', 'to be an object', options);
  const [unknown] = Object.keys(options);
  if (unknown !== undefined)
    throw new HearsayError('HEARSAY_BAD_CONFIG', {
      field: unknown,
      message: `\`node.run\` has no option \`${unknown}\`. Give \`hops\`, \`hear\` and \`tell\` to \`withGossip\`.`,
    });
}
