import { expect, test } from '@jest/globals';
import { MAX_WRITE_ITEMS, WRITE } from '../../../../src/extensions/keepers/outbox-wire.ts';
import { MAX_MUTED, PUSH_REGISTER } from '../../../../src/extensions/keepers/push-wire.ts';
import { outboxRequestIn, pushRequestIn, requestDataIn } from '../../../../src/extensions/keepers/server/requests.ts';
import { PUT } from '../../../../src/extensions/keepers/wire.ts';
import { decodedHeapBytes, encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { openEmbedded } from './open/storage/embedded.ts';
import { ANN, Instance } from './open/harness.ts';

const NONE = new Uint8Array(0);
const muted = Array.from({ length: MAX_MUTED }, () => '0'.repeat(10));

test('the requests with the most values are within the bound on decoding', () => {
  const items = Array.from({ length: MAX_WRITE_ITEMS }, (_, i) => [i + 1, NONE]);
  const write = { shelf: '0'.repeat(32), proof: NONE, chain: '0'.repeat(16), after: '', mark: '', items, last: 1 };
  const target = { endpoint: 'https://push.example', p256dh: 'a'.repeat(87), auth: 'a'.repeat(22) };
  const registration = { target, isVisible: true, hasSeen: true, blocked: muted, unheard: muted };
  expect(outboxRequestIn(WRITE, requestDataIn(encodePayload(write)))).toEqual({ mark: WRITE, data: write });
  expect(pushRequestIn(PUSH_REGISTER, requestDataIn(encodePayload(registration)))).toEqual({
    mark: PUSH_REGISTER,
    data: registration,
  });
});

test('a keeper for anybody refuses a dense poke without decoding it', async () => {
  const keeper = await new Instance((await openEmbedded()).database).start();
  const heapBefore = decodedHeapBytes();
  const refused = await keeper.poke(
    ANN,
    PUT,
    Array.from({ length: 65_000 }, () => NONE),
  );
  keeper.running.close();
  expect([refused, decodedHeapBytes() - heapBefore]).toEqual(['bad-form', 0]);
});
