/** Checks the options that `share` adds. `withGossip` and the node check the others. */
import { expectFunction, expectObject, expectText } from '../../base/argument-checks.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { refuseOptions, REMOVED_FROM_SHARE } from '../../base/removed-options.ts';
import type { ShareOptions } from './share-types.ts';

/** Leaves room for the number of a further group in the 64 bytes of its name. */
const MAX_NAME_BYTES = 60;

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function checkOptions(options: ShareOptions): void {
  expectObject('options', options);
  refuseOptions(REMOVED_FROM_SHARE, options);
  const { name, relay, keys, state, store, refresh, user, invites = 'personal', bar, texts, node } = options;
  expectText('name', name);
  const { length } = new TextEncoder().encode(name);
  expect(length > 0 && length <= MAX_NAME_BYTES, 'name', `to have 1 to ${MAX_NAME_BYTES} bytes`, name);
  expect(typeof relay === 'string' && relay !== '', 'relay', "to be an address, such as 'wss://relay.example'", relay);
  if (keys === undefined && state === undefined) throw nothingToShare();
  expect(keys === undefined || state === undefined, 'keys', 'to be left out beside `state`', keys);
  if (store !== undefined || typeof state === 'function')
    expect(Object(store) === store, 'store', 'to be the store that `state` reads', store);
  if (refresh !== undefined) expectFunction('refresh', refresh);
  expect(refresh === undefined || keys !== undefined, 'refresh', 'to be left out without `keys`', refresh);
  const { migrations = [], removals = 'by-user' } = options;
  expect(['by-user', 'any'].includes(removals), 'removals', "to be 'by-user' or 'any'", removals);
  expect(Array.isArray(migrations), 'migrations', 'to be a list of steps', typeof migrations);
  if (options.update !== undefined) expectFunction('update', options.update);
  if (user !== undefined) expectText('user', user);
  expect(['personal', 'once'].includes(invites), 'invites', "to be 'personal' or 'once'", invites);
  expect(bar === undefined || typeof bar === 'boolean', 'bar', 'to be true or false', bar);
  for (const [field, value] of Object.entries({ texts, node })) if (value !== undefined) expectObject(field, value);
}

function nothingToShare(): HearsayError {
  const { document, localStorage } = globalThis as { document?: object; localStorage?: object };
  const found = Object.keys((document && localStorage) ?? {}).filter((key) => !key.startsWith('hearsay-'));
  const hint = found.length === 0 ? '' : ` This page has the keys ${JSON.stringify(found)}.`;
  const message = `\`share\` needs \`keys\` of localStorage, or a store's \`state\`.${hint}`;
  return new HearsayError('HEARSAY_BAD_CONFIG', { field: 'keys', message });
}
