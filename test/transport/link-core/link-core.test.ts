import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../src/base/limits.ts';
import type {
  LinkEffect,
  LinkInput,
  LinkLimits,
  LinkNeed,
} from '../../../src/transport/link-core/inputs-and-effects.ts';
import { LinkCore } from '../../../src/transport/link-core/link-core.ts';

const self = '5'.repeat(64) as PeerId;
/** Of two connections to this peer, the peer decides which one stays. */
const smaller = '1'.repeat(64) as PeerId;
/** Of two connections to this peer, we decide which one stays. */
const larger = '9'.repeat(64) as PeerId;
const third = '7'.repeat(64) as PeerId;

const limits: LinkLimits = {
  ...DEFAULT_NODE_LIMITS,
  maxLinks: 2,
  maxHalfOpen: 3,
  maxHalfOpenPerPrefix: 2,
  maxBufferedBytes: 1000,
  maxStalledBytes: 4000,
};

type Past = readonly (readonly [atMs: number, input: LinkInput])[];

function play(past: Past, core: LinkCore = new LinkCore(self, limits)): LinkEffect[][] {
  return past.map(([atMs, input]) => {
    // The shell draws the ids of these connections.
    if (input.type === 'Accepted' || input.type === 'DialRequested') expect(core.nextId()).toBe(input.connection);
    return [...core.step(input, atMs)];
  });
}

const accepted = (connection: number, hostPrefix = `host-${connection}`, relayHost?: string): LinkInput => ({
  type: 'Accepted',
  connection,
  hostPrefix,
  relayHost,
});
const requested = (connection: number): LinkInput => ({ type: 'DialRequested', connection });
const authenticated = (connection: number, peer: PeerId, isRelayed = false): LinkInput => ({
  type: 'Authenticated',
  connection,
  peer,
  isRelayed,
});
const closed = (connection: number): LinkInput => ({ type: 'Closed', connection, reason: 'lost' });
const goaway = (connection: number, reason = 'duplicate'): LinkInput => ({
  type: 'GoawayReceived',
  connection,
  reason,
});
const buffered = (connection: number, bufferedBytes: number): LinkInput => ({
  type: 'Buffered',
  connection,
  bufferedBytes,
});
const fired = (connection = 0, frames = 0, bufferedBytes = 0): LinkInput => ({
  type: 'TimerFired',
  readings: connection === 0 ? [] : [{ connection, frames, bufferedBytes }],
});

const woken = (connection = 0, frames = 0): LinkInput => ({
  type: 'Woken',
  readings: connection === 0 ? [] : [{ connection, frames, bufferedBytes: 0 }],
});

const dial = (connection: number): LinkEffect => ({ type: 'Dial', connection });
const up = (connection: number, peer: PeerId): LinkEffect => ({ type: 'Up', peer, connection });
const down = (peer: PeerId, reason = 'lost'): LinkEffect => ({
  type: 'Down',
  peer,
  reason,
  isBroken: reason === 'lost' || reason === 'silent',
});
const swap = (connection: number, peer: PeerId): LinkEffect => ({ type: 'Switch', peer, connection });
const sayGoaway = (connection: number): LinkEffect => ({ type: 'Goaway', connection, reason: 'duplicate' });
const close = (connection: number, reason = 'duplicate'): LinkEffect => ({ type: 'Close', connection, reason });
const terminate = (connection: number, reason: string): LinkEffect => ({ type: 'Terminate', connection, reason });
const refuse = (connection: number, reason: string): LinkEffect => ({ type: 'Refuse', connection, reason });
const ping = (connection: number): LinkEffect => ({ type: 'Ping', connection });
const timer = (delayMs: number): LinkEffect => ({ type: 'SetTimer', delayMs });

/** A link over a connection that the peer dialled. */
const inbound = (peer: PeerId, connection = 1, atMs = 0): Past => [
  [atMs, accepted(connection)],
  [atMs, authenticated(connection, peer)],
];
/** A link over a connection that we dialled. */
const outbound = (peer: PeerId, connection = 1, atMs = 0): Past => [
  [atMs, requested(connection)],
  [atMs, authenticated(connection, peer)],
];

