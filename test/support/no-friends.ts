import { OPEN_BOOK } from '../../src/base/address-book.ts';
import type { FriendsLookup } from '../../src/runtime/host/host-port.ts';

/** For a host without a friend graph: each pal is owed all messages, and has one device. */
export const NO_FRIENDS: FriendsLookup = {
  ...OPEN_BOOK,
  personOf: () => undefined,
  inviters: [],
  standingsUnder: () => () => 'owed',
  isAlone: () => true,
  isBlocked: () => false,
  isOwn: () => false,
  devicesOf: (peer) => [peer],
  hasOtherDevices: () => false,
  awaited: () => undefined,
  hasBackedOff: () => false,
};
