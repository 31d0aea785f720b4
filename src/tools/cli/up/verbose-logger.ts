/** The logger of `--verbose`: one line per event on standard error. */
import type { LogFields, Logger } from '../../../node/root/logger.ts';
import { note, type Style, type Terminal } from '../terminal-output.ts';

const STYLES: Readonly<Record<keyof Logger, Style>> = { debug: 'dim', info: 'dim', warn: 'yellow', error: 'red' };

export function verboseLogger(terminal: Terminal): Logger {
  const write = (level: keyof Logger, fields: LogFields, text: string): void => {
    const details = Object.entries(fields).map(([name, value]) => `${name}=${String(value)}`);
    note(terminal, [new Date().toISOString(), level, text, ...details].join(' '), STYLES[level]);
  };
  return {
    debug: (fields, text) => write('debug', fields, text),
    info: (fields, text) => write('info', fields, text),
    warn: (fields, text) => write('warn', fields, text),
    error: (fields, text) => write('error', fields, text),
  };
}
