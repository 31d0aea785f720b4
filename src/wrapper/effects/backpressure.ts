/** Refuses the app's new messages before a core has seen them, so that an overload causes no restart. */
import type { Bowl } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import { bytesBeforeLast } from '../../base/util/bytes-before-last.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import type { GossipCore } from '../core/gossip-core.ts';
import type { Body } from '../rumor/decode-body.ts';
import { refusalToPass, type NewMessage } from '../stem-ports.ts';

export type { NewMessage };

/** @throws HearsayError `HEARSAY_OVERLOADED`, or another code for a message that `pass` cannot hide */
export function expectRoomToPublish(core: GossipCore<Body>, messages: readonly NewMessage[], bowl: Bowl): void {
  const refusal = refusalToPass(core, messages);
  if (refusal !== undefined) throw refusal;
  if (core.config.hops === 0 || messages.every(({ hops }) => hops === 0)) return;
  hostOf(bowl).expectRoom(
    'disk-and-relay',
    bytesBeforeLast(messages, ({ bytes }) => bytes),
  );
}

/**
 * Friends refuse a removed device. Strangers, whom only `anybody` admits, do not know of the removal.
 * @throws HearsayError `HEARSAY_NOT_A_MEMBER`
 */
export function expectNotRemoved({ config }: Pick<GossipCore<Body>, 'config'>, { trust }: Bowl): void {
  if (config.tell === 'anybody' || trust?.isCutOff?.() !== true) return;
  const message = 'This device was removed from your devices, so no friend would get this. Link it again.';
  throw new HearsayError('HEARSAY_NOT_A_MEMBER', { field: 'device', message });
}
