import { randomBytes } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { WINDOW_PACKETS } from '../../../src/integrations/mqtt/broker-circuit.ts';
import { MAX_CIRCUITS } from '../../../src/integrations/mqtt/circuit-multiplexer.ts';
import { DATA, inboxOf, OPEN, sealPacket } from '../../../src/integrations/mqtt/circuit-packets.ts';
import { mqttTransport } from '../../../src/integrations/mqtt/index.ts';
import { record } from '../../../src/tools/testing/compliance-test-harness.ts';
import type { Connection } from '../../../src/transport/transport.ts';
import { befriend, next, TestNetwork } from '../../support/nodes.ts';
import { until } from '../../support/until.ts';
import { startFakeBroker, type FakeBroker } from './fake-broker.ts';

const network = new TestNetwork();
const start = (name: string, url: string) =>
  network.node(name, { name, listen: false, transports: [mqttTransport([url])] });
const inboxAt = (address: string) => inboxOf(/\/to\/(\w{32})/.exec(address)![1]!);
/** Leaves out each client's message to itself. */
const sealedIn = ({ published }: FakeBroker) => published.filter(({ payload }) => payload.length > 1);

function openFor(address: string, circuitId: Uint8Array = randomBytes(8)): Uint8Array {
  return sealPacket({ ...inboxAt(address), circuitId }, { type: OPEN, sequence: 0, body: randomBytes(16) });
}

/** Runs `body` with a listener whose connections nobody reads. */
async function withListener(body: (tools: Awaited<ReturnType<typeof listen>>) => Promise<void>): Promise<void> {
  const tools = await listen();
  await body(tools).finally(() => {
    tools.accepted.forEach((connection) => connection.terminate());
    return tools.listening.close();
  });
}

async function listen() {
  const broker = await startFakeBroker();
  const [accepted, refused]: [Connection[], string[]] = [[], []];
  const listening = await mqttTransport([broker.url]).listen(
    `mqtt+${broker.url}`,
    (connection) => accepted.push(connection),
    undefined,
    undefined,
    (reason) => refused.push(reason),
  );
  await listening.broker!.settled();
  const { address } = listening;
  const dial = () => mqttTransport([broker.url]).dial(address, new AbortController().signal);
  return { broker, accepted, refused, listening, address, dial, topic: inboxAt(address).topic };
}

test.each(
  [
    'wss://broker.example',
    [],
    Array.from({ length: 5 }, (_, i) => `wss://${i}.example`),
    ['mqtt://broker.example:1883'],
    ['wss://user:secret@broker.example'],
    ['user:secret@broker.example'],
    [['wss://broker.example', 'user', 'secret']],
    [{ url: { host: 'broker.example', password: 'secret' } }],
    [null],
    [{ url: 'wss://broker.example', password: 'secret' }],
    [{ url: 'wss://broker.example', user: 'app', pass: 'secret' }],
    { url: 'wss://broker.example', username: 'app', password: 'secret' },
  ].map((brokers) => ({ brokers })),
)('`mqttTransport` refuses $brokers, and shows no password', ({ brokers }) => {
  expect(() => mqttTransport(brokers as string[])).toThrow(
    expect.objectContaining({
      code: expect.stringMatching(/^HEARSAY_BAD_(CONFIG|ADDRESS)$/),
      message: expect.not.stringContaining('secret'),
    }),
  );
});

test('a lost packet ends the circuit at both ends, and nothing after it is delivered', () =>
  withListener(async ({ broker, accepted, dial }) => {
    const near = await dial();
    const [toNear, toFar] = [record(near), record(accepted[0]!)];
    for (const byte of [1, 2, 3]) {
      const before = broker.published.length;
      broker.drops = () => byte === 2;
      near.send(Uint8Array.of(byte));
      await until(() => broker.published.length > before);
    }
    await until(() => toNear.closes.length + toFar.closes.length === 2);
    expect([toFar.messages.map(([byte]) => byte), toFar.closes, toNear.closes]).toEqual([[1], ['lost'], ['lost']]);
  }));

test('a dial whose answer is lost asks again, and opens one circuit', () =>
  withListener(async ({ broker, accepted, dial, topic }) => {
    broker.drops = (to) => to !== topic && sealedIn(broker).length === 2;
    (await dial()).terminate();
    expect(accepted).toHaveLength(1);
  }));

test('without the address, replayed, reflected, altered and random packets do nothing', () =>
  withListener(async ({ broker, accepted, dial }) => {
    const near = await dial();
    const [toNear, toFar] = [record(near), record(accepted[0]!)];
    for (const byte of [1, 2]) {
      near.send(Uint8Array.of(byte));
      await until(() => toFar.messages.length === byte);
    }
    for (const topic of new Set(broker.published.map((each) => each.topic)))
      for (const { payload } of broker.published) {
        broker.publish(topic, payload);
        for (let at = 0; at < payload.length; at += 1) {
          broker.publish(topic, payload.subarray(0, at));
          broker.publish(topic, Uint8Array.from(payload).fill(payload[at]! ^ 1, at, at + 1));
        }
      }
    near.send(Uint8Array.of(3));
    accepted[0]!.send(Uint8Array.of(4));
    await until(() => toFar.messages.length > 2 && toNear.messages.length > 0);
    expect([...toFar.messages, ...toNear.messages].map(([byte]) => byte)).toEqual([1, 2, 3, 4]);
    expect([toNear.closes, toFar.closes, accepted.length]).toEqual([[], [], 1]);
    near.terminate();
  }));

