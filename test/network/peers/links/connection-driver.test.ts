/** What the node does with the decisions of its table of people. */
import { expect, test } from '@jest/globals';
import { HearsayError } from '../../../../src/base/errors.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../../src/base/limits.ts';
import { ConnectionDriver } from '../../../../src/network/peers/links/connection-driver.ts';
import { ConnectionManager } from '../../../../src/network/peers/connections/connection-manager.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { createIdentity } from '../../../../src/transport/identity.ts';
import type { Listening } from '../../../../src/transport/transport.ts';
import { ManualClock } from '../../../support/clock.ts';

const ann = 'a'.repeat(64) as PeerId;
const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

/** A node that dialled Ann, who is a pal. Relay reservations open and fail when the test says so. */
function stage(): {
  readonly steps: ConnectionDriver;
  readonly manager: ConnectionManager;
  readonly clock: ManualClock;
  readonly log: string[];
  readonly opening: { resolve(reservation: Listening): void; reject(error: HearsayError): void }[];
} {
  const [clock, identity, log] = [new ManualClock(), createIdentity(), [] as string[]];
  const opening: ReturnType<typeof stage>['opening'] = [];
  const options = { self: identity.id, limits: DEFAULT_NODE_LIMITS, canMeet: false };
  const manager = new ConnectionManager({ ...options, isUsed: () => false, isUseful: () => true }, seededRandom(1));
  const steps = new ConnectionDriver({
    manager,
    clock,
    identity,
    links: {
      search: async (target) => {
        log.push(`search ${target[0]}`);
        return { peer: undefined, isForeign: false };
      },
      listenAtRelay: () => new Promise((resolve, reject) => opening.push({ resolve, reject })),
      isDialled: () => true,
      isUp: () => true,
      probe: (peer) => void log.push(`probe ${peer[0]}`),
      disconnect: (_peer, reason) => void log.push(`end ${reason}`),
    },
    found: (_peer, address) => log.push(`found ${address}`),
    changed: () => undefined,
    find: () => undefined,
    requestReservation: () => log.push('ask for a door'),
    relayAddressesChanged: () => log.push(`doors: ${manager.relayAddresses.join()}`),
    holePunch: async () => undefined,
  });
  steps.dispatch({ type: 'Linked', peer: ann, address: 'ws://ann', isRelayed: false });
  for (const type of ['meet', 'near'] as const) steps.dispatch({ type: 'PalChanged', change: { type, peer: ann } });
  return { steps, manager, clock, log, opening };
}

const reservation = (closed: () => void, lost?: Promise<void>): Listening => ({
  address: 'ws://ann/to/us',
  close: async () => closed(),
  ...(lost !== undefined && { lost }),
});

test('when the link breaks while we ask for a relay reservation, two answers open one', async () => {
  const { steps, log, opening, clock } = stage();
  steps.answered(ann, undefined);
  steps.dispatch({ type: 'LinkLost', peer: ann, reason: 'lost', isBroken: true });
  steps.dispatch({ type: 'Linked', peer: ann, address: 'ws://ann', isRelayed: false });
  steps.answered(ann, undefined);
  opening[1]?.reject(new HearsayError('HEARSAY_PORT_IN_USE', { field: 'door', message: 'We wait there already.' }));
  await turn();
  opening[0]?.resolve(reservation(() => log.push('closed')));
  await turn();
  clock.advance(60_000);
  expect(log).toEqual(['ask for a door', 'ask for a door', 'doors: ws://ann/to/us']);
  steps.close();
  expect(log.at(-1)).toBe('closed');
  expect(clock.timers).toBe(0);
});

test('a relay reservation that does not open, or is lost, is asked for again', async () => {
  const { steps, log, opening, clock } = stage();
  steps.answered(ann, undefined);
  opening[0]?.reject(new HearsayError('HEARSAY_LISTEN_FAILED', { field: 'door', message: 'Nobody is there.' }));
  await turn();
  clock.advance(1_000);
  expect(log.splice(0)).toEqual(['ask for a door', 'ask for a door']);
  steps.answered(ann, undefined);
  let lose = (): void => undefined;
  opening[1]?.resolve(reservation(() => undefined, new Promise((resolve) => (lose = resolve))));
  await turn();
  lose();
  await turn();
  clock.advance(2_000);
  expect(log).toEqual(['doors: ws://ann/to/us', 'doors: ', 'ask for a door']);
  steps.close();
});

test("a stranger's broken link tests the link to the relay, and only that link's end replaces the standby connections", async () => {
  const { steps, log, opening } = stage();
  const stranger = 'b'.repeat(64) as PeerId;
  steps.answered(ann, undefined);
  opening[0]?.resolve({ ...reservation(() => undefined), replaceStandbys: () => void log.push('replace') });
  await turn();
  steps.dispatch({ type: 'Linked', peer: stranger, address: undefined, isRelayed: true });
  log.length = 0;
  for (const peer of [stranger, ann]) steps.dispatch({ type: 'LinkLost', peer, reason: 'lost', isBroken: true });
  expect(log).toEqual(['probe a', 'replace']);
  steps.close();
});

test('an invite waits for our first relay reservation, until the friend refuses, for 10 s at most, or until the node closes', async () => {
  const ends: ((at: ReturnType<typeof stage>) => void)[] = [
    ({ steps, opening }) => {
      steps.answered(ann, undefined);
      opening[0]?.resolve(reservation(() => undefined));
    },
    ({ steps }) => steps.answered(ann, 'forbidden'),
    ({ clock }) => clock.advance(10_000),
    ({ steps }) => steps.close(),
  ];
  for (const end of ends) {
    const at = stage();
    let isOver = false;
    const over = at.steps.until(() => at.manager.isReservationPending !== true).then(() => (isOver = true));
    await turn();
    expect(isOver).toBe(false);
    end(at);
    await over;
    at.steps.close();
    expect(at.clock.timers).toBe(0);
  }
});

test('the node at an address is reported once the call that asked for it has returned', async () => {
  const { steps, log } = stage();
  steps.dispatch({ type: 'Needed', target: 'ws://place', peer: ann, why: 'bootstrap' });
  expect(log).not.toContain('found ws://place');
  await turn();
  expect(log).toContain('found ws://place');
  steps.close();
});
