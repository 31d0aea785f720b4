import { describe, expect, test } from '@jest/globals';
import {
  agentAt,
  ID_RECORD_BYTES,
  isPackedIds,
  mergeStates,
  packSeen,
  widen,
  writeIdRecord,
} from '../../../src/store/seen/id-record.ts';
import { idOf } from '../fixtures/events.ts';

describe('a batch of ids', () => {
  test('an id record is 36 bytes: the id, hops and flags, source and agent', () => {
    const packed = new Uint8Array(ID_RECORD_BYTES);
    writeIdRecord(packed, 0, idOf(7), packSeen({ hops: 15, delivered: true, relayed: false }), 0x1234, 0x56);
    expect(Buffer.from(packed).toString('hex')).toBe(`${idOf(7)}f1123456`);
  });

  test("a wide record has its agent's number in place of the source", () => {
    const packed = new Uint8Array(ID_RECORD_BYTES);
    writeIdRecord(packed, 0, idOf(7), packSeen({ hops: 15, delivered: true, relayed: false }), 0x1234, 0);
    widen(packed, 0, 0xabcdef);
    expect([Buffer.from(packed).toString('hex'), agentAt(packed, 0)]).toEqual([`${idOf(7)}f5cdefab`, 0xabcdef]);
  });

  test('a merge keeps the layout of the first record', () => {
    expect([mergeStates(0x14, 0x21), mergeStates(0x21, 0x14)]).toEqual([0x25, 0x21]);
  });

  test.each([
    { name: 'nothing', bytes: new Uint8Array(0), good: false },
    { name: 'a cut record', bytes: new Uint8Array(ID_RECORD_BYTES - 1), good: false },
    { name: 'a record and a half', bytes: new Uint8Array(ID_RECORD_BYTES + 5), good: false },
    {
      name: 'a state with a reserved flag',
      bytes: new Uint8Array(ID_RECORD_BYTES).fill(8, ID_RECORD_BYTES - 4),
      good: false,
    },
    { name: 'two records', bytes: new Uint8Array(2 * ID_RECORD_BYTES), good: true },
  ])('a batch of ids with $name is valid: $good', ({ bytes, good }) => {
    expect(isPackedIds(bytes)).toBe(good);
  });
});
