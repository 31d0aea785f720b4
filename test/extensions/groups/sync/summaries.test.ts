import { expect, test } from '@jest/globals';
import { inParts, PART_BYTES } from '../../../../src/extensions/groups/sync/summaries.ts';
import { encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';

test('summaries of any size travel in parts that fit a message, and nothing is lost', () => {
  const ids = Array.from({ length: 4_000 }, (_, i) => String(i).padStart(32, '0'));
  const lines = Object.fromEntries(ids.map((id) => [id + id, [0, 5]]));
  const documents = Object.fromEntries(ids.slice(0, 1_500).map((id) => [`doc/${id} über`, [new Uint8Array(20), id]]));
  const parts = inParts({ roll: ids, secrets: [], log: lines, ...documents });
  for (const part of parts) expect(encodePayload(part).length).toBeLessThanOrEqual(PART_BYTES);
  const { roll, log, ...rest } = Object.fromEntries(parts.flatMap((part) => Object.entries(part)));
  expect([typeof roll, typeof log, rest]).toEqual(['object', 'object', { secrets: [], ...documents }]);
  expect(parts.flatMap(({ roll: some = [] }) => some)).toEqual(ids);
  expect(Object.assign({}, ...parts.map((part) => part['log']))).toEqual(lines);
});
