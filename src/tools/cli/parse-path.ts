/** Reads paths as shells and file managers write them. A file that exists under the literal text always wins. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { sep } from 'node:path';
import { fileURLToPath } from 'node:url';

/** For an argument. Shells leave `~` alone in `--dir=~/ann`, in quotes and on Windows. */
export function parsePath(given: string): string {
  if (existsSync(given)) return given;
  // In cmd.exe, `set` keeps quotes and a space before `&&`, and "C:\a b\" arrives with its last quote.
  const text = process.platform === 'win32' ? given.trim().replace(/^"|"$/g, '') : given;
  if (/^file:\/\//i.test(text)) return fileURLToPath(text);
  return text === '~' || text.startsWith('~/') || text.startsWith(`~${sep}`) ? homedir() + text.slice(1) : text;
}

/** For a line that no shell has read, such as one into which a file was dragged. */
export function parseTypedPath(line: string): string {
  const text = line.trim();
  const forms = [text, unquoteWindows(text), unquotePosix(text)].map(parsePath);
  return forms.find((form) => existsSync(form)) ?? forms[1]!;
}

/** PowerShell puts `&` before a dragged path, and doubles its apostrophes. */
function unquoteWindows(text: string): string {
  const [, quote, inner = text] = /^(?:& )?(['"])(.*)\1$/.exec(text) ?? [];
  return quote === "'" ? inner.replaceAll("''", "'") : inner;
}

function unquotePosix(text: string): string {
  return text.replace(
    /\\(.)|'([^']*)'|"((?:\\.|[^"\\])*)"/g,
    (_, escaped?: string, single?: string, double?: string) =>
      escaped ?? single ?? double!.replace(/\\(["$`\\])/g, '$1'),
  );
}
