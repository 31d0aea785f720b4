/** The journal's entries lie in lent buffers, which tests fill with rubbish when they are given back. */
import { expect, test } from '@jest/globals';
import { JournalEntries } from '../../../src/runtime/exchange/journal-entries.ts';
import { giveBack, lend } from '../../../src/base/util/buffer-pool.ts';
import { settle, TestPeer } from './support/pair.ts';

const ID = new Uint8Array(16).fill(1);
const BODY = new Uint8Array(100_000).fill(2);

test('a buffer is given back once its parts are on disk and its records have left the RAM, in any order', () => {
  for (const isWrittenFirst of [true, false]) {
    const entries = new JournalEntries();
    const record = entries.rumor(ID, 0, BODY, 1, 0);
    const [part] = entries.take();
    // Goes into another buffer.
    entries.rumor(ID, 0, new Uint8Array(200_000), 1, 0);
    const [first, last] = isWrittenFirst ? [part!, record] : [record, part!];
    giveBack(first.buffer);
    expect(record.subarray(24)).toEqual(BODY);
    giveBack(last.buffer);
    expect(record.subarray(24)).not.toEqual(BODY);
  }
});

test('a buffer that is still written into is not given back', () => {
  const entries = new JournalEntries();
  const record = entries.rumor(ID, 0, BODY, 1, 0);
  giveBack(entries.take()[0]!.buffer);
  giveBack(record.buffer);
  const next = entries.rumor(ID, 0, BODY, 1, 0);
  expect(next.buffer).toBe(record.buffer);
  expect(next.subarray(24)).toEqual(BODY);
});

test('a large buffer is used again, and a small one is not kept', () => {
  const large = lend(100_000);
  giveBack(large);
  expect(lend(200_000)).toBe(large);
  const small = lend(1_000);
  giveBack(small);
  expect(lend(1_000)).not.toBe(small);
});

/** Its app keeps the bytes of each rumor that it read, as agents do until they get to it. */
class SlowPeer extends TestPeer {
  readonly kept: Uint8Array[] = [];

  override read(...args: Parameters<TestPeer['read']>): ReturnType<TestPeer['read']> {
    const [bytes, , bodyAt, end] = args;
    this.kept.push(bytes.subarray(bodyAt, end));
    return super.read(...args);
  }
}

test('a rumor that the app reads again after a failure stays as it is while the log uses its memory for others', () => {
  const [ann, bob] = [new TestPeer('ann'), new SlowPeer('bob')];
  ann.link(bob);
  const texts = Array.from({ length: 40 }, (_, i) => `${i} ${'.'.repeat(10_000)}`);
  for (const text of texts) {
    ann.publish(text);
    settle(ann, bob);
    bob.exchange.rewind(bob.exchange.last - 1);
  }
  settle(ann, bob);
  expect(bob.kept).toHaveLength(2 * texts.length);
  expect(new Set(bob.kept.map((body) => new TextDecoder().decode(body)))).toEqual(new Set(texts));
});
