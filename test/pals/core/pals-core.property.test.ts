import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { PeerId } from '../../../src/base/ids.ts';
import { PalsCore } from '../../../src/pals/core/pals-core.ts';
import type { PalRecord, PalsEffect, PalsInput } from '../../../src/pals/core/types.ts';
import { seededRandom } from '../../../src/base/random.ts';
import { ANN, BOB, CAT, DAN, DAY, HOUR, incarnationOf, NOW } from '../friends.ts';

/** A core with its saved records and a clock that may be wrong. */
class Node {
  readonly id: PeerId;
  readonly disk = new Map<PeerId, PalRecord>();
  offMs = 0;
  /** How often it has reported a peer that is ahead. */
  alarms = 0;
  #lives = 0;
  core: PalsCore;

  constructor(id: PeerId) {
    this.id = id;
    this.core = this.#start();
  }

  step(input: PalsInput, nowMs: number): readonly PalsEffect[] {
    const effects = this.core.step(input, nowMs + this.offMs);
    for (const effect of effects) {
      if (effect.type === 'Save') this.disk.set(effect.peer, effect.record);
      if (effect.type === 'Forget') this.disk.delete(effect.peer);
      if (effect.type === 'Notify' && effect.notice.type === 'ahead') this.alarms += 1;
    }
    return effects;
  }

  restart(): void {
    this.core = this.#start();
  }

  returnTo(copy: ReadonlyMap<PeerId, PalRecord>): void {
    this.disk.clear();
    for (const [peer, record] of copy) this.disk.set(peer, record);
    this.restart();
  }

  reset(): void {
    this.disk.clear();
    this.#lives += 1;
    this.core = this.#start();
  }

  #start(): PalsCore {
    return new PalsCore(
      {
        self: this.id,
        incarnation: incarnationOf(this.#lives * 2 + (this.id === ANN ? 0 : 1)),
        random: seededRandom(1),
        maxPals: 4,
        maxLinks: 4,
      },
      this.disk,
    );
  }
}

/** A gesture, a hello or an answer on its way. */
interface Packet {
  readonly to: Node;
  readonly input: PalsInput;
}

type Act =
  | { readonly type: 'meet' | 'part' | 'timer' | 'up' | 'down' | 'restart' | 'reset'; readonly who: boolean }
  | { readonly type: 'deliver' | 'lose' | 'double'; readonly which: number }
  | { readonly type: 'clock'; readonly who: boolean; readonly offMs: number };

const act: fc.Arbitrary<Act> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      type: fc.constantFrom('meet', 'part', 'timer', 'up', 'down', 'restart', 'reset'),
      who: fc.boolean(),
    }),
  },
  {
    weight: 10,
    arbitrary: fc.record({
      type: fc.constantFrom('deliver', 'deliver', 'deliver', 'lose', 'double'),
      which: fc.nat(20),
    }),
  },
  // Clocks jump, and differ by up to 22 h. Other tests cover differences of more than 24 h.
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('clock' as const),
      who: fc.boolean(),
      offMs: fc.integer({ min: -11 * HOUR, max: 11 * HOUR }),
    }),
  },
);

class World {
  readonly ann = new Node(ANN);
  readonly bob = new Node(BOB);
  readonly packets: Packet[] = [];
  nowMs = NOW;

  act(move: Act): void {
    this.nowMs += 1;
    switch (move.type) {
      case 'deliver':
      case 'lose':
      case 'double': {
        const index = move.which % Math.max(1, this.packets.length);
        const packet = move.type === 'double' ? this.packets[index] : this.packets.splice(index, 1)[0];
        if (packet !== undefined && move.type !== 'lose') this.give(packet);
        return;
      }
      case 'clock':
        this.#node(move.who).offMs = move.offMs;
        return;
      case 'restart':
        return this.#node(move.who).restart();
      case 'reset':
        return this.#node(move.who).reset();
      default:
        return this.#user(move.type, this.#node(move.who));
    }
  }

  give({ to, input }: Packet): void {
    const effects = to.step(input, this.nowMs);
    const from = this.#other(to);
    if (input.type === 'GestureReceived') {
      const refusal = effects.find((effect) => effect.type === 'Refuse');
      this.packets.push({
        to: from,
        input: {
          type: 'GestureAnswered',
          peer: to.id,
          seq: input.gesture.seq,
          ...(refusal !== undefined && { refused: refusal.reason }),
        },
      });
    }
    this.#post(to, effects);
  }

