import os from 'node:os';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { mayBeFirewalled } from '../../../../src/network/peers/addresses/own-node-reachability.ts';
import {
  localAddresses,
  withoutRedundantIpv4,
} from '../../../../src/network/peers/addresses/wildcard-address-expansion.ts';

/** A network interface, as the system lists it. */
function at(address: string): os.NetworkInterfaceInfo {
  const common = { address, mac: '', internal: false, cidr: null };
  return address.includes(':')
    ? { ...common, family: 'IPv6', netmask: 'ffff:ffff:ffff:ffff::', scopeid: 0 }
    : { ...common, family: 'IPv4', netmask: '255.255.255.0' };
}

let interfaces = jest.spyOn(os, 'networkInterfaces');
beforeEach(() => void (interfaces = jest.spyOn(os, 'networkInterfaces')));
afterEach(() => void jest.restoreAllMocks());

test('0.0.0.0 stands for an IPv4 address in each network, and [::] for one of both kinds', () => {
  interfaces.mockReturnValue({
    wifi: [at('192.168.1.7'), at('2001:db8::7'), at('2001:db8::8'), at('fd00::7'), at('fe80::7')],
    odd: [at('169.254.3.4'), at('192.0.0.4')],
  });
  expect(localAddresses('ws://0.0.0.0:7700')).toEqual(['ws://192.168.1.7:7700', 'ws://127.0.0.1:7700']);
  expect(localAddresses('wss://[::]:443')).toEqual([
    'wss://192.168.1.7',
    'wss://[2001:db8::7]',
    'wss://[fd00::7]',
    'wss://127.0.0.1',
  ]);
});

test('a cable that was plugged in after ten networks of containers is announced', () => {
  const containers = Array.from({ length: 10 }, (_, i) => [`br${i}`, [at(`172.${17 + i}.0.1`)]] as const);
  for (const host of ['192.168.1.7', '192.168.1.1']) {
    interfaces.mockReturnValue({ ...Object.fromEntries(containers), cable: [at(host)] });
    expect(localAddresses('ws://0.0.0.0:7700')[0]).toBe(`ws://${host}:7700`);
  }
});

test('any other address stands for itself', () => {
  expect(localAddresses('ws://192.0.2.7:7700')).toEqual(['ws://192.0.2.7:7700']);
  expect(localAddresses('memory://ann')).toEqual(['memory://ann']);
});

test('an IPv6 address that our user did not name may be closed to the world, and a relay address is not', () => {
  const relayAddress = `ws://[2001:db8::9]:7700/to/${'a'.repeat(32)}`;
  const all = ['ws://[2001:db8::7]:7700', 'ws://[2001:db8::8]:7700', 'ws://192.168.1.7:7700', relayAddress];
  expect(all.filter((address) => mayBeFirewalled(address, ['ws://[2001:db8::8]:7700']))).toEqual([
    'ws://[2001:db8::7]:7700',
  ]);
});

test('0.0.0.0 and [::] at one port are one listen address, in either order', () => {
  const [ipv4, ipv6] = ['ws://0.0.0.0:7700', 'ws://[::]:7700'] as const;
  expect([withoutRedundantIpv4([ipv4, ipv6]), withoutRedundantIpv4([ipv6, ipv4])]).toEqual([[ipv6], [ipv6]]);
  for (const others of [[ipv4, 'ws://[::]:7701'], [ipv4, 'rtc://[::]:7700'], ['ws://0.0.0.0:0', 'ws://[::]:0'], [ipv4]])
    expect(withoutRedundantIpv4(others)).toEqual(others);
});
