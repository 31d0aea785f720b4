import { expect, test } from '@jest/globals';
import { from, Subject } from 'rxjs';
import type { AgentEvent } from '../../src/base/agent.ts';
import { revertOutcome } from '../../src/integrations/share/page/revert-outcome.ts';
import { exchange } from '../extensions/replicas/layer/offline-device.ts';
import { card, StoreDevice, type Loose } from '../extensions/replicas/state/store-device.ts';

const EMPTY = { cards: [] };
const migrations = [{ up: (data: Loose) => ({ ...data, tags: [] }) }];

test.each([
  [false, 'whole', 'a'],
  [true, 'partial', 'by Mum'],
])('with a newer edit (%s), bringing back what an old phone overwrote is %s', async (isEdited, outcome, title) => {
  const dad = new StoreDevice('dad', EMPTY).edit((s) => (s.cards = [card('a')]));
  const mum = await new StoreDevice('mum', EMPTY, { migrations }).take(dad.disk.log).rebuilt();
  if (isEdited) mum.edit((s) => (s.cards[0].title = 'by Mum'));
  dad.edit((s) => (s.cards[0].title = 'by Dad'));
  exchange(mum, dad);
  await mum.rebuilt();
  const { id, gone } = (await mum.past.history()).findLast(({ by }) => by === 'dad')!;
  const [events$, before] = [new Subject<AgentEvent>(), mum.events.length];
  const revert = async (): Promise<boolean> => {
    const result = await mum.past.revert({ id, address: gone[0]!.address });
    for (const event of mum.events.slice(before)) events$.next(event);
    return result;
  };
  expect([await revertOutcome(events$, revert), mum.save().value.cards[0].title]).toEqual([outcome, title]);
});

test('earlier events do not count, and a revert that logs nothing has no effect', async () => {
  const earlier$ = from([{ name: 'call-rejected', reason: 'overridden' } as const]);
  expect(await revertOutcome(earlier$, () => Promise.resolve(true))).toBe('whole');
  expect(await revertOutcome(earlier$, () => Promise.resolve(false))).toBe('none');
});
