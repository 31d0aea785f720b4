import { afterEach, expect, jest, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { HolePuncher } from '../../../src/network/hole-punch/hole-puncher.ts';
import type { DataConnection } from '../../../src/transport/rtc/data-connection.ts';
import { holePunch, type EndpointOptions, type RtcEndpoint } from '../../../src/transport/rtc/dial.ts';
import type { Candidate, EndpointDescription } from '../../../src/transport/rtc/ice-dtls-parameters.ts';

afterEach(() => void jest.useRealTimers());

const BOB = 'b'.repeat(64) as PeerId;
const PUBLIC: Candidate = { host: '192.0.2.1', port: 4_000 };
const OFFER: EndpointDescription = { name: 'name', password: 'word', fingerprint: '', part: 'offer', candidates: [] };

/** An endpoint whose STUN server answers in 1.2 s, and that never connects. */
function slowEndpoint({ onLost }: EndpointOptions): RtcEndpoint {
  const candidates: Candidate[] = [];
  return {
    connection: { terminate: onLost } as DataConnection,
    begin: () => undefined,
    gathered: new Promise((resolve) => setTimeout(resolve, 1_200)).then(() => void candidates.push(PUBLIC)),
    own: () => ({ ...OFFER, candidates: [...candidates] }),
    answered: () => undefined,
  };
}

test.each<[string, (puncher: HolePuncher) => unknown]>([
  ['offers', (puncher) => puncher.offer(BOB)],
  ['answers', (puncher) => puncher.received({ peer: BOB, number: 1, end: OFFER })],
])('the side that %s waits for a slow STUN server once an attempt has failed', async (_side, attempt) => {
  jest.useFakeTimers();
  const told: (readonly Candidate[])[] = [];
  const puncher = new HolePuncher({
    meet: (meeting) => holePunch(slowEndpoint, meeting),
    admits: () => true,
    stun: () => [],
    signal: ({ end }) => told.push(end.candidates),
    opened: () => undefined,
  });
  for (let i = 0; i < 2; i += 1) {
    attempt(puncher);
    await jest.advanceTimersByTimeAsync(31_000);
  }
  expect(told).toEqual([[], [PUBLIC]]);
});
