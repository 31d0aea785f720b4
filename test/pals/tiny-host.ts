/**
 * A small host for the pals agent: several nodes with one clock, and links that can be up or down. All payloads go
 * through CBOR.
 */
import { Observable } from 'rxjs';
import type { Bowl, MarkedData, Effect } from '../../src/base/agent.ts';
import { HearsayError } from '../../src/base/errors.ts';
import type { PeerId } from '../../src/base/ids.ts';
import { nodeLimits, type NodeLimits } from '../../src/base/limits.ts';
import { decodePayload, encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { Invites } from '../../src/pals/invites.ts';
import { PalsAgent } from '../../src/pals/pals-agent.ts';
import { PalsApi } from '../../src/pals/pals-api.ts';
import { seededRandom } from '../../src/base/random.ts';
import { identityFromSeed, type Identity } from '../../src/transport/identity.ts';
import { incarnationOf, NOW } from './friends.ts';

/** The context for one call of a handler. */
export function bowl(our: PeerId, src: PeerId, given: Partial<Bowl> = {}): Bowl {
  return {
    our,
    src,
    now: NOW,
    agent: 'pals',
    saved: new Map(),
    admin: our === src,
    run: given,
    seen: () => undefined,
    tellers: () => [],
    check: (effects) => effects,
    random: seededRandom(1),
    sign: () => new Uint8Array(64),
    limits: nodeLimits(),
    ...given,
  };
}

export class World {
  nowMs = NOW;
  readonly nodes = new Map<PeerId, TinyNode>();
  /** Pokes to this mark are lost. */
  losing: string | undefined;
  readonly #links = new Set<string>();
  readonly #turns: (() => void)[] = [];
  #running = false;

  node(seed: number, given: Partial<NodeLimits> = {}): TinyNode {
    const node = new TinyNode(
      this,
      identityFromSeed(new Uint8Array(32).fill(seed)),
      incarnationOf(seed),
      nodeLimits(given),
    );
    this.nodes.set(node.id, node);
    return node;
  }

  linked(a: PeerId, b: PeerId): boolean {
    return this.#links.has([a, b].sort().join());
  }

  link(a: TinyNode, b: TinyNode, type: 'up' | 'down' = 'up'): void {
    const key = [a.id, b.id].sort().join();
    if (type === 'up') this.#links.add(key);
    else this.#links.delete(key);
    a.linkChanged(type, b.id);
    b.linkChanged(type, a.id);
  }

  /** Runs one event at a time, in order. */
  turn(act: () => void): void {
    this.#turns.push(act);
    if (this.#running) return;
    this.#running = true;
    let turns = 0;
    for (let next = this.#turns.shift(); next !== undefined; next = this.#turns.shift()) {
      turns += 1;
      if (turns > 1_000) throw new Error('The nodes never stop talking.');
      next();
    }
    this.#running = false;
  }
}

export class TinyNode {
  readonly id: PeerId;
  readonly identity: Identity;
  readonly saved = new Map<string, unknown>();
  readonly reports: string[] = [];
  readonly pals: PalsApi;
  readonly settledWith: PeerId[] = [];
  readonly agent: PalsAgent;
  addresses: readonly string[] = ['ws://192.0.2.1:7700'];
  dial: (addresses: readonly string[], peer: PeerId) => Promise<void>;
  readonly #world: World;
  readonly #watchers = new Map<string, Set<(fact: MarkedData) => void>>();
  readonly #run = {};

  constructor(world: World, identity: Identity, incarnation: string, bounds: NodeLimits) {
    this.#world = world;
    this.id = identity.id;
    this.identity = identity;
    this.agent = new PalsAgent({ incarnation, random: seededRandom(1), limits: bounds });
    this.dial = (_addresses, peer) => {
      const other = world.nodes.get(peer);
      if (other !== undefined) world.link(this, other);
      return Promise.resolve();
    };
    const { id } = this;
    const app = {
      poke: (mark: string, data: unknown): Promise<void> => this.#poked(id, mark, data),
      peek: (path: string): unknown => this.agent.onPeek(path, this.#bowl(id)),
      watch: (path: string): Observable<MarkedData> => this.#watch(path),
    };
    const port = {
      identity,
      now: () => world.nowMs,
      addresses: async () => this.addresses,
      addressesOf: () => [],
      connect: (addresses: readonly string[], peer: PeerId) => this.dial(addresses, peer),
      barrier: (peer: PeerId) => {
        this.settledWith.push(peer);
        return Promise.resolve();
      },
    };
    this.pals = new PalsApi(app, new Invites(app, port, bounds));
  }

  linkChanged(type: 'up' | 'down', peer: PeerId): void {
    this.#event(this.id, (b) => this.agent.onAgent('/links', { type: 'fact', mark: 'link', data: { type, peer } }, b));
  }

  peek(path: string): unknown {
    return this.agent.onPeek(path, this.#bowl(this.id));
  }

  #bowl(src: PeerId): Bowl {
    return bowl(this.id, src, { now: this.#world.nowMs, saved: this.saved, run: this.#run });
  }

  /** Rejects with the refusal, if there is one. */
  #poked(src: PeerId, mark: string, data: unknown): Promise<void> {
    return new Promise((resolve, reject) =>
      this.#event(
        src,
        (b) => this.agent.onPoke({ mark, data }, b) as readonly Effect[],
        (reason) =>
          reason === undefined
            ? resolve()
            : reject(
                new HearsayError('HEARSAY_REFUSED', {
                  field: 'pals',
                  message: `The agent refused: ${reason}.`,
                  value: reason,
                }),
              ),
      ),
    );
  }

  #event(
    src: PeerId,
    handler: (b: Bowl) => readonly Effect[],
    done: (refused?: string) => void = () => undefined,
  ): void {
    this.#world.turn(() => {
      const effects = handler(this.#bowl(src));
      const refusal = effects.find((effect) => effect.type === 'refuse');
      done(refusal?.reason);
      if (refusal === undefined) for (const effect of effects) this.#perform(effect);
    });
  }

  #perform(effect: Effect): void {
    if (effect.type === 'save') this.saved.set(effect.key, freeze(throughCbor(effect.value)));
    if (effect.type === 'forget') this.saved.delete(effect.key);
    if (effect.type === 'report' && effect.report.type === 'event')
      this.reports.push(`${effect.report.event.name} ${effect.report.event.peer}`);
    if (effect.type === 'fact')
      for (const path of effect.paths) for (const tell of this.#watchers.get(path) ?? []) tell(effect);
    if (effect.type === 'poke') this.#poke(effect);
  }

  #poke({ wire, peer, mark, data }: Extract<Effect, { type: 'poke' }>): void {
    const answer = (refused?: string): void =>
      this.#event(peer, (b) =>
        this.agent.onAgent(wire, { type: 'poke-ack', ...(refused !== undefined && { refused }) }, b),
      );
    const other = this.#world.nodes.get(peer);
    if (other === undefined || !this.#world.linked(this.id, peer) || mark === this.#world.losing)
      return answer('unreachable');
    other.#event(this.id, (b) => other.agent.onPoke({ mark, data: throughCbor(data) }, b) as readonly Effect[], answer);
  }

  #watch(path: string): Observable<MarkedData> {
    return new Observable((subscriber) => {
      const tell = (fact: MarkedData): void => subscriber.next(fact);
      const watchers = this.#watchers.get(path) ?? new Set();
      this.#watchers.set(path, watchers.add(tell));
      this.#world.turn(() => {
        for (const effect of this.agent.onWatch(path, this.#bowl(this.id))) if (effect.type === 'fact') tell(effect);
      });
      return () => watchers.delete(tell);
    });
  }
}

function throughCbor(value: unknown): unknown {
  const decoded = decodePayload(encodePayload(value));
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.value;
}

function freeze(value: unknown): unknown {
  if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array))
    Object.values(value).forEach(freeze);
  return value instanceof Uint8Array ? value : Object.freeze(value);
}
