import { expect, test } from '@jest/globals';
import { ReadScheduler } from '../../../src/transport/links/read-scheduler.ts';
import type { Connection } from '../../../src/transport/transport.ts';

const nextTurn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

/** Connections whose messages take as long as the test says. */
function stage() {
  let nowMs = 0;
  const turns = new ReadScheduler({ now: () => nowMs });
  const said: string[] = [];
  const connect = (name: string, isFriend = false) => {
    const connection = {
      pause: () => void said.push(`${name} waits`),
      resume: () => void said.push(`${name} goes on`),
    } as unknown as Connection;
    const onMessage = ([halves = 0]: Uint8Array): void => {
      const ms = halves / 2;
      said.push(`${name} ${ms}`);
      nowMs += ms;
    };
    const listener = turns.share(
      connection,
      { onMessage, onClose: (reason) => void said.push(`${name} ${reason}`) },
      () => isFriend,
    );
    return {
      takes: (ms: number) => listener.onMessage(Uint8Array.of(2 * ms)),
      closes: () => listener.onClose('closed'),
    };
  };
  return { connect, said };
}

test('a stranger whose messages take 10 ms waits for the next turn, and a friend does not', async () => {
  const { connect, said } = stage();
  const [eve, ann] = [connect('eve'), connect('ann', true)];
  eve.takes(10);
  eve.takes(1);
  ann.takes(1);
  expect(said.splice(0)).toEqual(['eve 10', 'eve waits', 'ann 1']);
  await nextTurn();
  expect(said).toEqual(['eve 1', 'eve goes on']);
});

test('many quiet turns never add up to a wait', async () => {
  const { connect, said } = stage();
  const eve = connect('eve');
  for (let turn = 0; turn < 30; turn += 1) {
    eve.takes(0.5);
    await nextTurn();
  }
  expect(said).toEqual(Array.from({ length: 30 }, () => 'eve 0.5'));
});

test('a friend who takes 10 ms himself waits, too', async () => {
  const { connect, said } = stage();
  const [ann, bob] = [connect('ann', true), connect('bob', true)];
  ann.takes(10);
  ann.takes(1);
  bob.takes(9);
  bob.takes(9);
  expect(said).toEqual(['ann 10', 'ann waits', 'bob 9', 'bob 9']);
  await nextTurn();
});

test('strangers who wait come in turn, one message each, and a close comes last', async () => {
  const { connect, said } = stage();
  const [eve, dan] = [connect('eve'), connect('dan')];
  eve.takes(10);
  for (const ms of [4, 5, 6]) eve.takes(ms);
  eve.closes();
  dan.takes(7);
  said.length = 0;
  await nextTurn();
  expect(said.splice(0)).toEqual(['eve 4', 'dan 7', 'dan goes on']);
  await nextTurn();
  expect(said.splice(0)).toEqual(['eve 5', 'eve 6']);
  await nextTurn();
  expect(said).toEqual(['eve closed', 'eve goes on']);
});
