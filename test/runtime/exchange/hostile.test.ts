/** A peer that breaks the protocol. It may cost its own link, and honest peers nothing. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { MAX_IN_FLIGHT } from '../../../src/runtime/exchange/send-window.ts';
import { RumorFrameReader, RumorFrameWriter, OFFER, WANT } from '../../../src/runtime/exchange/rumor-frame-format.ts';
import { HALF_ID_BYTES } from '../../../src/base/ids.ts';
import { settle, TestPeer } from './support/pair.ts';

const FRAMES = 300;

/** Cuts an honest frame and changes some of its bytes. */
const mutation = fc.record({
  frame: fc.nat(),
  cutAt: fc.option(fc.nat({ max: 200 })),
  bytes: fc.array(fc.tuple(fc.nat(), fc.constantFrom(0, 1, 2, 3, 4, 5, 127, 255)), { maxLength: 4 }),
});

test('hostile frames make `heard` and `answered` throw nothing but RangeError, and cost honest peers nothing', async () => {
  const property = fc.property(fc.array(mutation, { minLength: FRAMES, maxLength: FRAMES }), (mutations) => {
    const [ann, bob, cat, eve] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat'), new TestPeer('eve')];
    ann.link(bob);
    bob.link(cat);
    eve.link(bob, { isPal: false });
    const published: string[] = [];
    for (const [i, { frame, cutAt, bytes }] of mutations.entries()) {
      if (i % 10 === 0) {
        published.push(`honest ${i} ${'.'.repeat(i % 3 === 0 ? 1_200 : 20)}`);
        ann.publish(published.at(-1)!, 5);
        settle(ann, bob, cat, eve);
      }
      const base = eve.frames[frame % Math.max(eve.frames.length, 1)] ?? bob.frames[frame % bob.frames.length]!;
      const hostile = base.slice(0, cutAt ?? undefined);
      for (const [at, value] of bytes) if (hostile.length > 0) hostile[at % hostile.length] = value;
      for (const as of ['receive', 'receiveReply'] as const) {
        try {
          bob.exchange[as](bob.peerOf(eve), hostile, bob.nowMs);
        } catch (error) {
          if (!(error instanceof RangeError)) throw error;
          eve.cut(bob);
          eve.link(bob, { isPal: false });
        }
      }
    }
    settle(ann, bob, cat);
    // Eve may also publish: a changed body whose id fits is a rumor of hers.
    expect(cat.heard.filter((text) => published.includes(text))).toEqual(published);
  });
  await fc.assert(property, { numRuns: 10 });
  // Here she does.
  await fc.assert(property, { numRuns: 1, seed: -1588673164 });
});

/** Frames with a record for each of these invented rumors. */
function framesOf(kind: number, count: number): readonly Uint8Array[] {
  const writer = new RumorFrameWriter();
  const frames: Uint8Array[] = [];
  for (let i = 1; i <= count; i += 1) {
    const id = new Uint8Array(HALF_ID_BYTES);
    new DataView(id.buffer).setUint32(0, i);
    writer.head(kind, 1, 100, id);
    if (i % 1_000 === 0 || i === count) frames.push(writer.take().slice());
  }
  return frames;
}

test('records of unknown kinds are skipped by their length, and change nothing', () => {
  const [bob, eve] = [new TestPeer('bob'), new TestPeer('eve')];
  eve.link(bob, { isPal: false });
  const [offer] = framesOf(OFFER, 1) as [Uint8Array];
  const later = Uint8Array.of(6, 9, 9, 9, 3, 0, 0, 0, 1, 2, 3);
  const frame = Uint8Array.of(...later, ...offer, ...later);
  bob.exchange.receive(bob.peerOf(eve), frame, bob.nowMs);
  bob.exchange.receiveReply(bob.peerOf(eve), later);
  bob.turn();
  expect(recordsIn(bob.answers)).toBe(1);
  expect(() => bob.exchange.receive(bob.peerOf(eve), later.subarray(0, 10), bob.nowMs)).toThrow('malformed frame');
});

function recordsIn(frames: readonly Uint8Array[]): number {
  const reader = new RumorFrameReader();
  let count = 0;
  for (const frame of frames) for (reader.open(frame); reader.next();) count += 1;
  return count;
}

test('a peer can offer as many rumors in one turn as it may leave open, and is asked for each', () => {
  const [bob, eve] = [new TestPeer('bob'), new TestPeer('eve')];
  eve.link(bob, { isPal: false });
  for (const frame of framesOf(OFFER, MAX_IN_FLIGHT)) bob.exchange.receive(bob.peerOf(eve), frame, bob.nowMs);
  bob.turn();
  expect(recordsIn(bob.answers)).toBe(MAX_IN_FLIGHT);
});

test('a peer that asks for rumors without end and acknowledges none is cut off', () => {
  const [bob, eve] = [new TestPeer('bob'), new TestPeer('eve')];
  eve.link(bob, { isPal: false });
  const ask = (): void => {
    for (const frame of framesOf(WANT, MAX_IN_FLIGHT)) bob.exchange.receiveReply(bob.peerOf(eve), frame);
    bob.turn();
  };
  ask();
  ask();
  expect(ask).toThrow(RangeError);
  expect(recordsIn(bob.frames)).toBe(MAX_IN_FLIGHT);
});
