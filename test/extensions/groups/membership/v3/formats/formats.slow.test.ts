/** Checks docs/protocol/formats.json against the product and a second implementation. `RECORD=1` writes it anew. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { createNode, MemoryNetwork } from '../../../../../../src/index.ts';
import { decode } from '../../../../../hostile/client/payload.ts';
import { outputOf, type Format, type Output } from './inputs.ts';
import { formatVectors } from './product.ts';
import { agentName, dataOf, openBackup, REFERENCE } from './reference.ts';

const FILE = new URL('../../../../../../docs/protocol/formats.json', import.meta.url);
const generated = await formatVectors();
if (process.env['RECORD'] === '1') writeFileSync(FILE, generated);
const text = readFileSync(FILE, 'utf8');
const file = JSON.parse(text) as Record<Format, { input: object; output: Output }[]>;
const vectors = Object.entries(file).flatMap(([format, all]) =>
  all.map((vector, index) => ({ format: format as Format, index, ...vector })),
);

const dir = mkdtempSync(join(tmpdir(), 'hearsay-formats-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test('the published vectors of the formats are those that the product generates', () => {
  expect(text).toBe(generated);
});

test.each(vectors)('the second implementation computes vector $index of $format', async ({ format, input, output }) => {
  expect(await outputOf(REFERENCE, format, input)).toEqual(output);
});

test('the page about the vectors names each format, input and output', () => {
  const page = readFileSync(new URL('vectors.md', FILE), 'utf8');
  const names = vectors.flatMap(({ format, input, output }) => [format, ...Object.keys({ ...input, ...output })]);
  expect([...new Set(names)].filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

test("the second implementation finds a group's messages in the backup of a real node", async () => {
  await using node = await createNode({ dir, name: 'Ann', transports: [new MemoryNetwork().transport('ann')] });
  const club = await node.group('club');
  for (const data of ['Lunch?', 'Oops', { time: 12 }]) await club.send(data);
  await club.takeBack(club.history[1]!.id);
  const { data, words } = await node.me.backup();

  type Saved = Record<string, Record<string, Buffer>>;
  const opened = openBackup(Buffer.from(data), words) as { backup: { content: { saved: Saved } } };
  expect(opened).toMatchObject({ dataFormat: 7, backup: { groupProtocol: 3, content: { name: 'Ann', pals: [] } } });
  const { saved } = opened.backup.content;
  expect(decode(saved['hearsay/me']!['group']!)).toMatchObject({ purpose: 'me', rules: 2 });
  const { creator, secret } = decode(saved['groups']!['group/club']!) as { creator: string; secret: Buffer };
  const values = saved[agentName({ creator, secret: secret.toString('hex') })]!;
  const messages = [1, 2, 3, 4].map((number) => (decode(values[`m/${creator}/${number}`]!) as [number, Buffer])[1]);
  expect(messages.map(dataOf)).toEqual(['Lunch?', undefined, { time: 12 }, undefined]);
});
