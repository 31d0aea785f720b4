import { expect, test } from '@jest/globals';
import { refuse, type Bowl } from '../../../src/base/agent.ts';
import { signallingAgent, type SignallingMessage } from '../../../src/network/hole-punch/signalling-agent.ts';
import type { PeerId } from '../../../src/base/ids.ts';

const PEER = 'a'.repeat(64) as PeerId;
const END = {
  name: 'them',
  password: 'p'.repeat(22),
  fingerprint: '0'.repeat(64),
  candidates: [{ host: '192.0.2.1', port: 7 }],
};

function poked(mark: string, data: unknown): { told: SignallingMessage[]; effects: unknown } {
  const told: SignallingMessage[] = [];
  const agent = signallingAgent({ received: (word) => (told.push(word), undefined), refused: () => undefined });
  return { told, effects: agent.onPoke?.({ mark, data }, { src: PEER } as Bowl) };
}

test('an offer and an answer differ by their marks', () => {
  expect(poked('direct-offer', { number: 3, ...END }).told).toEqual([
    { peer: PEER, number: 3, end: { ...END, part: 'offer' } },
  ]);
  expect(poked('direct-answer', { number: 3, ...END }).told).toEqual([
    { peer: PEER, number: 3, end: { ...END, part: 'answer' } },
  ]);
});

test('a browser may name its address as its own network knows it', () => {
  const candidates = [{ host: '7b7c4645-3f26-4c5f-876e-a02a02eb1bd0.local', port: 7 }];
  expect(poked('direct-offer', { number: 3, ...END, candidates }).told[0]?.end.candidates).toEqual(candidates);
});

test('a field that we do not know does no harm', () => {
  expect(poked('direct-offer', { number: 3, ...END, sdp: 'v=0' }).told).toEqual([
    { peer: PEER, number: 3, end: { ...END, part: 'offer' } },
  ]);
});

test.each<[string, object]>([
  ['a line break in a name', { name: 'them\r\na=x' }],
  ['a host that is no IP address', { candidates: [{ host: 'ann.example', port: 7 }] }],
  ['a name that a person gave a computer', { candidates: [{ host: 'printer.local', port: 7 }] }],
  ['more than eight candidates', { candidates: Array(9).fill(END.candidates[0]) }],
  ['a short password', { password: 'p' }],
])('%s is refused', (_what, change) => {
  expect(poked('direct-offer', { number: 3, ...END, ...change })).toEqual({ told: [], effects: refuse('bad-form') });
});
