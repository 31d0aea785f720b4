import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { Level } from 'level';
import { findLogDamage } from '../../../src/store/database/find-log-damage.ts';

const home = mkdtempSync(join(tmpdir(), 'hearsay-log-'));
afterAll(() => rmSync(home, { recursive: true }));

let log: Buffer;
beforeAll(async () => {
  const level = new Level(home);
  // The first record leaves three bytes of its block as padding, and the third spans blocks.
  for (const length of [32_740, 10, 70_000, 500, 40_000]) await level.put('k', 'v'.repeat(length));
  await level.close();
  log = readFileSync(
    join(
      home,
      readdirSync(home).find((name) => name.endsWith('.log'))!,
    ),
  );
});

test('a log that LevelDB wrote has no damage, wherever a crash cut it', () => {
  for (let end = log.length; end >= 0; end -= 997) expect(findLogDamage(log.subarray(0, end))).toBeUndefined();
  expect(findLogDamage(Buffer.concat([log, Buffer.alloc(40_000)]))).toBeUndefined();
});

test.each([0, 4, 5, 6, 7, 32_768, 70_000, 140_000])('a flipped byte at offset %i of the log is damage', (at) => {
  expect(findLogDamage(Uint8Array.from(log).with(at, log[at]! ^ 0xff))).toMatch(/^dropping \d+ bytes/);
});

test('a last write of which a disk has kept only some sectors is no damage, unless the database was closed after it', () => {
  for (const sector of [103_424, 131_072, 143_360]) {
    const torn = Buffer.from(log).fill(0, sector, Math.min(sector + 512, log.length));
    expect([findLogDamage(torn), findLogDamage(torn, log.length)]).toEqual([undefined, expect.any(String)]);
  }
});

test('a length that reaches beyond the end is damage if a later write is intact', () => {
  const wrong = Buffer.from(log.subarray(98_304, 103_600));
  wrong.writeUInt16LE(30_000, 4);
  expect(findLogDamage(wrong)).toMatch(/^dropping \d+ bytes at offset 0/);
});

test('a block of zeros before other records is damage', () => {
  expect(findLogDamage(Buffer.from(log).fill(0, 0, 32_768))).toBe('dropping 32768 bytes at offset 0');
});
