import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, test } from '@jest/globals';
import { firstStunServer } from '../../../src/transport/rtc/pick-stun-server.ts';
import { answerStun } from '../../../src/transport/rtc/rtc.ts';
import { reply } from '../../../src/transport/rtc/endpoint-udp-proxy.ts';
import { readRequest, StunResponder } from '../../../src/transport/rtc/stun.ts';

// RFC 5769, 2.1 to 2.3.
const HEAD = '2112a442b7e7a701bc34d686fa87dfae';
const REQUEST = `00010058${HEAD}802200105354554e207465737420636c69656e74002400046e0001ff80290008932ff9b151263b36000600096576746a3a6836765920202000080014${'9aeaa70cbfd8cb56781ef2b5b2d3f249c1b571a2'}80280004e57a3bcf`;
const PASSWORD = 'VOkJxbRl1RmTxUk/WvJxBt';

test('the request of RFC 5769 is read, but not with another password', () => {
  const packet = Buffer.from(REQUEST, 'hex');
  expect(readRequest(packet, PASSWORD)).toEqual({ transaction: packet.subarray(8, 20), username: 'evtj:h6vY' });
  expect(readRequest(packet, `${PASSWORD}.`)).toBeUndefined();
});

test.each([
  ['192.0.2.1', '002000080001a147e112a643'],
  ['::ffff:192.0.2.1', '002000080001a147e112a643'],
  ['2001:db8:1234:5678:11:2233:4455:6677', '002000140002a1470113a9faa5d3f179bc25f4b5bed2b9d9'],
  ['2001:db8:1234:5678:11:ffff:4455:6677', '002000140002a1470113a9faa5d3f179bc252979bed2b9d9'],
])('whoever asks from %s learns how we see it, as in RFC 5769', (host, mapped) => {
  const answer = new StunResponder().to(Buffer.from(`00010000${HEAD}`, 'hex'), { host, port: 32853 });
  expect(answer?.toString('hex')).toBe(`0101${(mapped.length / 2).toString(16).padStart(4, '0')}${HEAD}${mapped}`);
});

test('a flood of questions gets a hundred answers a second', () => {
  const answers = new StunResponder();
  const ask = (): unknown => answers.to(Buffer.from(`00010000${HEAD}`, 'hex'), { host: '192.0.2.1', port: 1 });
  const answered = Array.from({ length: 1_000 }, ask).filter((answer) => answer !== undefined);
  // The second may change meanwhile.
  expect([100, 200]).toContain(Math.ceil(answered.length / 100) * 100);
});

test('a packet from port 0, which nobody can answer, does no harm', () => {
  const socket = createSocket('udp4');
  expect(() => reply(socket, Buffer.of(1), { host: '127.0.0.1', port: 0 })).not.toThrow();
  socket.close();
  expect(() => reply(socket, Buffer.of(1), { host: '127.0.0.1', port: 9 })).not.toThrow();
});

test('of two friends the one that answers is asked, whichever comes first', async () => {
  const silent = createSocket('udp4').bind(0, '127.0.0.1');
  const free = createSocket('udp4').bind(0, '127.0.0.1');
  await Promise.all([once(silent, 'listening'), once(free, 'listening')]);
  const [mute, friend] = [silent, free].map((socket) => ({ host: '127.0.0.1', port: socket.address().port }));
  await new Promise<void>((resolve) => free.close(() => resolve()));
  const close = await answerStun('127.0.0.1', friend!.port);
  for (const both of [
    [mute!, friend!],
    [friend!, mute!],
  ])
    expect(await firstStunServer(both)).toEqual([friend]);
  close?.();
  expect(await firstStunServer([mute!, friend!])).toEqual([mute, friend]);
  silent.close();
});
