/** Tests that an author and its receivers give a message the same Lamport timestamp. */
import { expect, test } from '@jest/globals';
import { DETACHED_MESSAGES } from '../../../../src/extensions/groups/messages/erasure/detached-content-format.ts';
import { COUNTED_MESSAGES } from '../../../../src/extensions/groups/messages/wire-format-codecs.ts';
import { CircleOfV2, NOW } from '../support/circle.ts';

const CAP = 2 ** 42;

test.each([
  { version: 2, codec: COUNTED_MESSAGES, orders: [CAP - 1, CAP + NOW, CAP + NOW] },
  { version: 3, codec: DETACHED_MESSAGES, orders: [CAP - 1, CAP + NOW, CAP + NOW] },
])('in group protocol v$version, author and receiver agree on an order near the cap', ({ codec, orders }) => {
  const ann = new CircleOfV2('Ann').members[0]!;
  const own = [CAP - 1, CAP, CAP + 5].map((order) =>
    codec.signed({ author: ann.identity.id, number: 1, order, at: NOW, before: undefined }, { data: 'hi' }, (body) =>
      ann.sign(body),
    ),
  );
  expect(own.map(({ signed }) => codec.entryOf(signed)?.order)).toEqual(orders);
  expect(own.map(({ order }) => order)).toEqual(orders);
});
