import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { primitives } from '../../../src/base/crypto/index.ts';
import { deriveKey } from '../../../src/base/crypto/labelled-keys.ts';
import { concat } from '../../../src/base/util/concat.ts';
import { encodePayload } from '../../../src/marks/payload-cbor-codec.ts';
import { PriorityQueue } from '../../../src/extensions/items/core/priority-queue.ts';
import { FINAL, parseHead, parseVersion, signHead } from '../../../src/extensions/items/format/item-format.ts';
import { HEAD_POKE, ITEM_POKES } from '../../../src/marks/reserved-paths.ts';
import {
  authorKeys,
  openReply,
  parseReply,
  replierKeys,
  sealReply,
} from '../../../src/extensions/items/format/reply-format.ts';
import { BOB, candidateOf, LoneCore, NOW, PHONE, scope, seedOf, TTL_MS } from './lone-core.ts';

const RUNS = { seed: 1, numRuns: 2_000 };
const versions = [1, 2, 3].flatMap((number) => [0, 1].map((what) => candidateOf('kite', number, what)));
const { head, replyKey } = versions[0]!.version;
const keys = replierKeys(scope, head.address, replyKey, seedOf('replier'))!;
const words = { mark: 'answer', payload: Uint8Array.of(0), sentAt: NOW };
const reply = sealReply(keys, { to: head.address, expires: NOW + 1, nonce: new Uint8Array(16) }, words);
const common = { address: head.address, item: head.address, until: NOW + 1 };
const records = [
  { ...common, type: 'secret', seed: seedOf('kite'), mark: 'offer', key: 'kite', version: 1, labels: ['family'] },
  { ...common, type: 'thread', secret: seedOf('replier'), replyKey },
  { ...common, type: 'letter', ...words, conversation: keys.conversation, isMine: false },
];

const values = fc.oneof(fc.anything({ withTypedArray: true, maxDepth: 2 }), fc.uint8Array({ maxLength: 300 }));
const damaged = fc
  .tuple(fc.constantFrom(head.bytes, versions[0]!.rumor.bytes, reply.bytes), fc.nat(), fc.nat(255), fc.nat(300))
  .map(([bytes, at, byte, length]) =>
    bytes.with(at % bytes.length, byte).subarray(0, length < 150 ? undefined : length - 150),
  );
const damagedRecords = fc
  .tuple(fc.constantFrom<Record<string, unknown>>(...records), fc.nat(), values)
  .map(([record, at, value]) => [{ ...record, [Object.keys(record)[at % Object.keys(record).length]!]: value }]);

test('no data make a parser or a poke throw, or leave something that cannot be saved', async () => {
  const node = new LoneCore();
  node.receive(versions[0]!);
  await fc.assert(
    fc.property(fc.oneof(values, damaged, damagedRecords), (data) => {
      for (const parse of [parseHead, parseVersion, parseReply]) parse(data);
      for (const mark of ITEM_POKES) node.core.poked(mark, data, PHONE);
      node.take();
    }),
    { ...RUNS, numRuns: 6_000 },
  );
  expect(() => encodePayload([...node.saved.values()], Infinity)).not.toThrow();
});

test('whatever a replier seals, the author gets a well-formed reply or none', async () => {
  const atAuthor = authorKeys(scope, head.address, seedOf('kite'), keys.conversation)!;
  const header = reply.bytes.subarray(0, 88);
  const key = deriveKey(keys.write, 'reply message', header);
  const open = (plain: Uint8Array): unknown =>
    openReply(
      atAuthor,
      parseReply(concat([header, primitives().seal(key, new Uint8Array(12), plain, new Uint8Array(0))]))!,
    );
  const valid = [words.mark, words.payload, words.sentAt];
  expect(open(encodePayload(valid))).toEqual(words);
  const field = fc.oneof(
    fc.constantFrom<unknown>(null, -1, 0.5, 2 ** 60, '', 'gossip-x', BOB.slice(1) + 'x'.repeat(9), [], {}),
  );
  const plains = fc
    .tuple(fc.nat(3), field)
    .map(([at, value]) => encodePayload((valid as unknown[]).toSpliced(at, 1, value)));
  await fc.assert(
    fc.property(fc.oneof(plains, fc.uint8Array()), (plain) => open(plain) === undefined),
    RUNS,
  );
});

test('the newest version wins in any order of versions, heads and restarts', async () => {
  const withdrawal = signHead(scope, seedOf('kite'), FINAL, NOW + TTL_MS);
  const steps = [...versions, ...versions.map(({ version }) => version.head), withdrawal, 'restart' as const];
  const outcomeOf = (order: readonly (typeof steps)[number][]): unknown => {
    const node = new LoneCore();
    for (const step of order)
      if (step === 'restart') node.restart();
      else if ('rumor' in step) node.receive(step);
      else node.core.poked(HEAD_POKE, step.bytes, BOB);
    node.core.advance(NOW + TTL_MS - 1);
    return node.core.context.bodies.get(head.address);
  };
  expect(outcomeOf(versions.slice(0, 3))).toBe(versions[2]!.rumor.bytes);
  await fc.assert(
    fc.property(
      fc.shuffledSubarray(steps),
      (order) => outcomeOf(order) === outcomeOf(steps.filter((one) => order.includes(one))),
    ),
    { ...RUNS, numRuns: 400 },
  );
});

test('a priority queue always has the lowest priority first', async () => {
  const changes = fc.array(fc.tuple(fc.nat(20), fc.option(fc.nat(50))), { size: 'large' });
  await fc.assert(
    fc.property(changes, (all) => {
      const [queue, model] = [new PriorityQueue<number>(), new Map<number, number>()];
      return all.every(([key, priority]) => {
        for (const one of [queue, model])
          if (priority === null) one.delete(key);
          else one.set(key, priority);
        const { key: lowest = -1, priority: least = Infinity } = queue.first ?? {};
        return least === Math.min(...model.values()) && (model.get(lowest) ?? Infinity) === least;
      });
    }),
    { ...RUNS, numRuns: 200 },
  );
});
