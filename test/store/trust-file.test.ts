import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { put, type Operation } from '../../src/store/database/abstract-level-operations.ts';
import { agentKey, AgentPart } from '../../src/store/database/key-layout.ts';
import { nameOf } from '../../src/store/journal/write-behind.ts';
import type { TrustCopy, TrustRecovery } from '../../src/store/trust-copy.ts';
import { openTrustCopy } from '../../src/store/trust-file.ts';

const INCARNATION = 'ab'.repeat(16);
const LOST: TrustRecovery = { repairs: [], isLost: true };

let dir: string;
let path: string;
let failures: unknown[];
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'trust-file-'));
  path = join(dir, 'db.trust');
  failures = [];
});
afterEach(() => rmSync(dir, { recursive: true }));

const blockOf = (name: string): Uint8Array => agentKey('pals', AgentPart.saved, `/blocked/${name}`);
const block = (name: string): Operation => put(blockOf(name), Uint8Array.of(1));
const change: fc.Arbitrary<Operation> = fc
  .tuple(fc.constantFrom('bob', 'cat', 'dan'), fc.option(fc.uint8Array({ minLength: 1 })))
  .map(([name, value]) => (value === null ? { type: 'del', key: blockOf(name) } : put(blockOf(name), value)));
const commits = fc.array(fc.array(change, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 6 });

/** Opens the copy beside a damaged database that has lost all entries. */
async function open(): Promise<{ readonly copy: TrustCopy; readonly recovery: TrustRecovery }> {
  const copy = await openTrustCopy(dir, false, (cause) => failures.push(cause));
  if (copy === undefined) throw new Error('A directory has a copy.');
  const empty = { entries: new Map(), replayedAt: new Map(), end: 0, isEmpty: false };
  return { copy, recovery: copy.recover({ ...empty, incarnation: INCARNATION, wasDamaged: true }) };
}

/** Writes a new file. `between` runs before each commit. @returns the entries that the commits leave */
async function write(all: readonly (readonly Operation[])[], between = (): void => undefined): Promise<Operation[]> {
  rmSync(path, { force: true });
  const { copy } = await open();
  const entries = new Map<string, Operation>();
  for (const [at, changes] of all.entries()) {
    for (const one of changes) {
      if (one.type === 'put') entries.set(nameOf(one.key), one);
      else entries.delete(nameOf(one.key));
    }
    between();
    await copy.write(changes, entries, at + 1);
  }
  return [...entries.values()];
}

const plain = (all: readonly Operation[]): string[] =>
  all.map((one) => `${nameOf(one.key)} ${one.type === 'put' ? nameOf(one.value) : ''}`).sort();

test('the file returns the entries that any commits have left', async () => {
  await fc.assert(
    fc.property(commits, async (all) => {
      const entries = await write(all);
      const { repairs, isLost } = (await open()).recovery;
      expect([plain(repairs), isLost]).toEqual([plain(entries), false]);
    }),
  );
});

test('a file with any flipped bit counts as missing', async () => {
  await fc.assert(
    fc.property(commits, fc.nat(), async (all, any) => {
      await write(all);
      const bytes = readFileSync(path);
      const at = (any >> 3) % bytes.length;
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << (any & 7)), at);
      writeFileSync(path, bytes);
      expect((await open()).recovery).toEqual(LOST);
    }),
  );
});

test('a file that is cut at any length counts as missing, and never as an earlier state', async () => {
  await write([[block('bob')], [block('cat')]]);
  const bytes = readFileSync(path);
  for (let length = 0; length < bytes.length; length += 1) {
    writeFileSync(path, bytes.subarray(0, length));
    expect((await open()).recovery).toEqual(LOST);
  }
});

test('arbitrary bytes count as a missing file', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200, size: 'max' }), async (bytes) => {
      writeFileSync(path, bytes);
      expect((await open()).recovery).toEqual(LOST);
    }),
  );
});

test('the file does not grow with the history of an entry', async () => {
  await write(Array.from({ length: 300 }, () => [block('cat')]));
  const size = statSync(path).size;
  await write(Array.from({ length: 200 }, () => [block('cat')]));
  expect(size).toBeLessThan(statSync(path).size);
});

test('the file does not grow with the history of a large entry', async () => {
  const roll = put(agentKey(`group/${'0'.repeat(48)}`, AgentPart.saved, 'roll'), new Uint8Array(100_000));
  await write(Array.from({ length: 100 }, () => [roll]));
  expect(statSync(path).size).toBeLessThan(1_500_000);
});

test('the config of an erased app leaves no trace in the file', async () => {
  const key = agentKey('secret-app', AgentPart.saved, '/~/gossip/config');
  await write([[put(key, Uint8Array.of(1))], [block('cat')]]);
  expect(readFileSync(path).includes(Buffer.from(key))).toBe(true);
  await write([[put(key, Uint8Array.of(1))], [block('cat')], [{ type: 'del', key }]]);
  expect(readFileSync(path).includes(Buffer.from(key))).toBe(false);
});

test('a file that was deleted is written anew at the next change', async () => {
  const entries = await write([[block('bob')], [block('cat')]], () => rmSync(path, { force: true }));
  expect([plain((await open()).recovery.repairs), failures]).toEqual([plain(entries), []]);
});

test('a file that cannot be written is reported, and fails no commit', async () => {
  await write([[block('bob')]], () => mkdirSync(path));
  expect(failures).toHaveLength(1);
});

test('a .gitignore of an earlier release gains the file, and a directory without one gets none', async () => {
  await open();
  expect(existsSync(join(dir, '.gitignore'))).toBe(false);
  writeFileSync(join(dir, '.gitignore'), '/identity\n/identity.new\n/db/\n/db.damaged-*\n/files/\n');
  await open();
  expect(readFileSync(join(dir, '.gitignore'), 'utf8')).toMatch(/\n\/files\/\n\/db\.trust\n$/);
});
