import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { NO_TOPIC } from '../../../../src/network/peers/overlays/overlay-codec.ts';
import { decodeMessage, encodeMessage } from '../../../../src/network/peers/wire/messages.ts';
import { ReleaseCheck } from '../../../../src/network/peers/wire/release-check.ts';
import { ManualClock } from '../../../support/clock.ts';

const PEER = 'a'.repeat(64) as PeerId;
const overlay = (topic: string, message: object) =>
  encodeMessage({ type: 'Overlay', topic, payload: encodePayload(message) });
const poke = (bytes = 1) =>
  encodeMessage({ type: 'Poke', number: 0, topic: NO_TOPIC, mark: 'm', payload: new Uint8Array(bytes) });
const RECORD = encodeMessage({ type: 'Record', record: new Uint8Array(120) });
const STRANGERS = overlay(NO_TOPIC, { type: 'Strangers', contacts: [] });
const DECLINE = overlay('f'.repeat(NO_TOPIC.length), { type: 'JoinReply', generation: 0, accepted: false });

function linkedWith(version: number) {
  const [clock, log] = [new ManualClock(0), [] as string[]];
  let [isUp, asked] = [true, 0];
  const check = new ReleaseCheck(
    {
      isUp: () => isUp,
      versionOf: () => version,
      send: () => (asked += 1) > 0,
      refuseAsTooOld: () => void ((isUp = false), log.push('refused')),
    },
    { clock, config: { limits: { handshakeTimeoutMs: 5_000 } } },
    (_, bytes) => {
      const decoded = decodeMessage(bytes);
      log.push(decoded.ok ? decoded.message.type : decoded.reason);
    },
  );
  check.linkUp(PEER);
  check.after(PEER, (isRefused) => isRefused || log.push('goes on'));
  const receive = (...messages: Uint8Array[]): string[] => {
    for (const message of messages) check.received(PEER, message);
    return log.splice(0);
  };
  return { check, clock, asked, receive };
}

test('a peer of link version 3 is not asked, and does not wait', () => {
  const { asked, receive } = linkedWith(3);
  expect([asked, receive(RECORD, STRANGERS)]).toEqual([0, ['goes on', 'Record', 'Overlay']]);
});

test('the messages of 0.12 wait for its answer, and keep their order', () => {
  const { receive } = linkedWith(2);
  expect(receive(RECORD, poke())).toEqual([]);
  expect(receive(DECLINE, STRANGERS)).toEqual(['Record', 'Poke', 'goes on', 'Overlay']);
});

test('a peer that answers the malformed Seek is refused, and none of its messages is handled', () => {
  expect(linkedWith(2).receive(RECORD, poke(), STRANGERS)).toEqual(['refused']);
});

test('the reader of a personal link, which sends no record and no answer, does not wait', () => {
  expect(linkedWith(2).receive(poke(), poke())).toEqual(['Poke', 'goes on', 'Poke']);
});

test('the wait ends at its timeout, and a later answer still counts', () => {
  const { clock, receive } = linkedWith(2);
  receive(RECORD);
  clock.advance(5_000);
  expect(receive(STRANGERS)).toEqual(['Record', 'goes on', 'refused']);
});

test.each([
  ['bytes', [poke(600_000)], poke(600_000)],
  ['messages', Array.from({ length: 1_023 }, () => poke()), poke()],
])('the %s that wait are bounded', (_, within, beyond) => {
  const { receive } = linkedWith(2);
  expect(receive(RECORD, ...within)).toEqual([]);
  expect(receive(beyond)).toHaveLength(within.length + 3);
});

test('the end of the link ends the wait, and drops its messages', () => {
  const { check, receive } = linkedWith(2);
  receive(RECORD, poke());
  check.linkDown(PEER);
  expect(receive()).toEqual(['goes on']);
});
