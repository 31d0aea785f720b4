import { expect, test } from '@jest/globals';
import { dataIn, decodedHeapBytes, encodePayload } from '../../../src/marks/payload-cbor-codec.ts';
import { scan, withRetained } from './fixtures/retaining-table.ts';
import { settle, TestPeer } from './support/pair.ts';

test('a scan finds the retained rumors first, and skips those that were dropped', () => {
  const table = withRetained(64);
  const numbers = [...table.numbers].sort((a, b) => a - b);
  expect(scan(table)).toEqual(numbers);
  const dropped = [4, 32, 64, 65];
  for (const number of dropped) table.drop(table.slotOf(number));
  expect([scan(table), table.retainedCount]).toEqual([numbers.filter((one) => !dropped.includes(one)), 13]);
});

/** A peer whose rumors take 14 MB each when they are parsed, so that two fit the cache. */
class DensePeer extends TestPeer {
  static readonly #PAYLOAD = encodePayload(
    Array.from({ length: 60_000 }, () => []),
    Infinity,
  );
  readonly decodedHeapBytes = decodedHeapBytes;
  reads = 0;

  override read(...record: Parameters<TestPeer['read']>): ReturnType<TestPeer['read']> {
    const rumor = super.read(...record);
    this.reads += 1;
    if (rumor?.text.startsWith('dense') === true) dataIn(DensePeer.#PAYLOAD);
    return rumor;
  }
}

test.each([
  { kind: 'plain', again: 0 },
  { kind: 'dense', again: 3 },
])('of five $kind rumors that wait for the app, $again are parsed again at their turn', ({ kind, again }) => {
  const [ann, bob] = [new TestPeer('ann'), new DensePeer('bob')];
  ann.link(bob);
  for (const round of [1, 2]) {
    const texts = [1, 2, 3, 4, 5].map((number) => `${kind} ${round} ${number}`);
    bob.reads = 0;
    for (const text of texts) ann.publish(text);
    settle(ann, bob);
    expect([bob.heard.splice(0), bob.reads - texts.length]).toEqual([texts, again]);
  }
});