interface Row {
  readonly name: string;
  readonly before: Past;
  readonly input: LinkInput;
  readonly atMs?: number;
  readonly effects: readonly LinkEffect[];
}

function table(rows: readonly Row[]): void {
  test.each(rows)('$name', ({ before, input, atMs, effects }) => {
    expect(play([...before, [atMs ?? before.at(-1)?.[0] ?? 0, input]]).at(-1)).toEqual(effects);
  });
}

describe('one dial', () => {
  table([
    {
      name: 'an address that a caller names is dialled',
      before: [],
      input: requested(1),
      effects: [dial(1), timer(5000)],
    },
    {
      name: 'a successful dial becomes a link',
      before: [[0, requested(1)]],
      input: authenticated(1, larger),
      effects: [up(1, larger), timer(2500)],
    },
    {
      name: 'a dial that takes too long is cut',
      before: [[0, requested(1)]],
      input: fired(),
      atMs: 5000,
      effects: [terminate(1, 'timeout')],
    },
    {
      name: 'a dial that was cut cannot become a link later',
      before: [
        [0, requested(1)],
        [5000, fired()],
      ],
      input: authenticated(1, larger),
      effects: [],
    },
    {
      name: 'a timer that fires too early is set again',
      before: [[0, requested(1)]],
      input: fired(),
      atMs: 4999,
      effects: [timer(1)],
    },
    {
      name: 'at maxLinks a requested address is refused',
      before: [...inbound(larger), ...inbound(smaller, 2)],
      input: requested(3),
      effects: [refuse(3, 'full')],
    },
    {
      name: 'dials count towards maxLinks',
      before: [
        [0, requested(1)],
        [0, requested(2)],
      ],
      input: requested(3),
      effects: [refuse(3, 'full')],
    },
  ]);
});

describe('limits before authentication', () => {
  table([
    {
      name: 'an inbound connection has handshakeTimeoutMs to authenticate',
      before: [],
      input: accepted(1),
      effects: [timer(5000)],
    },
    {
      name: 'an inbound connection that does not authenticate in time is cut',
      before: [[0, accepted(1)]],
      input: fired(),
      atMs: 5000,
      effects: [terminate(1, 'timeout')],
    },
    {
      name: 'past maxHalfOpenPerPrefix a connection is refused',
      before: [
        [0, accepted(1, 'a')],
        [0, accepted(2, 'a')],
      ],
      input: accepted(3, 'a'),
      effects: [refuse(3, 'half-open')],
    },
    {
      name: 'a connection from another prefix still gets in',
      before: [
        [0, accepted(1, 'a')],
        [0, accepted(2, 'a')],
      ],
      input: accepted(3, 'b'),
      effects: [],
    },
    {
      name: 'connections without a prefix do not count as one prefix',
      before: [
        [0, accepted(1, '')],
        [0, accepted(2, '')],
      ],
      input: accepted(3, ''),
      effects: [],
    },
    {
      name: 'one caller gets half of the places of the friend who carries it',
      before: [[0, accepted(1, 'a', 'dan')]],
      input: accepted(2, 'a', 'dan'),
      effects: [refuse(2, 'half-open')],
    },
    {
      name: 'a friend who makes callers up gets no more places than one address range',
      before: [
        [0, accepted(1, 'a', 'dan')],
        [0, accepted(2, 'b', 'dan')],
      ],
      input: accepted(3, 'c', 'dan'),
      effects: [terminate(1, 'half-open')],
    },
    {
      name: 'callers through another friend still get in',
      before: [
        [0, accepted(1, 'a', 'dan')],
        [0, accepted(2, 'b', 'dan')],
      ],
      input: accepted(3, 'c', 'eve'),
      effects: [],
    },
    {
      name: 'past maxHalfOpen the oldest connection of the address range with the most gives way',
      before: [
        [0, accepted(1, 'b')],
        [0, accepted(2, 'a')],
        [0, accepted(3, 'a')],
      ],
      input: accepted(4),
      effects: [terminate(2, 'half-open')],
    },
    {
      name: 'an authenticated connection does not count as half-open',
      before: [...inbound(larger), [0, accepted(2)], [0, accepted(3)]],
      input: accepted(4),
      effects: [],
    },
    {
      name: 'a closed connection does not count as half-open',
      before: [
        [0, accepted(1, 'a')],
        [0, accepted(2, 'a')],
        [0, closed(1)],
      ],
      input: accepted(3, 'a'),
      effects: [],
    },
    {
      name: 'past maxLinks an authenticated peer is refused',
      before: [...inbound(larger), ...inbound(smaller, 2), [0, accepted(3)]],
      input: authenticated(3, third),
      effects: [refuse(3, 'full'), timer(2000)],
    },
    {
      name: 'at maxLinks a peer may replace its own link',
      before: [...inbound(larger), ...inbound(smaller, 2), [0, accepted(3)]],
      input: authenticated(3, larger),
      effects: [swap(3, larger), sayGoaway(1)],
    },
    {
      name: 'at maxLinks a successful dial is refused',
      before: [[0, requested(1)], ...inbound(larger, 2), ...inbound(smaller, 3)],
      input: authenticated(1, third),
      effects: [refuse(1, 'full'), timer(2000)],
    },
    {
      name: 'a connection from ourselves is refused',
      before: [[0, accepted(1)]],
      input: authenticated(1, self),
      effects: [refuse(1, 'self'), timer(2000)],
    },
  ]);
});