  /** Connects both, and delivers everything in order. */
  connect(): void {
    this.packets.length = 0;
    for (const node of [this.ann, this.bob])
      this.#post(node, node.step({ type: 'LinkDown', peer: this.#other(node).id }, this.nowMs));
    for (const node of [this.ann, this.bob])
      this.#post(node, node.step({ type: 'LinkUp', peer: this.#other(node).id }, this.nowMs));
    for (let given = 0; ; given += 1) {
      const packet = this.packets.shift();
      if (packet === undefined) return;
      if (given > 20) throw new Error('The two never stop talking.');
      this.give(packet);
    }
  }

  #user(type: 'meet' | 'part' | 'timer' | 'up' | 'down', node: Node): void {
    const peer = this.#other(node).id;
    const inputs: Record<typeof type, PalsInput> = {
      meet: { type: 'Meet', peer, lists: [] },
      part: { type: 'Part', peer, lists: [] },
      timer: { type: 'TimerFired', peer },
      up: { type: 'LinkUp', peer },
      down: { type: 'LinkDown', peer },
    };
    this.#post(node, node.step(inputs[type], this.nowMs));
  }

  #post(from: Node, effects: readonly PalsEffect[]): void {
    const to = this.#other(from);
    for (const effect of effects) {
      if (effect.type === 'SendGesture')
        this.packets.push({ to, input: { type: 'GestureReceived', from: from.id, gesture: effect.gesture } });
      if (effect.type === 'SendHello')
        this.packets.push({ to, input: { type: 'HelloReceived', from: from.id, hello: effect.hello } });
    }
  }

  #node(isAnn: boolean): Node {
    return isAnn ? this.ann : this.bob;
  }

  #other(node: Node): Node {
    return node === this.ann ? this.bob : this.ann;
  }
}

describe('two cores', () => {
  test('two cores agree after one connect, whatever was lost, doubled, reordered, restarted or erased before', async () => {
    await fc.assert(
      fc.property(fc.array(act, { maxLength: 40 }), (moves) => {
        const world = new World();
        for (const move of moves) world.act(move);
        world.connect();
        const { ann, bob } = world;
        const seen = [
          ann.core.friends.isAdded(BOB),
          bob.core.friends.isAdded(ANN),
          ann.core.friends.receipts().get(BOB),
          bob.core.friends.receipts().get(ANN),
        ];
        const [annTargets, bobTargets] = [
          bob.core.friends.addedUs().includes(ANN),
          ann.core.friends.addedUs().includes(BOB),
        ];
        expect(seen).toEqual([annTargets, bobTargets, annTargets || undefined, bobTargets || undefined]);
      }),
      { numRuns: 3_000 },
    );
  });
});

describe('a directory that goes back', () => {
  const withoutResets = fc.array(
    act.filter(({ type }) => type !== 'reset'),
    { maxLength: 30 },
  );

  test('no loss, restart or jump of a clock is taken for one', async () => {
    const jump = fc.record({
      type: fc.constant('clock' as const),
      who: fc.boolean(),
      offMs: fc.constantFrom(0, -3 * DAY),
    });
    const step = fc.record({ type: fc.constantFrom('meet', 'part', 'timer', 'restart'), who: fc.constant(true) });
    await fc.assert(
      fc.property(withoutResets, fc.array(fc.oneof(jump, step), { maxLength: 12, size: 'max' }), (moves, offline) => {
        const world = new World();
        for (const move of moves) world.act(move);
        world.connect();
        for (const move of offline) world.act(move);
        [world.ann.offMs, world.bob.offMs] = [0, 0];
        world.ann.restart();
        world.connect();
        return world.ann.alarms + world.bob.alarms === 0;
      }),
      { numRuns: 1_000 },
    );
  });

  test('it renews no friendship that the peer knows to be over, and is reported if the peer is ahead', async () => {
    await fc.assert(
      fc.property(withoutResets, withoutResets, (before, after) => {
        const world = new World();
        const { ann, bob } = world;
        for (const move of before) world.act(move);
        const copy = new Map(ann.disk);
        for (const move of after) world.act(move);
        world.connect();
        const [saved, held] = [copy.get(BOB)?.mine, bob.disk.get(ANN)?.theirs];
        ann.returnTo(copy);
        world.connect();
        if (!saved || !held || held.seq <= saved.seq) return ann.alarms === 0;
        return ann.alarms === 1 && !ann.core.friends.isAdded(BOB) && !bob.core.friends.addedUs().includes(ANN);
      }),
      { numRuns: 1_000 },
    );
  });
});

