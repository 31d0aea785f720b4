import type { PeerId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { SavedValues } from './saved-group.ts';

/** What a core has to know about its device. */
export interface OwnDevice {
  readonly our: PeerId;
  /** What is saved now. */
  readonly saved: SavedValues;
  readonly limits: Pick<NodeLimits, 'maxPayloadBytes' | 'maxSavedBytes'>;
  /** Signs with the key of the device. */
  readonly sign: (message: Uint8Array) => Uint8Array;
}
