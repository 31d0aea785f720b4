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
      /**
       * A port alone is one on this machine. The peers become pals. The node retries with a back-off, also while a
       * proxy or a web server answers. Where only a program of another protocol has answered, it retries about every 10
       * minutes.
       */
      '-c, --connect <address...>',
      'peers to connect to: host:port, a URL or a multiaddr (also --connect-to, --make-connection)',
    )
    .option(
      '-P, --period <seconds>',
      'seconds between random messages, 0 for none (also --message-interval, --message-period; default: 5, or 0 with --stdin, --web or --daemon)',
      parseNumber,
    )
    .option(
      /** It takes about five of them. */
      '-u, --update',
      'also connect to peers that other peers tell us about',
    )
    .option(
      /**
       * It asks each linked peer for its neighbours in the topic every 5 s, and dials as fast as `maxDialsPerHost`
       * allows.
       */
      '--update-all',
      'as --update, but stay connected to all of them (64 at most), and not to about five',
    )
    .option(
      '-a, --host-alias <host>',
      'host name or address where others can reach this node, or `router` to ask your home router for one; anything but localhost lets other machines in (default: localhost, or all networks of this computer with --web, --nearby or --daemon)',
    )
    .addOption(
      new Option(
        /**
         * [Relaying](../../../../docs/guides/nat-traversal.md) applies only if others can dial the node: outside your
         * network, that takes a public address or `--host-alias`.
         */
        '--relay <whom>',
        'for whom to be a circuit relay if others cannot dial them; `anybody` makes it a public relay',
      )
        .choices(RELAY_AUDIENCES)
        .default('pals'),
    )
    .option(
      /** It needs the package `multicast-dns`. */
      '--nearby',
      'find pals in your network, and others who talk about the same topic',
    )
    .addOption(removedOption('--carry'))
    .addOption(removedOption('--group-protocol'))
    .addOption(dirOption())
    .option(
      /** Apps join it with [`node.join`](../../../../docs/reference/topics.md). */
      '-t, --topic <name>',
      'topic to talk about',
      'gossip',
    )
    .option(
      /** See [the web UI](../../../../docs/extensions/command/web-ui.md). */
      '--web [port]',
      'show this node in a page for browsers on this machine; your messages go to friends, three hops far',
      parseNumber,
    )
    .option('--name <name>', 'what friends call you from now on (default: your user name with --web)')
    .option(
      /** It is for [a node that is always on](../../../../docs/extensions/command/own-node.md), and needs `--dir`. */
      '--daemon',
      'run unattended, for friends: listen on all networks, send no test messages, log no messages, and go on if the log breaks (see `hearsay service`)',
    )
    .option(
      /** It skips empty lines. The first line waits up to 10 s for a subscriber. */
      '--stdin',
      'send each line of standard input, and stop when it ends',
    );
  addConfig(command);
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

function addConfig(command: Command): void {
  command
    .option(
      /**
       * This option, `--hear`, `--tell` and `--pass` set the [gossip
       * config](../../../../docs/reference/gossip.md#gossipconfig), which is saved.
       */
      '--hops <count>',
      'how many hops your messages may travel, 0 to 15 (default: 15, or 3 with --web or --daemon, or the saved value)',
      parseNumber,
    )
    .addOption(
      new Option(
        '--hear <whom>',
        'whose messages to receive (default: anybody, or mutuals with --web or --daemon, or the saved value)',
      ).choices(AUDIENCES),
    )
    .addOption(
      new Option(
        '--tell <whom>',
        'who may receive yours (default: anybody, or mutuals with --web or --daemon, or the saved value)',
      ).choices(AUDIENCES),
    )
    .option(
      '--pass <how>',
      'whether other peers publish your messages for you, which hides their author: false, true or stem (default: false, or the saved value)',
      parsePass,
    );
}

function addOffline(command: Command): void {
  command
    .option(
      /** It sets [`keepers`](../../../../docs/reference/node.md#nodeoptions). */
      '--keeper <address...>',
      'relays that store encrypted data for those who are offline',
    )
    .option(
      /** It sets [`outbox`](../../../../docs/extensions/outboxes/README.md), and needs `--keeper`. */
      '--outbox',
      'leave messages for offline friends at those relays, which then learn who your friends are',
    );
}

function addSecurity(command: Command): Command {
  return command
    .option('--tls-cert <file>', 'PEM certificate: use wss://, and trust peers with the same certificate', parsePath)
    .option('--tls-key <file>', 'PEM key of the certificate', parsePath)
    .option('--tls-ca <file>', 'PEM certificate of another authority to trust', parsePath)
    .option('--origin <url...>', 'web pages that may connect, such as https://notes.example, or * for all')
    .option(
      /**
       * The command warns of a password of fewer than 12 characters, and of white space at either end of its line,
       * which counts as part of it.
       */
      '--password-file <file>',
      'file with the network password; peers without it are refused',
      parsePath,
    )
    .option(
      /** They use [`hearsay config set`](../../../../docs/extensions/command/README.md#hearsay-config). */
      '--admin <id...>',
      'peers that may change the config of this node',
    );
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
