import { expect, test } from '@jest/globals';
import { atTurnEnd, postponeTurnEnd, takeTurn } from '../../../src/base/util/turn-end.ts';

const nextTurn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

test('calls wait for the work of all nodes in this turn, and not for work that they cause', async () => {
  const log: string[] = [];
  for (const name of ['ann', 'bob'])
    takeTurn(() => {
      log.push(`${name} works`);
      atTurnEnd(() => log.push(`${name} sends`));
      takeTurn(() => log.push(`${name} works again`));
    });
  await nextTurn();
  expect(log.splice(0)).toEqual(['ann works', 'bob works', 'ann sends', 'bob sends']);
  await nextTurn();
  expect(log).toEqual(['ann works again', 'bob works again']);
});

test('between turns, a call waits for the next turn of the event loop', async () => {
  takeTurn(() => undefined);
  await nextTurn();
  const log: string[] = [];
  atTurnEnd(() => log.push('sent'));
  await Promise.resolve();
  expect(log).toEqual([]);
  await nextTurn();
  expect(log).toEqual(['sent']);
});

test('a postponed turn sends after the work that it has caused, and the next one sends at once', async () => {
  const log: string[] = [];
  takeTurn(() => {
    atTurnEnd(() => log.push('bye'));
    takeTurn(() => log.push('kick'));
    postponeTurnEnd();
  });
  await nextTurn();
  await nextTurn();
  takeTurn(() => atTurnEnd(() => log.push('news')));
  await nextTurn();
  expect(log).toEqual(['kick', 'bye', 'news']);
});