describe('when all links are taken', () => {
  const id = (digit: string): PeerId => digit.repeat(64) as PeerId;
  const from = (peer: PeerId, connection: number, hostPrefix: string): Past => [
    [0, accepted(connection, hostPrefix)],
    [0, authenticated(connection, peer)],
  ];
  /**
   * Three links of two address ranges, then a peer from a third one, or from `hostPrefix`.
   * @returns which one ended, if any
   */
  function ended(needs: Readonly<Record<string, LinkNeed>>, hostPrefix = 'c'): string | undefined {
    const core = new LinkCore(self, { ...limits, maxLinks: 3 }, (peer) => needs[peer[0]!] ?? 'idle');
    play(
      [...from(id('1'), 1, 'b'), ...from(id('2'), 2, 'a'), ...from(id('3'), 3, 'a'), [0, accepted(4, hostPrefix)]],
      core,
    );
    const effects = core.step(authenticated(4, id('4')), 0);
    expect(effects).toContainEqual(core.isUp(id('4')) ? up(4, id('4')) : refuse(4, 'full'));
    expect(core.peers()).toHaveLength(3);
    return effects.flatMap((effect) => (effect.type === 'Down' ? [`${effect.peer[0]} ${effect.reason}`] : []))[0];
  }

  test.each<{ name: string; needs: Readonly<Record<string, LinkNeed>>; hostPrefix?: string; end: string | undefined }>([
    {
      name: 'the oldest idle link of the address range with the most gives way, whoever asks',
      needs: {},
      end: '2 crowded',
    },
    {
      name: 'an idle link gives way before a used one of a busier range',
      needs: { 2: 'used', 3: 'used' },
      end: '1 crowded',
    },
    {
      name: 'a used link gives way to a needed one',
      needs: { 1: 'used', 2: 'needed', 3: 'needed', 4: 'needed' },
      end: '1 crowded',
    },
    {
      name: 'a used link gives way to a stranger whose range has fewer',
      needs: { 1: 'used', 2: 'used', 3: 'used' },
      end: '2 crowded',
    },
    {
      name: 'a used link does not give way to a stranger whose range has as many',
      needs: { 1: 'used', 2: 'used', 3: 'used' },
      hostPrefix: 'b',
      end: undefined,
    },
    {
      name: 'a needed link never gives way',
      needs: { 1: 'needed', 2: 'needed', 3: 'needed', 4: 'needed' },
      end: undefined,
    },
  ])('$name', ({ needs, hostPrefix, end }) => expect(ended(needs, hostPrefix)).toBe(end));

  test('of the calls that a friend carries for us, idle links get half: then the oldest of the caller with the most gives way', () => {
    const core = new LinkCore(
      self,
      { ...limits, maxLinks: 9, maxHalfOpenPerPrefix: 9, maxCallsPerCallee: 4 },
      (peer) => (peer === id('1') ? 'needed' : 'idle'),
    );
    const call = (digit: string, connection: number, caller: string): Past => [
      [0, accepted(connection, caller, 'dan')],
      [0, authenticated(connection, id(digit), true)],
    ];
    play([...call('1', 1, 'a'), ...call('2', 2, 'b'), ...call('3', 3, 'c'), ...call('4', 4, 'c')], core);
    expect(core.peers()).toEqual([id('1'), id('2'), id('4')]);
    // Others do not count.
    play(from(id('6'), 5, 'e'), core);
    expect(core.peers()).toHaveLength(4);
  });

  test('a friend is dialled as long as one link is not needed', () => {
    for (const need of ['used', 'needed'] as const) {
      const core = new LinkCore(self, limits, (peer) => (peer === larger ? need : 'needed'));
      play([...inbound(larger), ...inbound(smaller, 2)], core);
      expect(core.step(requested(core.nextId()), 0)).toEqual(need === 'used' ? [dial(3)] : [refuse(3, 'full')]);
    }
  });
});

