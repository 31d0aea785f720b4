import { expect, test } from '@jest/globals';
import { HearsayError } from '../../src/base/errors.ts';

test.each<[string, unknown]>([
  ['a string', 'a\u001b[2J\r\n\u009b2J\u202eb'],
  ["an error's message", new Error('a\u001b[2J\r\n\u009b2J\u202eb')],
])('an error quotes %s without what could control a terminal', (_, value) => {
  const { message } = new HearsayError('HEARSAY_BAD_CONFIG', { field: 'name', rule: 'to be a name', value });
  expect(message).toMatch(/^[ -~\u00b7]*2J\u00b7b"?`$/);
});

test.each([
  'Give a contact such as mailto:you@app.example.',
  'C:\\Users\\ann@home is locked.',
  'file:///app/node_modules/@scope/name is missing.',
  'ws://192.0.2.1:7700 needs `npm install @scope/name`.',
])('an error takes nothing for a password in: %s', (message) => {
  const cause = new Error(message);
  const error = new HearsayError('HEARSAY_BAD_CONFIG', { field: 'name', message, value: message, cause });
  expect([error.message, error.value, error.cause]).toEqual([message, message, cause]);
});
