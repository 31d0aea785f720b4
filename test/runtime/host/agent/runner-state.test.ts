import { expect, test } from '@jest/globals';
import { RunnerState } from '../../../../src/runtime/host/agent/runner-state.ts';
import { ManualClock } from '../../../support/clock.ts';

function stateOf() {
  const clock = new ManualClock();
  const state = new RunnerState(clock);
  const log: string[] = [];
  const enter = (name: Parameters<RunnerState['enter']>[0]) => {
    const end = { late: () => log.push(`${name} late`), abandoned: () => log.push(`${name} abandoned`) };
    const leave = state.enter(name, 1_000, end);
    return () => leave(() => log.push(`${name} left`));
  };
  return { clock, state, log, enter };
}

test('a phase ends once, by its result or by its timeout', () => {
  const { clock, state, log, enter } = stateOf();
  const leave = enter('awaiting');
  expect(state.phase).toBe('awaiting');
  leave();
  leave();
  const leaveLate = enter('restarting');
  clock.advance(1_000);
  leaveLate();
  expect([state.phase, log]).toEqual(['running', ['awaiting left', 'restarting late']]);
});

test('a delivery that has settled ends when the runner says so', () => {
  const { state, log, enter } = stateOf();
  const settle = enter('handling');
  expect([state.phase, state.delivery, state.endDelivery()]).toEqual(['running', 'handling', false]);
  settle();
  expect([state.delivery, log]).toEqual(['settled', []]);
  expect([state.endDelivery(), state.delivery, log]).toEqual([true, 'none', ['handling left']]);
});

test('a delivery that has settled is never late, however long the queue behind it takes', () => {
  const { clock, state, log, enter } = stateOf();
  enter('handling')();
  clock.advance(1_000);
  expect([state.delivery, log]).toEqual(['none', ['handling left']]);
});

test('the late result of a delivery does not touch the next one', () => {
  const { clock, state, log, enter } = stateOf();
  const settleLate = enter('handling');
  clock.advance(1_000);
  enter('handling')();
  settleLate();
  expect([state.endDelivery(), log]).toEqual([true, ['handling late', 'handling left']]);
});

test('`renew` restarts the timeout of the delivery, and not that of the phase beside it', () => {
  const { clock, state, log, enter } = stateOf();
  enter('handling');
  enter('awaiting');
  clock.advance(900);
  state.renew();
  clock.advance(900);
  expect([state.delivery, log]).toEqual(['handling', ['awaiting late']]);
});

test('a stop abandons all waits, and is final', () => {
  const { clock, state, log, enter } = stateOf();
  enter('handling');
  enter('awaiting');
  enter('passing');
  state.stop();
  state.abandon(new Error('stopped'));
  clock.advance(1_000);
  expect(log).toEqual(['awaiting abandoned', 'passing abandoned', 'handling abandoned']);
  enter('awaiting')();
  expect([state.phase, state.delivery]).toEqual(['stopped', 'none']);
});
