/** A small MQTT broker on loopback, which a test can watch and make misbehave. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { afterEach } from '@jest/globals';
import { WebSocketServer, type WebSocket } from 'ws';
import { PacketReader } from '../../../src/integrations/mqtt/packet-reader.ts';

export interface FakeBroker {
  readonly url: string;
  readonly server: WebSocketServer;
  /** Everything that clients have published. */
  readonly published: { readonly topic: string; readonly payload: Uint8Array }[];
  drops(topic: string): boolean;
  publish(topic: string, payload: Uint8Array): void;
}

const servers: WebSocketServer[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) {
    server.clients.forEach((client) => client.terminate());
    server.close();
  }
});

export function packet(header: number, ...fields: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(fields);
  const varint = (n: number): number[] => (n < 128 ? [n] : [128 + (n % 128), ...varint(Math.floor(n / 128))]);
  return Buffer.concat([Uint8Array.of(header, ...varint(body.length)), body]);
}

export async function startFakeBroker(): Promise<FakeBroker> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  servers.push(server);
  await once(server, 'listening');
  const subscribers = new Map<string, WebSocket>();
  const broker: FakeBroker = {
    url: `ws://127.0.0.1:${(server.address() as AddressInfo).port}`,
    server,
    published: [],
    drops: () => false,
    publish: (topic, payload) =>
      subscribers.get(topic)?.send(packet(0x30, Uint8Array.of(0, topic.length), Buffer.from(topic), payload)),
  };
  const onPacket = (client: WebSocket, header: number, body: Buffer): void => {
    if (header === 0x10) client.send(packet(0x20, Uint8Array.of(0, 0)));
    if (header === 0xc0) client.send(packet(0xd0));
    if (header === 0x82) {
      subscribers.set(body.toString('utf8', 4, body.length - 1), client);
      client.send(packet(0x90, body.subarray(0, 2), Uint8Array.of(0)));
    }
    if (header !== 0x30) return;
    const [topic, payload] = [body.toString('utf8', 2, 2 + body[1]!), body.subarray(2 + body[1]!)];
    broker.published.push({ topic, payload });
    if (!broker.drops(topic)) broker.publish(topic, payload);
  };
  server.on('connection', (client) => {
    const reader = new PacketReader(1 << 20);
    client.on('error', () => undefined);
    client.on('message', (chunk: Buffer) => {
      for (const read of reader.read(chunk)) onPacket(client, read!.header, Buffer.from(read!.body));
    });
  });
  return broker;
}
