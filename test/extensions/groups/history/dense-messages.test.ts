/** Dense messages stay bytes in a group's history, and the app cannot tell. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { History } from '../../../../src/extensions/groups/history/history.ts';
import { DETACHED_MESSAGES } from '../../../../src/extensions/groups/messages/erasure/detached-content-format.ts';
import type { Entry } from '../../../../src/extensions/groups/messages/message-log.ts';
import { COUNTED_MESSAGES, type MessageCodec } from '../../../../src/extensions/groups/messages/wire-format-codecs.ts';
import { DenseData } from '../../../../src/marks/dense-data.ts';
import { encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { next } from '../../../support/nodes.ts';
import { Friends } from '../support/friends.ts';
import { idOf } from '../support/members.ts';

const ANN = idOf(1);
const points = (x: number): number[][] => Array.from({ length: 200 }, (_, y) => [x, y]);

/** Pushes every other value out of the cache. */
const emptyCache = (): unknown => new DenseData(2 ** 30, () => undefined).value;

function entryOf(codec: MessageCodec, data: unknown, number = 1): Entry {
  const sign = (body: unknown): Uint8Array =>
    new Uint8Array(Buffer.concat([Buffer.from(ANN, 'hex'), Buffer.alloc(64), encodePayload(body)]));
  return codec.signed({ author: ANN, number, order: number, at: 1, before: undefined }, { data }, sign);
}

function historyOf(...entries: readonly Entry[]): { history: History<unknown>; events: string[] } {
  const events: string[] = [];
  const history = new History<unknown>(ANN, 'Ann', ({ name }) => events.push(name));
  history.reread({ people: [{ id: ANN, name: 'Ann', devices: [ANN] }] as never });
  history.add(entries, true);
  return { history, events };
}

test.each([
  { version: 2, codec: COUNTED_MESSAGES },
  { version: 3, codec: DETACHED_MESSAGES },
])('an own and a received entry of protocol v$version decode dense data on demand', ({ codec }) => {
  const own = entryOf(codec, points(1));
  for (const entry of [own, codec.entryOf(own.signed)]) {
    const before = entry?.data;
    expect(entry?.data).toBe(before);
    emptyCache();
    expect(entry?.data).not.toBe(before);
    expect(entry?.data).toEqual(points(1));
  }
  expect(entryOf(codec, { text: 'hi' }).dense).toBeUndefined();
});

test('a schema judges dense data once, however often the history is rebuilt', () => {
  const { history, events } = historyOf(
    entryOf(DETACHED_MESSAGES, points(1)),
    entryOf(DETACHED_MESSAGES, points(2), 2),
  );
  let checks = 0;
  const schema = z
    .array(z.array(z.number()))
    .refine(([first]) => (checks += 1) > 0 && first?.[0] === 1)
    .transform(({ length }) => length);
  history.reread({ schema });
  emptyCache();
  history.reread({ schema, muted: new Set() });
  expect([checks, events]).toEqual([2, ['invalid']]);
  expect(history.messages.map(({ data }) => data)).toEqual([200]);
});

test('data that a schema refuses at a later reading do not reach the app', () => {
  const { history } = historyOf(entryOf(DETACHED_MESSAGES, points(1)));
  let isAccepting = true;
  history.reread({ schema: z.unknown().refine(() => isAccepting) });
  emptyCache();
  isAccepting = false;
  expect(() => history.messages[0]?.data).toThrow(expect.objectContaining({ code: 'HEARSAY_BAD_DATA' }));
});

test('dense messages can be edited and taken back, and stay so after a restart', async () => {
  const friends = new Friends();
  const [annNode, bobNode] = [await friends.node('Ann'), await friends.node('Bob')];
  const ann = await annNode.group('trip');
  const bob = await bobNode.accept(await ann.invite(), { as: 'trip' });
  for (const x of [1, 2, 3]) await ann.send(points(x));
  const [first = '', second = ''] = ann.history.map(({ id }) => id);
  await ann.edit(first, points(4));
  await ann.takeBack(second);
  await next(bob.history$, (all) => all.length === 2 && all[0]?.edited === true && all[1]?.id !== second);
  await bobNode.close();
  const again = await (await friends.again(bobNode, 'Bob')).group('trip');
  emptyCache();
  for (const { history } of [ann, again]) expect(history.map(({ data }) => data)).toEqual([points(4), points(3)]);
});
