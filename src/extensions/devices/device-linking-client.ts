/**
 * The new device's side of device linking: sends a request to the device that made the link, and waits for its user's
 * answer (docs/protocol/devices.md, "Linking a device").
 */
import type { Clock } from '../../base/clock.ts';
import { HearsayError, type ErrorCode } from '../../base/errors.ts';
import { PROTOCOL_V2, type GroupCredentials } from '../groups/keys/group-credentials.ts';
import { isPeerId, readHex, type PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { isPersonName } from '../../marks/name-validation.ts';
import { dataIn } from '../../marks/payload-cbor-codec.ts';
import { parseInvite } from '../../pals/invite-link.ts';
import type { RemoteAgents } from '../../runtime/common/remote-agent-interfaces.ts';
import { LINK_MS, linkPath, type DeviceLinkAnswer } from './device-linking-agent.ts';

export interface DeviceLinkClientPort {
  readonly our: PeerId;
  readonly clock: Clock;
  readonly peers: RemoteAgents;
  /** The name by which peers address the agent `hearsay/me` on the network. */
  readonly topic: string;
  readonly deviceName: string;
  connect(addresses: readonly string[], peer: PeerId): Promise<void>;
}

/** The answer that admits a new device: the credentials of the device group, and the user's settings. */
export interface DeviceWelcome extends GroupCredentials {
  /** The user's id in the device group, which is the id of the user's first device there. */
  readonly person: PeerId;
  /** The user's name. */
  readonly name: string;
  /** Blocks and configs, as in `trust-settings-sync.ts`. */
  readonly trust?: unknown;
}

/** How long the other device may be unreachable while its user is asked, in ms (our choice: a phone's app wakes up). */
const ABSENT_MS = 5 * 60_000;

/**
 * Asks to be linked.
 * @returns the welcome, and in `by` the device that made the link
 */
export async function requestDeviceLink(
  port: DeviceLinkClientPort,
  link: string,
  showCode: (code: string) => void,
): Promise<DeviceWelcome & { readonly by: PeerId }> {
  const { our, clock, peers, topic, deviceName, connect } = port;
  // The other device decides whether the link has expired: this device's clock may be ahead.
  const { inviter, addresses, token } = parseInvite(link, 0, 'device');
  if (inviter === our) throw failed('HEARSAY_BAD_INVITE', 'This device made the link. Open it on the new one.');
  await connect(addresses, inviter);
  const path = linkPath(readHex(token, 0, token.length), our, deviceName);
  return new Promise((resolve, reject) => {
    let cancelAbsence: (() => void) | undefined;
    const over = (): void => {
      cancel();
      cancelAbsence?.();
      watch.end();
    };
    const fail = (code: ErrorCode, message: string): void => {
      over();
      reject(failed(code, message));
    };
    const gone = (): void =>
      fail('HEARSAY_UNREACHABLE', 'The other device closed the app. Open it again, and make a new link.');
    const cancel = clock.after(LINK_MS, () =>
      fail('HEARSAY_TIMEOUT', 'Nobody answered on the other device. Make a new link there.'),
    );
    const watch = peers.watch(inviter, topic, path, {
      acked: (refused) => {
        cancelAbsence?.();
        cancelAbsence = undefined;
        if (refused !== undefined)
          fail(
            'HEARSAY_BAD_INVITE',
            'This link is over: it works once, for an hour, while the app that made it is open. Make a new one there.',
          );
      },
      fact: (_mark, payload) => {
        const answer = dataIn(payload) as DeviceLinkAnswer | undefined;
        if (answer?.type === 'code') return showCode(answer.code);
        if (answer?.type === 'no')
          return fail('HEARSAY_REFUSED', 'The other device did not let this one in. Make a new link there.');
        const welcome = answer?.welcome;
        if (!isWelcome(welcome))
          return fail('HEARSAY_BAD_INVITE', 'The other device has a newer version. Update hearsay.');
        over();
        resolve({ ...welcome, by: inviter });
      },
      rumors: () => undefined,
      // No failure yet: the subscription is renewed with the next connection.
      lost: () => void (cancelAbsence ??= clock.after(ABSENT_MS, gone)),
      kicked: gone,
    });
  });
}

function isWelcome(data: unknown): data is DeviceWelcome {
  const { creator, secret, rules, person, name } = (data ?? {}) as Readonly<Record<string, unknown>>;
  return isPeerId(creator) && isPeerId(person) && isBytes(secret) && rules === PROTOCOL_V2 && isPersonName(name);
}

function failed(code: ErrorCode, message: string): HearsayError {
  return new HearsayError(code, { field: 'link', message });
}
