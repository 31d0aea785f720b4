/** What holds for the table of people, whatever happens. */
import { test } from '@jest/globals';
import * as fc from 'fast-check';
import type { PeerId } from '../../../../src/base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../../src/base/limits.ts';
import type {
  ConnectionEffect,
  ConnectionInput,
} from '../../../../src/network/peers/connections/connection-manager-types.ts';
import { ConnectionManager } from '../../../../src/network/peers/connections/connection-manager.ts';
import { seededRandom } from '../../../../src/base/random.ts';

// Our own id is among the peers.
const ids = ['1', '3', '5', '7', '9'].map((digit) => digit.repeat(64) as PeerId);
const self = ids[2]!;
const peer = fc.constantFrom(...ids);
const maybe = fc.option(peer, { nil: undefined });
const address = fc.constantFrom('ws://a', 'ws://b', undefined);
const why = fc.constantFrom('request' as const, 'bootstrap' as const);
const listenAddress = fc.constantFrom('ws://a', 'ws://b');
const input = fc.oneof(
  fc
    .record({ type: fc.constantFrom('meet', 'part', 'near', 'away'), peer })
    .map((change) => ({ type: 'PalChanged', change })),
  fc
    .record({ type: fc.constantFrom('Needed', 'Released'), target: peer, why })
    .map((each) => ({ ...each, peer: each.target })),
  fc.record({ type: fc.constantFrom('Needed', 'Released'), target: listenAddress, peer: maybe, why }),
  fc.record({ type: fc.constantFrom('Unused', 'Greeted', 'AddressesChanged', 'HolePunchEnded'), peer }),
  fc.record({ type: fc.constant('Linked'), peer, address, isRelayed: fc.boolean() }),
  fc.record({
    type: fc.constant('LinkLost'),
    peer,
    reason: fc.constantFrom('lost', 'crowded'),
    isBroken: fc.boolean(),
  }),
  fc.record({ type: fc.constant('Searched'), target: listenAddress, peer: maybe, isForeign: fc.boolean() }),
  fc
    .record({ target: peer, isFound: fc.boolean() })
    .map(({ target, isFound }) => ({ type: 'Searched', target, peer: isFound ? target : undefined, isForeign: false })),
  fc.record({ type: fc.constant('ReservationOpened'), peer, address: fc.constantFrom('ws://a/to/1', 'ws://b/to/2') }),
  fc.record({
    type: fc.constant('ReservationClosed'),
    peer,
    address: fc.constantFrom('ws://a/to/1', 'ws://b/to/2', undefined),
    why: fc.constantFrom('refused', 'broken'),
  }),
  fc.record({ type: fc.constantFrom('Moved', 'Woken', 'TimerFired') }),
) as fc.Arbitrary<ConnectionInput>;

/** Two relays never grant the same address, so one cannot close the other's reservation. */
function atOwnRelay(next: ConnectionInput): ConnectionInput {
  if (next.type !== 'ReservationOpened' && next.type !== 'ReservationClosed') return next;
  return next.address === undefined ? next : { ...next, address: next.address.replace('//', `//${next.peer[0]}`) };
}

function check(holds: boolean, fault: string): void {
  if (!holds) throw new Error(fault);
}

/** A shell that knows only the effects, and throws if they contradict each other. */
class Shell {
  readonly people: ConnectionManager = new ConnectionManager(
    { self, limits: { ...DEFAULT_NODE_LIMITS, maxLinks: 3 }, canMeet: true, isUsed: () => false, isUseful: () => true },
    seededRandom('story'),
  );
  readonly #searches = new Set<string>();
  readonly #linked = new Set<PeerId>();
  readonly #doors = new Set<string>();
  #meeting: PeerId | undefined;
  #nowMs = 0;

  step(next: ConnectionInput, laterMs: number): void {
    // Links come up and go in turn, and each effect has one end.
    if (next.type === 'LinkLost' && !this.#linked.delete(next.peer)) return;
    if (next.type === 'Linked' && next.peer === self) return;
    if (next.type === 'Linked') this.#linked.add(next.peer);
    if (next.type === 'Searched' && !this.#searches.delete(next.target)) return;
    if (next.type === 'HolePunchEnded' && this.#meeting !== next.peer) return;
    if (next.type === 'HolePunchEnded') this.#meeting = undefined;
    if (next.type === 'ReservationOpened') this.#doors.add(next.address);
    if (next.type === 'ReservationClosed' && next.address !== undefined) this.#doors.delete(next.address);
    this.#nowMs += laterMs;
    for (const effect of this.people.step(next, this.#nowMs)) this.#perform(effect);
    check(
      this.people.relayAddresses.every((relayAddress) => this.#doors.has(relayAddress)),
      'a door that is not open',
    );
  }

  #perform(effect: ConnectionEffect): void {
    if (effect.type === 'Search') {
      check(!this.#searches.has(effect.target) && effect.target !== self, 'a second search, or one for ourselves');
      check(!this.#linked.has(effect.target as PeerId), 'a search for a peer with a link');
      check(this.#searches.size < 3, 'more searches than links');
      this.#searches.add(effect.target);
    }
    if (effect.type === 'SetTimer') check(effect.delayMs >= 0 && Number.isFinite(effect.delayMs), 'a bad timer');
    if (effect.type === 'DropReservation') this.#doors.delete(effect.address);
    if (effect.type === 'HolePunch') {
      check(this.#meeting === undefined && this.#linked.has(effect.peer), 'two at a time, or one without a link');
      this.#meeting = effect.peer;
    }
    if ('peer' in effect) check(this.#linked.has(effect.peer), `${effect.type} for a peer without a link`);
  }

  /** Everybody leaves us, and we leave everybody. */
  end(): void {
    for (const each of ids) {
      for (const type of ['part', 'away'] as const) this.step({ type: 'PalChanged', change: { type, peer: each } }, 0);
      this.step({ type: 'LinkLost', peer: each, reason: 'closing', isBroken: false }, 0);
    }
    for (const target of [...ids, 'ws://a', 'ws://b'])
      for (const reason of ['request', 'bootstrap'] as const) this.step({ type: 'Released', target, why: reason }, 0);
  }
}

test('whatever happens, nobody is searched for twice or in vain, and nothing is kept of those who left', async () => {
  const story = fc.array(fc.tuple(input, fc.constantFrom(0, 1, 200, 5_001, 60_000, 1_800_000)), { maxLength: 100 });
  await fc.assert(
    fc.property(story, (steps) => {
      const shell = new Shell();
      for (const [next, laterMs] of steps) shell.step(atOwnRelay(next), laterMs);
      shell.end();
      check([...shell.people.all].length === 0, 'somebody is still known');
    }),
    { numRuns: 2_000, seed: Number(process.env['SEED'] ?? -920480064) },
  );
});
