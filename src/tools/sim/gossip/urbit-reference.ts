/**
 * The rules of Urbit's `/lib/gossip`, unchanged, as a baseline for hearsay's rules. This implementation omits what the
 * simulation lacks: config changes, unknown kinds of rumor, and schemas. Sans-I/O.
 */
import type { PeerId, RumorId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import type { GossipConfig } from '../../../wrapper/config.ts';
import { HearTellPeerPolicy } from '../../../wrapper/core/hear-tell-peer-policy.ts';
import type { GossipEffect, Input, Timer } from '../../../wrapper/core/inputs-and-effects.ts';
import type { SimulatedRumor } from './simulated-rumor.ts';

type Effect = GossipEffect<SimulatedRumor>;

/** How long a node waits for its proxy's acknowledgement. */
const PASSED_MS = 30_000;

interface PassedRumor {
  readonly rumor: SimulatedRumor;
  readonly hops: number;
  readonly from: PeerId;
  readonly proxy: PeerId;
}

/** The identity, config and RNG of a simulated node. */
export interface NodeSetup {
  readonly our: PeerId;
  readonly config: GossipConfig;
  readonly random: Random;
}

export class UrbitReference {
  readonly #self: NodeSetup;
  readonly #policy: HearTellPeerPolicy;
  /** The rumors delivered to the agent. `#shared` has those published or forwarded. Neither set is ever pruned. */
  readonly #memory: Set<RumorId> = new Set();
  readonly #shared: Set<RumorId> = new Set();
  readonly #passed: Map<RumorId, PassedRumor> = new Map();
  readonly #misses: Set<PeerId> = new Set();
  readonly #watched: Set<PeerId> = new Set();
  #effects: Effect[] = [];

  constructor(self: NodeSetup) {
    this.#self = self;
    this.#policy = new HearTellPeerPolicy(self.our);
  }

  step(input: Input<SimulatedRumor>): readonly Effect[] {
    this.#effects = [];
    switch (input.type) {
      case 'PalChanged':
        this.#policy.apply(input.change, input.peer);
        this.#hear(input.peer);
        break;
      case 'NeighborChanged':
        this.#policy.applyNeighbor(input.change, input.peer);
        this.#hear(input.peer);
        break;
      case 'WatchAsked':
        if (!this.#policy.mayTell(this.#self.config.tell, input.peer))
          this.#effects.push({ type: 'Refuse', reason: 'gossip-forbidden' });
        break;
      case 'Published':
        this.#memory.add(input.id);
        this.#emit(input.body, this.#self.config.hops - 1, this.#self.our);
        break;
      case 'RumorHeard':
        this.#onRumor(input.body, input.hops, input.from);
        break;
      case 'RumorPoked':
        this.#poked(input.body, input.hops, input.from);
        break;
      case 'PassAnswered':
        this.#answered(input.id, input.peer, input.refused);
        break;
      case 'TimerFired':
        this.#fired(input.timer);
        break;
      default:
    }
    return this.#effects;
  }

  #hear(peer: PeerId): void {
    if (this.#watched.has(peer) || !this.#policy.mayHear(this.#self.config.hear, peer)) return;
    this.#watched.add(peer);
    this.#effects.push({ type: 'Watch', peer });
  }

  /** The first copy wins, even if a later one has more hops left. hearsay differs: see test/rules.md#longer-reach. */
  #onRumor(rumor: SimulatedRumor, hops: number, from: PeerId): void {
    this.#misses.delete(from);
    this.#deliver(rumor, from);
    if (hops > 0 && !this.#shared.has(rumor.id)) this.#emit(rumor, hops - 1, from);
  }

  /** A known rumor is dropped, but the sender believes that it was passed on. hearsay differs: test/rules.md#loops. */
  #poked(rumor: SimulatedRumor, hops: number, from: PeerId): void {
    if (!this.#policy.mayHear(this.#self.config.hear, from))
      return void this.#effects.push({ type: 'Refuse', reason: 'gossip-rejected' });
    this.#misses.delete(from);
    if (this.#memory.has(rumor.id)) return;
    this.#deliver(rumor, from);
    this.#emit(rumor, hops, from);
  }

  #deliver(rumor: SimulatedRumor, from: PeerId): void {
    if (this.#memory.has(rumor.id)) return;
    this.#memory.add(rumor.id);
    this.#effects.push({ type: 'Deliver', id: rumor.id, from, body: rumor });
  }

  /** Publishes or forwards a rumor, or passes it to a random proxy first (test/rules.md#w12). */
  #emit(rumor: SimulatedRumor, hops: number, from: PeerId): void {
    const { config, random, our } = this.#self;
    const proxies =
      config.pass === false || random.below(2) === 0
        ? []
        : this.#policy
            .everybody()
            .filter(
              (peer) =>
                this.#policy.mayTell(config.tell, peer) && peer !== our && peer !== from && !this.#misses.has(peer),
            );
    const proxy = proxies.length === 0 ? undefined : proxies[random.below(proxies.length)];
    if (proxy === undefined) {
      this.#shared.add(rumor.id);
      this.#passed.delete(rumor.id);
      return void this.#effects.push({
        type: 'Publish',
        id: rumor.id,
        hops,
        body: rumor,
        from,
        had: true,
        isHidden: false,
      });
    }
    this.#passed.set(rumor.id, { rumor, hops, from, proxy });
    this.#effects.push(
      { type: 'Pass', id: rumor.id, to: proxy, hops, body: rumor },
      { type: 'SetTimer', timer: { of: 'embargo', id: rumor.id }, delayMs: PASSED_MS },
    );
  }

  /** Takes an acknowledgement as proof of publication. hearsay differs: see test/rules.md#silent-proxies. */
  #answered(id: RumorId, proxy: PeerId, refused: boolean): void {
    if (refused) return this.#failed(id, proxy);
    this.#misses.delete(proxy);
    if (this.#passed.get(id)?.proxy === proxy) this.#passed.delete(id);
  }

  #fired(timer: Timer): void {
    if (timer.of !== 'embargo') return;
    const passed = this.#passed.get(timer.id);
    if (passed !== undefined) this.#failed(timer.id, passed.proxy);
  }

  #failed(id: RumorId, proxy: PeerId): void {
    this.#misses.add(proxy);
    const passed = this.#passed.get(id);
    if (passed === undefined) return;
    this.#passed.delete(id);
    this.#emit(passed.rumor, passed.hops, passed.from);
  }
}