describe('one link per pair', () => {
  table([
    {
      name: 'the smaller id keeps its own connection, and says goaway on the other',
      before: [...inbound(larger), [1, requested(2)]],
      input: authenticated(2, larger),
      effects: [swap(2, larger), sayGoaway(1)],
    },
    {
      name: 'the smaller id turns down a second connection from the larger one',
      before: [...outbound(larger), [1, accepted(2)]],
      input: authenticated(2, larger),
      effects: [sayGoaway(2)],
    },
    {
      name: 'the larger id switches to the connection of the smaller one, without a goaway',
      before: [...outbound(smaller), [1, accepted(2)]],
      input: authenticated(2, smaller),
      effects: [swap(2, smaller)],
    },
    {
      name: 'the larger id stays on the connection of the smaller one, without a goaway',
      before: [...inbound(smaller), [1, requested(2)]],
      input: authenticated(2, smaller),
      effects: [],
    },
    {
      name: 'if one side dialled both connections, the newer one wins',
      before: [...inbound(larger), [1, accepted(2)]],
      input: authenticated(2, larger),
      effects: [swap(2, larger), sayGoaway(1)],
    },
    {
      name: 'a link older than 5 s loses to a new connection, because the peer restarted',
      before: [...outbound(larger), [5000, fired(1, 1)], [5001, accepted(2)]],
      input: authenticated(2, larger),
      effects: [swap(2, larger), sayGoaway(1)],
    },
    {
      name: 'a link of exactly 5 s does not lose to a new connection',
      before: [...outbound(larger), [5000, fired(1, 1)], [5000, accepted(2)]],
      input: authenticated(2, larger),
      effects: [sayGoaway(2)],
    },
    {
      name: 'a direct connection takes the link of a carried one at once, whoever dialled',
      before: [
        [0, requested(1)],
        [0, authenticated(1, larger, true)],
        [1, accepted(2)],
      ],
      input: authenticated(2, larger),
      effects: [swap(2, larger), sayGoaway(1)],
    },
    {
      name: 'a carried connection never takes the link of a direct one, also if that is old',
      before: [...inbound(larger), [6000, fired(1, 1)], [6000, accepted(2)]],
      input: authenticated(2, larger, true),
      effects: [ping(1), sayGoaway(2)],
    },
    {
      name: 'a direct connection that does not answer within 5 s of a carried one is dead',
      before: [
        ...inbound(larger),
        [2500, fired(1, 1)],
        [2500, accepted(2)],
        [2500, authenticated(2, larger, true)],
        [5000, fired(1, 1)],
      ],
      input: fired(1, 1),
      atMs: 7500,
      effects: [terminate(1, 'silent'), down(larger, 'silent'), close(2, 'silent'), timer(2000)],
    },
    {
      name: 'of two carried connections the newer one wins, as of two direct ones',
      before: [
        [0, accepted(1)],
        [0, authenticated(1, larger, true)],
        [1, accepted(2)],
      ],
      input: authenticated(2, larger, true),
      effects: [swap(2, larger), sayGoaway(1)],
    },
    {
      name: 'the losing connection closes once both sides have said goaway',
      before: [...outbound(larger), ...inbound(larger, 2)],
      input: goaway(2),
      effects: [close(2), timer(2000)],
    },
    {
      name: 'the larger id answers a goaway on the losing connection, and keeps it until the smaller one closes it',
      before: [...outbound(smaller), ...inbound(smaller, 2)],
      input: goaway(1),
      effects: [sayGoaway(1)],
    },
    {
      name: 'a larger id that guessed wrong switches back',
      before: [...outbound(smaller), ...inbound(smaller, 2)],
      input: goaway(2),
      effects: [swap(1, smaller), sayGoaway(2)],
    },
    {
      name: 'a goaway for a better connection that is not ready yet keeps the old one in use',
      before: [...outbound(smaller)],
      input: goaway(1),
      effects: [],
    },
    {
      name: 'once the better connection is ready, the larger id says goaway on the old one',
      before: [...inbound(smaller), [0, goaway(1)], [0, requested(2)]],
      input: authenticated(2, smaller),
      effects: [swap(2, smaller), sayGoaway(1)],
    },
    {
      name: 'a losing connection is cut after 30 s',
      before: [...outbound(larger), ...inbound(larger, 2), [15_000, fired(1, 1)]],
      input: fired(1, 2),
      atMs: 30_000,
      effects: [terminate(2, 'timeout'), timer(2500)],
    },
    {
      name: 'if the winner is lost, a losing connection without a goaway takes over',
      before: [...outbound(smaller), ...inbound(smaller, 2)],
      input: closed(2),
      effects: [swap(1, smaller)],
    },
    {
      name: 'if the winner is lost, a losing connection with a goaway does not take over, and closes',
      before: [...outbound(larger), ...inbound(larger, 2)],
      input: closed(1),
      effects: [down(larger), close(2, 'lost'), timer(2000)],
    },
    {
      name: 'a switch away from a congested connection reports that the link has drained',
      before: [...inbound(larger), [0, buffered(1, 1001)], [0, requested(2)]],
      input: authenticated(2, larger),
      effects: [swap(2, larger), { type: 'Drained', peer: larger }, sayGoaway(1)],
    },
    {
      name: 'losing a losing connection changes nothing',
      before: [...outbound(larger), ...inbound(larger, 2)],
      input: closed(2),
      effects: [],
    },
    {
      name: 'past maxLinks losing connections the oldest is cut',
      before: [...inbound(larger), ...inbound(larger, 2), ...inbound(larger, 3), [0, accepted(4)]],
      input: authenticated(4, larger),
      effects: [swap(4, larger), sayGoaway(3), terminate(1, 'overloaded')],
    },
  ]);
});

