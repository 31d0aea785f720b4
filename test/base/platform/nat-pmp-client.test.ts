/** Asks a small router on this computer for a port. */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { mapRequest, readAddress, readMapped } from '../../../src/base/platform/nat-pmp-codec.ts';
import { openPort, type OpenPort, type Endpoint } from '../../../src/base/platform/nat-pmp-client.ts';

/** As RFC 6886 has it. */
class TestRouter {
  readonly socket: Socket = createSocket('udp4');
  /** The kinds of these requests: 1 for UDP, 2 for TCP. */
  readonly kinds: number[] = [];
  /** Port and lifetime of each request for a port. */
  readonly asked: (readonly [port: number, lifetimeS: number])[] = [];
  onAsked: () => void = () => undefined;
  /** How many requests get lost. */
  lost = 0;
  result = 0;
  /** How long it keeps a port open. */
  lifetimeS = 1;

  constructor() {
    this.socket.on('message', (request, { port, address }) => {
      if (this.lost > 0) return void (this.lost -= 1);
      this.socket.send(request[1] === 0 ? this.#address() : this.#mapped(request), port, address);
    });
  }

  async open(): Promise<Endpoint> {
    this.socket.bind(0, '127.0.0.1');
    await once(this.socket, 'listening');
    return { host: '127.0.0.1', port: (this.socket.address() as AddressInfo).port };
  }

  #address(): Buffer {
    return Buffer.from([0, 128, 0, this.result, 0, 0, 0, 9, 192, 0, 2, 7]);
  }

  #mapped(request: Buffer): Buffer {
    const [port, lifetimeS] = [request.readUInt16BE(4), request.readUInt32BE(8)];
    this.asked.push([port, lifetimeS]);
    this.kinds.push(request[1]!);
    this.onAsked();
    const answer = Buffer.from([0, 128 + request[1]!, 0, this.result, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 0]);
    answer.writeUInt16BE(port, 8);
    // The port of the same number is taken, and the router keeps the promise for a second only.
    answer.writeUInt16BE(port + 1, 10);
    answer.writeUInt32BE(Math.min(lifetimeS, this.lifetimeS), 12);
    return answer;
  }
}

const routers: TestRouter[] = [];
afterEach(() => routers.splice(0).forEach(({ socket }) => socket.close()));

async function start(): Promise<{ readonly router: TestRouter; readonly at: Endpoint }> {
  const router = new TestRouter();
  routers.push(router);
  return { router, at: await router.open() };
}

function firstAnswer(
  at: readonly Endpoint[],
  kinds: readonly ['tcp' | 'udp', ...('tcp' | 'udp')[]] = ['tcp'],
): Promise<{ readonly open: OpenPort; readonly close: () => Promise<void> }> {
  return new Promise((resolve) => {
    const close = openPort(
      7_700,
      kinds,
      (open) => resolve({ open, close }),
      () => at,
    );
  });
}

test('the router opens a port, and closes it with the node', async () => {
  const { router, at } = await start();
  router.lost = 1;
  const { open, close } = await firstAnswer([at]);
  expect(open).toEqual({ host: '192.0.2.7', port: 7_701 });
  await close();
  expect(router.asked).toEqual([
    [7_700, 7_200],
    [7_700, 0],
  ]);
});

test('the port is renewed before the promise of the router ends', async () => {
  const { router, at } = await start();
  const renewed = new Promise<void>((resolve) => (router.onAsked = () => router.asked.length > 2 && resolve()));
  const { close } = await firstAnswer([at]);
  await renewed;
  await close();
  expect(router.asked.slice(0, 3)).toEqual(Array(3).fill([7_700, 7_200]));
});

test('a router that refuses, or that knows nothing of this, opens nothing, and is not asked to close anything', async () => {
  const { router, at } = await start();
  router.result = 2;
  const { open, close } = await firstAnswer([at, { host: '127.0.0.1', port: 9 }]);
  expect(open).toBeUndefined();
  await close();
  expect(router.asked).toEqual([]);
});

test('a port can be opened for TCP and UDP, and both are closed', async () => {
  const { router, at } = await start();
  const { close } = await firstAnswer([at], ['tcp', 'udp']);
  await close();
  expect(router.kinds).toEqual([2, 1, 2, 1]);
});

test('a router that says that it has started, or has another address, is asked again at once', async () => {
  const { router, at } = await start();
  const { close } = await firstAnswer([at]);
  const asked = new Promise<void>((resolve) => (router.onAsked = resolve));
  router.lifetimeS = 7_200;
  await asked; // From here on the next renewal is an hour away.
  const again = new Promise<void>((resolve) => (router.onAsked = resolve));
  const news = Buffer.from([0, 128, 0, 0, 0, 0, 0, 0, 192, 0, 2, 8]);
  router.socket.send(news, 5_350, '127.0.0.1');
  await again;
  await close();
});

test('a router that the system cannot send to opens nothing', async () => {
  // An IPv4 socket refuses this address, as any socket does while the computer is offline.
  const { open, close } = await firstAnswer([{ host: '::1', port: 9 }]);
  expect(open).toBeUndefined();
  await close();
});

describe('messages', () => {
  test('a request has the form of RFC 6886', () => {
    expect(Buffer.from(mapRequest(7_700, 7_200, 'tcp')).toString('hex')).toBe('000200001e141e1400001c20');
    expect(Buffer.from(mapRequest(7_700, 0, 'tcp')).toString('hex')).toBe('000200001e14000000000000');
  });

  test('no bytes make reading throw, and none of the wrong length or kind is an answer', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 20 }), (bytes) => {
        const [address, mapped] = [readAddress(bytes), readMapped(bytes, 'tcp')];
        return (
          (address === undefined || (bytes.length >= 12 && bytes[1] === 128)) &&
          (mapped === undefined || (bytes.length >= 16 && bytes[1] === 130))
        );
      }),
    );
  });
});
