/** Files that people type, as their editors and spreadsheets save them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { readSeed } from '../../../src/base/platform/seed-file.ts';
import { nodeOptions, passwordWarnings } from '../../../src/tools/cli/up/options.ts';
import { run } from './command.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-'));
const file = join(dir, 'typed.txt');
afterAll(() => rmSync(dir, { recursive: true }));

/** Notepad calls the first "Unicode" and the second "Unicode big endian". */
const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');
const utf16BigEndian = (text: string): Buffer => utf16(text).swap16();

describe('a password file', () => {
  async function passwordIn(content: string | Buffer): Promise<string | undefined> {
    writeFileSync(file, content);
    const given = { port: 0, connect: [], relay: 'pals', topic: 'any', admin: [], passwordFile: file } as const;
    return (await nodeOptions(given, dir)).password;
  }

  const password = 'the wälls have ears';
  test.each<[string, string | Buffer]>([
    ['no newline', password],
    ['one newline', `${password}\n`],
    ['a newline of Windows', `${password}\r\n`],
    ['empty lines around', `\r\n${password}\r\n \r\n\r\n`],
    ['a byte order mark', `\ufeff${password}\r\n`],
    ['UTF-16', utf16(`${password}\r\n`)],
    ['big-endian UTF-16', utf16BigEndian(`${password}\r\n`)],
  ])('a password file with %s has the same password', async (_what, content) => {
    expect(await passwordIn(content)).toBe(password);
  });

  test.each([' two  spaces ', 'two\nlines', '   '])('a password may be %j', async (odd) => {
    expect(await passwordIn(odd)).toBe(odd);
    expect(await passwordIn(`${odd}\n`)).toBe(odd);
  });

  test.each<[string, string | Buffer, RegExp]>([
    ['a space at its end', `${password} \n`, /ends with a space/],
    ['a space that does not break at its start', `\u00a0${password}\n`, /starts or ends with a space/],
    ['a lone carriage return at its end', `${password}\r`, /starts or ends with a space/],
    ['two lines', `${password}\n${password}`, /has 2 lines/],
    ['a letter in another encoding', Buffer.from(password, 'latin1'), /save the file as UTF-8/],
    ['a space that does not break', password.replace(' ', '\u00a0'), /only look like a space/],
  ])('hearsay warns of a password with %s', async (_what, content, said) => {
    const warnings = await passwordWarnings(file, await passwordIn(content));
    expect(warnings).toContainEqual(expect.stringMatching(said));
  });
});

describe('a file of edges', () => {
  async function simulated(content: string | Buffer) {
    writeFileSync(file, content);
    const { output, errors } = await run(['sim', 'reach', '--graph', file, '--hops', '2', '--messages', '5', '--json']);
    const { nodes, traceHash } = JSON.parse(output[0] ?? '{}') as { nodes?: number; traceHash?: string };
    return { nodes, traceHash, errors };
  }

  const edges = 'Ann Smith,Bob Lee\nBob Lee,Zoë Ray\nZoë Ray,Dan Fox\n';
  test.each<[string, string | Buffer]>([
    ['single words', 'ann bob\nbob zoë\nzoë dan\n'],
    ['numbers, spaces and a tab', '1 2\t1 2009\n2 3\t1 2009\n3 4\t1 2009\n'],
    ['semicolons', edges.replaceAll(',', ' ; ')],
    ['tabs', edges.replaceAll(',', '\t')],
    ['quotes', edges.replaceAll(/(\w+) ([^,\n]+)/g, '"$2, $1"')],
    ['quotes and spaces', edges.replaceAll(/([^,\n]+)/g, '"$1"').replaceAll(',', ' ')],
    ['further columns', edges.replaceAll('\n', ',1.5,since 2009\n')],
    ['a byte order mark and a comment', `\ufeff# friends\r\n${edges.replaceAll('\n', '\r\n')}`],
    ['newlines of old Macs', edges.replaceAll('\n', '\r')],
    ['UTF-16', utf16(edges)],
    ['a header', `person,friend\n${edges}`],
    ['wide gaps and empty rows', edges.replaceAll(' ', ' \u00a0').replaceAll('\n', '\n,,\n')],
  ])('a file of edges with %s has the same people', async (_what, content) => {
    const clean = await simulated(edges);
    expect(clean).toMatchObject({ nodes: 4, errors: [] });
    expect(await simulated(content)).toEqual(clean);
  });

  test.each<[string, string | Buffer, RegExp]>([
    ['a title', `My friends\n${edges}`, /first two people know nobody else.* put # before it/],
    ['names that differ in case', 'ann bob\nBob cat\ncat ann\n', /"bob" and "Bob" differ only in case/],
    ['a title without a header', 'Report,\nann,bob\n', /two names on each line.*line 1/],
    ['four words', 'ann bob\nAnn Smith Bob Lee\n', /a comma between them.*line 2/],
    ['a number that may be a name', 'ann bob 1,5\n', /a comma between them.*line 1/],
    ['a name on two lines', `${edges}Dan Fox,"Eve\nOrr"\n`, /both quotes of a name on one line.*line 4/],
    ['another encoding', Buffer.from(edges, 'latin1'), /saved as UTF-8.*line 2/],
    ['nobody', '# friends\n', /This file has no names/],
  ])('hearsay explains a file of edges with %s', async (_what, content, said) => {
    expect((await simulated(content)).errors.join(' ')).toMatch(said);
  });
});

test('hearsay seen import reads a list that Windows saved', async () => {
  const entry = { id: 'a'.repeat(64), hops: 2, delivered: true, relayed: true, sinceMs: 1 };
  const list = `${JSON.stringify(entry)}\r\n`;
  for (const saved of [list, `\ufeff${list}`, utf16(list)])
    expect(await run(['seen', 'import', '--topic', 'any', '--dir', join(dir, 'node')], saved)).toEqual({
      code: 0,
      output: ['1 ids'],
      errors: saved === list ? [expect.stringContaining('These ids apply once the app "any" first runs in')] : [],
    });
  // Without one, the node's first start would warn that its identity is lost.
  expect(await readSeed(join(dir, 'node'))).toHaveLength(32);
});
