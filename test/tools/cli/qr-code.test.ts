import { expect, test } from '@jest/globals';
import { generate } from 'lean-qr';
import { Readable } from 'node:stream';
import { showCode } from '../../../src/tools/cli/qr-code.ts';
import { Paper } from './command.ts';

test('a link is there as a QR code, with a white edge, and two rows in each line', async () => {
  const errors = new Paper();
  await showCode({ input: Readable.from([]), output: new Paper(), errors }, 'hearsay:invite?v=1&i=abc');
  const code = generate('hearsay:invite?v=1&i=abc');
  const rows = errors.lines.flatMap((line) => [
    [...line].map((one) => ' ▄'.includes(one)),
    [...line].map((one) => ' ▀'.includes(one)),
  ]);
  const isBlack = (x: number, y: number): boolean => rows[y + 2]?.[x + 2] ?? false;
  const places = Array.from({ length: code.size + 4 }, (_, i) => i - 2);
  expect(errors.lines[0]).toHaveLength(code.size + 4);
  expect(places.map((y) => places.map((x) => isBlack(x, y)))).toEqual(
    places.map((y) => places.map((x) => code.get(x, y))),
  );
});
