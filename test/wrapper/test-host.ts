/**
 * A small host: plain maps, and one event after another. Saved values go through CBOR, as on a disk.
 */
import { isObservable } from 'rxjs';
import type { Agent, Bowl, Effect, Emission, Effects, ReadRumor, Report, Seen, Sign } from '../../src/base/agent.ts';
import { HEAD_BYTES, ID_AT, recordOf } from '../../src/runtime/exchange/rumor-frame-format.ts';
import { effectList } from '../../src/runtime/host/state/effect-validation.ts';
import type { PeerId, RumorId } from '../../src/base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../src/base/limits.ts';
import { decodePayload, encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { seededRandom, type Random } from '../../src/base/random.ts';
import { parseRumor, rumorId } from '../../src/marks/rumor-format.ts';
import { ANN, NOW } from './core/names.ts';

/** How an event ended: with effects, or with the reason why it was dropped. */
export interface Outcome {
  readonly effects: readonly Effect[];
  readonly refused?: string;
  readonly error?: unknown;
}

export class TestHost {
  readonly our: PeerId;
  readonly name = 'rumors';
  readonly admins = new Set<PeerId>();
  readonly limits = { ...DEFAULT_NODE_LIMITS, maxPayloadBytes: 1_000, maxQuarantined: 3, maxQuarantinedBytes: 2_000 };
  random: Random = seededRandom(1);
  nowMs = NOW;
  saved = new Map<string, unknown>();
  seen = new Map<RumorId, Seen>();
  /** See `Bowl.isFollowed`. */
  isFollowed = true;
  /** The answer of `Bowl.tellers`. */
  tellers: readonly PeerId[] = [];
  /** All effects that left the agent, in order. */
  readonly out: Effect[] = [];
  readonly reports: Report[] = [];
  readonly errors: unknown[] = [];
  readonly agent: Agent;
  #run: object = {};
  /** Events that wait. */
  #queue: (() => Promise<unknown>)[] = [];

  constructor(agent: Agent, before?: TestHost, our = ANN) {
    this.agent = agent;
    this.our = our;
    if (before === undefined) return;
    this.saved = before.saved;
    this.seen = before.seen;
  }

  bowl(src: PeerId = this.our): Bowl {
    const { our, name, saved, random, limits, admins } = this;
    return {
      our,
      src,
      now: this.nowMs,
      agent: name,
      saved,
      admin: src === our || admins.has(src),
      run: this.#run,
      seen: (id) => this.seen.get(id),
      tellers: () => this.tellers,
      check: (effects) => effectList(effects, name, 'arm'),
      random,
      limits,
      sign: () => new Uint8Array(64),
      isFollowed: this.isFollowed,
    };
  }

  /**
   * Runs one event to its end, with its promise, the emissions of its Observable, and the events that it delivers.
   * @param settles whether the events that waited follow
   */
  async event(call: (agent: Agent, bowl: Bowl) => Effects, src?: PeerId, settles = true): Promise<Outcome> {
    const outcome = await this.#one(call, src);
    if (settles) await this.settle();
    return outcome;
  }

  init(): Promise<Outcome> {
    return this.event((agent, bowl) => agent.onInit?.(bowl));
  }

  load(): Promise<Outcome> {
    this.#run = {};
    return this.event((agent, bowl) => agent.onLoad?.(bowl));
  }

  poke(mark: string, data: unknown, src?: PeerId): Promise<Outcome> {
    return this.event((agent, bowl) => agent.onPoke?.({ mark, data }, bowl), src);
  }

  watch(path: string, src: PeerId): Promise<Outcome> {
    return this.event((agent, bowl) => agent.onWatch?.(path, bowl), src);
  }

  sign(wire: string, sign: Sign, src?: PeerId): Promise<Outcome> {
    return this.event((agent, bowl) => agent.onAgent?.(wire, sign, bowl), src);
  }

  pals(type: 'meet' | 'part' | 'near' | 'away', peer: PeerId): Promise<Outcome> {
    const list = type === 'meet' || type === 'part' ? 'targets' : 'leeches';
    return this.sign(`/~/gossip/pals/${list}`, { type: 'fact', mark: 'pals-effect', data: { type, peer } });
  }

  /** Makes a mutual pal of a peer. */
  async befriend(peer: PeerId): Promise<void> {
    await this.pals('meet', peer);
    await this.pals('near', peer);
  }

  /**
   * A rumor arrives over a link. The agent gets it in {@link settle}.
   * @param wire from `wireOf` @param id the id that its sender claims @returns the answer of `readRumor`; `undefined`
   *   for a copy
   */
  arrive(wire: Uint8Array, from: PeerId, id = this.#idOf(wire.subarray(1))): ReadRumor | string | undefined {
    if (this.seen.get(id)?.delivered === true) return undefined;
    const bytes = recordOf(
      Uint8Array.from({ length: 16 }, (_, i) => parseInt(id.slice(2 * i, 2 * i + 2), 16)),
      wire.subarray(1),
    );
    const read = this.agent.readRumor?.(
      {
        bytes,
        idAt: ID_AT,
        bodyAt: HEAD_BYTES,
        end: bytes.length,
        hops: wire[0] ?? 0,
        from,
        isNew: !this.seen.has(id),
      },
      this.bowl(from),
    );
    // The next frame overwrites this one.
    bytes.fill(0);
    if (typeof read !== 'object') return read;
    if (read.report !== undefined) this.reports.push(read.report);
    this.#queue.push(async () => {
      await this.#one((agent, bowl) => agent.onRumor?.(read, bowl), from);
      this.#remember({ id, hops: wire[0] ?? 0, delivered: true, relayed: read.delayMs < Infinity && wire[0] !== 0 });
    });
    return read;
  }

  #idOf(body: Uint8Array): RumorId {
    const rumor = parseRumor(body, Infinity);
    return typeof rumor === 'string' ? ('0'.repeat(64) as RumorId) : rumorId(this.name, rumor.mark, rumor.payload);
  }

  /** Handles the events that wait. */
  async settle(): Promise<void> {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) await next();
  }

  async #one(call: (agent: Agent, bowl: Bowl) => Effects, src?: PeerId): Promise<Outcome> {
    const performed: Effect[] = [];
    const settle = (emission: Emission): string | undefined => {
      const given = typeof emission === 'function' ? emission(this.bowl(src)) : emission;
      const effects =
        given === undefined || given === null
          ? []
          : Array.isArray(given)
            ? (given as readonly Effect[])
            : [given as Effect];
      const refusal = effects.find((effect): effect is Extract<Effect, { type: 'refuse' }> => effect.type === 'refuse');
      if (refusal !== undefined) return refusal.reason;
      performed.push(...effects);
      this.#perform(effects);
      return undefined;
    };
    try {
      const effects = call(this.agent, this.bowl(src));
      if (isObservable(effects)) effects.subscribe((emission: Emission) => this.#try(() => settle(emission)));
      const refused = isObservable(effects) ? undefined : settle(await effects);
      return { effects: performed, ...(refused !== undefined && { refused }) };
    } catch (error) {
      return { effects: [], error };
    }
  }

  #try(act: () => void): void {
    try {
      act();
    } catch (error) {
      this.errors.push(error);
    }
  }

  #perform(effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.type === 'save') this.saved.set(effect.key, throughCbor(effect.value));
      else if (effect.type === 'forget') this.saved.delete(effect.key);
      else if (effect.type === 'remember') this.#remember(effect);
      else if (effect.type === 'deliver')
        this.#queue.push(() => this.#one((agent, bowl) => agent.onAgent?.(effect.wire, effect.sign, bowl), effect.src));
      else if (effect.type === 'report') this.reports.push(effect.report);
      else this.out.push(effect);
      if (effect.type === 'publish' && effect.had)
        this.#remember({ id: effect.id, hops: effect.hops + 1, delivered: true, relayed: true });
    }
  }

  #remember({ id, hops, delivered, relayed }: Seen & { readonly id: RumorId }): void {
    const seen = this.seen.get(id);
    this.seen.set(id, {
      hops: Math.max(hops, seen?.hops ?? 0),
      delivered: delivered || seen?.delivered === true,
      relayed: relayed || seen?.relayed === true,
    });
  }
}

function throughCbor(value: unknown): unknown {
  const decoded = decodePayload(encodePayload(value));
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.value;
}
