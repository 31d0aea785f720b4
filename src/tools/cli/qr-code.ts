/** Draws a link as a QR code in the terminal. */
import { showsColours, styled, type Terminal } from './terminal-output.ts';

/** The width of the blank border that scanners need around a QR code, in modules (the code's squares). */
const MARGIN = 2;
/** Each character draws two squares of the QR code. Bit 1 of the index makes the upper one white, bit 0 the lower. */
const SQUARES = [' ', '▄', '▀', '█'];

/** Writes the QR code to standard error, so that standard output has only the link. */
export async function showCode({ errors }: Terminal, link: string): Promise<void> {
  const { generate } = await import('lean-qr');
  const code = generate(link);
  const coordinates = Array.from({ length: code.size + 2 * MARGIN }, (_, i) => i - MARGIN);
  const isWhite = (x: number, y: number): number => (code.get(x, y) ? 0 : 1);
  for (const y of coordinates.filter((_, i) => i % 2 === 0)) {
    const line = coordinates.map((x) => SQUARES[2 * isWhite(x, y) + isWhite(x, y + 1)]).join('');
    // Without colours, assume a dark background, as most terminals have.
    errors.write(`${showsColours(errors) ? styled(errors, ['whiteBright', 'bgBlack'], line) : line}\n`);
  }
}
