/** Options that several commands share, and parsers of their values. */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { InvalidArgumentError, Option } from 'commander';
import { REMOVED_OPTIONS } from '../../base/removed-options.ts';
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
  return new Option(
    /** It is a TCP port. For `ws://`, 0 takes the port that it picked before in this directory. */
    '-p, --port <port>',
    'port to listen on; 0 picks a free port',
  )
    .argParser(parseNumber)
    .default(0);
}

/** `--host-alias`, for commands that run a node which peers can dial. */
export function hostOption(): Option {
  return new Option(
    /** A host other than `localhost` and `router` needs `--port`. */
    '-a, --host-alias <host>',
    'host name or address where others can reach this node, or `router` to ask your home router for one (default: all networks of this computer)',
  );
}

/** A flag that the help omits, and that fails with its successor. */
export function removedOption(flag: keyof typeof REMOVED_OPTIONS.command): Option {
  return new Option(`${flag} <value>`).hideHelp().argParser(() => {
    throw new InvalidArgumentError(`Leave the option out, since ${REMOVED_OPTIONS.command[flag]}.`);
  });
}

export function dirOption(): Option {
  return new Option(
    /**
     * [Storage](../../../docs/reference/storage.md) lists its files. Without the option and the variable, `hearsay up`
     * and `hearsay relay` save nothing.
     */
    '-d, --dir <directory>',
    "the node's directory",
  )
    .env('HEARSAY_DIR')
    .argParser(parsePath);
}

/** `--dir` with its default, for all commands but `up`, which by default persists nothing. */
export function homeDirOption(): Option {
  return dirOption().default(HOME, '~/.hearsay');
}

export function jsonOption(): Option {
  return new Option(
    /** A `bigint` is a string of digits, and bytes are `{ "base64": "…" }`. */
    '--json',
    'print JSON, one value per line',
  );
}