const peer = fc.constantFrom(ANN, BOB, CAT, DAN, 'e'.repeat(64) as PeerId, 'f'.repeat(64) as PeerId);
const seq = fc.oneof(
  fc.nat(9),
  fc.integer({ min: NOW - DAY, max: NOW + 2 * DAY }),
  fc.constant(Number.MAX_SAFE_INTEGER),
);
const register = fc.record({ kind: fc.constantFrom('hey' as const, 'bye' as const), seq });
const incarnation = fc.constantFrom(incarnationOf(1), incarnationOf(2), incarnationOf(3));
const hello = fc.record({ incarnation, mine: fc.option(register), held: fc.option(seq) });
const lists = fc.array(fc.constantFrom('', 'chess', 'work', 'x'.repeat(65)), { maxLength: 2 });
const input: fc.Arbitrary<PalsInput> = fc.oneof(
  fc.record({ type: fc.constantFrom('Meet' as const, 'Part' as const), peer, lists }),
  fc.record({
    type: fc.constant('GestureReceived' as const),
    from: peer,
    gesture: fc.record({ kind: fc.constantFrom('hey' as const, 'bye' as const), seq, incarnation }),
  }),
  fc.record({ type: fc.constant('HelloReceived' as const), from: peer, hello }),
  fc.record({
    type: fc.constant('GestureAnswered' as const),
    peer,
    seq,
    refused: fc.constantFrom('full', 'unreachable'),
  }),
  fc.record({ type: fc.constant('GestureAnswered' as const), peer, seq }),
  fc.record({ type: fc.constantFrom('LinkUp' as const, 'LinkDown' as const, 'TimerFired' as const), peer }),
);

describe('any inputs', () => {
  test('a hello, whatever it claims, adds nobody, and changes no record but that of its sender', async () => {
    await fc.assert(
      fc.property(fc.array(input, { maxLength: 20 }), peer, hello, (inputs, from, said) => {
        const node = new Node(ANN);
        for (const next of inputs) node.step(next, NOW);
        node.restart();
        const before = node.core.friends.added();
        const effects = node.step({ type: 'HelloReceived', from, hello: said }, NOW);
        const isOwn = effects.every((effect) => effect.type !== 'Save' || effect.peer === from);
        return isOwn && node.core.friends.added().every((one) => before.includes(one));
      }),
    );
  });

  test('whatever the inputs, the graph stays bounded, never contains ourselves, and survives a restart', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(input, fc.integer({ min: -2 * DAY, max: 2 * DAY })), { maxLength: 40 }),
        (steps) => {
          const node = new Node(ANN);
          const told = { targets: new Set<PeerId>(), leeches: new Set<PeerId>() };
          for (const [next, offMs] of steps) {
            const effects = node.step(next, NOW + offMs);
            const faults = effects.filter((effect) => faultIn(effect, effects, NOW + offMs));
            if (faults.length > 0) expect(faults).toEqual([]);
            for (const effect of effects) if (effect.type === 'Emit') follow(told, effect.event);
          }
          expect(node.disk.size).toBeLessThanOrEqual(4);
          expect([[...told.targets].sort(), [...told.leeches].sort()]).toEqual([
            node.core.friends.added(),
            node.core.friends.addedUs(),
          ]);
          const again = [
            node.core.friends.added(),
            node.core.friends.addedUs(),
            node.core.friends.receipts(),
            node.core.friends.lists(),
          ];
          node.restart();
          expect([
            node.core.friends.added(),
            node.core.friends.addedUs(),
            node.core.friends.receipts(),
            node.core.friends.lists(),
          ]).toEqual(again);
        },
      ),
      { numRuns: 1_500 },
    );
  });
});

/** Tracks targets and leeches by the events alone: test/rules.md#p5. */
function follow(
  { targets, leeches }: { targets: Set<PeerId>; leeches: Set<PeerId> },
  { type, peer: who }: { type: string; peer: PeerId },
): void {
  const set = type === 'meet' || type === 'part' ? targets : leeches;
  const comes = type === 'meet' || type === 'near';
  if (set.has(who) === comes) throw new Error(`${type} of ${who} came twice`);
  if (comes) set.add(who);
  else set.delete(who);
}

function faultIn(effect: PalsEffect, all: readonly PalsEffect[], nowMs: number): boolean {
  switch (effect.type) {
    case 'Refuse':
      return all.length !== 1;
    case 'SendGesture':
      return effect.to === ANN || !Number.isSafeInteger(effect.gesture.seq) || effect.gesture.seq > nowMs + DAY;
    case 'SendHello':
      return effect.to === ANN;
    case 'SetTimer':
      return effect.delayMs < 1_600 || effect.delayMs > 1.2 * HOUR;
    case 'Save':
      return effect.peer === ANN || (effect.record.lists !== null) !== (effect.record.mine?.kind === 'hey');
    case 'Emit':
      return effect.event.peer === ANN;
    case 'Notify':
      return effect.notice.peer === ANN;
    case 'Forget':
      return false;
  }
}
