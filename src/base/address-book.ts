/** The user's friends, as a message with an `audience` finds its readers among them. */
import type { PeerId } from './ids.ts';

/** Why an own message cannot go to a device. */
export type Unreachable = 'blocked' | 'not-a-pal' | 'not-mutual' | 'no-label' | 'own-device';

export interface AddressBook {
  /** The devices to which the user has given this label. */
  membersOf(label: string): readonly PeerId[];
  /** The present devices of the person who has this id, or who owns or owned this device. */
  devicesNamedBy(id: PeerId): Iterable<PeerId>;
  /**
   * `undefined` if the own messages of an app are owed to the device. It takes constant time.
   * @param config the app's gossip config
   */
  refusalOf(device: PeerId, config: unknown): Unreachable | undefined;
}

/** Without a node, as in an app's unit test, every named person counts as a friend. */
export const OPEN_BOOK: AddressBook = {
  membersOf: () => [],
  devicesNamedBy: (id) => [id],
  refusalOf: () => undefined,
};
