import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { UntrustedAddressGuard } from '../../../../src/network/peers/links/untrusted-address-guard.ts';
import { ManualClock } from '../../../support/clock.ts';

const PAL = 'a'.repeat(64) as PeerId;
const REACHED = 'ws://192.0.2.9:7700';
const APP_RELAYS = ['wss://relay.example', 'ws://10.0.0.1:8080/relay', 'mqtt+ws://10.0.0.2:9001/mqtt'];

function guard(named: readonly string[] = []): { guard: UntrustedAddressGuard; clock: ManualClock } {
  const clock = new ManualClock();
  const made = new UntrustedAddressGuard({
    clock,
    maxDialsPerHost: 3,
    appRelays: APP_RELAYS,
    discover: true,
    isPal: (peer) => peer === PAL,
    hasWorked: (_peer, address) => address === REACHED,
  });
  made.named(named);
  return { guard: made, clock };
}

// test/rules.md#whom-we-dial
describe('addresses from strangers', () => {
  test.each([
    ['ws://192.0.2.1:7700', [], true],
    ['wss://ann.example', [], true],
    ['ws://127.0.0.1:7700', [], false],
    ['ws://127.1.2.3:7700', ['ws://127.0.0.1:0'], true],
    ['ws://localhost:7700', [], false],
    ['ws://localhost:7700', ['ws://127.0.0.1:0'], true],
    ['ws://[::1]:7700', ['ws://127.0.0.1:0'], true],
    ['ws://192.168.1.9:7700', [], false],
    ['ws://192.168.1.9:7700', ['ws://192.168.1.2:7700'], true],
    ['ws://192.168.1.9:7700', ['ws://10.0.0.2:7700'], false],
    ['ws://10.9.9.9:7700', ['wss://ann.example', 'ws://10.0.0.2:7700'], true],
    ['ws://169.254.169.254', ['ws://192.168.1.2:7700', 'ws://127.0.0.1:0'], false],
    ['ws://[fe80::1]:7700', [], false],
    ['ws://[fd00::1]:7700', ['ws://[fd12::1]:7700'], true],
    ['ws://[::ffff:127.0.0.1]:7700', [], false],
    ['ws://printer.local:7700', [], false],
    // 0.0.0.0 says nothing about our network, and no peer can be there.
    ['ws://0.0.0.0:7700', ['ws://0.0.0.0:7700'], false],
    ['ws://127.0.0.1:7700', ['ws://0.0.0.0:7700'], false],
    ['ws://[64:ff9b::7f00:1]:7700', ['ws://127.0.0.1:0'], false],
    ['ws://255.255.255.255:7700', [], false],
    ...['198.18.0.1', '192.0.0.1', '[::7f00:1]', '[::ffff:0:7f00:1]', '[2002:7f00:1::]', '[fec0::1]'].map(
      (host): [string, string[], boolean] => [`ws://${host}:7700`, ['ws://127.0.0.1:0'], false],
    ),
  ])('we dial %s if our user named %j: %s', (address, named, allowed) => {
    const { guard: made } = guard(named);
    expect(made.allows(address)).toBe(allowed);
    expect(made.take(address)).toBe(allowed);
  });

  test('a host name is allowed, and the addresses that it resolves to are checked', () => {
    const { guard: made } = guard();
    expect(made.take('ws://trap.example:7700')).toBe(true);
    expect(made.takeResolved('127.0.0.1')).toBe(false);
    expect(made.takeResolved('10.0.0.1')).toBe(false);
    expect(made.takeResolved('192.0.2.1')).toBe(true);
  });
});

test.each([`rtc://192.168.1.1:7701/${'A'.repeat(43)}`, 'libp2p://12D3KooW/ip4/192.168.1.1/tcp/4001'])(
  'the end of %s is no path: nobody is asked for it',
  (address) => {
    expect(guard(['ws://192.168.1.2:7700']).guard.vet(undefined, address).ok).toBe(true);
    expect(guard().guard.vet(undefined, address).ok).toBe(false);
  },
);

test('on a private network no path is dialled but that of a relay address, for a pal neither', () => {
  const relayPath = `/to/${'0'.repeat(32)}`;
  for (const peer of [undefined, PAL]) {
    const { guard: made } = guard(['ws://192.168.1.2:7700']);
    const vetted = ['ws://192.168.1.1/cgi-bin/reboot', `ws://192.168.1.1${relayPath}`, 'wss://ann.example/hearsay'].map(
      (address) => made.vet(peer, address),
    );
    expect(vetted.map(({ ok }) => ok)).toEqual([false, true, true]);
    const [, , named] = vetted;
    expect(named?.ok === true && named.admits?.('192.168.1.1')).toBe(false);
  }
});

test('a pal can have us dial a host ten times a minute, and as often as needed where we reached it before', () => {
  const { guard: made } = guard();
  const dials = (address: string): number =>
    Array.from({ length: 50 }, () => made.vet(PAL, address)).filter(({ ok }) => ok).length;
  expect([dials('ws://192.0.2.1:7700'), dials('ws://192.0.2.1:7701/a'), dials(REACHED)]).toEqual([10, 0, 50]);
});

