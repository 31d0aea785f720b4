/** The index of a device's uploads, the schedule of its redactions, and one redaction against a list of items. */
import { expect, test } from '@jest/globals';
import { concat } from '../../../../../src/base/util/concat.ts';
import { readItem, writeItem } from '../../../../../src/extensions/groups/keepers/client/chain-format.ts';
import { DETACHED_MESSAGES } from '../../../../../src/extensions/groups/messages/erasure/detached-content-format.ts';
import { redact } from '../../../../../src/extensions/groups/keepers/redaction/redact-chain-range.ts';
import { unwrap } from '../../../../../src/extensions/groups/keepers/redaction/replaceable-item.ts';
import { Uploads, type Redaction } from '../../../../../src/extensions/groups/keepers/redaction/uploads.ts';
import { UNREDACTED } from '../../../../../src/extensions/groups/core/group-storage.ts';
import { AUTHOR_BYTES, signed } from '../../../../../src/extensions/groups/keys/keyring.ts';
import { storeKeysAt } from '../../../../../src/extensions/groups/keys/keeper-store-keys.ts';
import type { Replacement } from '../../../../../src/extensions/keepers/wire.ts';
import { encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import { idOf } from '../../support/members.ts';

const [ANN, BOB, CAT] = [idOf(1), idOf(2), idOf(3)];
const STORE = storeKeysAt(CAT, new Uint8Array(32));
const CHAIN = STORE.chain('log');

/** A difference with one message of Ann. */
function differenceOf(number: number): Uint8Array {
  const position = { author: ANN, number, order: number, at: 0, before: undefined };
  const sign = (body: unknown): Uint8Array => signed(ANN, () => new Uint8Array(64), body);
  const message = DETACHED_MESSAGES.signed(position, { data: `text ${number}.` }, sign).signed;
  return encodePayload([message.subarray(0, AUTHOR_BYTES), message.subarray(AUTHOR_BYTES)]);
}

/** Ann's device, and the chain at her keeper. */
class Uploader {
  nowMs = 0;
  readonly saved = new Map<string, unknown>();
  readonly items: Uint8Array[] = [];
  readonly jobs: Redaction[] = [];
  readonly replaced: number[] = [];
  isCurrent = true;
  uploads = this.start();

  start(): Uploads {
    const save = (key: string, value: unknown): void =>
      void (value === undefined ? this.saved.delete(key) : this.saved.set(key, value));
    const port = { our: ANN, now: () => this.nowMs, save, storeIdAt: () => (this.isCurrent ? STORE.id : 'next') };
    const selection = { addressesOf: () => undefined, find: () => {}, isRemoved: () => false, review: () => {} };
    return new Uploads({ ...port, ...selection, redact: (job) => void this.jobs.push(job) }, this.saved);
  }

  /** Uploads a message in its first item. With more `parts`, the upload breaks off there. */
  put(message: number, parts = 1): void {
    const difference = differenceOf(message);
    const content = concat([Uint8Array.of(0, parts), difference]);
    const where = { keeper: CAT, shelf: STORE.id, chain: CHAIN, number: this.items.length + 1 };
    const item = writeItem({ before: undefined, isWhole: false, content });
    this.items.push(this.uploads.seal(item, { ...where, part: 0, parts, delta: difference }));
  }

  look(): Redaction | undefined {
    this.uploads.startDue([CAT], () => false);
    return this.jobs.pop();
  }

  async redact(): Promise<string> {
    const job = this.look()!;
    const how = await redact(
      {
        read: (_keeper, _shelf, _chain, after, done) => {
          // One item at a time, as if each had 1 MiB.
          done(this.items.slice(after, after + 1), Math.min(after + 1, this.items.length));
          return () => undefined;
        },
        poke: (_keeper, _mark, data, done) => {
          const { number, item } = data as Replacement;
          this.replaced.push(number);
          this.items[number - 1] = item;
          done(undefined);
        },
      },
      ANN,
      job,
    );
    this.uploads.redacted(job, how);
    return how.result;
  }

  get texts(): string[] {
    const contents = this.items.map((item) => readItem(unwrap(CHAIN.open(item)!).item)!.content);
    return (
      Buffer.concat(contents)
        .toString('latin1')
        .match(/text \d+/g) ?? []
    );
  }
}

test('a device that never uploaded a message does nothing about it', () => {
  const ann = new Uploader();
  ann.put(2);
  ann.uploads.erased(ANN, 1);
  ann.uploads.erased(BOB, 2);
  expect([ann.look(), ann.uploads.isBusy(CAT)]).toEqual([undefined, false]);
});

test('a redaction reads one span of a long chain, and uploads one item', async () => {
  const ann = new Uploader();
  for (let number = 1; number <= 600; number += 1) ann.put(number);
  ann.uploads.erased(ANN, 300);
  expect(ann.saved.get(`keeper-uploads/${STORE.id}/1`)).toMatchObject({ from: 256, to: 511 });
  expect([await ann.redact(), ann.replaced, ann.look()]).toEqual(['done', [300], undefined]);
  expect([ann.texts.length, ann.texts.includes('text 300')]).toEqual([599, false]);
});

test('an erasure that a page of 0.3 noted for later is carried out', async () => {
  const ann = new Uploader();
  ann.put(1);
  ann.saved.set(`${UNREDACTED}${ANN}/1`, true);
  ann.uploads = ann.start();
  await ann.redact();
  expect([ann.texts, ann.saved.size]).toEqual([[], 1]);
});

test.each(['another item follows', 'its store is closed'])('a broken upload is blanked once %s', async (how) => {
  const ann = new Uploader();
  ann.put(1, 2);
  ann.uploads.erased(ANN, 1);
  expect([await ann.redact(), ann.texts, ann.look()]).toEqual(['failed', ['text 1'], undefined]);
  if (how === 'another item follows') ann.put(2);
  else ann.isCurrent = false;
  ann.nowMs += 30_000;
  expect([await ann.redact(), ann.texts]).toEqual(['done', ann.isCurrent ? ['text 2'] : []]);
});

test('a member who takes back all the time costs an uploader 16 MiB, and then 4 MiB an hour', () => {
  const ann = new Uploader();
  ann.put(1);
  let rounds = 0;
  for (; ann.nowMs < 2 * 3_600_000; ann.nowMs += 1_000) {
    ann.uploads.erased(ANN, 1);
    const job = ann.look();
    if (job === undefined) continue;
    rounds += 1;
    ann.uploads.redacted(job, { result: 'done', bytes: 2 ** 20 });
  }
  expect(rounds).toBe(24);
});

test('a redaction that a lost link has ended begins again with the next link', () => {
  const ann = new Uploader();
  ann.put(1);
  ann.uploads.erased(ANN, 1);
  expect([ann.look()?.ids.length, ann.look(), ann.uploads.isBusy(CAT)]).toEqual([1, undefined, true]);
  ann.uploads.startDue([], () => false);
  expect(ann.look()?.ids).toHaveLength(1);
});
