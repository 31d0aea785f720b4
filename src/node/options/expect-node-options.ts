/** The names of a node's options. They have their own file, so that `tabNode` checks them before a node loads. */
import { expectOptions } from '../../base/argument-checks.ts';
import { refuseRemovedOptions } from '../../base/removed-options.ts';

const KNOWN = [
  'dir',
  'wait',
  'allowGroupAccess',
  'name',
  'link',
  'showCode',
  'listen',
  'announce',
  'relay',
  'direct',
  'stun',
  'storeForFriends',
  'storeForAnybody',
  'keepers',
  'outbox',
  'nearby',
  'bootstrap',
  'discover',
  'overlay',
  'backup',
  'identity',
  'store',
  'durability',
  'admins',
  'limits',
  'network',
  'password',
  'transports',
  'clock',
  'logger',
];

/** Those of `KNOWN` that `hearsay/gossip` refuses. */
export const EXTENSION_OPTIONS: readonly string[] = [
  'link',
  'showCode',
  'backup',
  'storeForFriends',
  'storeForAnybody',
  'keepers',
  'outbox',
];

/** @throws HearsayError `HEARSAY_BAD_CONFIG` for an unknown or removed option */
export function expectNodeOptions(given: object): void {
  refuseRemovedOptions('createNode', given);
  expectOptions(given, KNOWN);
}
