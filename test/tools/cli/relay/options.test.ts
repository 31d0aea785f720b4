import { Command } from 'commander';
import { expect, test } from '@jest/globals';
import { relayOptions } from '../../../../src/tools/cli/commands/relay.ts';
import { relayConfig, type RelayConfig, type RelayOptions } from '../../../../src/tools/cli/relay/options.ts';
import { Callers } from '../../../../src/transport/ws/callers.ts';

function configFor(...flags: string[]): RelayConfig {
  const command = new Command();
  for (const option of relayOptions()) command.addOption(option);
  return relayConfig({ ...command.parse(flags, { from: 'user' }).opts<RelayOptions>(), port: 0 });
}

test.each(['169.254.130.1', 'fe80::1%eth0'])('a proxy at the link-local address %s counts as private', (proxy) => {
  const callerUnder = (range: string) => new Callers(configFor('--proxy', range).ws).hostOf(proxy, '203.0.113.7');
  expect(['private', 'edge', 'none'].map(callerUnder)).toEqual(['203.0.113.7', '203.0.113.7', proxy]);
});

test.each([
  ['a:5432,b:5432/relay', /one host/],
  ['a,b/relay', /one host/],
  ['/relay?host=a,b', /one host/],
  ['a/relay?gssencmode=require', /without gssencmode=require/],
  ['a/relay?sslmode=verify-full&sslcrldir=/crl', /without sslcrldir/],
  ['a/relay?sslmode=disable&channel_binding=require', /without sslmode=disable/],
])('a database URL that ends in %s is refused with a remedy, and without its password', (rest, remedy) => {
  const start = () => configFor('--store', '1GB', '--database', `postgres://relay:hunter2@${rest}`);
  expect(start).toThrow(remedy);
  expect(start).not.toThrow(/hunter2/);
});

test.each(['a,b:c,d@[::1]:5432/relay', 'relay@/relay?host=/run/a,b', 'a/relay?gssencmode=disable&options=a,b'])(
  'the database URL postgres://%s is accepted',
  (rest) => expect(() => configFor('--store', '1GB', '--database', `postgres://${rest}`)).not.toThrow(),
);
