/** Decodes text from files and standard input, in UTF-8 or UTF-16, with a bound on a stream's line length. */
import { Buffer } from 'node:buffer';
import { Transform, type Readable } from 'node:stream';
import { TextDecoder } from 'node:util';
import { HearsayError } from '../../base/errors.ts';

/** The longest line on standard input, in UTF-16 units: as many as the largest message has bytes. */
export const MAX_LINE_CHARACTERS: number = 2 ** 20;
const BOM_BYTES = 2;

/** Decodes UTF-8 or, after a byte order mark, UTF-16. */
export function decodeText(bytes: Buffer): string {
  return decoderFor(bytes).decode(bytes);
}

/** Also normalises CRLF to `\n`, which takes several times the text's size in heap. */
export function textOf(bytes: Buffer): string {
  return decodeText(bytes).replaceAll('\r\n', '\n');
}

/**
 * Decodes UTF-8 or UTF-16, with line endings. An overlong line is cut just over the limit, for {@link expectWholeLine}.
 */
export function textStream(input: Readable): Readable {
  let decoder: TextDecoder | undefined;
  let start = Buffer.alloc(0);
  let column = 0;
  const cut = (part: string): string => {
    if (part === '\n' || part === '\r') {
      column = 0;
      return part;
    }
    const kept = part.slice(0, MAX_LINE_CHARACTERS + 1 - column);
    column += kept.length;
    return kept;
  };
  const decode = (bytes: Buffer, isLast: boolean): string => {
    const all = decoder === undefined ? (start = Buffer.concat([start, bytes])) : bytes;
    // The first chunk may end within the byte order mark.
    if (decoder === undefined && !isLast && all.length < BOM_BYTES && all[0]! >= 0xfe) return '';
    decoder ??= decoderFor(all);
    return decoder
      .decode(all, { stream: !isLast })
      .split(/([\r\n])/)
      .map(cut)
      .join('');
  };
  return input.pipe(
    new Transform({
      encoding: 'utf8',
      transform: (bytes: Buffer, _encoding, done) => done(null, bytes.length === 0 ? '' : decode(bytes, false)),
      flush: (done) => done(null, decode(Buffer.alloc(0), true)),
    }),
  );
}

/** @throws HearsayError `HEARSAY_TOO_LARGE` for a line that {@link textStream} has cut */
export function expectWholeLine(text: string, which: string = 'A line'): void {
  if (text.length > MAX_LINE_CHARACTERS)
    throw new HearsayError('HEARSAY_TOO_LARGE', {
      field: 'line',
      message: `${which} on standard input may have at most ${MAX_LINE_CHARACTERS} characters.`,
    });
}

/** Returns a warning if a line has U+FFFD, the sign that its bytes were not UTF-8. */
export function encodingWarning(text: string): string | undefined {
  return text.includes('\ufffd')
    ? 'A line is not in UTF-8, so it has \ufffd in place of some characters. Convert the input, such as with iconv.'
    : undefined;
}

/** Picks a decoder by the byte order mark. The decoder strips the mark. */
function decoderFor(start: Buffer): TextDecoder {
  return new TextDecoder({ fffe: 'utf-16le', feff: 'utf-16be' }[start.toString('hex', 0, 2)]);
}

/** Strips the blank lines around a password. */
export function passwordOf(text: string): string {
  return text.replace(/\n\s*$/, '').replace(/^\s*\n/, '');
}
