import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { pairingHashes as hashes } from '../../../src/network/nearby/blinded-ids.ts';
import { Pairing, type PairingEffect, type PairingInput } from '../../../src/network/nearby/pairing.ts';

const [ANN, BOB, EVE] = ['a', 'b', 'e'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId, PeerId];
const nonce = (n: number): string => n.toString(16).padStart(32, '0');
const commitment = (of: PeerId, n: number): PairingInput => ({
  type: 'CommitmentReceived',
  from: of,
  commitment: hashes.commitment(of, nonce(n)),
});
const greeted = (peer: PeerId, n: number): PairingInput => ({ type: 'Greeted', peer, nonce: nonce(n) });

/** Hands messages between greetings until nobody has more to say. @returns what each side showed */
function talk(
  sides: ReadonlyMap<PeerId, Pairing>,
  starts: readonly (readonly [PeerId, PairingInput])[],
): readonly (readonly [PeerId, PairingEffect])[] {
  const queue = [...starts];
  const seen: (readonly [PeerId, PairingEffect])[] = [];
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    const [at, input] = next;
    for (const effect of sides.get(at)!.step(input)) {
      if (effect.type === 'SendCommitment')
        queue.push([effect.to, { type: 'CommitmentReceived', from: at, commitment: effect.commitment }]);
      else if (effect.type === 'SendNonce')
        queue.push([effect.to, { type: 'NonceReceived', from: at, nonce: effect.nonce }]);
      else seen.push([at, effect]);
    }
  }
  return seen;
}

const pair = (): ReadonlyMap<PeerId, Pairing> => new Map([ANN, BOB].map((peer) => [peer, new Pairing(peer, hashes)]));

test.each([
  [
    'at once',
    [
      [ANN, greeted(BOB, 1)],
      [BOB, greeted(ANN, 2)],
    ],
  ],
  [
    'in the other order',
    [
      [BOB, greeted(ANN, 2)],
      [ANN, greeted(BOB, 1)],
    ],
  ],
] as const)('two people who greet each other %s see the same digits', (_name, starts) => {
  const seen = talk(pair(), starts);
  const code = hashes.code([BOB, nonce(2)], [ANN, nonce(1)]);
  expect(code).toMatch(/^\d{6}$/);
  expect(seen).toHaveLength(2);
  expect(seen).toEqual(
    expect.arrayContaining([
      [ANN, { type: 'Compare', peer: BOB, code }],
      [BOB, { type: 'Compare', peer: ANN, code }],
    ]),
  );
});

test('a greeting that our user does not return reveals nothing', () => {
  expect(new Pairing(ANN, hashes).step(commitment(BOB, 2))).toEqual([]);
});

describe('somebody in the middle', () => {
  const committed = (n: number): Pairing => {
    const ann = new Pairing(ANN, hashes);
    ann.step(greeted(EVE, 1));
    ann.step(commitment(EVE, n));
    return ann;
  };

  test.each<{ name: string; before: () => Pairing; input: PairingInput; effects: readonly PairingEffect[] }>([
    {
      name: 'gets our nonce only for a commitment',
      before: () => {
        const ann = new Pairing(ANN, hashes);
        ann.step(greeted(EVE, 1));
        return ann;
      },
      input: { type: 'NonceReceived', from: EVE, nonce: nonce(2) },
      effects: [{ type: 'Refuse', reason: 'unexpected' }],
    },
    {
      name: 'cannot choose another nonce after seeing ours',
      before: () => committed(2),
      input: { type: 'NonceReceived', from: EVE, nonce: nonce(3) },
      effects: [
        { type: 'Fail', peer: EVE },
        { type: 'Refuse', reason: 'unexpected' },
      ],
    },
    {
      name: 'cannot commit to another nonce after seeing ours',
      before: () => committed(2),
      input: commitment(EVE, 3),
      effects: [{ type: 'Fail', peer: EVE }],
    },
    {
      name: 'cannot use the commitment of somebody else',
      before: () => {
        const ann = new Pairing(ANN, hashes);
        ann.step(greeted(EVE, 1));
        ann.step({ type: 'CommitmentReceived', from: EVE, commitment: hashes.commitment(BOB, nonce(2)) });
        return ann;
      },
      input: { type: 'NonceReceived', from: EVE, nonce: nonce(2) },
      effects: [
        { type: 'Fail', peer: EVE },
        { type: 'Refuse', reason: 'unexpected' },
      ],
    },
  ])('$name', ({ before, input, effects }) => {
    expect(before().step(input)).toEqual(effects);
  });

  test('after a new commitment, our user has to greet again, with another nonce', () => {
    const ann = committed(2);
    ann.step(commitment(EVE, 3));
    expect(ann.step(greeted(EVE, 9))).toEqual([
      { type: 'SendCommitment', to: EVE, commitment: hashes.commitment(ANN, nonce(9)) },
      { type: 'SendNonce', to: EVE, nonce: nonce(9) },
    ]);
  });

  test('passes on what both say, and the two still see different digits', () => {
    const ann = new Pairing(ANN, hashes);
    const bob = new Pairing(BOB, hashes);
    ann.step(greeted(EVE, 1));
    bob.step(greeted(EVE, 2));
    const codes = [ann, bob].map((side, i) => {
      side.step(commitment(EVE, 5 + i));
      return side.step({ type: 'NonceReceived', from: EVE, nonce: nonce(5 + i) });
    });
    expect(codes.map(([effect]) => effect?.type)).toEqual(['Compare', 'Compare']);
    expect(codes[0]).not.toEqual(codes[1]);
  });

  test('has three guesses, and those whom our user accepts do not count', () => {
    const ann = new Pairing(ANN, hashes);
    const guess = (n: number): readonly PairingEffect[] => {
      const begun = ann.step(greeted(EVE, n));
      ann.step(commitment(EVE, n));
      ann.step({ type: 'NonceReceived', from: EVE, nonce: nonce(n) });
      return begun;
    };
    guess(1);
    ann.step({ type: 'Accepted', peer: EVE });
    ann.step({ type: 'Accepted', peer: EVE });
    for (const n of [2, 3, 4]) expect(guess(n)).toEqual([expect.objectContaining({ type: 'SendCommitment' })]);
    expect(guess(5)).toEqual([{ type: 'Refuse', reason: 'too-many-tries' }]);
  });
});

test('a crowd that greets us does not push out a greeting of our user', () => {
  const ann = new Pairing(ANN, hashes);
  ann.step(greeted(BOB, 1));
  for (let n = 0; n < 1_000; n += 1) ann.step(commitment(n.toString(16).padStart(64, '0') as PeerId, n));
  expect(ann.step(commitment(BOB, 2))).toEqual([{ type: 'SendNonce', to: BOB, nonce: nonce(1) }]);
  // The oldest are forgotten.
  expect(ann.step(greeted('0'.repeat(64) as PeerId, 7)).map(({ type }) => type)).toEqual(['SendCommitment']);
  expect(ann.step(greeted((999).toString(16).padStart(64, '0') as PeerId, 8)).map(({ type }) => type)).toEqual([
    'SendCommitment',
    'SendNonce',
  ]);
});
