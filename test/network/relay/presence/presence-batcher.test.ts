/** When a caller sends presence queries, and what it decides without an answer. */
import { expect, test } from '@jest/globals';
import { PresenceBatcher, type PresenceInput } from '../../../../src/network/relay/presence/presence-batcher.ts';
import { decodeQuery, encodeQuery, MAX_CALLS } from '../../../../src/network/relay/presence/presence-codec.ts';

type Input = PresenceInput<{ readonly call: string }>;
const asked = (digit: string): Input => ({ type: 'Asked', dial: { call: digit.repeat(32) } });
const answer = (...bytes: number[]): Input => ({ type: 'Received', message: Uint8Array.from(bytes) });
const OPENED: Input = { type: 'Opened' };
const LOST: Input = { type: 'Lost' };
const TIMER: Input = { type: 'TimerFired' };
const ASKING = [asked('a'), asked('b'), OPENED];
const PAUSING = [...ASKING, answer(0, 0)];

/** The effects of the last input. */
function effectsOf(inputs: readonly Input[]): string {
  const batcher = new PresenceBatcher();
  const effects = inputs.map((input) => batcher.step(input)).at(-1) ?? [];
  const words = effects.map((effect) => {
    if (effect.type === 'Send')
      return `ask ${decodeQuery(effect.message)
        ?.map((call) => call[0])
        .join('')}`;
    if (effect.type === 'Decide') return `${effect.shouldDial ? 'dial' : 'skip'} ${effect.dial.call[0]}`;
    return effect.type === 'SetTimer' ? `${effect.delayMs} ms` : effect.type.toLowerCase();
  });
  return words.join(', ');
}

test.each<[string, Input[], string]>([
  ['the first dial opens a connection', [asked('a')], 'open, 5000 ms'],
  ['the dials that waited for the connection share one query', ASKING, 'ask ab, 2000 ms'],
  ['an answer decides only the dials of its query', [...ASKING, asked('c'), answer(0, 1)], 'skip a, dial b, 500 ms'],
  ['a dial waits during the pause', [...PAUSING, asked('a')], ''],
  ['an absent peer is asked for again after the pause', [...PAUSING, asked('a'), TIMER], 'ask a, 2000 ms'],
  ['an idle connection asks at once', [...PAUSING, TIMER, asked('c')], 'ask c, 2000 ms'],
  ['an idle connection closes', [...PAUSING, TIMER, TIMER], 'close'],
  ['all dial if the connection does not open', [asked('a'), LOST], 'close, dial a'],
  ['all dial if the relay is silent', [...ASKING, asked('c'), TIMER], 'close, dial a, dial b, dial c'],
  ['all dial after a malformed answer', [...ASKING, answer(0)], 'close, dial a, dial b, 600000 ms'],
  ['all dial after a reset', [...ASKING, { type: 'Reset' }], 'close, dial a, dial b'],
  ['an answer without a query decides nothing', [...PAUSING, asked('c'), answer(0)], 'close, dial c'],
  ['a relay that cuts off the first query is not asked again', [...ASKING, LOST, asked('c')], 'dial c'],
  ['such a relay is asked again much later', [...ASKING, LOST, TIMER, asked('c')], 'open, 5000 ms'],
  ['a relay that has answered is asked again', [...PAUSING, asked('a'), TIMER, LOST, asked('c')], 'open, 5000 ms'],
  ['a dial that finds the queue full goes ahead', [...Array<Input>(MAX_CALLS).fill(asked('a')), asked('b')], 'dial b'],
])('%s', (_, inputs, effects) => {
  expect(effectsOf(inputs)).toBe(effects);
});

test('a query is 01 and 1 to 256 reservation ids, so that no secret is one', () => {
  const call = '00ff'.repeat(8);
  expect(Buffer.from(encodeQuery([call, call])).toString('hex')).toBe(`01${call}${call}`);
  expect(decodeQuery(encodeQuery([call]))).toEqual([call]);
  const lengths = [0, 1, 16, 17, 18, 4_097, 4_113];
  expect(lengths.filter((length) => decodeQuery(new Uint8Array(length).fill(1)))).toEqual([17, 4_097]);
  expect(decodeQuery(new Uint8Array(17))).toBeUndefined();
});
