/** Shows a link as a QR code, for the camera of a phone. */
import { showsColours, styled } from './terminal.ts';
import type { Terminal } from './terminal.ts';

/** White squares around the code. Cameras need them. */
const MARGIN = 2;
/** Two squares in one character: white above, white below. */
const SQUARES = [' ', '▄', '▀', '█'];

/** Writes it to standard error, so that a pipe carries the link alone. */
export async function showCode({ errors }: Terminal, link: string): Promise<void> {
  const { generate } = await import('lean-qr');
  const code = generate(link);
  const places = Array.from({ length: code.size + 2 * MARGIN }, (_, i) => i - MARGIN);
  const isWhite = (x: number, y: number): number => (code.get(x, y) ? 0 : 1);
  for (const y of places.filter((_, i) => i % 2 === 0)) {
    const line = places.map((x) => SQUARES[2 * isWhite(x, y) + isWhite(x, y + 1)]).join('');
    // Without colours, most terminals are dark.
    errors.write(`${showsColours(errors) ? styled(errors, ['whiteBright', 'bgBlack'], line) : line}\n`);
  }
}
