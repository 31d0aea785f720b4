import { randomBytes } from 'node:crypto';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  AddressValidator,
  makeRoom,
  MAX_CHALLENGES,
  type Caller,
  type UdpSender,
} from '../../../src/transport/rtc/address-validator.ts';
import { writeRequest } from '../../../src/transport/rtc/stun.ts';

const OURS = 'ab'.repeat(32);
const THEIRS = 'their+password/22chars';
const hex = (text: string): string => Buffer.from(text).toString('hex');
const at = (host: string, port = 5000): UdpSender => ({ host, port });

interface Sent {
  readonly packet: Buffer;
  readonly to: UdpSender;
}

function listening(): { callers: AddressValidator; sent: Sent[] } {
  const sent: Sent[] = [];
  return { sent, callers: new AddressValidator(OURS, (packet, to) => sent.push({ packet, to })) };
}

const call = (password = OURS, relayPath = ''): Buffer =>
  writeRequest({ transaction: randomBytes(12), username: `${hex(THEIRS)}${relayPath}:them` }, password);
/** A success response, as an answer to our question. */
const answer = (question: Buffer): Buffer => Buffer.concat([Buffer.of(1, 1, 0, 0), question.subarray(4, 20)]);

test('a caller is known once it has answered the question that we sent to its address', () => {
  const { callers, sent } = listening();
  const packet = call(OURS, `/to/${'0f'.repeat(16)}`);
  expect(callers.received(packet, at('192.0.2.1'))).toBeUndefined();
  expect(sent).toEqual([{ packet: expect.any(Buffer), to: at('192.0.2.1') }]);
  const response = answer(sent[0]!.packet);
  expect(callers.received(response, at('192.0.2.2'))).toBeUndefined();
  const caller: Caller = {
    host: '192.0.2.1',
    port: 5000,
    called: `${hex(THEIRS)}/to/${'0f'.repeat(16)}`,
    name: 'them',
    password: THEIRS,
    relayPath: `/to/${'0f'.repeat(16)}`,
    packet,
  };
  expect(callers.received(response, at('192.0.2.1'))).toMatchObject(caller);
  expect(callers.received(response, at('192.0.2.1'))).toBeUndefined();
});

test('whoever does not know the fingerprint in our address hears nothing', () => {
  const { callers, sent } = listening();
  callers.received(call('cd'.repeat(32)), at('192.0.2.1'));
  const changed = call();
  changed[30]! ^= 1;
  callers.received(changed, at('192.0.2.1'));
  expect(sent).toEqual([]);
});

test('a question is no longer than the packet that caused it, so nobody can use us to flood a victim', () => {
  const { callers, sent } = listening();
  const packet = call();
  callers.received(packet, at('192.0.2.1'));
  expect(sent[0]!.packet.length).toBeLessThanOrEqual(packet.length);
});

test('forged callers push out the oldest of those that we asked, and never more', () => {
  const { callers, sent } = listening();
  callers.received(call(), at('192.0.2.1'));
  for (let port = 1; port < MAX_CHALLENGES; port += 1) callers.received(call(), at('192.0.2.2', port));
  const response = answer(sent[0]!.packet);
  callers.received(call(), at('192.0.2.3'));
  expect(callers.received(response, at('192.0.2.1'))).toBeUndefined();
  expect(callers.received(answer(sent[1]!.packet), at('192.0.2.2', 1))).toBeDefined();
});

test('no bytes make it throw', async () => {
  const { callers } = listening();
  const head = fc.constantFrom(
    [],
    [0, 1, 0, 8, 0x21, 0x12, 0xa4, 0x42, ...Array<number>(12).fill(0)],
    [1, 1, 0, 0, 0x21, 0x12, 0xa4, 0x42],
  );
  await fc.assert(
    fc.property(
      head,
      fc.uint8Array({ maxLength: 200 }),
      (start, rest) => callers.received(Buffer.from([...start, ...rest]), at('192.0.2.1')) === undefined,
    ),
  );
});

test('one address range opens eight connections at once, and the busiest gives way when all 64 slots are taken', () => {
  const ended: string[] = [];
  const opening = (host: string): { caller: Caller; cancel(): void } => ({
    caller: { host } as Caller,
    cancel: () => ended.push(host),
  });
  const eight = Array.from({ length: 8 }, () => opening('192.0.2.1'));
  expect(makeRoom(eight, '192.0.2.1')).toBe(false);
  expect(makeRoom(eight, '192.0.2.2')).toBe(true);
  expect(ended).toEqual([]);
  const others = Array.from({ length: 56 }, (_, i) => opening(`198.51.100.${i}`));
  expect(makeRoom([...others, ...eight], '192.0.2.2')).toBe(true);
  expect(ended).toEqual(['192.0.2.1']);
});
