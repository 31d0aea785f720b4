/** An operator that keeps the order, and emits some messages at once and others later. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { concatMap, merge, mergeMap, of, Subject, type Observable } from 'rxjs';
import { defineMarks, save, type Bowl } from '../../../src/gossip.ts';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { circleOf, lines, printed, type Scene } from './circle.ts';

const marks = defineMarks({ line: String });
const isOdd = ({ data }: Message): boolean => /[13579]$/.test(data as string);
const looksUpOdd = concatMap((one: Message) => (isOdd(one) ? Promise.resolve(one) : of(one)));

afterEach(() => void (printed.length = 0));

describe.each(['handlers', 'emitter', 'agent'] as const)('with %s', (form) => {
  test('`incoming` delivers a backlog in order', async () => {
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form }, bob: { incoming: looksUpOdd } });
    await bob.close();
    await ann.say(lines(600));
    await bob.start();
    await circle.pass(20_000);
    expect(bob.heard).toEqual(lines(600));
  });

  test('`outgoing` sends awaited calls in order', async () => {
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form }, ann: { outgoing: looksUpOdd } });
    await ann.say(lines(600));
    for (const line of lines(40, 'more')) await ann.say(line);
    await circle.pass(2_000);
    expect(bob.heard).toEqual([...lines(600), ...lines(40, 'more')]);
  });

  test('a call that passes `outgoing` at once has its id, and rejects for bad data, also behind late output', async () => {
    const late = new Subject<void>();
    const outgoing = concatMap((one: Message) =>
      one.mark === 'typing' ? late.pipe(concatMap(() => of(one))) : of(one),
    );
    const program = { form, marks: { typing: { schema: String } } };
    const { circle, ann, bob } = await circleOf('ann-bob', { all: program, ann: { outgoing } });
    await ann.say('typing', 'typing');
    const calls = Promise.allSettled([ann.app.publish('line', 'hello'), ann.app.publish('none', 'hello')]);
    late.next();
    late.complete();
    expect(await circle.until(calls)).toMatchObject([
      { value: expect.stringMatching(/^[0-9a-f]{64}$/) },
      { status: 'rejected' },
    ]);
    await circle.pass(2_000);
    expect(bob.heard).toEqual(['typing', 'hello']);
  });
});

test("a handler's message follows the output that came while its promise was pending", async () => {
  const outgoing = concatMap((one: Message) => (one.data === 'slow' ? circle.nap(100).then(() => one) : of(one)));
  const agent = { onPoke: () => circle.nap(200).then(() => marks.invent('line', 'quick')) };
  const { circle, ann, bob }: Scene = await circleOf('ann-bob', { all: { form: 'agent' }, ann: { outgoing, agent } });
  await ann.say('slow');
  await circle.until(ann.app.poke('say'));
  await circle.pass(2_000);
  expect(bob.heard).toEqual(['slow', 'quick']);
});

test('a message that `outgoing` makes up after a block overtakes no earlier call, and so not the block', async () => {
  const extra = new Subject<Message>();
  const outgoing = (messages$: Observable<Message>) => merge(messages$, extra);
  const { circle, ann, bob, cat } = await circleOf('ann-bob ann-cat', {
    all: { form: 'agent', hops: 1 },
    ann: { outgoing },
  });
  void ann.app.publish('line', 'before');
  void ann.node.pals.block(bob.id);
  extra.next({ mark: 'line', data: 'after' });
  await circle.pass(2_000);
  expect([bob.heard, cat.heard]).toEqual([['before'], ['before', 'after']]);
});

describe('after a failed write', () => {
  test('the queued output of `outgoing` is dropped if its call has rejected', async () => {
    const outgoing = mergeMap((one: Message) => (one.data === 'late' ? Promise.resolve(one) : [one]));
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, ann: { outgoing } });
    ann.disk.isFull = true;
    const calls = Promise.allSettled(['first', 'late'].map((line) => ann.app.publish('line', line)));
    expect(await circle.until(calls)).toMatchObject([{ status: 'rejected' }, { status: 'rejected' }]);
    ann.disk.isFull = false;
    await circle.pass(20_000);
    expect(bob.heard).toEqual([]);
  });

  async function savedAfterFailure(change: (one: Message) => Message) {
    const handle = (text: string, { saved }: Bowl) =>
      save('lines', [...((saved.get('lines') ?? []) as string[]), text]);
    const agent = { onPeek: (_: string, { saved }: Bowl) => saved.get('lines') };
    const incoming = concatMap((one: Message) => Promise.resolve(change(one)));
    const { circle, ann, bob } = await circleOf('ann-bob', {
      all: { form: 'agent' },
      bob: { handle, agent, incoming },
    });
    // The write with the lines succeeds. That of their way into the operator fails while its outputs are queued.
    let writes = 0;
    bob.disk.beforeWrite = () => ((writes += 1) === 2 ? Promise.reject(new Error('full')) : undefined);
    await ann.say(lines(100));
    await circle.pass(20_000);
    expect(bob.named('store-failed').length).toBeGreaterThan(0);
    return { saved: bob.app.peek('/') as string[], bob };
  }

  test.each([
    ['passes them on', (one: Message) => one],
    ['rebuilds them', ({ mark, data, id }: Message) => ({ mark, data, id: id! })],
  ])('an `incoming` that %s has each line saved once', async (_, change) => {
    expect((await savedAfterFailure(change)).saved).toEqual(lines(100));
  });

  test('the outputs of unknown origin are handed back, since their inputs may come again', async () => {
    const { saved, bob } = await savedAfterFailure(({ mark, data, src }) => ({
      mark,
      data: `${String(data)}!`,
      src: src!,
    }));
    expect(saved).toEqual(lines(100).map((line) => `${line}!`));
    expect(bob.counted('operator-dropped')).toBeGreaterThan(0);
  });
});