test.each([
  ['sends beyond its credit', WINDOW_PACKETS + 1, Uint8Array.of(0, 1, 7), 'flow-control'],
  ['sends half a message', 1, Uint8Array.of(0, 2, 7), 'bad-packet'],
])('a caller that %s is cut off', (_what, count, body, reason) =>
  withListener(async ({ broker, accepted, address, topic }) => {
    const route = { ...inboxAt(address), circuitId: randomBytes(8) };
    broker.publish(topic, openFor(address, route.circuitId));
    for (let i = 1; i <= count; i += 1) broker.publish(topic, sealPacket(route, { type: DATA, sequence: i, body }));
    broker.publish(topic, openFor(address));
    await until(() => accepted.length === 2);
    const heard = record(accepted[0]!);
    await until(() => heard.closes.length + heard.messages.length > 0);
    expect(heard).toMatchObject({ messages: [], closes: [reason] });
  }),
);

test('a listener refuses circuits beyond its limit', () =>
  withListener(async ({ broker, accepted, refused, address, topic }) => {
    for (let i = 0; i < MAX_CIRCUITS + 2; i += 1) broker.publish(topic, openFor(address));
    await until(() => accepted.length + refused.length === MAX_CIRCUITS + 2);
    expect(refused).toEqual(['too-many-circuits', 'too-many-circuits']);
  }));

test('a flood of dials from a stranger with the address leaves eight circuits, and stops no friend', async () => {
  const broker = await startFakeBroker();
  const [ann, bob] = [await start('Annabel', broker.url), await start('Roberto', broker.url)];
  const group = await ann.group<string>('chat');
  const joined = await bob.accept<string>(await group.invite(), { as: 'chat' });
  const links: string[] = [];
  ann.events$.subscribe(({ type }) => type === 'link-down' && links.push(type));
  const [address] = ann.addresses as [string];
  const usual = new Set(broker.published.map(({ topic }) => topic));
  const answers = () => broker.published.filter(({ topic }) => !usual.has(topic)).length;
  const count = 3 * MAX_CIRCUITS;
  for (let i = 0; i < count; i += 1) broker.publish(inboxAt(address).topic, openFor(address));
  await joined.send('during the flood');
  expect(await next(group.history$, ({ length }) => length > 0)).toMatchObject([{ data: 'during the flood' }]);
  // Each dial was accepted, and all but the newest have been reset.
  await until(() => answers() >= 2 * count - 8);
  await befriend(ann, await start('Cat', broker.url));
  expect(links).toEqual([]);
});

test('the broker sees no peer id, name, address or message', async () => {
  const broker = await startFakeBroker();
  const [ann, bob] = [await start('Annabel', broker.url), await start('Roberto', broker.url)];
  const group = await ann.group<string>('gardening');
  await (await bob.accept<string>(await group.invite())).send('plant the tulips');
  await next(group.history$, ({ length }) => length > 0);
  const seen = Buffer.concat(broker.published.flatMap(({ topic, payload }) => [Buffer.from(topic), payload]));
  const ids = [ann, bob].flatMap(({ id, addresses }) => [id, /\/to\/(\w{32})/.exec(addresses[0]!)![1]!]);
  const secrets = [...ids, ...ids.map((id) => Buffer.from(id, 'hex')), 'Annabel', 'Roberto', 'gardening', 'tulips'];
  expect(secrets.filter((secret) => seen.includes(secret))).toEqual([]);
});

test('no MQTT packet has more than 16 KiB, with all its headers', () =>
  withListener(async ({ broker, accepted, dial }) => {
    const near = await dial();
    const heard = record(accepted[0]!);
    near.send(new Uint8Array(near.safeMessageBytes!));
    for (let i = 0; i < 2_000; i += 1) near.send(new Uint8Array(8));
    await until(() => heard.messages.length === 2_001);
    near.terminate();
    const sizes = broker.published.map(({ topic, payload }) => 5 + topic.length + payload.length);
    expect(Math.max(...sizes)).toBeLessThanOrEqual(16_384);
  }));

test('brokers that do not fit into an address record stand in while the others are down', async () => {
  const brokers = await Promise.all([1, 2, 3, 4].map(startFakeBroker));
  const urls = brokers.map(({ url }) => `${url}/`.padEnd(68, 'x'));
  for (const { server } of brokers.slice(0, 3)) server.on('connection', (socket) => socket.terminate());
  const open = (name: string) => network.node(name, { name, listen: false, transports: [mqttTransport(urls)] });
  const [ann, bob] = [await open('ann'), await open('bob')];
  expect(ann.addresses).toHaveLength(2);
  await befriend(ann, bob);
  expect(bob.peers).toHaveLength(1);
});
