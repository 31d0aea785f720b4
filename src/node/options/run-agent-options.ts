/** Checks the arguments of `node.run`. */
import { expectOptions } from '../../base/argument-checks.ts';
import { expect } from '../../base/errors.ts';

/**
 * Validates the arguments of `node.run`.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function checkRun(agent: unknown, options: unknown = {}): void {
  expect(Object(agent) === agent, 'agent', 'to be an object of handlers, or to come from `withGossip`', agent);
  expect(typeof options === 'object' && options !== null, 'options', 'to be an object', options);
  expect(!('people' in options), 'options', 'to be `{ in: group }`', 'a group');
  for (const field of ['hops', 'hear', 'tell'])
    expect(!(field in options), field, 'to be given to `withGossip`, and not to `node.run`', field);
  expectOptions(options, ['in']);
}
