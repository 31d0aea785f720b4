import os from 'node:os';
import { afterEach, expect, jest, test } from '@jest/globals';
import { localHosts, ownAddresses } from '../../../src/base/platform/network-interfaces.ts';

type Interfaces = ReturnType<typeof os.networkInterfaces>;

/** @param addresses each with its interface, such as `wifi 192.168.1.7/24` */
function system(...addresses: readonly string[]): Interfaces {
  const found: Interfaces = {};
  for (const each of addresses) {
    const [name = '', cidr = ''] = each.split(' ');
    const [address = '', bits = ''] = cidr.split('/');
    const common = { address, cidr, mac: '', internal: name === 'lo' };
    const info = address.includes(':')
      ? { ...common, family: 'IPv6' as const, netmask: 'ffff:ffff:ffff:ffff::', scopeid: 0 }
      : { ...common, family: 'IPv4' as const, netmask: bits === '16' ? '255.255.0.0' : '255.255.255.0' };
    found[name] = [...(found[name] ?? []), info];
  }
  return found;
}

afterEach(() => void jest.restoreAllMocks());

test('a network in which we are one of many comes before those of containers, and IPv4 before IPv6', () => {
  jest
    .spyOn(os, 'networkInterfaces')
    .mockReturnValue(
      system('lo 127.0.0.1/8', 'docker 172.17.0.1/16', 'wifi fd00::7/64', 'br 172.18.0.1/16', 'wifi 192.168.1.7/24'),
    );
  expect(localHosts()).toEqual(['192.168.1.7', '172.18.0.1', '172.17.0.1', 'fd00::7']);
});

test('where the system does not list its networks, the last answer counts', () => {
  const interfaces = jest.spyOn(os, 'networkInterfaces').mockReturnValue(system('wifi 192.168.1.7/24'));
  const before = ownAddresses();
  interfaces.mockImplementation(() => {
    throw new Error('uv_interface_addresses returned Unknown system error 24');
  });
  expect(ownAddresses()).toEqual(before);
  expect(localHosts()).toEqual(['192.168.1.7']);
});
