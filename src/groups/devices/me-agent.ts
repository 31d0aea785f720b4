/**
 * The agent `hearsay/me`, which every node runs. A new device of our user knocks here, and friends show which devices
 * are theirs. It also saves what `node.me` has to know at its start.
 */
import { fact, forget, refuse, save } from '../../base/agent.ts';
import type { Agent, Bowl, Effect } from '../../base/agent.ts';
import type { HearsayError } from '../../base/errors.ts';
import { NEWEST_PROTOCOL, PROTOCOL_V2 } from '../keys/credentials.ts';
import { decodeName } from '../invites/directory-agent.ts';
import type { PeerId } from '../../base/ids.ts';

export const ME = 'hearsay/me';
/** The mark by which friends show their devices. */
export const DEVICES = 'devices';
/** The mark by which a friend returns statements about our own devices that this one lacks. */
export const YOUR_DEVICES = 'your-devices';
const LINK_PATH = '/link';
/** How long a link for a device works (our choice: long enough to find the phone). */
export const LINK_MS: number = 60 * 60 * 1000;
/** Where we save the devices of a friend. */
export const FRIEND = 'friend/';

/** Where we save the registers of src/groups/devices/my-trust.ts, and those of an app's config. */
export const TRUST = 'trust/';
export const APP_TRUST = 'trust/app/';
/** Saved by a restore, until the other devices have had their chance to bring newer trust settings. */
export const IS_RESTORED = 'restored';
/** Where the credentials of the group of our devices are saved. */
export const OUR_GROUP = 'group';

/** Where a new device gets its {@link DeviceLinkAnswer}s. @param token of the link, in hex @param name of the device */
export function linkPath(token: string, device: PeerId, name: string): string {
  return `${LINK_PATH}/${token}/${device}/${encodeURIComponent(name)}/${NEWEST_PROTOCOL}`;
}

/** What a device that knocked gets to know. */
export type DeviceLinkAnswer =
  /** Our user is asked, and sees the same digits. */
  | { readonly type: 'code'; readonly code: string }
  | { readonly type: 'no' }
  /** It is in. See `Welcome`. */
  | { readonly type: 'welcome'; readonly welcome: unknown };

export interface DeviceLinkRequest {
  /** Where the device hears us. */
  readonly path: string;
  readonly token: string;
  readonly device: PeerId;
  readonly name: string;
  /** The newest group protocol version of the device. */
  readonly speaks: number;
}

export interface MeAgentPort {
  /** @returns `undefined` if the link is of no use */
  onLinkRequest(request: DeviceLinkRequest): DeviceLinkAnswer | undefined;
  /** A peer shows its devices. @returns what to save, or `undefined` if it is no friend */
  onDeviceList(peer: PeerId, data: unknown, saved: Bowl['saved']): Promise<readonly Effect[] | undefined>;
  /** A peer has statements about our devices that this one did not show. */
  onMissingStatements(peer: PeerId, data: unknown): Promise<void>;
}

export type MeCommand =
  | { readonly type: 'save'; readonly key: string; readonly value: unknown }
  | { readonly type: 'answer'; readonly path: string; readonly answer: DeviceLinkAnswer };

export function meAgent(port: MeAgentPort): Agent {
  return {
    open: { paths: [LINK_PATH], pokes: [DEVICES, YOUR_DEVICES] },
    onPoke: async ({ mark, data }, bowl) => {
      if (bowl.src === bowl.our) return runCommand(data as MeCommand);
      if (mark === YOUR_DEVICES) return port.onMissingStatements(bowl.src, data).then(() => undefined);
      if (mark !== DEVICES) return refuse('forbidden');
      try {
        return (await port.onDeviceList(bowl.src, data, bowl.saved)) ?? refuse('forbidden');
      } catch (error) {
        // The friend shows them again at the next link.
        if ((error as HearsayError).code === 'HEARSAY_OVERLOADED') return refuse('full');
        throw error;
      }
    },
    onPeek: (key, { saved }) => (key === '/' ? saved : saved.get(key)),
    onWatch: (path, { src }) => {
      const [, , token = '', device, encoded = '', speaks] = path.split('/');
      const name = decodeName(encoded);
      const request = { path, token, device: src, speaks: Math.max(PROTOCOL_V2, Number(speaks) || 0) };
      const answer = device === src && name !== undefined ? port.onLinkRequest({ ...request, name }) : undefined;
      return answer === undefined ? refuse('link-over') : fact([], 'answer', answer);
    },
  };
}

function runCommand(command: MeCommand): Effect {
  if (command.type === 'answer') return fact([command.path], 'answer', command.answer);
  return command.value === undefined ? forget(command.key) : save(command.key, command.value);
}
