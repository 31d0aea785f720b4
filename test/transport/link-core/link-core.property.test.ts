/** Properties of the link core: for any inputs, and for two cores that talk to each other. */
import { describe, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { PeerId } from '../../../src/base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../src/base/limits.ts';
import { seededRandom, type Random } from '../../../src/base/random.ts';
import type {
  ConnectionId,
  LinkEffect,
  LinkInput,
  LinkLimits,
} from '../../../src/transport/link-core/inputs-and-effects.ts';
import { LinkCore } from '../../../src/transport/link-core/link-core.ts';
import { ReorderBuffer } from '../../../src/transport/link-core/reorder-buffer.ts';

const peerIds = ['1', '3', '5', '7', '9'].map((digit) => digit.repeat(64) as PeerId);
const [ann = '' as PeerId, , self = '' as PeerId, , eve = '' as PeerId] = peerIds;

const limits: LinkLimits = {
  ...DEFAULT_NODE_LIMITS,
  maxLinks: 3,
  maxHalfOpen: 3,
  maxHalfOpenPerPrefix: 2,
  maxBufferedBytes: 1000,
  maxStalledBytes: 4000,
};

describe('whatever happens', () => {
  // Our own id is among the peers, and some connection ids never existed.
  const peer = fc.constantFrom(...peerIds);
  const connection = fc.integer({ min: 1, max: 25 });
  const reason = fc.constantFrom('duplicate', 'closing', 'lost');
  const input: fc.Arbitrary<LinkInput> = fc.oneof(
    fc.record({ type: fc.constant('DialRequested'), connection: fc.constant(0) }),
    fc.record({
      type: fc.constant('Accepted'),
      connection: fc.constant(0),
      hostPrefix: fc.constantFrom('', 'a', 'b'),
      relayHost: fc.constantFrom(undefined, 'c'),
    }),
    fc.record({ type: fc.constant('Authenticated'), connection, peer, isRelayed: fc.boolean() }),
    fc.record({ type: fc.constant('Authenticated'), connection, peer, isRelayed: fc.boolean() }),
    fc.record({ type: fc.constantFrom('GoawayReceived', 'Closed'), connection, reason }),
    fc.record({ type: fc.constant('Buffered'), connection, bufferedBytes: fc.constantFrom(0, 1001, 4001, 20_000) }),
    fc.record({ type: fc.constant('DisconnectRequested'), peer, reason }),
    fc.record({
      type: fc.constantFrom('TimerFired', 'Woken'),
      readings: fc.array(fc.record({ connection, frames: fc.nat(2), bufferedBytes: fc.constantFrom(0, 1001, 4001) }), {
        maxLength: 4,
      }),
    }),
  ) as fc.Arbitrary<LinkInput>;
  const story = fc.array(fc.tuple(input, fc.constantFrom(0, 1, 20, 2000, 5001, 20_000)), { maxLength: 120 });

  /** A shell that knows only the effects, and throws if they contradict each other. */
  class Shell {
    readonly core = new LinkCore(self, limits, (peer) => (['idle', 'used', 'needed'] as const)[Number(peer[0]) % 3]!);
    readonly #open = new Set<ConnectionId>();
    readonly #authenticated = new Set<ConnectionId>();
    readonly #up = new Set<PeerId>();
    #nowMs = 0;

    step(next: LinkInput, laterMs: number): void {
      this.#nowMs += laterMs;
      const begins = next.type === 'Accepted' || next.type === 'DialRequested';
      const input = begins ? { ...next, connection: this.core.nextId() } : next;
      if (input.type === 'Accepted') this.#open.add(input.connection);
      if (input.type === 'Closed') this.#open.delete(input.connection);
      if (input.type === 'Authenticated') this.#authenticated.add(input.connection);
      for (const effect of this.core.step(input, this.#nowMs)) this.#perform(effect);
      check(this.core.peers().length <= limits.maxLinks, 'too many links');
      // maxLinks each for links, dials, losing and leaving connections, then the half-open ones.
      check(this.#open.size <= 4 * limits.maxLinks + limits.maxHalfOpen, 'too many connections');
      check([...this.#up].sort().join() === this.core.peers().sort().join(), 'ups and downs do not match the links');
    }

    #perform(effect: LinkEffect): void {
      switch (effect.type) {
        case 'Dial':
          check(!this.#open.has(effect.connection), 'an id was used twice');
          this.#open.add(effect.connection);
          return;
        case 'Up':
          check(!this.#up.has(effect.peer) && effect.peer !== self, 'up twice, or ourselves');
          this.#up.add(effect.peer);
          return;
        case 'Down':
          return check(this.#up.delete(effect.peer), 'down twice');
        case 'Switch':
        case 'Drained':
          return check(this.#up.has(effect.peer), 'an effect about a peer without a link');
        case 'Terminate':
          return check(this.#open.delete(effect.connection), 'a connection was terminated after its end');
        case 'Refuse':
          // An unauthenticated connection ends at once. The core waits for the end of an authenticated one.
          if (!this.#authenticated.has(effect.connection)) this.#open.delete(effect.connection);
          return;
        case 'SetTimer':
          return check(effect.delayMs >= 0 && Number.isFinite(effect.delayMs), 'a bad timer');
        default:
          check(this.#open.has(effect.connection), 'an effect on a connection after its end');
      }
    }
  }

  test('for any inputs, ups and downs alternate, connections are bounded, and effects name only open ones', async () => {
    await fc.assert(
      fc.property(story, (steps) => {
        const shell = new Shell();
        for (const [input, laterMs] of steps) shell.step(input, laterMs);
      }),
      { numRuns: 1500 },
    );
  });
});

function check(holds: boolean, fault: string): void {
  if (!holds) throw new Error(fault);
}

/** Two cores, and connections between them with a random delay in each direction. */
describe('two peers', () => {
  type Item = 'welcome' | 'goaway' | 'end' | number | { readonly resume: number };

  interface End {
    readonly node: Node;
    readonly id: ConnectionId;
    readonly isRelayed: boolean;
    other: End | undefined;
    isOpen: boolean;
    /** The peer let us in. */
    admitted: boolean;
    saidGoaway: boolean;
    /** When the last item sent from here arrives. */
    arrivesMs: number;
  }

  class World {
    nowMs = 0;
    readonly #random: Random;
    readonly #queue: { readonly atMs: number; readonly run: () => void }[] = [];

    constructor(seed: number) {
      this.#random = seededRandom(seed);
    }

    /** Less than 300 ms, and 0 in a third of all cases. */
    delayMs(): number {
      return this.#random.below(3) === 0 ? 0 : this.#random.below(300);
    }

    /** Whether a friend carries the next connection. */
    isRelayed(): boolean {
      return this.#random.below(2) === 0;
    }

    at(atMs: number, run: () => void): void {
      const index = this.#queue.findLastIndex((event) => event.atMs <= atMs) + 1;
      this.#queue.splice(index, 0, { atMs, run });
    }

    run(untilMs: number): void {
      for (let event = this.#queue.shift(); event !== undefined && event.atMs <= untilMs; event = this.#queue.shift()) {
        this.nowMs = event.atMs;
        event.run();
      }
    }
  }

  class Node {
    readonly received: number[] = [];
    readonly downs: string[] = [];
    sent = 0;
    ups = 0;
    #order = new ReorderBuffer();
    readonly ends = new Map<ConnectionId, End>();
    readonly #world: World;
    readonly #peer: PeerId;
    readonly core: LinkCore;
    remote: Node = this;
    current: End | undefined;
    #timer = 0;

    constructor(world: World, id: PeerId, peer: PeerId) {
      this.#world = world;
      this.#peer = peer;
      this.core = new LinkCore(id, DEFAULT_NODE_LIMITS);
    }

    step(input: LinkInput): void {
      for (const effect of this.core.step(input, this.#world.nowMs)) this.#perform(effect);
    }

    say(): void {
      if (this.current === undefined) return;
      this.#send(this.current, this.sent);
      this.sent += 1;
    }

    #perform(effect: LinkEffect): void {
      if (effect.type === 'Dial') return this.#dial(effect.connection);
      if (effect.type === 'SetTimer') return this.#setTimer(effect.delayMs);
      if (effect.type === 'Down') {
        this.downs.push(effect.reason);
        this.current = undefined;
      }
      if (!('connection' in effect)) return;
      const end = this.ends.get(effect.connection);
      if (end === undefined) return;
      if (effect.type === 'Up') this.ups += 1;
      if (effect.type === 'Up' || effect.type === 'Switch') this.current = end;
      if (effect.type === 'Up') this.#order = new ReorderBuffer();
      if (effect.type === 'Switch') this.#send(end, { resume: this.sent });
      if (effect.type === 'Up') this.say();
      if (effect.type === 'Goaway' || effect.type === 'Close' || effect.type === 'Refuse') this.#goaway(end);
      if (effect.type === 'Close' || effect.type === 'Refuse') this.#send(end, 'end');
      if (effect.type === 'Terminate') this.#break(end);
    }

    #dial(id: ConnectionId): void {
      const isRelayed = this.#world.isRelayed();
      const near = this.#end(this, id, isRelayed);
      const after = (run: () => void): void =>
        this.#world.at(this.#world.nowMs + this.#world.delayMs(), () => near.isOpen && run());
      after(() => {
        const far = this.#end(this.remote, this.remote.core.nextId(), isRelayed);
        near.other = far;
        far.other = near;
        this.remote.step({ type: 'Accepted', connection: far.id, hostPrefix: '', relayHost: undefined });
        after(() => this.remote.#onProof(far));
      });
    }

    #onProof(end: End): void {
      if (!end.isOpen) return;
      end.admitted = true;
      this.step({ type: 'Authenticated', connection: end.id, peer: this.#peer, isRelayed: end.isRelayed });
      if (!end.saidGoaway) this.#send(end, 'welcome');
    }

    #end(node: Node, id: ConnectionId, isRelayed: boolean): End {
      const end: End = {
        node,
        id,
        isRelayed,
        other: undefined,
        isOpen: true,
        admitted: false,
        saidGoaway: false,
        arrivesMs: 0,
      };
      node.ends.set(id, end);
      return end;
    }

    #goaway(end: End): void {
      if (!end.saidGoaway) this.#send(end, 'goaway');
      end.saidGoaway = true;
    }

    #send(end: End, item: Item): void {
      check(!end.saidGoaway || typeof item !== 'number', 'a message after a goaway');
      end.arrivesMs = Math.max(end.arrivesMs, this.#world.nowMs + this.#world.delayMs());
      this.#world.at(end.arrivesMs, () => end.other?.isOpen && this.remote.#receive(end.other, item));
    }

    #receive(end: End, item: Item): void {
      if (item === 'end' || (item === 'goaway' && !end.admitted)) return this.#break(end);
      if (!end.admitted) {
        end.admitted = true;
        this.step({ type: 'Authenticated', connection: end.id, peer: this.#peer, isRelayed: end.isRelayed });
      }
      if (item === 'goaway') this.step({ type: 'GoawayReceived', connection: end.id, reason: 'duplicate' });
      if (typeof item === 'object') this.#order.resumed(end.id, item.resume);
      if (typeof item !== 'number' || !this.core.isUp(this.#peer)) return this.#checkOrder();
      const arrival = this.#order.received(end.id, Uint8Array.of(item >> 8, item));
      check(arrival !== 'again', 'the link seems to begin again');
      if (arrival === 'next') this.received.push(item);
      for (let early = this.#order.take(); early !== undefined; early = this.#order.take())
        this.received.push((early[0]! << 8) + early[1]!);
    }

    #checkOrder(): void {
      const open = [...this.ends.values()].filter(({ isOpen }) => isOpen).map(({ id }) => id);
      check(!this.core.isUp(this.#peer) || !this.#order.isBroken(open), 'a message seems to be lost');
    }

    #break(end: End): void {
      if (!end.isOpen) return;
      end.isOpen = false;
      this.step({ type: 'Closed', connection: end.id, reason: 'lost' });
      this.#checkOrder();
      const { other } = end;
      if (other !== undefined) this.#world.at(this.#world.nowMs, () => this.remote.#break(other));
    }

    #setTimer(delayMs: number): void {
      this.#timer += 1;
      const timer = this.#timer;
      this.#world.at(this.#world.nowMs + delayMs, () => {
        if (timer !== this.#timer) return;
        // Always new frames, because heartbeats have their own tests.
        const readings = [...this.ends.keys()].map((connection) => ({
          connection,
          frames: this.#world.nowMs,
          bufferedBytes: 0,
        }));
        this.step({ type: 'TimerFired', readings });
      });
    }
  }

  const dials = fc.array(
    fc.record({
      byLarger: fc.boolean(),
      atMs: fc.oneof(fc.nat(600), fc.integer({ min: 4800, max: 5600 })),
    }),
    { minLength: 1, maxLength: 6 },
  );

  test('however two peers dial each other, directly and through friends, they end up on one connection, direct if there was one, and every message arrives once, in order', async () => {
    await fc.assert(
      fc.property(fc.integer(), dials, (seed, plan) => {
        const world = new World(seed);
        const small = new Node(world, ann, eve);
        const large = new Node(world, eve, ann);
        small.remote = large;
        large.remote = small;
        for (const { byLarger, atMs } of plan) {
          const node = byLarger ? large : small;
          world.at(atMs, () => node.step({ type: 'DialRequested', connection: node.core.nextId() }));
        }
        for (let atMs = 0; atMs < 8000; atMs += 25) world.at(atMs, () => (small.say(), large.say()));
        world.run(12_000);
        for (const node of [small, large]) {
          check(node.ups === 1 && node.downs.length === 0, `ups: ${node.ups}, downs: ${node.downs.join()}`);
          check(
            [...node.ends.values()].filter(({ isOpen }) => isOpen).length === 1,
            'more than one connection is left',
          );
          check(
            node.current?.isOpen === true && node.current.other === node.remote.current,
            'they use different connections',
          );
          const hadDirect = [...node.ends.values()].some(({ isRelayed, admitted }) => !isRelayed && admitted);
          check(
            node.current?.isRelayed !== hadDirect,
            'a friend carries the link, though there was a direct connection',
          );
          check(
            node.received.every((message, i) => message === i),
            'messages came out of order',
          );
          check(
            node.received.length === node.remote.sent,
            `${node.received.length} of ${node.remote.sent} messages came`,
          );
        }
      }),
      { numRuns: 150 },
    );
  });
});
