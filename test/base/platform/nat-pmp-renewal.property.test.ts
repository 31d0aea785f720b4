/** The NAT-PMP client against a mock router, in virtual time. No socket is bound, and no packet leaves the process. */
import { Socket } from 'node:dgram';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';
import { openPort, type OpenPort } from '../../../src/base/platform/nat-pmp-client.ts';
import { resetWake } from '../../../src/base/platform/wake-detector.ts';

const [ROUTER, SILENT_GUESS] = ['192.0.2.1', '192.0.2.254'];
/** The longest that the client takes to ask for an address and a port, with all retransmissions. */
const ROUND_S = 4;

class MockRouter {
  /** The last byte of its external address. */
  address = 7;
  externalPort = 7_700;
  /** Whether it answers a request, by its opcode. */
  answers: (opcode: number) => boolean = () => true;
  requests = 0;
  grantedMs = 0;
  readonly #lifetimeS: number;

  constructor(lifetimeS: number) {
    this.#lifetimeS = lifetimeS;
  }

  get open(): OpenPort {
    return { host: `198.51.100.${this.address}`, port: this.externalPort };
  }

  get addressAnswer(): Buffer {
    return Buffer.from([0, 128, 0, 0, 0, 0, 0, 0, 198, 51, 100, this.address]);
  }

  answer([, opcode = 0]: Uint8Array): Buffer | undefined {
    this.requests += 1;
    if (!this.answers(opcode)) return undefined;
    if (opcode === 0) return this.addressAnswer;
    this.grantedMs = performance.now();
    const answer = Buffer.alloc(16);
    answer.writeUInt8(128 + opcode, 1);
    answer.writeUInt16BE(this.externalPort, 10);
    answer.writeUInt32BE(this.#lifetimeS, 12);
    return answer;
  }
}

const pass = (seconds: number): Promise<void> => jest.advanceTimersByTimeAsync(seconds * 1_000);

function start(lifetimeS: number, guesses = [ROUTER, SILENT_GUESS]) {
  jest.clearAllTimers();
  const router = new MockRouter(lifetimeS);
  const hosts = new WeakMap<Socket, unknown>();
  const listeners: Socket[] = [];
  jest.spyOn(Socket.prototype, 'bind').mockImplementation(function (this: Socket) {
    listeners.push(this);
    return this;
  });
  jest.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, _: number, host: unknown) {
    hosts.set(this, host);
    this.emit('connect');
  });
  jest.spyOn(Socket.prototype, 'send').mockImplementation(function (this: Socket, request: unknown) {
    const answer = hosts.get(this) === ROUTER ? router.answer(request as Uint8Array) : undefined;
    if (answer !== undefined) void Promise.resolve().then(() => this.emit('message', answer));
  });
  const reports: OpenPort[] = [];
  const routers = () => guesses.map((host) => ({ host, port: 5_351 }));
  const close = openPort(7_700, ['tcp'], (open) => reports.push(open), routers);
  resetWake();
  closings.push(close);
  return { router, reports, announce: () => listeners[0]!.emit('message', router.addressAnswer) };
}

const closings: (() => Promise<void>)[] = [];
async function stop(): Promise<void> {
  const closed = Promise.all(closings.splice(0).map((close) => close()));
  await pass(2 * ROUND_S);
  await closed;
}

beforeEach(() => void jest.useFakeTimers({ doNotFake: ['nextTick'] }));
afterEach(async () => {
  await stop();
  jest.useRealTimers();
  jest.restoreAllMocks();
});

test.each([
  [ROUTER, SILENT_GUESS],
  [SILENT_GUESS, ROUTER],
])('a mapping is reported without waiting for a silent guess (%s, %s)', async (...guesses) => {
  const { router, reports } = start(7_200, guesses);
  await pass(0.1);
  expect(reports).toEqual([router.open]);
});

test('a router that misses one renewal keeps its address published', async () => {
  const { router, reports } = start(30);
  await pass(14);
  router.answers = () => false;
  await pass(6);
  router.answers = () => true;
  await pass(90);
  expect(reports).not.toContain(undefined);
  expect(performance.now() - router.grantedMs).toBeLessThanOrEqual(15_000);
});

test('a silent router loses its address when the lease ends, and is then asked about once an hour', async () => {
  const { router, reports } = start(30);
  await pass(1);
  router.answers = () => false;
  await pass(28);
  expect(reports).not.toContain(undefined);
  await pass(1 + ROUND_S);
  expect(reports.at(-1)).toBeUndefined();
  await pass(3 * 3_600);
  expect(router.requests).toBeLessThan(3 * 20);
  router.answers = () => true;
  await pass(3_600 + ROUND_S);
  expect(reports.at(-1)).toEqual(router.open);
});

test('a new address that the router does not announce is published after half a lease', async () => {
  const { router, reports } = start(7_200);
  await pass(1);
  router.address += 1;
  await pass(3_600);
  expect(reports.at(-1)).toEqual(router.open);
});

test('a lease ends when the router names another address, even if it grants no port', async () => {
  const { router, reports } = start(7_200);
  await pass(1);
  router.address += 1;
  router.answers = (opcode) => opcode === 0;
  await pass(3_600 + ROUND_S);
  expect(reports.at(-1)).toBeUndefined();
});

test('a lease ends when the router announces a restart and then stays silent', async () => {
  const { router, reports, announce } = start(7_200);
  await pass(10);
  router.answers = () => false;
  announce();
  await pass(ROUND_S);
  expect(reports.at(-1)).toBeUndefined();
});

const fault = fc.record({
  change: fc.constantFrom('none', 'reboot', 'new address'),
  isAnnounced: fc.boolean(),
  /** Whether each request is answered, in a cycle. */
  answered: fc.oneof(fc.constant([false]), fc.array(fc.boolean(), { minLength: 1, maxLength: 8 })),
  /** The length of the fault, and of the calm before it, in per cent of a lease. */
  length: fc.integer({ min: 0, max: 200 }),
  calm: fc.integer({ min: 0, max: 50 }),
});

test('through lost answers, reboots and new addresses, the client publishes a lease while it lasts, and recovers', async () =>
  await fc.assert(
    fc.property(fc.constantFrom(30, 120, 7_200), fc.array(fault, { maxLength: 4 }), async (leaseS, faults) => {
      const { router, reports, announce } = start(leaseS);
      await pass(ROUND_S);
      for (const { change, isAnnounced, answered, length, calm } of faults) {
        await pass((leaseS * calm) / 100);
        const [faultS, requests] = [(leaseS * length) / 100, router.requests];
        router.answers = () => answered[router.requests % answered.length]!;
        if (change === 'reboot') router.externalPort += 1;
        if (change === 'new address') router.address += 1;
        if (change !== 'none' && isAnnounced) announce();
        await pass(faultS);
        const ageS = (performance.now() - router.grantedMs) / 1_000;
        if (change === 'none' && ageS < leaseS) expect(reports.at(-1)).toEqual(router.open);
        if (ageS > leaseS + 2 * ROUND_S) expect(reports.at(-1)).toBeUndefined();
        expect(router.requests - requests).toBeLessThan(300);
        router.answers = () => true;
        // The pause between retries is no longer than the fault has lasted.
        await pass(Math.max(leaseS / 2, Math.min(faultS, 3_600)) + 2 * ROUND_S);
        expect(reports.at(-1)).toEqual(router.open);
      }
    }),
    { numRuns: 50, plugins: [fc.afterEach(stop)] },
  ));
