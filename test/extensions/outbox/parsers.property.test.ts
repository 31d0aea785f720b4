/** No bytes from a friend or a relay make a parser of the outbox throw, and what they accept has its form. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { MAX_HOPS } from '../../../src/base/limits.ts';
import { outboxRequestIn } from '../../../src/extensions/keepers/server/requests.ts';
import { isOutboxState } from '../../../src/extensions/keepers/outbox-wire.ts';
import { encodePayload } from '../../../src/marks/payload-cbor-codec.ts';
import { bodyIn } from '../../../src/extensions/outbox/format/body.ts';
import { bytesOf, encodeEntries, entriesIn, type Entry } from '../../../src/extensions/outbox/format/entries.ts';
import { open } from '../../../src/extensions/outbox/format/envelope.ts';
import { encodeIntroduction, introductionIn } from '../../../src/extensions/outbox/format/introduction.ts';

const RUNS = { seed: 1, numRuns: 1_000 };
const bytes = (length: number) => fc.uint8Array({ minLength: length, maxLength: length });
const [id, hops, count] = [bytes(16), fc.nat(MAX_HOPS), fc.maxSafeNat()];
const entryOf = (type: Entry['type'], fields: object) => fc.record({ type: fc.constant(type), ...fields });
const entries = fc.array(
  fc.oneof(
    entryOf('rumor', { id, hops, body: fc.uint8Array({ maxLength: 300 }) }),
    entryOf('reference', { id, hops, key: id }),
    entryOf('bundle', { id, key: id }),
    entryOf('greeted', { isWhole: fc.boolean() }),
    entryOf('lost', { count }),
    entryOf('poke', { mark: fc.stringMatching(/^[a-z]{1,64}$/), payload: fc.uint8Array() }),
    entryOf('again', { atMs: count, hasGap: fc.boolean(), ids: fc.array(id) }),
  ),
) as unknown as fc.Arbitrary<Entry[]>;
const plain = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (_, one: unknown) => (ArrayBuffer.isView(one) ? [...(one as Uint8Array)] : one)));
const damaged = (valid: fc.Arbitrary<Uint8Array>) =>
  fc
    .tuple(valid, fc.nat(), fc.nat(255))
    .map(([good, at, byte]) => good.map((old, i) => (i === at % good.length ? byte : old)));

test('entries come back as they were written, within the size that was planned', async () => {
  const property = fc.property(entries, (all) => {
    const encoded = encodeEntries(all);
    expect(plain(entriesIn(encoded))).toEqual(plain(all));
    expect(encoded.length).toBeLessThanOrEqual(all.reduce((sum, entry) => sum + bytesOf(entry), 3));
  });
  await fc.assert(property, RUNS);
});

test('whatever entries damaged bytes give can be written and read again', async () => {
  const property = fc.property(fc.oneof(fc.uint8Array(), damaged(entries.map(encodeEntries))), (content) => {
    const read = entriesIn(content);
    expect(plain(entriesIn(encodeEntries(read)))).toEqual(plain(read));
  });
  await fc.assert(property, RUNS);
});

test('a malformed entry and one of a later version cost only themselves', () => {
  const content = encodePayload([[0, new Uint8Array(15), 1, new Uint8Array(1)], [99], 'text', [4, -1], [4, 2, 'more']]);
  expect(entriesIn(content)).toEqual([{ type: 'lost', count: 2 }]);
});

test('a damaged introduction is refused, or has a secret of the right length', async () => {
  const valid = fc.record({ secret: bytes(32), has: fc.boolean(), knows: fc.boolean() });
  const encoded = valid.map((fields) => encodeIntroduction({ ...fields, tokens: [], answers: [] }));
  await fc.assert(
    fc.property(encoded, (payload) => introductionIn(payload)?.secret?.length === 32),
    RUNS,
  );
  const property = fc.property(fc.oneof(fc.uint8Array(), damaged(encoded)), (payload) => {
    expect([undefined, 32]).toContain(introductionIn(payload)?.secret?.length);
  });
  await fc.assert(property, RUNS);
});

test('no bytes open as an envelope or a body without the key', async () => {
  const header = fc.tuple(bytes(16), fc.nat(4)).map(([salt, slots]) => [1, ...salt, 0, slots]);
  const property = fc.property(header, fc.uint8Array({ maxLength: 300, size: 'max' }), (head, rest) => {
    expect(open(new Uint8Array(32), 'context', Uint8Array.from([...head, ...rest]))).toBeUndefined();
    expect(bodyIn(new Uint8Array(16), [rest, rest])).toBe('absent');
  });
  await fc.assert(property, RUNS);
});

test('neither a relay nor a device takes arbitrary data for a request or a state', async () => {
  const marks = fc.constantFrom('outbox-write', 'outbox-follow', 'outbox-introduce');
  const property = fc.property(marks, fc.anything(), (mark, data) => {
    expect(outboxRequestIn(mark, data)).toBe('bad-form');
    expect(isOutboxState({ id: '', chains: { ['0'.repeat(16)]: data } })).toBe(
      Number.isSafeInteger(data) && (data as number) >= 0,
    );
  });
  await fc.assert(property, RUNS);
});
