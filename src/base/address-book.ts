/** The user's friends, as a message with an `audience` finds its readers among them. */
import type { PeerId } from './ids.ts';

/** Why an own message cannot go to a device. */
export type Unreachable = 'blocked' | 'not-a-pal' | 'not-mutual' | 'no-label' | 'own-device';

/** Among the readers of a message, this stands for the user's other devices. It is no canonical key. */
export const OWN_DEVICES = 'f1'.padEnd(64, 'f') as PeerId;

/** The friends who may read an app's messages at one moment. */
export interface Readership {
  /** The app's gossip config. */
  readonly config: unknown;
  /** The id of each device's person, or else its own, by device. Strangers are not listed. */
  readonly people: ReadonlyMap<PeerId, PeerId>;
  /** Those devices, by label. */
  readonly members: ReadonlyMap<string, readonly PeerId[]>;
}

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
  /**
   * It takes one pass over all friends.
   * @param inviters those who count as friends already. By default, all whose invites the user is redeeming
   */
  readershipUnder(config: unknown, inviters?: readonly PeerId[]): Readership;
}

/** Without a node, as in an app's unit test, every named person counts as a friend. */
export const OPEN_BOOK: AddressBook = {
  membersOf: () => [],
  devicesNamedBy: (id) => [id],
  refusalOf: () => undefined,
  readershipUnder: (config) => ({ config, people: new Map(), members: new Map() }),
};
