/**
 * The options that a release has removed, with their successors. Each is refused, since ignoring one could store,
 * prune or expose data. Sans-I/O.
 */
import { expect } from './errors.ts';

/** By the call that took them. Each text continues "to be left out, since". */
export const REMOVED_OPTIONS = {
  createNode: {
    carry: '`relay` replaces it',
    keep: '`storeForFriends` replaces it',
    groupProtocol: 'every new group has protocol v3',
  },
  withGossip: {
    keep: '`durable` replaces it',
    passWithOneHop: '`pass` hides nothing with one hop. Give `hops: 2` or more, or leave `pass` out',
  },
  group: { keep: '`retention` replaces it', 'files.keep': '`files.quota` replaces it' },
  send: { keep: '`ephemeral: true` replaces `keep: false`' },
  command: { '--carry': '`--relay` replaces it', '--group-protocol': 'every new group has protocol v3' },
} as const;

/** @throws HearsayError `HEARSAY_BAD_CONFIG` if `options` has a removed option of that call */
export function refuseRemovedOptions(call: keyof typeof REMOVED_OPTIONS, options: unknown): void {
  for (const [field, reason] of Object.entries(REMOVED_OPTIONS[call])) {
    const value = field
      .split('.')
      .reduce<unknown>((within, key) => Reflect.get(Object(within) as object, key), options);
    expect(value === undefined, field, `to be left out, since ${reason}`, value);
  }
}
