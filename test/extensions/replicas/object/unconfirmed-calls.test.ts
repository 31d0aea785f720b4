import { expect, test } from '@jest/globals';
import type { Effect } from '../../../../src/base/agent.ts';
import { UnconfirmedCalls, UNSIGNED } from '../../../../src/extensions/replicas/object/unconfirmed-calls.ts';

function counter() {
  const saved = new Map<string, unknown>();
  const commit = (effect: Effect): unknown => effect.type === 'save' && saved.set(effect.key, effect.value);
  return { saved, commit, calls: new UnconfirmedCalls(saved) };
}

test('two peers that confirm the same calls leave a later one unconfirmed', () => {
  const { calls, commit } = counter();
  commit(calls.add('anybody', true));
  const totals = calls.totals(() => true)!;
  commit(calls.add('anybody', true));
  commit(calls.confirm(totals, 0));
  commit(calls.confirm(totals, 0));
  expect(calls.count).toBe(1);
});

test('an own unsigned call saves the same as one of somebody else, and only it is counted', () => {
  const [author, other] = [counter(), counter()];
  author.commit(author.calls.add(UNSIGNED, true));
  other.commit(other.calls.add(UNSIGNED, false));
  expect(author.saved).toEqual(other.saved);
  expect([author.calls.count, other.calls.count]).toEqual([1, 0]);
});
