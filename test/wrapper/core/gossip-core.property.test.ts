/**
 * Rules that hold whatever peers send and the user changes: our own id among the peers, any hop count, any order.
 */
import { describe, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { Seen } from '../../../src/base/agent.ts';
import type { PeerId, RumorId } from '../../../src/base/ids.ts';
import { gossipConfig, type GossipConfig, type Whos } from '../../../src/wrapper/config.ts';
import { GossipCore } from '../../../src/wrapper/core/gossip-core.ts';
import type { GossipEffect, Input, Verdict } from '../../../src/wrapper/core/inputs-and-effects.ts';
import { ANN, BOB, BOUNDS, CAT, DAN, NOW, rumorOf } from './names.ts';

const PEERS = [ANN, BOB, CAT, DAN];
const MAX_HOPS = 6;
const MAX_QUARANTINED = 3;
const MAX_HELD = 2;

type In = Input<string>;
type Out = GossipEffect<string>;
/** An arrival, before the shell has looked it up in the seen-set. */
type Step = In | RawStep;
interface RawStep {
  readonly type: 'copy' | 'pass';
  readonly id: RumorId;
  readonly from: PeerId;
  readonly hops: number;
  readonly verdict: Verdict;
  readonly bytes: number;
}
const isRaw = (given: Step): given is RawStep => given.type === 'copy' || given.type === 'pass';

const peer = fc.constantFrom(...PEERS);
const id = fc.integer({ min: 1, max: 4 }).map(rumorOf);
const whos = fc.constantFrom<Whos>('anybody', 'targets', 'mutuals');
const change = fc.record(
  {
    hops: fc.integer({ min: 0, max: MAX_HOPS }),
    hear: whos,
    tell: whos,
    pass: fc.constantFrom(false, false, true, 'stem' as const),
  },
  { requiredKeys: [] },
) as fc.Arbitrary<Partial<GossipConfig>>;
const verdict = fc.constantFrom<Verdict>(
  { type: 'valid' },
  { type: 'valid' },
  { type: 'unknown', what: 'mark' },
  { type: 'unknown', what: 'kind' },
  { type: 'invalid', reason: 'odd' },
);

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      type: fc.constant('copy' as const),
      id,
      from: peer,
      hops: fc.integer({ min: 0, max: MAX_HOPS - 1 }),
      verdict,
      bytes: fc.integer({ min: 1, max: 60 }),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('pass' as const),
      id,
      from: peer,
      hops: fc.integer({ min: 0, max: 255 }),
      verdict,
      bytes: fc.constant(4),
    }),
  },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('PassAnswered' as const), id, peer, refused: fc.boolean() }) },
  {
    weight: 5,
    arbitrary: fc.record({
      type: fc.constant('TimerFired' as const),
      timer: fc.record({ of: fc.constantFrom('leave' as const, 'leave' as const, 'embargo' as const), id }),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('PalChanged' as const),
      change: fc.constantFrom('meet' as const, 'near' as const, 'part' as const, 'away' as const),
      peer,
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('NeighborChanged' as const),
      change: fc.constantFrom('up' as const, 'down' as const),
      peer,
    }),
  },
  { weight: 1, arbitrary: fc.constant({ type: 'OverlayKicked' as const }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('WatchAsked' as const), peer }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('SubscriberLeft' as const), peer }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('Configured' as const), change }) },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constantFrom('WatchRefused' as const, 'Kicked' as const),
      peer,
      reason: fc.constant('why'),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('TimerFired' as const),
      timer: fc.record({ of: fc.constant('hear' as const), peer }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('PalsKicked' as const),
      list: fc.constantFrom('targets' as const, 'leeches' as const),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('Published' as const),
      id,
      body: fc.constant('mine'),
      bytes: fc.constant(4),
    }),
  },
);

/** A second implementation of what the rules promise. */
class Witness {
  readonly memory = new Map<RumorId, Seen>();
  readonly faults: string[] = [];
  readonly #targets = new Set<PeerId>();
  readonly #leeches = new Set<PeerId>();
  readonly #neighbors = new Set<PeerId>();
  readonly #subscribers = new Map<PeerId, number>();
  readonly #watched = new Set<PeerId>();
  /** Peers that have ended a watch, which may wait for its retry. */
  readonly #kickers = new Set<PeerId>();
  readonly #delivered = new Set<RumorId>();
  readonly #held = new Set<RumorId>();
  #nowMs = NOW;
  readonly #quarantine = new Map<RumorId, number>();
  #bytes = 0;
  readonly #core: GossipCore<string>;

  constructor(core: GossipCore<string>) {
    this.#core = core;
  }

