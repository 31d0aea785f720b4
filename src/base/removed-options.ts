/**
 * The options that a release has removed, with their successors. Each is refused, since ignoring one could store,
 * prune or expose data. Sans-I/O.
 */
import { expect } from './errors.ts';

/** Apart from the others, so that the script that blocks a page holds only these. */
export const REMOVED_FROM_SHARE = {
  confirmJoin: 'a personal link always asks',
  ids: 'ids from a counter are always kept apart',
} as const;

/** By the call that took them. Each text continues "to be left out, since". */
export const REMOVED_OPTIONS = {
  createNode: {
    carry: '`relay` replaces it',
    keep: '`storeForFriends` replaces it',
    groupProtocol: 'every new group has protocol v3',
  },
  withGossip: {
    keep: '`durable` replaces it',
    ids: REMOVED_FROM_SHARE.ids as string,
    passWithOneHop: '`pass` hides nothing with one hop. Give `hops: 2` or more, or leave `pass` out',
  },
  group: { keep: '`retention` replaces it', 'files.keep': '`files.quota` replaces it' },
  send: { keep: '`ephemeral: true` replaces `keep: false`' },
  invite: { befriend: "a group's invite makes no friend. For a friendship, call `pals.meet` at both ends" },
  share: REMOVED_FROM_SHARE as Readonly<Record<string, string>>,
  remove: {
    now: 'a removal waits for no absent member, and what members have accepted stays',
    unfriend: 'a group makes no friends. To end a friendship, call `pals.part`',
  },
  setRole: { now: 'a demotion that could lose messages rejects, unless it has `force: true`' },
  leave: { now: 'a `leave` that would delete the only copy of some data rejects, unless it has `force: true`' },
  command: { '--carry': '`--relay` replaces it', '--group-protocol': 'every new group has protocol v3' },
} as const;

/** @throws HearsayError `HEARSAY_BAD_CONFIG` if `options` has a removed option of that call */
export function refuseRemovedOptions(call: keyof typeof REMOVED_OPTIONS, options: unknown): void {
  refuseOptions(REMOVED_OPTIONS[call], options);
}

/** @param removed a row of {@link REMOVED_OPTIONS} */
export function refuseOptions(removed: Readonly<Record<string, string>>, options: unknown): void {
  for (const [field, reason] of Object.entries(removed)) {
    const value = field
      .split('.')
      .reduce<unknown>((within, key) => Reflect.get(Object(within) as object, key), options);
    expect(value === undefined, field, `to be left out, since ${reason}`, value);
  }
}
