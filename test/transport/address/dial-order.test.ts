import { expect, test } from '@jest/globals';
import { splitByLikelihood } from '../../../src/transport/address/dial-order.ts';

const home = ['ws://192.168.1.20:7700', 'ws://172.17.0.1:7700', 'ws://127.0.0.1:7700'];
const relayAddress = 'ws://dan.example:7700/door';

const [atHome, container, here] = home as [string, string, string];

test.each([
  { from: 'the same home', ours: ['192.168.1.31', '127.0.0.1'], near: [atHome, here, relayAddress] },
  { from: 'another home', ours: ['192.168.178.2', '127.0.0.1'], near: [here, relayAddress] },
  { from: 'a server', ours: ['192.0.2.1', '127.0.0.1'], near: [here, relayAddress] },
  { from: 'a page on the web', ours: ['notes.example'], near: [relayAddress] },
  { from: 'a page of this computer', ours: ['localhost'], near: [here, relayAddress] },
  { from: 'a page of a computer at home', ours: ['192.168.1.9'], near: [atHome, relayAddress] },
])('from $from, a peer is dialled first at the addresses that can work', ({ ours, near }) => {
  const all = [atHome, container, here, relayAddress];
  expect(splitByLikelihood(all, ours)).toEqual([near, all.filter((address) => !near.includes(address))]);
});

test('a VPN is one network, also when its numbers are far apart', () => {
  expect(splitByLikelihood(['ws://192.168.1.20:7700', 'ws://100.99.8.7:7700'], ['100.64.1.2'])).toEqual([
    ['ws://100.99.8.7:7700'],
    ['ws://192.168.1.20:7700'],
  ]);
});
