/**
 * The CLI's output: data goes to standard output, and everything else to standard error, so that a pipe gets only data.
 */
import type { Readable, Writable } from 'node:stream';
import { styleText } from 'node:util';
import { oneLine } from '../../marks/name-validation.ts';
import { jsonOf } from '../../base/util/payload-text.ts';

/** The standard streams of the process. Tests inject their own. */
export interface Terminal {
  readonly input: Readable & { readonly isTTY?: boolean };
  readonly output: TerminalStream;
  readonly errors: TerminalStream;
}

/** An output stream. Node's `hasColors` honours `NO_COLOR` and similar variables. */
export type TerminalStream = Writable & { readonly isTTY?: boolean; hasColors?(): boolean };

export type Style = Parameters<typeof styleText>[0];

export function showsColours(stream: TerminalStream): boolean {
  return stream.isTTY === true && stream.hasColors?.() === true;
}

/** Adds colours if the stream shows them. */
export function styled(stream: TerminalStream, style: Style, text: string): string {
  return showsColours(stream) ? styleText(style, text) : text;
}

/** Writes a line to standard output. */
export function line(terminal: Terminal, text: string): void {
  terminal.output.write(`${text}\n`);
}

/** Prints a value as JSON, with `--json`, or else its human-readable `lines`. */
export function print(terminal: Terminal, asJson: true | undefined, value: unknown, lines: readonly string[]): void {
  for (const text of asJson === true ? [plainJson(value)] : lines) line(terminal, text);
}

/** Writes a line to standard error. It replaces control characters, since errors may quote peers. */
export function note(terminal: Terminal, text: string, style: Style = 'dim'): void {
  terminal.errors.write(`${styled(terminal.errors, style, printable(text))}\n`);
}

/** Serialises JSON with control characters escaped, so that a terminal cannot interpret them. */
export function plainJson(value: unknown, space?: number): string {
  const escaped = (character: string): string =>
    Array.from(
      { length: character.length },
      (_, i) => `\\u${character.charCodeAt(i).toString(16).padStart(4, '0')}`,
    ).join('');
  return jsonOf(value, space).replace(/(?!\n)\p{C}/gu, escaped);
}

/** Replaces control characters in a peer's text, which could inject terminal escape sequences. */
export function printable(text: string): string {
  return oneLine(text, '\u00b7');
}
