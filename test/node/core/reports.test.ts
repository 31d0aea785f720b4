/** Each loss raises an event, and is printed unless the user chose it. */
import { describe, expect, test } from '@jest/globals';
import { catchError, concatMap, filter, map, of, pipe, retry, take } from 'rxjs';
import * as z from 'zod';
import { sentenceOf } from '../../../src/node/problems/sentences.ts';
import type { Message, Operator } from '../../../src/wrapper/intercept/operator-types.ts';
import { circleOf, lines, printed, type Scene } from './circle.ts';

const SHORT = { schema: z.string().max(5) };

describe('a message that the schema refuses raises `invalid-data`', () => {
  test('if it has waited for the handler across a restart', async () => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { bob: { handle: () => circle.nap(20_000) } });
    await ann.say(['first', 'far too long']);
    await bob.kill();
    await bob.start({ marks: { line: SHORT }, handle: undefined });
    await circle.pass(5_000);
    expect([bob.heard, bob.told('invalid-data')]).toEqual([['first'], ['1']]);
  });

  test('if it leaves the quarantine after an update', async () => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { ann: { marks: { poll: { schema: String } } } });
    await ann.say('far too long', 'poll');
    await circle.pass(2_000);
    await bob.close();
    await bob.start({ marks: { poll: SHORT } });
    await circle.pass(5_000);
    expect(bob.named('invalid-data')).toMatchObject([{ method: 'poll', peer: ann.id }]);
  });
});

test('a message that `accept` could not judge is reported as not forwarded, also if it never reached the quarantine', async () => {
  const marks = { poll: { schema: String } };
  const slow = { accept: () => true, handle: () => circle.nap(20_000) };
  const { circle, ann, bob, cat }: Scene = await circleOf('ann-bob bob-cat', {
    ann: { marks },
    bob: slow,
    cat: { marks },
  });
  await ann.say('first');
  await ann.say('tea?', 'poll');
  await bob.kill();
  await bob.start({ marks, handle: undefined });
  await circle.pass(30_000);
  expect([bob.heard, cat.heard, bob.told('dropped')]).toEqual([['first', 'tea?'], ['first'], ['not-forwarded 1']]);
});

test('a close hands back the delayed messages that wait behind a slow agent', async () => {
  const incoming = concatMap((message: Message) => Promise.resolve(message));
  const slow = { incoming, handle: () => circle.nap(20_000) };
  const { circle, ann, bob }: Scene = await circleOf('ann-bob', { all: { form: 'agent' }, bob: slow });
  await ann.say(lines(3));
  await circle.pass(25_000);
  await bob.close();
  const handedBack = bob.named('operator-dropped').flatMap(({ value }) => (value as Message[]).map(({ data }) => data));
  expect([bob.heard, handedBack]).toEqual([lines(1), lines(3).slice(1)]);
});

describe('an operator that catches an error', () => {
  async function caughtBy(catching: (check: Operator) => Operator) {
    const check: Operator = concatMap(async (message: Message) => {
      await circle.nap(1_000);
      if (message.data === 'line 1') throw new Error('the checker is away');
      return message;
    });
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { ann: { outgoing: catching(check) } });
    await ann.say(lines(4));
    await circle.pass(10_000);
    const handedBack = ann.named('operator-dropped').flatMap(({ value }) => value as Message[]);
    return { arrived: bob.heard, handedBack: handedBack.map(({ data }) => data) };
  }

  test.each<[string, (check: Operator) => Operator]>([
    ['retry', (check) => pipe(check, retry())],
    [
      'catchError',
      (check) =>
        pipe(
          check,
          catchError((_error, again$) => again$),
        ),
    ],
  ])('with %s hands back the queue that goes with it', async (_, catching) => {
    expect(await caughtBy(catching)).toEqual({ arrived: ['line 0'], handedBack: lines(4).slice(1) });
    expect(printed).toEqual([expect.stringMatching(/3 messages may be lost.*Catch it inside the step/)]);
  });

  test('inside its step loses no other message, and prints nothing', async () => {
    const inside = (check: Operator) =>
      concatMap((message: Message) =>
        of(message).pipe(
          check,
          catchError(() => []),
        ),
      );
    expect(await caughtBy(inside)).toEqual({ arrived: ['line 0', 'line 2', 'line 3'], handedBack: [] });
    expect(printed).toEqual([]);
  });
});

describe('a node without a logger prints', () => {
  test("a message above its `maxPayloadBytes`, with the limit's name", async () => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { ann: { limits: { maxPayloadBytes: 2 ** 18 } } });
    await ann.say('x'.repeat(100_000));
    await circle.pass(2_000);
    expect(printed).toEqual([expect.stringMatching(/too large.*same `limits.maxPayloadBytes`/)]);
    expect(await circle.until(bob.app.explain())).toContain('maxPayloadBytes');
  });

  test('a message that a close cuts off in `outgoing`', async () => {
    const outgoing = concatMap((message: Message) => circle.nap(60_000).then(() => message));
    const { circle, ann }: Scene = await circleOf('ann-bob', { ann: { outgoing } });
    await ann.say('hello');
    await ann.close();
    expect(printed).toEqual([expect.stringMatching(/1 message may be lost \(`operator-dropped`: `outgoing` ended/)]);
  });

  test('the end of an operator', async () => {
    const { circle, ann }: Scene = await circleOf('ann-bob', { ann: { outgoing: take(1) } });
    await ann.say(lines(1));
    await circle.pass(1_000);
    expect(printed).toEqual([expect.stringMatching(/`outgoing` has completed.*`repeat\(\)`/)]);
  });

  test('nothing for the messages that an operator filters, also at a close', async () => {
    const outgoing = pipe(
      filter(({ data }: Message) => data !== 'line 1'),
      map((message: Message) => ({ ...message })),
    );
    const { ann, bob } = await circleOf('ann-bob', { ann: { outgoing } });
    await ann.say(lines(3));
    await ann.close();
    expect([bob.heard, printed]).toEqual([['line 0', 'line 2'], []]);
  });
});

test('the sentence for data in another CBOR encoding does not blame the schema', () => {
  const problem = { app: 'chat', kind: 'peer', name: 'invalid-data', method: 'line', peer: '', count: 0 } as const;
  expect(sentenceOf({ ...problem, reason: 'not-canonical' })).toMatch(/^[^]*\(not-canonical\).*canonical CBOR\.$/);
  expect(sentenceOf({ ...problem, reason: 'expected a string' })).toContain('do not fit the schema');
});
