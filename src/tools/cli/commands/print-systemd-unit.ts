/** `hearsay service`: prints a systemd unit for a friend's keeper or an app's relay. It installs nothing. */
import { Option, type Command } from 'commander';
import type { RelayOptions } from '../relay/options.ts';
import { hostOption, parseNumber } from '../shared-command-options.ts';
import type { ServiceOptions } from '../systemd-unit.ts';
import type { Terminal } from '../terminal-output.ts';
import { relayOptions } from './relay.ts';

const DEFAULT_PORT = 7_700;

export function addService(program: Command, terminal: Terminal): void {
  const service = program
    .command('service')
    .description('print a systemd unit for a node that is always on, as a keeper and relay for your friends')
    .option(
      /** Below 1024, the unit gets `CAP_NET_BIND_SERVICE`. */
      '-p, --port <port>',
      'port to listen on',
      parseNumber,
      DEFAULT_PORT,
    )
    .addOption(hostOption())
    .option('--name <name>', 'what friends call the node')
    .option('--user <user>', 'the system user that runs it', 'hearsay')
    .addOption(
      new Option(
        /**
         * Those are [the relay's options](../../../../docs/reference/relay.md#hearsay-relay), apart from `--dir`,
         * `--json`, `--verbose` and `--replaces`. Its key and store are in `/var/lib/hearsay`, and it takes no host
         * alias or name. With `--database`, the unit leaves out the URL, and reads `HEARSAY_DATABASE` and
         * `HEARSAY_SEED` from `/etc/hearsay.env`.
         */
        '--relay',
        'run `hearsay relay` for a web app instead, with the options below',
      ).conflicts(['hostAlias', 'name']),
    );
  for (const option of relayOptions()) service.addOption(option);
  service.action(async (options: ServiceOptions & RelayOptions) => {
    const { printUnit } = await import('../systemd-unit.ts');
    await printUnit(options, relayFlags(service), terminal);
  });
}

/** The options of `hearsay relay` that the user typed, each with its values. */
function relayFlags(service: Command): readonly (readonly string[])[] {
  return relayOptions().flatMap((option) => {
    const name = option.attributeName();
    if (service.getOptionValueSource(name) !== 'cli') return [];
    return [[option.long!, ...[service.getOptionValue(name) as unknown].flat().map(String)]];
  });
}