describe('the end of a link', () => {
  table([
    {
      name: 'a goaway ends the link, and is answered',
      before: inbound(larger),
      input: goaway(1, 'closing'),
      effects: [down(larger, 'closing'), close(1, 'closing'), timer(2000)],
    },
    {
      name: 'a disconnect ends the link',
      before: inbound(larger),
      input: { type: 'DisconnectRequested', peer: larger, reason: 'parted' },
      effects: [down(larger, 'parted'), close(1, 'parted'), timer(2000)],
    },
    {
      name: 'a disconnect closes the losing connection too',
      before: [...outbound(larger), ...inbound(larger, 2)],
      input: { type: 'DisconnectRequested', peer: larger, reason: 'parted' },
      effects: [down(larger, 'parted'), close(2, 'parted'), close(1, 'parted'), timer(2000)],
    },
    {
      name: 'a disconnect without a link does nothing',
      before: [],
      input: { type: 'DisconnectRequested', peer: larger, reason: 'parted' },
      effects: [],
    },
    {
      name: 'a connection that does not close within 2 s is cut',
      before: [...inbound(larger), [0, goaway(1, 'closing')]],
      input: fired(),
      atMs: 2000,
      effects: [terminate(1, 'timeout')],
    },
    {
      name: 'a goaway on a closing connection is ignored',
      before: [...inbound(larger), [0, goaway(1, 'closing')]],
      input: goaway(1, 'again'),
      effects: [],
    },
    {
      name: 'closing cuts dials and handshakes, and says goodbye on links',
      before: [...inbound(larger), [0, requested(2)], [0, accepted(3)]],
      input: { type: 'CloseRequested' },
      effects: [
        terminate(2, 'closing'),
        terminate(3, 'closing'),
        down(larger, 'closing'),
        close(1, 'closing'),
        timer(2000),
      ],
    },
    {
      name: 'after closing, connections are refused',
      before: [[0, { type: 'CloseRequested' }]],
      input: accepted(1),
      effects: [refuse(1, 'closing')],
    },
    {
      name: 'after closing, requested addresses are refused',
      before: [[0, { type: 'CloseRequested' }]],
      input: requested(1),
      effects: [refuse(1, 'closing')],
    },
  ]);
});