  feed(given: Step): void {
    const input = this.#read(given);
    this.#note(input);
    this.#nowMs += 700;
    const effects = this.#core.step(input, this.#nowMs);
    for (const effect of effects) this.#check(effect, input);
    if (input.type === 'WatchAsked' && !effects.some(({ type }) => type === 'Refuse'))
      this.#subscribers.set(input.peer, (this.#subscribers.get(input.peer) ?? 0) + 1);
    for (const [subscriber, open] of this.#subscribers)
      if (open > 0 && !this.#allows(this.#core.config.tell, subscriber, true))
        this.faults.push(`${subscriber} hears us against the policy`);
    for (const watched of this.#watched)
      if (!this.#allows(this.#core.config.hear, watched, false))
        this.faults.push(`${watched} is heard against the policy`);
    const { hear, tell } = this.#core.config;
    for (const pal of this.#targets)
      if (this.#allows(hear, pal, false) && !this.#watched.has(pal) && !this.#kickers.has(pal))
        this.faults.push(`${pal} is not heard, although the policy allows it`);
    const isRefused = input.type === 'WatchAsked' && effects.some(({ type }) => type === 'Refuse');
    if (isRefused && input.peer !== ANN && this.#allows(tell, input.peer, true))
      this.faults.push(`${input.peer} is refused against the policy`);
    if (this.#quarantine.size > MAX_QUARANTINED || this.#bytes > 100) this.faults.push('the quarantine is too full');
  }

  #read(given: Step): In {
    if (!isRaw(given)) return given;
    const { type, ...copy } = given;
    const seen = this.memory.get(copy.id);
    if (type === 'pass') return { type: 'RumorPoked', ...copy, seen, body: 'news' };
    return { type: 'RumorHeard', ...copy, body: 'news' };
  }

  #note(input: In): void {
    if (input.type === 'Published') this.#delivered.add(input.id);
    if (input.type === 'NeighborChanged') this.#noteNeighbor(input.peer, input.change === 'up' && input.peer !== ANN);
    if (input.type === 'PalsKicked') (input.list === 'targets' ? this.#targets : this.#leeches).clear();
    if (input.type === 'SubscriberLeft')
      this.#subscribers.set(input.peer, Math.max(0, (this.#subscribers.get(input.peer) ?? 0) - 1));
    if (input.type === 'Kicked') {
      this.#watched.delete(input.peer);
      this.#kickers.add(input.peer);
    }
    if (input.type === 'RumorHeard') this.#hear(input);
    if (input.type !== 'PalChanged' || input.peer === ANN) return;
    const list = input.change === 'meet' || input.change === 'part' ? this.#targets : this.#leeches;
    if (input.change === 'meet' || input.change === 'near') list.add(input.peer);
    else list.delete(input.peer);
  }

  /** As the host does, once for each rumor. */
  #hear({ id: which, hops, verdict: found }: Extract<In, { type: 'RumorHeard' }>): void {
    if (this.memory.get(which)?.delivered !== true && !this.#core.isDelivered(which))
      this.#once(this.#delivered, which, 'delivered');
    this.#remember(
      { type: 'Remember', id: which, hops, delivered: true, relayed: hops > 0 && found.type !== 'invalid' },
      false,
    );
  }

  #noteNeighbor(other: PeerId, isUp: boolean): void {
    if (isUp) this.#neighbors.add(other);
    else this.#neighbors.delete(other);
  }

  #check(effect: Out, input: In): void {
    switch (effect.type) {
      case 'Publish':
        return this.#checkPublish(effect, input);
      case 'Deliver':
        return this.#once(this.#delivered, effect.id, 'delivered');
      case 'Remember':
        return this.#remember(effect, input.type === 'Published' && input.id === effect.id);
      case 'Watch':
        if (effect.peer === ANN) this.faults.push('we watch ourselves');
        return this.#once(this.#watched, effect.peer, 'watched');
      case 'WatchOverlay':
      case 'LeaveOverlay':
        return this.#neighbors.clear();
      case 'Leave':
        return void this.#watched.delete(effect.peer);
      case 'Kick':
        return void this.#subscribers.delete(effect.peer);
      case 'SaveQuarantined':
        this.#bytes += input.type === 'RumorHeard' ? input.bytes : 0;
        return void this.#quarantine.set(effect.id, input.type === 'RumorHeard' ? input.bytes : 0);
      case 'ForgetQuarantined':
        this.#bytes -= this.#quarantine.get(effect.id) ?? 0;
        return void this.#quarantine.delete(effect.id);
      default:
        return this.#checkPassing(effect, input);
    }
  }

  #checkPassing(effect: Out, input: In): void {
    switch (effect.type) {
      case 'Pass':
        if (effect.to === ANN || !this.#allows(this.#core.config.tell, effect.to, true))
          this.faults.push('passed against the policy');
        if (this.#core.config.pass === false) this.faults.push('passed with passing off');
        return undefined;
      case 'SaveHeld':
        this.#held.add(effect.id);
        if (this.#held.size > MAX_HELD) this.faults.push('too much is held');
        return undefined;
      case 'ForgetHeld':
        return void this.#held.delete(effect.id);
      case 'Answer':
        if (input.type === 'FirstAnswerGiven' && this.#held.has(input.id)) this.faults.push('what is held is answered');
        return undefined;
      default:
        return undefined;
    }
  }

  #checkPublish({ id: which, hops, had, from, isHidden }: Extract<Out, { type: 'Publish' }>, input: In): void {
    if (this.#core.config.hops === 0) this.faults.push('something is published at hops 0');
    if (hops < 0 || hops > MAX_HOPS - 1) this.faults.push(`published with ${hops} hops`);
    if (input.type === 'RumorPoked' && input.id === which && hops > input.hops)
      this.faults.push(`published with ${hops} after ${input.hops}`);
    if (this.#core.config.pass !== false && !isHidden) this.faults.push('what is published shows whose it is');
    if (from === ANN && !had) this.faults.push('our own comes back to us');
    if (had) this.#remember({ type: 'Remember', id: which, hops: hops + 1, delivered: true, relayed: true }, false);
  }

  /** As the host does: hops only ever rise, and flags are only ever set. */
  #remember({ id: which, hops, delivered, relayed }: Extract<Out, { type: 'Remember' }>, own: boolean): void {
    const seen = this.memory.get(which);
    this.memory.set(which, {
      hops: Math.max(hops, seen?.hops ?? 0),
      delivered: delivered || seen?.delivered === true,
      relayed: relayed || seen?.relayed === true,
    });
    if (own) this.#delivered.add(which);
  }

  #once<T extends string>(set: Set<T>, member: T, what: string): void {
    if (set.has(member)) this.faults.push(`${member} is ${what} twice`);
    set.add(member);
  }

  #allows(policy: Whos, other: PeerId, telling: boolean): boolean {
    const target = this.#targets.has(other);
    const leeche = this.#leeches.has(other);
    if (policy === 'anybody') return telling || target || leeche || this.#neighbors.has(other);
    return policy === 'targets' ? target : target && leeche;
  }
}

function newWitness(config: Partial<GossipConfig>): Witness {
  const given = gossipConfig(
    { ...config, hops: Math.max(config.hops ?? 1, config.pass === true || config.pass === 'stem' ? 2 : 0) },
    MAX_HOPS,
  );
  return new Witness(
    new GossipCore<string>({
      our: ANN,
      maxHops: MAX_HOPS,
      given,
      persisted: undefined,
      ...BOUNDS,
      maxQuarantined: MAX_QUARANTINED,
      maxQuarantinedBytes: 100,
      maxHeld: MAX_HELD,
    }),
  );
}

describe('whatever arrives', () => {
  test('the policy holds both ways, rumors are delivered once, and all lists stay bounded', async () => {
    await fc.assert(
      fc.property(change, fc.array(step, { minLength: 1, maxLength: 80 }), (config, steps) => {
        const witness = newWitness(config);
        for (const each of steps) witness.feed(each);
        return witness.faults.length === 0 || fail(witness.faults);
      }),
      { numRuns: 2_000 },
    );
  });

  // test/rules.md#silence
  test('with `hops: 0` nothing is ever sent or answered', async () => {
    const silentSteps = fc.array(
      step.filter((each) => each.type !== 'Configured'),
      { minLength: 1, maxLength: 40 },
    );
    await fc.assert(
      fc.property(silentSteps, id, (steps, asked) => {
        const given = gossipConfig({ hops: 0, hear: 'anybody', tell: 'anybody' }, MAX_HOPS);
        const core = new GossipCore<string>({ our: ANN, maxHops: MAX_HOPS, given, persisted: undefined, ...BOUNDS });
        const inputs = steps.map((each): In =>
          isRaw(each) ? { ...each, type: 'RumorPoked', seen: undefined, body: 'news' } : each,
        );
        const answer: In = {
          type: 'FirstAnswerGiven',
          to: BOB,
          id: asked,
          seen: { hops: 9, delivered: true, relayed: true },
          body: 'latest',
        };
        return [...inputs, answer].every((input) =>
          core.step(input, NOW).every(({ type }) => type !== 'Publish' && type !== 'Pass' && type !== 'Answer'),
        );
      }),
      { numRuns: 500 },
    );
  });
});

function fail(faults: readonly string[]): never {
  throw new Error(faults.join('; '));
}
