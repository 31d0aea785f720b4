import { expect, test } from '@jest/globals';
import {
  reachOf,
  type Reach,
  type PortMappingStatus,
} from '../../../../src/network/peers/addresses/own-node-reachability.ts';

const HOME = 'ws://192.168.1.7:7700';
const HERE = 'ws://127.0.0.1:7700';
const RELAY_ADDRESS = `ws://ann.example:7700/to/${'a'.repeat(32)}`;
const LAN_RELAY_ADDRESS = `ws://192.168.1.8:7700/to/${'a'.repeat(32)}`;

test.each<[name: string, addresses: readonly string[], router: PortMappingStatus, who: Reach['who'], text: RegExp]>([
  ['a public address', [HOME, 'ws://192.0.2.7:7700'], 'open', 'anybody', /from everywhere\.$/],
  ['a name', ['wss://ann.example'], 'not-asked', 'anybody', /from everywhere\.$/],
  ['a friend who carries', [HOME, RELAY_ADDRESS], 'closed', 'through-friends', /a friend passes your connections on/],
  [
    'a relay in a private network',
    [HERE, LAN_RELAY_ADDRESS],
    'closed',
    'through-friends',
    /^Only people in a friend's/,
  ],
  [
    'relays in a private and a public network',
    [LAN_RELAY_ADDRESS, RELAY_ADDRESS],
    'closed',
    'through-friends',
    /everywhere/,
  ],
  ['an address at home', [HOME, HERE], 'not-asked', 'network', /invite of a friend.*announce: 'router'/],
  ['a router that opened nothing', [HOME, HERE], 'closed', 'network', /forward a port there yourself/],
  ['a router whose address is not public', [HOME, HERE], 'shared', 'network', /several homes one address/],
  ['an address on this computer', [HERE], 'not-asked', 'nobody', /^Nobody else can reach you\. Accept the invite/],
  [
    'no address, as in a browser',
    [],
    'not-listening',
    'nobody',
    /^Nobody else can reach you\. Accept the invite of a friend [^:]*\.$/,
  ],
])('with %s, the user reads who can reach the node, and what would help', (_name, addresses, router, who, text) => {
  expect(reachOf(addresses, addresses, router)).toEqual({ who, text: expect.stringMatching(text) });
});

test('IPv6 addresses count only where there is no other network, as on a server with IPv6 alone', () => {
  const ipv6 = 'ws://[2001:db8::7]:7700';
  expect(reachOf([HERE], [ipv6, HERE], 'not-asked').who).toBe('anybody');
  expect(reachOf([HOME, HERE], [HOME, ipv6, HERE], 'not-asked').who).toBe('network');
  expect(reachOf([HERE, RELAY_ADDRESS], [ipv6, HERE, RELAY_ADDRESS], 'not-asked').who).toBe('through-friends');
});