describe('heartbeat', () => {
  /** Punctual checks every 2.5 s, without a new frame. */
  const checks = (fromMs: number, toMs: number): Past =>
    Array.from({ length: (toMs - fromMs) / 2500 + 1 }, (_, i) => [fromMs + 2500 * i, fired(1, 1)] as const);

  table([
    {
      name: 'a link with new frames is not pinged',
      before: [...inbound(larger), ...checks(2500, 12_500)],
      input: fired(1, 2),
      atMs: 15_000,
      effects: [timer(2500)],
    },
    {
      name: 'after heartbeatMs of silence the peer is pinged',
      before: [...inbound(larger), ...checks(2500, 15_000)],
      input: fired(1, 1),
      atMs: 17_500,
      effects: [ping(1), timer(2500)],
    },
    {
      name: 'there is no second ping while one is unanswered',
      before: [...inbound(larger), ...checks(2500, 17_500)],
      input: fired(1, 1),
      atMs: 20_000,
      effects: [timer(2500)],
    },
    {
      name: 'any frame answers a ping',
      before: [...inbound(larger), ...checks(2500, 30_000)],
      input: fired(1, 2),
      atMs: 32_500,
      effects: [timer(2500)],
    },
    {
      name: 'a ping without an answer for heartbeatMs ends the link',
      before: [...inbound(larger), ...checks(2500, 30_000)],
      input: fired(1, 1),
      atMs: 32_500,
      effects: [terminate(1, 'silent'), down(larger, 'silent')],
    },
    {
      name: 'a check that is late by more than half of heartbeatMs excuses the silence',
      before: [...inbound(larger), ...checks(2500, 22_500)],
      input: fired(1, 1),
      atMs: 32_501,
      effects: [timer(2500)],
    },
    {
      name: 'after a late check the peer has heartbeatMs again',
      before: [...inbound(larger), ...checks(2500, 22_500), [32_501, fired(1, 1)], ...checks(35_001, 45_001)],
      input: fired(1, 1),
      atMs: 47_501,
      effects: [terminate(1, 'silent'), down(larger, 'silent')],
    },
    {
      name: 'a check that is less late excuses nothing',
      before: [...inbound(larger), ...checks(2500, 25_000)],
      input: fired(1, 1),
      atMs: 35_000,
      effects: [terminate(1, 'silent'), down(larger, 'silent')],
    },
    {
      name: 'after waking, the peer is pinged at once',
      before: [...inbound(larger), [0, fired(1, 1)]],
      input: woken(1, 1),
      atMs: 500,
      effects: [ping(1), timer(1500)],
    },
    {
      name: 'after waking, a link without a new frame for 1.5 s ends',
      before: [...inbound(larger), ...checks(2500, 10_000), [11_000, woken(1, 7)]],
      input: fired(1, 7),
      atMs: 12_500,
      effects: [terminate(1, 'silent'), down(larger, 'silent')],
    },
    {
      name: 'after waking, a check in between does not delay the end',
      before: [...inbound(larger), ...checks(2500, 10_000), [11_500, woken(1, 7)]],
      input: fired(1, 7),
      atMs: 12_500,
      effects: [timer(500)],
    },
    {
      name: 'after waking, a link with a new frame stays',
      before: [...inbound(larger), ...checks(2500, 10_000), [11_000, woken(1, 7)]],
      input: fired(1, 8),
      atMs: 12_500,
      effects: [timer(2500)],
    },
    {
      name: 'after waking, a check that is late by more than 750 ms excuses the silence',
      before: [...inbound(larger), ...checks(2500, 10_000), [11_000, woken(1, 7)]],
      input: fired(1, 7),
      atMs: 13_251,
      effects: [timer(1500)],
    },
    {
      name: 'a late check pings a silent peer at once, because all checks of a hidden tab are late',
      before: [...inbound(larger), ...checks(2500, 5_000), [65_000, fired(1, 2)]],
      input: fired(1, 2),
      atMs: 125_000,
      effects: [ping(1), timer(2500)],
    },
    {
      name: 'new frames count, even if the check is late',
      before: [...inbound(larger), ...checks(2500, 22_500)],
      input: fired(1, 5),
      atMs: 60_000,
      effects: [timer(2500)],
    },
  ]);
});

