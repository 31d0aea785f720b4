/** How the command reads standard input. */
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { MAX_LINE_CHARACTERS, textStream } from '../../../src/tools/cli/input-text-decoding.ts';
import { run } from './command.ts';
import { newDir } from './processes.ts';

const read = (chunks: readonly Buffer[]): Promise<string> => text(textStream(Readable.from(chunks)));
const ENCODINGS: readonly ((given: string) => Buffer)[] = [
  (given) => Buffer.from(`\ufeff${given}`),
  (given) => Buffer.from(`\ufeff${given}`, 'utf16le'),
  (given) => Buffer.from(`\ufeff${given}`, 'utf16le').swap16(),
];

test('text comes out as it went in, in each encoding and wherever the stream is cut', async () => {
  const cuts = fc.array(fc.nat(5));
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), fc.constantFrom(...ENCODINGS), cuts, async (given, encode, sizes) => {
      const bytes = encode(given);
      let from = 0;
      expect(await read([...sizes, bytes.length].map((size) => bytes.subarray(from, (from += size))))).toBe(given);
    }),
    { seed: 1 },
  );
});

test('of an endless line, only enough to refuse it is kept, and the next line is whole', async () => {
  const lines = (await read([...Array<Buffer>(9).fill(Buffer.alloc(2 ** 19, 'a')), Buffer.from('\nnext')])).split('\n');
  expect(lines.map((line) => line.length)).toEqual([MAX_LINE_CHARACTERS + 1, 'next'.length]);
});

test('the chat refuses a line that is too long, and warns of one that is not UTF-8', async () => {
  const input = Buffer.from(`${'a'.repeat(2 * MAX_LINE_CHARACTERS)}\nGrüße\n`, 'latin1');
  const { code, output, errors } = await run(
    ['chat', 'trip', '--name', 'Ann', '-d', newDir(), '-a', 'localhost'],
    input,
  );
  expect([code, output.filter((line) => line.startsWith('Ann'))]).toEqual([1, ['Ann: Gr\ufffd\ufffde']]);
  expect(errors.join('\n')).toMatch(/^Not sent: .* at most 1048576 characters\.$[^]*^A line is not in UTF-8/m);
});
