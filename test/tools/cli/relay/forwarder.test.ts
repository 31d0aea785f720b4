/** Two relay servers on real sockets, each of which takes the other for the home of every reservation. */
import { afterEach, expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { nodeLimits, type NodeLimits } from '../../../../src/base/limits.ts';
import { relayListenAddress, withRelayClient } from '../../../../src/network/relay/relay-client.ts';
import { reservationIdOf } from '../../../../src/network/relay/relay-protocol.ts';
import { RelayServer } from '../../../../src/network/relay/relay-server.ts';
import { Forwarder } from '../../../../src/tools/cli/relay/cluster/forwarder.ts';
import type { Home } from '../../../../src/tools/cli/relay/cluster/registry.ts';
import { OpenSockets } from '../../../../src/tools/cli/relay/open-sockets.ts';
import type { Connection, Visitor } from '../../../../src/transport/transport.ts';
import { forwardDial, wsTransport } from '../../../../src/transport/ws/ws.ts';
import { ManualClock } from '../../../support/clock.ts';

const ANN = 'a'.repeat(64) as PeerId;
const SECRET = new Uint8Array(16).fill(1);
const CALL = reservationIdOf(SECRET);
const { signal } = new AbortController();

const cleanups: (() => unknown)[] = [];
afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));

async function instance(homeOf: () => Promise<Home>, limits: Partial<NodeLimits> = {}) {
  const clock = new ManualClock();
  const sockets = new OpenSockets();
  const refusals: string[] = [];
  const visitors: Visitor[] = [];
  const server = new RelayServer('anybody', clock, nodeLimits(limits));
  const forwarder = new Forwarder({ homeOf, refused: (reason) => refusals.push(reason) }, clock, nodeLimits(limits));
  server.cluster = {
    claim: async () => false,
    forward: (...dial) => void forwarder.forward(...dial),
    elsewhere: async (calls) => calls,
  };
  const visited = (visitor: Visitor): void => {
    visitors.push(visitor);
    server.visited(visitor);
  };
  const listening = await wsTransport({}, sockets).listen('ws://127.0.0.1:0', (link) => link.terminate(), visited);
  cleanups.push(
    () => listening.close(),
    () => forwarder.close(),
    () => sockets.destroy(),
  );
  const call = (): Promise<Connection> => wsTransport().dial(`${listening.address}/to/${CALL}`, signal);
  return {
    url: listening.address,
    token: sockets.token,
    clock,
    server,
    forwarder,
    refusals,
    visitors,
    listening,
    call,
  };
}

async function twoInstances() {
  const a = await instance(async (): Promise<Home> => b);
  const b = await instance(async (): Promise<Home> => a);
  return { a, b };
}

const visitorFrom = (remoteHost: string): Visitor => ({
  path: `/to/${CALL}`,
  remoteHost,
  isPage: true,
  admit: () => undefined,
  refuse: () => undefined,
});

test('a circuit works with both ends at the other instance, which ends it after long silence', async () => {
  const { a, b } = await twoInstances();
  a.server.reserve(ANN, CALL, false);
  const echo = (called: Connection): void =>
    called.listen({ onMessage: (message) => called.send(message), onClose: () => undefined });
  const reservation = await withRelayClient(wsTransport()).listen(relayListenAddress(b.url, SECRET), echo);
  cleanups.unshift(() => reservation.close());
  expect(await reservation.proven).toBe(true);
  const caller = await b.call();
  caller.send(Uint8Array.of(7));
  const answer = await new Promise<Uint8Array>((onMessage) => caller.listen({ onMessage, onClose: () => undefined }));
  expect([[...answer], a.server.load.circuits, b.server.load.circuits]).toEqual([[7], 1, 0]);
  b.clock.advance(180_000);
  const open = b.forwarder.size;
  b.clock.advance(180_000);
  expect(b.forwarder.size).toBeLessThanOrEqual(open - 2);
});

test('a dial is forwarded at most once, and a refusal there is no failure', async () => {
  const { a, b } = await twoInstances();
  await expect(b.call()).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  const waiting = await withRelayClient(wsTransport()).listen(relayListenAddress(b.url, SECRET), () => undefined);
  expect(await waiting.proven).toBe(false);
  expect([a.visitors.length, b.visitors.length, b.refusals]).toEqual([2, 2, []]);
});

test('an instance that does not answer is reported', async () => {
  const { a, b } = await twoInstances();
  await a.listening.close();
  await expect(b.call()).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  expect([b.refusals, b.forwarder.size]).toEqual([['forward-failed'], 0]);
});

test("an instance believes a forwarded caller's address only with its own token", async () => {
  const { a, b } = await twoInstances();
  for (const token of [a.token, b.token, ''])
    await forwardDial({ url: a.url, token }, visitorFrom('192.0.2.1'), signal);
  expect(a.visitors.map(({ remoteHost, isPage }) => `${remoteHost} ${isPage}`)).toEqual([
    '192.0.2.1 true',
    '127.0.0.1 false',
    '127.0.0.1 false',
  ]);
});

test('the grant of a reservation depends on its claim', async () => {
  const { a } = await twoInstances();
  a.server.reserve(ANN, CALL, false);
  expect(await new Promise((answer) => a.server.afterClaim(ANN, answer)())).toBe('forbidden');
});

test.each([
  ['forwards-full', { maxCalls: 1, maxCarriedStrangers: 1 }],
  ['half-open', { maxHalfOpen: 6 }],
])('behind a silent database, the seventh dial is refused as %s', async (reason, limits) => {
  const { forwarder, refusals } = await instance(() => new Promise(() => undefined), limits);
  for (let i = 0; i < 6; i += 1) void forwarder.forward(CALL, visitorFrom('192.0.2.1'));
  await forwarder.forward(CALL, visitorFrom('192.0.2.1'));
  expect([forwarder.size, refusals]).toEqual([6, [reason]]);
});
