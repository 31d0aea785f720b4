/** No link stays up while its messages stop in silence. */
import { describe, expect, test } from '@jest/globals';
import { first } from 'rxjs';
import { AUTHOR, circleOf, FOLLOWER, OPEN } from './circle.ts';

describe.each([
  ['friend', 'ann-bob', {}, {}],
  ['follower', 'bob>ann', AUTHOR, FOLLOWER],
  ['stranger', 'bob~ann', OPEN, OPEN],
])("a %s's subscription", (_, edges, author, reader) => {
  test.each([
    ['throws', () => Promise.reject(new Error('the database is away'))],
    ['times out', () => new Promise<never>(() => undefined)],
  ])('is served after an `onWatch` that %s once', async (_how, fail) => {
    let failures = 0;
    const agent = { onWatch: () => (failures-- > 0 ? fail() : undefined) };
    const programs = { all: { form: 'agent' as const }, ann: { ...author, agent }, bob: reader };
    const { circle, ann, bob } = await circleOf(edges, programs);
    await bob.close();
    failures = 1;
    await bob.start();
    await circle.pass(60_000);
    await ann.say('hello');
    await circle.pass(2_000);
    expect([bob.heard, ann.named('failed').length]).toEqual([['hello'], 1]);
  });
});

describe('under `durable: false`, `status.online`', () => {
  test('lists a friend only once a message would reach them', async () => {
    let admit!: () => void;
    const admitted = new Promise<void>((resolve) => (admit = resolve));
    const waiting = { agent: { onWatch: () => admitted }, limits: { handlerTimeoutMs: 600_000 } };
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent', durable: false }, ann: waiting });
    expect(ann.app.status.online).toEqual([]);
    ann.app.status$
      .pipe(first(({ online }) => online.length > 0))
      .subscribe(() => void ann.app.publish('line', 'welcome'));
    admit();
    await circle.pass(2_000);
    expect(bob.heard).toEqual(['welcome']);
  });

  test('lists a friend whom `tell` excludes', async () => {
    const programs = { all: { durable: false }, ann: { tell: { label: 'family' } } };
    const { ann, bob } = await circleOf('ann-bob', programs);
    expect(ann.app.status.online).toMatchObject([{ id: bob.id }]);
  });
});
