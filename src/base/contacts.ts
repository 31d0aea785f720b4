/** The signed address records by which the members of a room dial each other. */
import type { PeerId } from './ids.ts';

export interface Contacts {
  /** This node's record in the form that anybody may read, and with its private addresses. They may be one object. */
  own(): { readonly shown: Uint8Array; readonly whole: Uint8Array };
  /** Whether a linked reader may get the private addresses in a peer's record. */
  mayRead(reader: PeerId, peer: PeerId, whole: Uint8Array): boolean;
  /** Verifies a member's record, so that a poke can reach that member. Never throws. */
  introduce(peer: PeerId, record: Uint8Array): void;
  /** Whether all of this node's bootstrap nodes have failed, and none is linked. */
  isCutOff(): boolean;
  /** Calls back after each change of {@link own}. @returns a function that stops it */
  follow(changed: () => void): () => void;
}

const NO_RECORD = new Uint8Array(0);

/** For a host without a network. */
export const NO_CONTACTS: Contacts = {
  own: () => ({ shown: NO_RECORD, whole: NO_RECORD }),
  mayRead: () => false,
  introduce: () => undefined,
  isCutOff: () => false,
  follow: () => () => undefined,
};
