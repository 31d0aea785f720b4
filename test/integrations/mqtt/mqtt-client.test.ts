import { once } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { MAX_SOCKET_BYTES, MqttClient } from '../../../src/integrations/mqtt/mqtt-client.ts';
import { PacketReader } from '../../../src/integrations/mqtt/packet-reader.ts';
import { ManualClock } from '../../support/clock.ts';
import { until } from '../../support/until.ts';
import { packet, startFakeBroker } from './fake-broker.ts';

describe('the packet reader', () => {
  const bodies = [0, 1, 127, 128, 20_000].map((length) => Uint8Array.from({ length }, (_, i) => i % 251));
  const stream = Buffer.concat(bodies.map((body) => packet(0x30, body)));

  test.each([1, 2, 7, 4_096, Infinity])('finds the packets in chunks of %d bytes', (size) => {
    const [reader, found] = [new PacketReader(20_000), [] as unknown[]];
    for (let at = 0; at < stream.length; at += size) found.push(...reader.read(stream.subarray(at, at + size)));
    expect(found).toEqual(bodies.map((body) => ({ header: 0x30, body })));
  });

  test('skips a packet of 256 MiB without storing it, and reads the next', () => {
    const [reader, chunk] = [new PacketReader(100), new Uint8Array(2 ** 20)];
    const before = process.memoryUsage().arrayBuffers;
    const found = [...reader.read(Uint8Array.of(0x30, 0xff, 0xff, 0xff, 0x7f))];
    for (let i = 0; i < 255; i += 1) found.push(...reader.read(chunk));
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(2 ** 20);
    found.push(...reader.read(chunk.subarray(1)), ...reader.read(packet(0xd0)));
    expect(found).toEqual([{ header: 0xd0, body: new Uint8Array() }]);
  });
});

async function connected() {
  const [broker, clock] = [await startFakeBroker(), new ManualClock()];
  const seen = { isUp: false, messages: [] as number[], faults: [] as string[] };
  const client = new MqttClient(broker, clock, {
    onSubscribed: () => (seen.isUp = true),
    onMessage: (_topic, { length }) => seen.messages.push(length),
    onFault: (fault) => seen.faults.push(fault),
  });
  client.subscribe('topic');
  await until(() => seen.isUp);
  return { broker, clock, client, seen, socket: [...broker.server.clients][0]! };
}

test.each([
  ['text', 'hello'],
  ['a length of five bytes', Uint8Array.of(0x30, 0x80, 0x80, 0x80, 0x80, 1)],
  ['a topic longer than its packet', packet(0x30, Uint8Array.of(0, 9, 1))],
  ['an empty PUBLISH', packet(0x30)],
  ['a PUBLISH with QoS 1', packet(0x32, Uint8Array.of(0, 1, 65, 0, 1))],
  ['a second CONNACK', packet(0x20, Uint8Array.of(0, 0))],
  ['a SUBACK that nobody asked for', packet(0x90, Uint8Array.of(0, 9, 0))],
])('the client hangs up on %s', async (_what, garbage) => {
  const { clock, seen, socket } = await connected();
  socket.send(garbage);
  await once(socket, 'close');
  expect(seen.faults).toEqual(['does not speak MQTT 3.1.1']);
  expect(clock.timers).toBe(0);
});

test('the client hangs up on a WebSocket message beyond its limit', async () => {
  const { seen, socket } = await connected();
  socket.send(packet(0x30, new Uint8Array(MAX_SOCKET_BYTES)));
  await until(() => seen.faults.length > 0);
  expect(seen.faults).toEqual([expect.stringContaining('Max payload size exceeded')]);
});

test('oversized and retained messages, which anybody can publish, leave the connection alone', async () => {
  const { broker, client, seen, socket } = await connected();
  broker.publish('topic', new Uint8Array(1_000_000));
  socket.send(packet(0x31, Uint8Array.of(0, 5), Buffer.from('topic retained')));
  broker.publish('topic', new Uint8Array(3));
  await until(() => seen.messages.length + seen.faults.length > 0);
  expect(seen).toMatchObject({ messages: [3], faults: [] });
  client.close();
});

test('the client hangs up on a broker that stops reading, before it buffers more than its limit', async () => {
  const { client, seen, socket } = await connected();
  socket.pause();
  const payload = new Uint8Array(2 ** 16);
  for (let sent = 0; sent < 3 * MAX_SOCKET_BYTES; sent += payload.length) client.publish('topic', payload);
  expect(seen.faults).toEqual(['has stopped reading']);
});

test('the client stays while its pings are answered, and hangs up when one is not', async () => {
  const { broker, clock, seen, socket } = await connected();
  clock.advance(25_000);
  await once(socket, 'message');
  broker.publish('topic', new Uint8Array());
  await until(() => seen.messages.length > 0);
  socket.pause();
  clock.advance(34_999);
  expect(seen.faults).toEqual([]);
  clock.advance(1);
  expect(seen.faults).toEqual(['has stopped answering']);
});

test('a broker that confirms a subscription and drops its messages is at fault', async () => {
  const [broker, clock, faults] = [await startFakeBroker(), new ManualClock(), [] as string[]];
  broker.drops = () => true;
  const client = new MqttClient(broker, clock, {
    onSubscribed: () => faults.push('none'),
    onMessage: () => undefined,
    onFault: (fault) => faults.push(fault),
  });
  client.subscribe('topic');
  await until(() => broker.published.length + faults.length > 0);
  clock.advance(5_000);
  expect(faults).toEqual([expect.stringMatching(/^drops messages.*hearsay\/\+/)]);
});
