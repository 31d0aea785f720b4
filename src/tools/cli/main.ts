/**
 * The `hearsay` CLI: parses the arguments, runs a command, and returns its exit code. See
 * docs/extensions/command/README.md.
 */
import { Command, CommanderError } from 'commander';
import { HearsayError, redact, type ErrorCode } from '../../base/errors.ts';
import { packageVersion } from '../package-paths.ts';
import { HOME } from './shared-command-options.ts';
import { addChat } from './commands/chat.ts';
import { addConfig } from './commands/config.ts';
import { addExplain } from './commands/explain.ts';
import { addInvites } from './commands/invites.ts';
import { addLink } from './commands/link-device.ts';
import { addMe } from './commands/backup.ts';
import { addNode } from './commands/node-status-queries.ts';
import { addPals } from './commands/pals.ts';
import { addRelay } from './commands/relay.ts';
import { addService } from './commands/print-systemd-unit.ts';
import type { Simulator } from './commands/sim.ts';
import { addStore } from './commands/database-inspection.ts';
import { addUp } from './commands/up.ts';
import { note, showsColours, type Terminal } from './terminal-output.ts';
import { warnRoot } from './warn-root.ts';

const EXIT = { ok: 0, failed: 1, usage: 2 } as const;

/** The error codes that mean a wrong command line, and so give exit code 2. */
const USAGE: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'HEARSAY_BAD_ADDRESS',
  'HEARSAY_BAD_CONFIG',
  'HEARSAY_BAD_PEER_ID',
]);

/** The flags that work without a command. Any other leading flag implies `up`. */
const GLOBAL_FLAGS: ReadonlySet<string> = new Set(['-h', '--help', '-V', '--version']);

/** Runs a command line, and returns its exit code. It never throws: an error becomes one line on standard error. */
export async function main(args: readonly string[], terminal: Terminal, simulator?: Simulator): Promise<number> {
  let failed = false;
  try {
    const words = withCommand(args).map(hyphenated);
    const hearsay = program(terminal, () => (failed = true));
    // Load the simulator only for `sim` and the help.
    if (hearsay.commands.every((command) => command.name() !== words[0])) {
      const { addSim } = await import('./commands/sim.ts');
      addSim(hearsay, terminal, simulator);
    }
    await hearsay.parseAsync(words, { from: 'user' });
    return failed ? EXIT.failed : EXIT.ok;
  } catch (error) {
    // The argument parser, Commander, has already printed its error. It also throws after `--help`, with exit code 0.
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
    // The reader of standard output closed the pipe, which is no failure.
    if ((error as NodeJS.ErrnoException | undefined)?.code === 'EPIPE') return EXIT.ok;
    note(terminal, `hearsay: ${redact(explain(error))}`, 'red');
    return error instanceof HearsayError && USAGE.has(error.code) ? EXIT.usage : EXIT.failed;
  }
}

/** Without a command, `hearsay` means `up --web` in `~/.hearsay`, or in `HEARSAY_DIR` if that is set. */
function withCommand(args: readonly string[]): readonly string[] {
  const [first = '--web'] = args;
  if (!first.startsWith('-') || GLOBAL_FLAGS.has(first)) return args;
  return ['up', '--web', ...(process.env['HEARSAY_DIR'] === undefined ? ['--dir', HOME] : []), ...args];
}

/** Accepts underscores in flags, as p2pgossip did. */
function hyphenated(arg: string): string {
  return arg.replace(/^--[a-z_]+/, (flag) => flag.replaceAll('_', '-'));
}

/** @param failed sets the exit code, for commands that print an error and continue */
export function program(terminal: Terminal, failed: () => void): Command {
  const { output, errors } = terminal;
  const hearsay = new Command('hearsay')
    .description(
      'Gossip among friends, without a server. Without a command, it opens a page that shows your node, as `up --web --dir ~/.hearsay` does.',
    )
    .version(packageVersion())
    .exitOverride()
    .hook('preAction', (_, command) => warnRoot(command, terminal))
    .configureOutput({
      writeOut: (text) => void output.write(text),
      writeErr: (text) => void errors.write(text),
      outputError: (text, write) => write(redact(withoutFlagValue(text))),
      getOutHasColors: () => showsColours(output),
      getErrHasColors: () => showsColours(errors),
    })
    .configureHelp({ styleTitle: (text) => text, showGlobalOptions: false })
    .commandsGroup('Help:')
    .helpCommand('help [command]', 'explain a command')
    .showHelpAfterError('(use --help to see all commands and options)');
  hearsay.commandsGroup('Commands:');
  addUp(hearsay, terminal, failed);
  addChat(hearsay, terminal, failed);
  addRelay(hearsay, terminal);
  addService(hearsay, terminal);
  hearsay.commandsGroup('Friends and trust:');
  addInvites(hearsay, terminal);
  addPals(hearsay, terminal);
  addConfig(hearsay, terminal);
  hearsay.commandsGroup('Your devices and backups:');
  addLink(hearsay, terminal);
  addMe(hearsay, terminal, failed);
  hearsay.commandsGroup('See what happens:');
  addNode(hearsay, terminal);
  addExplain(hearsay, terminal);
  addStore(hearsay, terminal);
  return hearsay;
}

/** The value of a misspelt flag may be a password. */
function withoutFlagValue(text: string): string {
  return text.replace(/(unknown option '[^=']*=).*'/s, "$1…'");
}

function explain(error: unknown): string {
  if (!(error instanceof HearsayError)) return error instanceof Error ? error.message : String(error);
  return `${CLI_MESSAGES[error.code]?.(error) ?? error.message} (${error.code})`;
}

/** The CLI's own messages for some of the library's errors. Each names the flag that solves the problem. */
const CLI_MESSAGES: Partial<Record<ErrorCode, (error: HearsayError) => string>> = {
  HEARSAY_PORT_IN_USE: ({ field, value }) =>
    `${String(value)} is in use. Choose another ${field === 'port' ? 'port for --web' : '--port'}.`,
  HEARSAY_GROUP_EXISTS: ({ value }) =>
    `You have a group called "${String(value)}" already. Give this one another name with --as. If only you wrote in it, --as with the same name and --bring takes that along.`,
  HEARSAY_LOCKED: ({ value }) =>
    `A node is running in ${String(value)} already, perhaps in another terminal. Stop it, or choose another --dir. \`hearsay status --dir "${String(value)}"\` shows its process id.`,
};
