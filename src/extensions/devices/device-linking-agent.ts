/**
 * The agent `hearsay/me`, which every node runs (docs/protocol/devices.md). It receives link requests from the user's
 * new devices, and device lists from friends. It also saves the values that `node.me` needs at its start.
 */
import { fact, forget, refuse, save, type Agent, type Bowl, type Effect } from '../../base/agent.ts';
import type { RecoveryKey } from '../../base/backup-records.ts';
import type { HearsayError } from '../../base/errors.ts';
import { NEWEST_PROTOCOL } from '../groups/keys/group-credentials.ts';
import { decodeName } from '../groups/invites/group-registry-agent.ts';
import type { PeerId } from '../../base/ids.ts';

export const ME = 'hearsay/me';
/** The mark of the poke in which a friend sends its signed device list, and that list's key in a group's map. */
export const DEVICES = 'devices';
/** The mark by which a friend returns statements about the user's devices that this device lacks. */
export const YOUR_DEVICES = 'your-devices';
/** The mark by which a friend sends a restored device the groups that its backup lacks. */
export const YOUR_GROUPS = 'your-groups';
/** The key, among a group's saved values, of the restored devices that this one has admitted. */
export const SUCCESSORS = 'successors';
const LINK_PATH = '/link';
/** How long a device link is valid, in ms (our choice: long enough to find the phone). */
export const LINK_MS: number = 60 * 60 * 1000;
/** The prefix of the storage keys under which the agent `hearsay/me` saves each friend's list of devices. */
export const FRIEND = 'friend/';

/**
 * The storage key prefixes of the registers that `trust-settings-sync.ts` replicates: `TRUST` covers both, and
 * `APP_TRUST` only the app configs.
 */
export const TRUST = 'trust/';
export const APP_TRUST = 'trust/app/';
/** The key of the flag of a restore. Blocks and configs may be stale until another device answers, or a timeout. */
export const IS_RESTORED = 'restored';
/** The storage key of the {@link BackupOrigin} of a restored device. */
export const ORIGIN = 'origin';

export interface BackupOrigin {
  readonly atMs?: number | undefined;
  readonly pals: readonly PeerId[];
  /** The labels of those who have some. Absent if release 0.9 or an earlier one has restored the backup. */
  readonly labels?: Readonly<Record<string, readonly string[]>>;
  /** The device that made the backup, until it has been online together with this one. */
  readonly unmet?: PeerId | undefined;
  /** `null` if the backup had none. Absent if release 0.8 or an earlier one has restored it. */
  readonly recovery?: RecoveryKey | null;
}

/** The storage key of the keys that read the later records of this device's backups, by the backups' ids. */
export const BACKUP_READERS = 'backup-readers';
/** The storage key of the id of the restored device that has taken the later records of its friends. */
export const HAS_DEVICE_LISTS = 'has-device-lists';
/** The storage key of the changes of trust that a restore has left out. */
export const UNRESTORED = 'unrestored';
/** The storage key of the flag that keeps a restored device's apps offline. Up to 0.12, a restore did not set it. */
export const UNCONFIRMED = 'unconfirmed';

/** The storage key of the friends' gestures as of the time at which this device learnt of its own removal. */
export const AT_REMOVAL = 'at-removal';

/** The storage key of the credentials of the device group. */
export const OUR_GROUP = 'group';

/**
 * The path to which a new device subscribes for its {@link DeviceLinkAnswer}s. Only 0.12 reads the version at its
 * end, and keeps a device without one out of v3 groups.
 * @param token the link's token, in hex
 * @param name the device's name
 */
export function linkPath(token: string, device: PeerId, name: string): string {
  return `${LINK_PATH}/${token}/${device}/${encodeURIComponent(name)}/${NEWEST_PROTOCOL}`;
}

/** An answer to a device that asks to be linked. */
export type DeviceLinkAnswer =
  /** The user is being asked to confirm the new device, and sees this confirmation code on both devices. */
  | { readonly type: 'code'; readonly code: string }
  | { readonly type: 'no' }
  /** The new device is admitted. `welcome` has the device group's credentials and the user's settings. */
  | { readonly type: 'welcome'; readonly welcome: unknown };

export interface DeviceLinkRequest {
  readonly path: string;
  readonly token: string;
  readonly device: PeerId;
  readonly name: string;
}

type Effects = readonly Effect[] | undefined;

export interface MeAgentPort {
  /**
   * Handles a new device's request to be linked.
   * @returns `undefined` if the link is unknown, used or expired
   */
  onLinkRequest(request: DeviceLinkRequest): DeviceLinkAnswer | undefined;
  /**
   * Handles the signed list of its user's devices that a peer has sent.
   * @returns the effects that save it, or `undefined` if it is not accepted
   */
  onDeviceList(peer: PeerId, data: unknown, saved: Bowl['saved']): Promise<Effects>;
  /** A peer returns statements about the user's devices that this device's list lacked. */
  onMissingStatements(peer: PeerId, data: unknown): Promise<void>;
  /** A peer sends groups that the user joined after the backup from which this device was restored. */
  onMissingGroups(peer: PeerId, data: unknown): Promise<void>;
}

export type MeCommand =
  | { readonly type: 'save'; readonly key: string; readonly value: unknown }
  /** A device list that `peer` has written to a group's map. */
  | { readonly type: 'list'; readonly peer: PeerId; readonly data: unknown }
  | { readonly type: 'answer'; readonly path: string; readonly answer: DeviceLinkAnswer };

export function meAgent(port: MeAgentPort): Agent {
  return {
    open: { paths: [LINK_PATH], pokes: [DEVICES, YOUR_DEVICES, YOUR_GROUPS] },
    onPoke: async ({ mark, data }, bowl) => {
      if (bowl.src === bowl.our) return runCommand(port, data as MeCommand, bowl);
      if (mark === YOUR_DEVICES) return port.onMissingStatements(bowl.src, data).then(() => undefined);
      if (mark === YOUR_GROUPS) return port.onMissingGroups(bowl.src, data).then(() => undefined);
      if (mark !== DEVICES) return refuse('forbidden');
      try {
        return (await port.onDeviceList(bowl.src, data, bowl.saved)) ?? refuse('forbidden');
      } catch (error) {
        // The friend sends the list again on its next connection.
        if ((error as HearsayError).code === 'HEARSAY_OVERLOADED') return refuse('full');
        throw error;
      }
    },
    onPeek: (key, { saved }) => (key === '/' ? saved : saved.get(key)),
    onWatch: (path, { src }) => {
      const [, , token = '', device, encoded = ''] = path.split('/');
      const name = decodeName(encoded);
      const request = { path, token, device: src };
      const answer = device === src && name !== undefined ? port.onLinkRequest({ ...request, name }) : undefined;
      return answer === undefined ? refuse('link-over') : fact([], 'answer', answer);
    },
  };
}

function runCommand(port: MeAgentPort, command: MeCommand, { saved }: Bowl): Effect | Promise<Effects> {
  if (command.type === 'list') return port.onDeviceList(command.peer, command.data, saved);
  if (command.type === 'answer') return fact([command.path], 'answer', command.answer);
  return command.value === undefined ? forget(command.key) : save(command.key, command.value);
}
