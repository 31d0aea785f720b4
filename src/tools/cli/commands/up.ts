/** Registers `hearsay up` and its options. The command itself is loaded on demand. */
import { Option, type Command } from 'commander';
import { dirOption, jsonOption, parseNumber, parsePass, portOption, removedOption } from '../shared-command-options.ts';
import type { Terminal } from '../terminal-output.ts';
import type { UpOptions } from '../up/options.ts';
import { parsePath } from '../parse-path.ts';

const AUDIENCES = ['anybody', 'pals', 'targets', 'mutuals'] as const;
const RELAY_AUDIENCES = ['pals', 'anybody', 'nobody'] as const;

/** Option names from p2pgossip, the command that `hearsay up` replaces. */
interface Aliases {
  readonly connectTo?: readonly string[];
  readonly makeConnection?: readonly string[];
  readonly messageInterval?: number;
  readonly messagePeriod?: number;
}

type Parsed = Omit<UpOptions, 'connect' | 'admin'> & {
  readonly connect?: readonly string[];
  readonly admin?: readonly string[];
} & Aliases;

export function addUp(program: Command, terminal: Terminal, failed: () => void): void {
  const command = program
    .command('up')
    .description(
      'run a node until Ctrl-C: it prints the messages it receives, and sends a random one every few seconds or, with --stdin, what you type',
    )
    .addOption(portOption())
    .option(
      '-c, --connect <address...>',
      'peers to connect to: host:port, a URL or a multiaddr (also --connect-to, --make-connection)',
    )
    .option(
      '-P, --period <seconds>',
      'seconds between random messages, 0 for none (also --message-interval, --message-period; default: 5, or 0 with --stdin or --web)',
      parseNumber,
    )
    .option('-u, --update', 'also connect to peers that other peers tell us about')
    .option('--update-all', 'as --update, but stay connected to all of them (64 at most), and not to about five')
    .option(
      '-a, --host-alias <host>',
      'host name or address where others can reach this node, or `router` to ask your home router for one; anything but localhost lets other machines in (default: localhost, or all networks of this computer with --web or --nearby)',
    )
    .addOption(
      new Option(
        '--relay <whom>',
        'for whom to be a circuit relay if others cannot dial them: pals, anybody (a public relay) or nobody',
      )
        .choices(RELAY_AUDIENCES)
        .default('pals'),
    )
    .option('--nearby', 'find pals in your network, and others who talk about the same topic')
    .addOption(removedOption('--carry'))
    .addOption(removedOption('--group-protocol'))
    .addOption(dirOption())
    .option('-t, --topic <name>', 'topic to talk about', 'gossip')
    .option(
      '--web [port]',
      'show this node in a page for browsers on this machine; your messages go to friends, three hops far',
      parseNumber,
    )
    .option('--name <name>', 'what friends call you from now on (default: your user name with --web)')
    .option(
      '--daemon',
      'run unattended, for friends: listen on all networks, send no test messages, log no messages, and go on if the log breaks (see `hearsay service`)',
    )
    .option('--stdin', 'send each line of standard input, and stop when it ends')
    .option(
      '--hops <count>',
      'how many hops your messages may travel, 0 to 15 (default: 15, or 3 with --web, or the saved value)',
      parseNumber,
    )
    .addOption(
      new Option(
        '--hear <whom>',
        'whose messages to receive (default: anybody, or mutuals with --web, or the saved value)',
      ).choices(AUDIENCES),
    )
    .addOption(
      new Option(
        '--tell <whom>',
        'who may receive yours (default: anybody, or mutuals with --web, or the saved value)',
      ).choices(AUDIENCES),
    )
    .option(
      '--pass <how>',
      'whether other peers publish your messages for you, which hides their author: false, true or stem (default: false, or the saved value)',
      parsePass,
    );
  addOffline(command);
  addSecurity(command).option('-v, --verbose', 'log events to standard error').addOption(jsonOption());
  for (const flags of ['--connect-to <address...>', '--make-connection <address...>'])
    command.addOption(new Option(flags).hideHelp());
  for (const flags of ['--message-interval <seconds>', '--message-period <seconds>'])
    command.addOption(new Option(flags).argParser(parseNumber).hideHelp());
  command.action(async (parsed: Parsed) => {
    const { up } = await import('../up/up.ts');
    if (!(await up(withoutAliases(parsed), terminal))) failed();
  });
}

function addOffline(command: Command): void {
  command
    .option('--keeper <address...>', 'relays that store encrypted data for those who are offline')
    .option('--outbox', 'leave messages for offline friends at those relays, which then learn who your friends are');
}

function addSecurity(command: Command): Command {
  return command
    .option('--tls-cert <file>', 'PEM certificate: use wss://, and trust peers with the same certificate', parsePath)
    .option('--tls-key <file>', 'PEM key of the certificate', parsePath)
    .option('--tls-ca <file>', 'PEM certificate of another authority to trust', parsePath)
    .option('--origin <url...>', 'web pages that may connect, such as https://notes.example, or * for all')
    .option('--password-file <file>', 'file with the network password; peers without it are refused', parsePath)
    .option('--admin <id...>', 'peers that may change the config of this node');
}

function withoutAliases({
  connect = [],
  connectTo = [],
  makeConnection = [],
  messageInterval,
  messagePeriod,
  period,
  admin = [],
  ...others
}: Parsed): UpOptions {
  const chosen = period ?? messageInterval ?? messagePeriod;
  return {
    ...others,
    connect: [...connect, ...connectTo, ...makeConnection],
    admin,
    ...(chosen !== undefined && { period: chosen }),
  };
}
