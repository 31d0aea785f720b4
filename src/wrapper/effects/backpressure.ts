/** Refuses the app's new messages before a core has seen them, so that an overload causes no restart. */
import type { Bowl } from '../../base/agent.ts';
import { bytesBeforeLast } from '../../base/util/bytes-before-last.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import type { GossipCore } from '../core/gossip-core.ts';
import type { Body } from '../rumor/decode-body.ts';
import { expectRoomToWait } from '../stem-ports.ts';

export interface NewMessage {
  readonly bytes: number;
  readonly hops?: number | undefined;
}

/** @throws HearsayError `HEARSAY_OVERLOADED` */
export function expectRoomToPublish(core: GossipCore<Body>, messages: readonly NewMessage[], bowl: Bowl): void {
  expectRoomToWait(core, messages);
  if (core.config.hops === 0 || messages.every(({ hops }) => hops === 0)) return;
  hostOf(bowl).expectRoom(
    'disk-and-relay',
    bytesBeforeLast(messages, ({ bytes }) => bytes),
  );
}
