/** Options that several commands share, and parsers of their values. */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { InvalidArgumentError, Option } from 'commander';
import { parsePath } from './parse-path.ts';

/** The directory of the user's node, unless `--dir` or `HEARSAY_DIR` names another. */
export const HOME: string = join(homedir(), '.hearsay');

/** The parsed values of `--dir` and `--json`, which most commands take. */
export interface CommonOptions {
  readonly dir: string;
  readonly json?: true;
}

/** Parses an option's value as a number of any size. The command that uses the option checks the range. */
export function parseNumber(text: string): number {
  const value = text.trim() === '' ? NaN : Number(text);
  if (Number.isNaN(value)) throw new InvalidArgumentError('Expected a number.');
  return value;
}

export function parseNumbers(text: string): readonly number[] {
  return text.split(',').map(parseNumber);
}

/** Parses the `pass` field of the gossip config. */
export function parsePass(text: string): boolean | 'stem' {
  if (text === 'stem') return text;
  if (text === 'true' || text === 'false') return text === 'true';
  throw new InvalidArgumentError('Expected true, false or stem.');
}

export function portOption(): Option {
  return new Option('-p, --port <port>', 'port to listen on; 0 picks a free port').argParser(parseNumber).default(0);
}

/** `--host-alias`, for commands that run a node which peers can dial. */
export function hostOption(): Option {
  return new Option(
    '-a, --host-alias <host>',
    'host name or address where others can reach this node, or `router` to ask your home router for one (default: all networks of this computer)',
  );
}

export function groupProtocolOption(): Option {
  return new Option(
    '--group-protocol <version>',
    'protocol version of the groups that this node creates: 3, or 2 for friends on release 0.2, without an owner, admins and readers (default: 3)',
  ).argParser((text): 2 | 3 => {
    if (text !== '2' && text !== '3') throw new InvalidArgumentError('Expected 2 or 3.');
    return text === '2' ? 2 : 3;
  });
}

export function dirOption(): Option {
  return new Option('-d, --dir <directory>', "the node's directory").env('HEARSAY_DIR').argParser(parsePath);
}

/** `--dir` with its default, for all commands but `up`, which by default persists nothing. */
export function homeDirOption(): Option {
  return dirOption().default(HOME, '~/.hearsay');
}

export function jsonOption(): Option {
  return new Option('--json', 'print JSON, one value per line');
}
