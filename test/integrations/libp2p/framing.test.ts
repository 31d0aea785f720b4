import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { frame, MessageReader } from '../../../src/integrations/libp2p/framing.ts';

/** As the stream delivers them: cut anywhere. */
function* cut(bytes: Uint8Array, sizes: readonly number[]): Generator<Uint8Array> {
  let from = 0;
  for (const size of [...sizes, bytes.length]) {
    yield bytes.subarray(from, from + size);
    from += size;
  }
}

test('messages come out as they went in, wherever the stream is cut', async () => {
  const message = fc.oneof(fc.uint8Array({ maxLength: 600 }), fc.string({ maxLength: 100, unit: 'grapheme' }));
  await fc.assert(
    fc.property(fc.array(message), fc.array(fc.nat(300)), (messages, sizes) => {
      const reader = new MessageReader();
      const stream = Buffer.concat(messages.map(frame));
      expect([...cut(new Uint8Array(stream), sizes)].flatMap((part) => reader.read(part))).toEqual(messages);
    }),
  );
});