test('a stranger is dialled on a private network where we reached it before, and as rarely as any other', () => {
  const clock = new ManualClock();
  const [stranger, other] = ['b', 'c'].map((digit) => digit.repeat(64) as PeerId);
  const made = new UntrustedAddressGuard({
    clock,
    maxDialsPerHost: 3,
    appRelays: APP_RELAYS,
    discover: true,
    isPal: () => false,
    hasWorked: (peer, address) => peer === stranger && address === 'ws://192.168.1.9:7700',
  });
  const dials = (peer: PeerId | undefined, address: string): number =>
    Array.from({ length: 10 }, () => made.vet(peer, address)).filter(({ ok }) => ok).length;
  expect(dials(other, 'ws://192.168.1.9:7700')).toBe(0);
  expect(dials(stranger, 'ws://192.168.1.8:7700')).toBe(0);
  expect(dials(stranger, 'ws://192.168.1.9:7700')).toBe(3);
});

test('naming a network changes the verdict on addresses that were refused before', () => {
  const { guard: made } = guard();
  const all = Array.from({ length: 1_100 }, (_, n) => `ws://10.0.${n >> 8}.${n & 255}:7700`);
  const judged = (): boolean[] => [...new Set(all.map((address) => made.allows(address)))];
  expect(judged()).toEqual([false]);
  made.named(['ws://10.9.9.9:7700']);
  expect(judged()).toEqual([true]);
  expect(made.allows('ws://192.168.0.1:7700')).toBe(false);
});

// test/rules.md#whom-we-dial
describe('limits.maxDialsPerHost', () => {
  const dials = (made: UntrustedAddressGuard, addresses: readonly string[]): boolean[] =>
    addresses.map((address) => made.take(address));
  const ports = (host: string, count: number): string[] =>
    Array.from({ length: count }, (_, i) => `ws://${host}:${7700 + i}`);

  test('we dial one host three times a minute, whatever the port', () => {
    const { guard: made, clock } = guard();
    expect(dials(made, ports('192.0.2.1', 4))).toEqual([true, true, true, false]);
    expect(made.take('ws://192.0.2.2:7700')).toBe(true);
    clock.advance(59_999);
    expect(made.take('ws://192.0.2.1:7700')).toBe(false);
    clock.advance(1);
    expect(made.take('ws://192.0.2.1:7700')).toBe(true);
  });

  test('a thousand names of one host allow only three dials', () => {
    const { guard: made } = guard();
    const admitted = Array.from(
      { length: 1_000 },
      (_, i) => made.take(`ws://n${i}.example:7700`) && made.takeResolved('192.0.2.1'),
    );
    expect(admitted.filter(Boolean)).toHaveLength(3);
  });

  test('on a host that our user named, each port has a limit of its own', () => {
    const { guard: made } = guard(['ws://127.0.0.1:1']);
    expect(dials(made, ports('127.0.0.1', 20)).every(Boolean)).toBe(true);
    expect(dials(made, ['ws://127.0.0.1:7700', 'ws://127.0.0.1:7700', 'ws://127.0.0.1:7700'])).toEqual([
      true,
      true,
      false,
    ]);
  });

  const callees = (relay: string): string[] =>
    Array.from({ length: 20 }, (_, i) => `${relay}/to/${String(i).padStart(32, '0')}`);

  test.each(APP_RELAYS)('at %s, which the app names, each address has a limit of its own', (relay) => {
    const { guard: made } = guard();
    const [first = ''] = callees(relay);
    expect(callees(relay).map((address) => made.vet(undefined, address))).toEqual(Array(20).fill({ ok: true }));
    expect([1, 2, 3].map(() => made.vet(undefined, first).ok)).toEqual([true, true, false]);
    expect(made.vet(PAL, first)).toEqual({ ok: true });
  });

  test.each([
    ['wss://other.example', 3],
    ['wss://relay.example/admin', 3],
    ['ws://10.0.0.1:8080/relay/admin', 0],
  ])('the addresses at %s, which the app does not name, get %i dials in all', (relay, count) => {
    const { guard: made } = guard(APP_RELAYS);
    expect(callees(relay).filter((address) => made.vet(undefined, address).ok)).toHaveLength(count);
  });

  test('past a thousand hosts that our user named or a friend was at, the one named longest ago counts as any other', () => {
    const { guard: made } = guard(['ws://192.0.2.1:1']);
    made.named(Array.from({ length: 999 }, (_, i) => `ws://n${i}.example:7700`));
    expect(dials(made, ports('192.0.2.1', 5)).every(Boolean)).toBe(true);
    made.named(['ws://last.example:7700']);
    expect(dials(made, ports('192.0.2.1', 4))).toEqual([true, true, true, false]);
  });

  test('a clock that is set back does not block dials', () => {
    const { guard: made, clock } = guard();
    dials(made, ports('192.0.2.1', 3));
    clock.advance(-3_600_000);
    expect(made.take('ws://192.0.2.1:7700')).toBe(true);
  });

  test('past a thousand hosts, the dials of the least recent one are forgotten', () => {
    const { guard: made } = guard();
    for (let i = 0; i < 3; i += 1) made.take('ws://192.0.2.1:7700');
    for (let i = 0; i < 999; i += 1) made.take(`ws://n${i}.example:7700`);
    expect(made.take('ws://192.0.2.1:7700')).toBe(false);
    made.take('ws://last.example:7700');
    expect(made.take('ws://192.0.2.1:7700')).toBe(true);
  });
});

test.each([
  ['ws://localhost:7700', '127.0.0.1', 10],
  ['ws://localhost:7700', '::1', 10],
  ['ws://localhost:7700', '127.0.0.2', 3],
])('after the user named %s, of ten ports that resolve to %s, %i may be dialled', (named, ip, count) => {
  const made = guard([named]).guard;
  const vetted = Array.from({ length: 10 }, (_, i) => made.vet(undefined, `ws://localhost:${7701 + i}`));
  expect(vetted.filter((one) => one.ok && one.admits?.(ip))).toHaveLength(count);
});