describe('slow readers', () => {
  const drained: LinkEffect = { type: 'Drained', peer: larger };
  table([
    {
      name: 'past maxBufferedBytes a link is checked every 20 ms',
      before: inbound(larger),
      input: buffered(1, 1001),
      effects: [timer(20)],
    },
    {
      name: 'at maxBufferedBytes a link is not checked more often',
      before: inbound(larger),
      input: buffered(1, 1000),
      effects: [],
    },
    {
      name: 'a congested link at half of maxBufferedBytes has not drained',
      before: [...inbound(larger), [0, buffered(1, 1001)]],
      input: fired(1, 1, 500),
      atMs: 20,
      effects: [timer(20)],
    },
    {
      name: 'a congested link below half of maxBufferedBytes has drained',
      before: [...inbound(larger), [0, buffered(1, 1001)]],
      input: fired(1, 1, 499),
      atMs: 20,
      effects: [drained, timer(2500)],
    },
    {
      name: 'a link that was never congested does not report that it has drained',
      before: inbound(larger),
      input: fired(1, 1, 0),
      atMs: 20,
      effects: [timer(2500)],
    },
    {
      name: 'past maxStalledBytes for stalledMs a link closes',
      before: [
        ...inbound(larger),
        [0, buffered(1, 4001)],
        ...Array.from({ length: 499 }, (_, i) => [20 * (i + 1), fired(1, i, 4001)] as const),
      ],
      input: fired(1, 0, 4001),
      atMs: 10_000,
      effects: [terminate(1, 'stalled'), down(larger, 'stalled')],
    },
    {
      name: 'a moment below maxStalledBytes restarts the time',
      before: [
        ...inbound(larger),
        [0, buffered(1, 4001)],
        ...Array.from({ length: 499 }, (_, i) => [20 * (i + 1), fired(1, i, i === 400 ? 4000 : 4001)] as const),
      ],
      input: fired(1, 0, 4001),
      atMs: 10_000,
      effects: [timer(20)],
    },
    {
      name: 'a late check excuses a slow reader',
      before: [...inbound(larger), [0, buffered(1, 4001)]],
      input: fired(1, 1, 4001),
      atMs: 12_000,
      effects: [timer(20)],
    },
    {
      name: 'past four times maxStalledBytes a link closes at once',
      before: inbound(larger),
      input: buffered(1, 16_001),
      effects: [terminate(1, 'stalled'), down(larger, 'stalled')],
    },
    {
      name: 'the buffer of a half-open connection is not checked',
      before: [[0, accepted(1)]],
      input: buffered(1, 16_001),
      effects: [],
    },
  ]);
});
