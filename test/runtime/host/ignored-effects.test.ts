/** An effect that cannot do what its agent meant must not pass in silence. */
import { expect, test } from '@jest/globals';
import { concat, lastValueFrom, NEVER, of, toArray } from 'rxjs';
import { fact, refuse, type Agent } from '../../../src/gossip.ts';
import { next, TestNetwork } from '../../support/core-nodes.ts';

test('a refusal from the Observable of `onWatch` ends the subscription before anything behind it', async () => {
  const onWatch: Agent['onWatch'] = () => concat(of(refuse('private'), fact([], 'note', 'secret')), NEVER);
  const app = await (await new TestNetwork().node('ann')).run('notes', { onWatch });
  expect(await lastValueFrom(app.watch('/notes').pipe(toArray()))).toEqual([]);
});

test.each<[string, NonNullable<Agent['onPoke']>, string]>([
  ['a refusal from the Observable of `onPoke`', () => of(refuse('full')), "refuse('full') too late"],
  ['a fact without a path outside `onWatch`', () => fact([], 'note', 'milk'), '`note` has no path'],
])('%s is reported', async (_what, onPoke, reason) => {
  const app = await (await new TestNetwork().node('ann')).run('notes', { onPoke });
  const [event] = await Promise.all([next(app.events$), app.poke('go')]);
  expect([event.name, event.reason]).toEqual(['effect-ignored', expect.stringContaining(reason)]);
});
