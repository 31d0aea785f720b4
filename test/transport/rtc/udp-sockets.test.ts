import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import os from 'node:os';
import { afterAll, afterEach, beforeEach, expect, jest } from '@jest/globals';
import { answerStun } from '../../../src/transport/rtc/rtc.ts';
import { writeBindingRequest } from '../../../src/transport/rtc/stun.ts';
import { testWithAliases } from '../../support/loopback-aliases.ts';

const friend = createSocket('udp4');
afterAll(() => void friend.close());
let close: (() => void) | undefined;

/** Linux has all of 127.0.0.0/8, so a test can treat some as addresses in a network. */
function weHave(...addresses: readonly string[]): void {
  const cable = addresses.map((address) => ({ address, family: 'IPv4', netmask: '255.0.0.0', internal: false }));
  jest.spyOn(os, 'networkInterfaces').mockReturnValue({ cable } as never);
}

beforeEach(() => weHave('127.0.0.2', '127.0.0.3'));
afterEach(() => {
  close?.();
  jest.restoreAllMocks();
  jest.useRealTimers();
});

/** Asks until somebody answers, because sockets open a little later. @returns who answers */
async function answerFrom(host: string, port: number): Promise<string> {
  const answer = once(friend, 'message') as Promise<[Buffer, { address: string }]>;
  friend.send(writeBindingRequest(Buffer.alloc(12)), port, host);
  return (await answer)[1].address;
}

/** A port that was free a moment ago. */
async function freePort(): Promise<number> {
  const socket = createSocket('udp4').bind(0);
  await once(socket, 'listening');
  const { port } = socket.address();
  await new Promise<void>((resolve) => socket.close(resolve));
  return port;
}

testWithAliases.each(['0.0.0.0', '::'])('on %s, an answer comes from the address that was asked', async (host) => {
  const port = await freePort();
  close = await answerStun(host, port);
  for (const asked of ['127.0.0.3', '127.0.0.2', '127.0.0.1']) expect(await answerFrom(asked, port)).toBe(asked);
});

testWithAliases('an address that comes later answers for itself within two seconds', async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
  const port = await freePort();
  close = await answerStun('0.0.0.0', port);
  weHave('127.0.0.4');
  jest.advanceTimersByTime(2_000);
  expect(await answerFrom('127.0.0.4', port)).toBe('127.0.0.4');
});

testWithAliases('a port that answers for one node is taken for another one', async () => {
  const port = await freePort();
  close = await answerStun('0.0.0.0', port);
  expect(await answerStun('0.0.0.0', port)).toBeUndefined();
  close?.();
  close = await answerStun('0.0.0.0', port);
  expect(close).toBeDefined();
});
