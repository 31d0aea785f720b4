import { describe, expect, test } from '@jest/globals';
import { pickJoins, pickProbe, probeDelayMs } from '../../../../src/network/hyparview/contacts/probe-selection.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { contactOf, peerOf } from '../peers.ts';

const book = (size: number) => Array.from({ length: size }, (_, at) => contactOf(at + 1));

describe('probing', () => {
  test('a topic is probed every 30 to 90 s', () => {
    const random = seededRandom(1);
    const delays = Array.from({ length: 1_000 }, () => probeDelayMs(random));
    expect(Math.min(...delays)).toBeGreaterThanOrEqual(30_000);
    expect(Math.max(...delays)).toBeLessThanOrEqual(90_000);
    expect(Math.max(...delays) - Math.min(...delays)).toBeGreaterThan(50_000);
  });

  test.each([
    [1, 1],
    [10, 1],
    [20, 0.5],
    [64, 10 / 64],
  ])('a book with %i entries is probed with a probability of %f', (size, share) => {
    const random = seededRandom(2);
    let probes = 0;
    for (let i = 0; i < 4_000; i += 1) if (pickProbe(book(size), () => false, random) !== undefined) probes += 1;
    expect(probes / 4_000).toBeCloseTo(share, 1);
  });

  test('any entry but a neighbour can be probed', () => {
    const random = seededRandom(3);
    const picked = new Set(
      Array.from({ length: 200 }, () => pickProbe(book(4), (peer) => peer === peerOf(2), random)?.peer),
    );
    expect([...picked].sort()).toEqual([1, 3, 4].map(peerOf));
    expect(pickProbe(book(1), () => true, random)).toBeUndefined();
    expect(pickProbe([], () => false, random)).toBeUndefined();
  });
});

// test/rules.md#address-book
describe('joining', () => {
  /** The numbers of the picks of 200 draws, from a book whose entries up to `former` have been neighbours. */
  function draws(size: number, former: number): number[][] {
    const [entries, random] = [book(size), seededRandom(4)];
    const numberOf = (peer: string): number => 1 + entries.findIndex((entry) => entry.peer === peer);
    return Array.from({ length: 200 }, () =>
      pickJoins(entries, (peer) => numberOf(peer) <= former, random).map(({ peer }) => numberOf(peer)),
    );
  }
  const allOf = (numbers: readonly (number | undefined)[]): unknown[] => [...new Set(numbers)].sort((a, b) => a! - b!);

  test.each([
    [64, 64, 8],
    [64, 1, 8],
    [9, 0, 8],
    [2, 1, 2],
  ])('a book of %i entries with %i former neighbours gives %i different ones', (size, former, count) => {
    expect(allOf(draws(size, former).map((picks) => new Set(picks).size))).toEqual([count]);
  });

  test('the latest neighbours come first, and then one of the earliest, not the peers that were only named', () => {
    const picks = draws(64, 40);
    expect([0, 1, 2].map((at) => allOf(picks.map((each) => each[at])))).toEqual([[40], [38, 39], [1, 2, 3, 4]]);
  });

  test('each entry has a chance among the first four, which hosts cannot displace', () => {
    expect(allOf(draws(20, 10).flatMap((picks) => picks.slice(0, 4)))).toHaveLength(20);
  });
});
