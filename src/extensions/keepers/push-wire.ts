/** The requests by which devices use Web Push at a keeper for anybody (docs/protocol/push.md). Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';

/** The marks of pokes: a {@link PushRegistration} or `null` to delete it, and a {@link Ring}. */
export const PUSH_REGISTER = 'push-register';
export const PUSH_RING = 'push-ring';
/** The mark of a fact with the public VAPID key. Only a relay that sends pushes gives it. */
export const PUSH_KEY = 'push-key';

/** The devices of one {@link Ring} (our choice: one read of the database). */
export const MAX_RUNG = 256;
/** The devices in each list of a registration (our choice: as many as a device can follow). */
export const MAX_MUTED = 2_048;
/** A device that finds a collision only mutes itself. */
export const MUTED_ID_DIGITS = 10;
/** A visible page holds pushes back for this long, and renews that in time (our choice). */
export const VISIBLE_MS = 45_000;

/** A browser's push subscription. The keys are in base64url (RFC 8291). */
export interface PushTarget {
  readonly endpoint: string;
  readonly p256dh: string;
  readonly auth: string;
}

/** The starts of devices' ids. */
export interface Muted {
  /** These never ring the device. */
  readonly blocked: readonly string[];
  /** These do not ring it for a rumor. */
  readonly unheard: readonly string[];
}

export interface PushRegistration extends Muted {
  readonly target: PushTarget;
  readonly isVisible: boolean;
  /** The page has shown all that has arrived, so a push that waits is needless. */
  readonly hasSeen: boolean;
}

export interface Ring {
  readonly to: readonly PeerId[];
  readonly isRumor: boolean;
}
