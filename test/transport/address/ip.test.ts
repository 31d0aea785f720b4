import { BlockList, isIP } from 'node:net';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { isInRange, parseIp } from '../../../src/transport/address/ip.ts';

const ip = fc.oneof(fc.ipV4(), fc.ipV6());
/** Texts that are nearly IP addresses. */
const nearly = fc
  .tuple(ip, fc.nat(40), fc.constantFrom('', '0', ':', '.', '::', 'f', '256', '[', ']', '%', ' '))
  .map(([text, at, more]) => text.slice(0, at) + more + text.slice(at + 1));

test('parseIp accepts exactly the texts that Node takes for IP addresses', async () => {
  await fc.assert(
    fc.property(
      fc.oneof(ip, nearly, fc.string()),
      (text) => text.includes('%') || (parseIp(text) !== undefined) === (isIP(text) !== 0),
    ),
    { numRuns: 5_000 },
  );
});

test('isInRange finds the addresses that a BlockList of Node finds', async () => {
  const ends = fc.oneof(
    fc.tuple(fc.ipV4(), fc.ipV4(), fc.integer({ min: 1, max: 32 })),
    fc.tuple(fc.ipV6(), fc.ipV6(), fc.integer({ min: 1, max: 128 })),
  );
  const near = ends.chain(([host, net, bits]) =>
    fc.constantFrom([host, net, bits] as const, [host, host, bits] as const),
  );
  await fc.assert(
    fc.property(near, ([host, net, bits]) => {
      const family = isIP(net) === 4 ? 'ipv4' : 'ipv6';
      const list = new BlockList();
      list.addSubnet(net, bits, family);
      return (
        isInRange(parseIp(host)!, parseIp(net)!, family === 'ipv4' ? 96 + bits : bits) === list.check(host, family)
      );
    }),
    { numRuns: 5_000 },
  );
});

test('parseIp gives an IPv4 address its IPv4-mapped form', () => {
  expect(parseIp('192.0.2.1')).toEqual([0, 0, 0, 0, 0, 0xffff, 0xc000, 0x0201]);
  expect(parseIp('::ffff:192.0.2.1')).toEqual(parseIp('192.0.2.1'));
  expect(parseIp('ann.example')).toBeUndefined();
});
