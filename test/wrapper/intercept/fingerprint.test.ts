import { expect, jest, test } from '@jest/globals';
import { fingerprintOf } from '../../../src/wrapper/intercept/fingerprint.ts';

test.each([(bytes: Uint8Array) => bytes, (bytes: Uint8Array) => [{ picture: bytes }]])(
  'bytes compare by value, and never pass through JSON: %#',
  (dataOf) => {
    const bytes = new Uint8Array(60_000).fill(7);
    const buffer = Buffer.from(bytes);
    const toJSON = jest.spyOn(buffer, 'toJSON');
    const stringify = jest.spyOn(JSON, 'stringify');
    const [one, same, other] = [bytes, buffer, bytes.with(59_999, 8)].map((each) => fingerprintOf(dataOf(each)));
    const longest = Math.max(...stringify.mock.results.map(({ value }) => String(value).length));
    stringify.mockRestore();
    expect([one === same, one === other, toJSON.mock.calls.length]).toEqual([true, false, 0]);
    expect(longest).toBeLessThan(200);
  },
);

test('data with a cycle have no fingerprint, also beside bytes', () => {
  const data: Record<string, unknown> = { bytes: new Uint8Array(1) };
  data['self'] = data;
  expect(fingerprintOf(data)).toBeUndefined();
});
