/**
 * Runs an app that has a keyed mark: a `GossipRun`, whose events also commit the changes of the item core. Only such an
 * app loads this file.
 */
import { isConfirmed } from '../../base/confirmed-clock.ts';
import {
  refuse,
  type Bowl,
  type Deferred,
  type Effect,
  type Effects,
  type Emission,
  type FactEffect,
  type MarkedData,
  type Path,
  type RawRumor,
  type ReadRumor,
  type Sign,
  type Wire,
} from '../../base/agent.ts';
import { primitives } from '../../base/crypto/index.ts';
import { isPromise, isStream, listOf } from '../../base/effect-guards.ts';
import { HeadedStream } from '../../base/headed-stream.ts';
import { HALF_ID_BYTES, readHex } from '../../base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../base/limits.ts';
import type { Copies, OffersNews, OffersView } from '../../base/tracked-offers.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { GOSSIP_ITEMS_MARK, type ItemCommand } from '../../marks/item-commands.ts';
import { DIRECT_POKE, ITEM_POKES, OFFERS_PEEK, OFFERS_WIRE, REACH_WIRE } from '../../marks/reserved-paths.ts';
import type { GossipConfig } from '../../wrapper/config.ts';
import { expectNotRemoved } from '../../wrapper/effects/backpressure.ts';
import type { Keyed, StaticSettings } from '../../wrapper/effects/route-effects.ts';
import { mapStream } from '../../wrapper/effects/transform-handler-effects.ts';
import type { WrappedRun } from '../../wrapper/wrapped-run.ts';
import { GossipRun } from '../../wrapper/gossip-run.ts';
import { ON_COMMAND, type InnerAgent } from '../../wrapper/inner-agent.ts';
import type { ReceivedRumor } from '../../wrapper/rumor/rumor-validator.ts';
import { ITEMS_PEEKS, REPLIES_PEEK } from '../../wrapper/saved/peek-paths.ts';
import { ChangeGuard } from './change-guard.ts';
import { NO_ROOM } from './core/conversations.ts';
import { ItemCore } from './core/item-core.ts';
import { parseHeader, parseKept } from './format/backup-format.ts';
import { parseHead } from './format/item-format.ts';
import { parseWire } from './format/item-names.ts';
import { ItemBridge, type BridgePort } from './item-bridge.ts';
import { ItemCodec } from './item-codec.ts';
import { ItemCommands } from './item-commands.ts';
import { ItemNotices } from './item-notices.ts';
import { gossipPort, peersPort, type PeerLists } from './item-ports.ts';
import { ItemViews } from './item-views.ts';

type State = BridgePort & { readonly notices: ItemNotices };

/** The data of a poke that only causes an event. No peer can send it. */
const ADVANCED = Symbol('advanced');

export class ItemRun implements WrappedRun {
  readonly #inner: InnerAgent;
  readonly #codec: ItemCodec;
  readonly #bridge: ItemBridge;
  readonly #gossip: GossipRun;
  readonly #guard: ChangeGuard;
  readonly #lists: PeerLists = new Map();
  readonly #state: State;

  constructor(inner: InnerAgent, code: StaticSettings, { rules, isFiltered }: Keyed, bowl: Bowl) {
    this.#inner = inner;
    this.#codec = new ItemCodec(rules, bowl);
    this.#guard = new ChangeGuard(hostOf(bowl));
    this.#bridge = new ItemBridge(this.#codec, () => this.#state);
    this.#gossip = new GossipRun(inner, { ...code, items: this.#bridge }, bowl);
    this.#state = this.#load(code, isFiltered, bowl);
  }

  get config(): GossipConfig {
    return this.#gossip.config;
  }

  start(arm: 'onInit' | 'onLoad', bowl: Bowl): Effects {
    this.#state.notices.renewHidden();
    return this.#event(bowl, () => this.#gossip.start(arm, bowl));
  }

  poke(command: MarkedData, bowl: Bowl): Effects {
    const { mark, data } = command;
    if (data === ADVANCED) return this.#event(bowl, () => undefined);
    if (mark === GOSSIP_ITEMS_MARK) return this.#event(bowl, () => this.#command(data as FactEffect, bowl));
    if (!ITEM_POKES.includes(mark) && mark !== DIRECT_POKE)
      return this.#event(bowl, () => this.#gossip.poke(command, bowl));
    return this.#change(bowl, () => {
      const reason = this.#state.core.poked(mark, data, bowl.src);
      // A forwarder or an outbox takes the refusal to nobody.
      if (reason === 'full') return { type: 'refuse', reason, event: { ...NO_ROOM, peer: bowl.src } };
      return reason === undefined ? undefined : refuse(reason);
    });
  }

  watch(path: Path, bowl: Bowl): Effects {
    return this.#event(bowl, () => this.#gossip.watch(path, bowl));
  }

  leave(path: Path, bowl: Bowl): Effects {
    return this.#event(bowl, () => this.#gossip.leave(path, bowl));
  }

  agent(wire: Wire, sign: Sign, bowl: Bowl): Effects {
    const own = parseWire(wire);
    const { core, notices } = this.#state;
    if (wire === REACH_WIRE && sign.type === 'fact') return this.#change(bowl, () => core.copied(sign.data as Copies));
    if (wire === OFFERS_WIRE && sign.type === 'fact')
      return this.#change(bowl, () => this.#onOffers(sign.data as OffersNews));
    if (own === undefined) return this.#event(bowl, () => this.#gossip.agent(wire, sign, bowl));
    if (sign.type !== 'poke-ack') return this.#event(bowl, () => notices.tell(own.address, sign, bowl));
    return this.#change(bowl, () => core.acknowledged(own.purpose, own.address, bowl.src, sign.refused));
  }

  wake(wire: Wire, bowl: Bowl): Effects {
    return this.#event(bowl, () => (parseWire(wire) ? this.#state.core.woken() : this.#gossip.wake(wire, bowl)));
  }

  peek(path: Path, bowl: Bowl): unknown {
    if (path === OFFERS_PEEK) return offersView(this.#state.core);
    const { core, views } = this.#state;
    const mark = ITEMS_PEEKS.subjectOf(path);
    if (mark === undefined && path !== REPLIES_PEEK) return this.#gossip.peek(path, bowl);
    // The timer may be late, or the clock set back. Only an event commits the change, and makes the streams emit.
    if (!this.#guard.isBroken && this.#guard.run(() => core.advance(bowl.now)))
      hostOf(bowl).pokeSelf({ mark: GOSSIP_ITEMS_MARK, data: ADVANCED });
    return mark === undefined ? views.replies() : views.items(mark);
  }

  fail(error: Error, bowl: Bowl): Effects {
    this.#state.notices.settle();
    return this.#event(bowl, () => this.#gossip.fail(error, bowl));
  }

  preverify(mark: string, payload: Uint8Array): readonly Promise<void>[] {
    return this.#codec.proofsIn(mark, payload).flatMap((proof) => primitives().ed25519Preverify?.(...proof) ?? []);
  }

  read(rumor: RawRumor, bowl: Bowl): ReadRumor | string {
    return this.#gossip.read(rumor, bowl);
  }

  receive(rumor: ReceivedRumor, bowl: Bowl): Effects {
    return this.#event(bowl, () => this.#gossip.receive(rumor, bowl));
  }

  #onOffers(news: OffersNews): undefined {
    const { core } = this.#state;
    const { context } = core;
    const subscribers = this.#gossip.core.subscribers.keys();
    switch (news.type) {
      case 'started':
        core.resumed(news.hasOutbox);
        if (context.isRecovering && !(news.hasOutbox && context.setup.restore === 'with-key'))
          core.recovered(undefined, false, subscribers);
        break;
      case 'receipts':
        core.offers.noteReceipts(news.receipts);
        break;
      case 'records':
        this.#recover(news);
        break;
      case 'recovered':
        core.recovered(parseHeader(news.header), news.isWhole, subscribers);
    }
  }

  #recover({ records, maker, header }: Extract<OffersNews, { type: 'records' }>): void {
    const { recovery, context } = this.#state.core;
    for (const { data, rumor } of records) {
      const record = parseKept(data);
      const candidate = rumor && this.#codec.candidateIn(rumor, context.nowMs);
      if (record !== undefined) recovery.take(record, candidate, maker, parseHeader(header));
    }
  }

  #command({ data }: FactEffect, bowl: Bowl): Effects {
    if (bowl.src !== bowl.our) return refuse('forbidden');
    if ((Object(data) as Partial<ItemCommand>).type !== 'remove') expectNotRemoved(this.#gossip.core, bowl);
    const { effects, result } = this.#state.commands.command(data).perform(bowl);
    this.#inner[ON_COMMAND]?.(data, bowl);
    return [...effects, { type: 'reply', value: result }];
  }

  /** Handles an event that concerns the item core alone. */
  #change(bowl: Bowl, change: () => Effects): Effects {
    return this.#event(bowl, () => this.#guard.run(change));
  }

  /** Adds the core's changes to a handler's effects, in each of their forms. */
  #event(bowl: Bowl, handle: () => Effects): Effects {
    this.#begin(bowl);
    const effects = handle();
    const later =
      (emission: Emission): Deferred =>
      (now) => {
        this.#begin(now);
        return this.#complete(typeof emission === 'function' ? emission(now) : emission, now);
      };
    if (isPromise(effects)) return effects.then(later);
    if (!isStream(effects)) return typeof effects === 'function' ? later(effects) : this.#complete(effects, bowl);
    const { head, tail } = effects instanceof HeadedStream ? effects : { head: [], tail: effects };
    return new HeadedStream(this.#complete(head, bowl), mapStream(tail, later));
  }

  #begin({ now }: Bowl): void {
    this.#lists.clear();
    this.#guard.run(() => this.#state.core.advance(now));
  }

  /** A refusal drops all other effects, so the changes then wait for the next event. */
  #complete(emission: Exclude<Emission, Deferred>, bowl: Bowl): readonly Effect[] {
    const effects = listOf(emission);
    if (effects.some(({ type }) => type === 'refuse')) return effects;
    const { core, notices } = this.#state;
    const changes = this.#guard.run(() => [...this.#bridge.dropEnded(bowl), ...notices.take(), ...core.take()]);
    if (changes.length > 0) hostOf(bowl).markDirty();
    return [...effects, ...changes];
  }

  #load(code: StaticSettings, isFiltered: boolean, bowl: Bowl): State {
    const { our, saved, limits, trust } = bowl;
    const { clock } = hostOf(bowl);
    const codec = this.#codec;
    const gossip = this.#gossip;
    const core = new ItemCore({
      our,
      saved,
      scope: codec.scope,
      startMs: bowl.now,
      canRead: ({ mark, payload }) => codec.decode(mark, payload) !== undefined,
      maxBytes: limits.maxSavedBytes ?? DEFAULT_NODE_LIMITS.maxSavedBytes,
      ttlMs: codec.longestTtlMs,
      isFiltered,
      isClockConfirmed: () => isConfirmed(clock),
      restore: trust?.restore?.(),
      ruleOf: (mark) => codec.ruleOf(mark),
      peers: peersPort(gossip.core, bowl, this.#lists),
      gossip: gossipPort(gossip.core, codec, code, bowl),
      draw: (length) => primitives().randomBytes(length),
    });
    return {
      gossip,
      core,
      guard: this.#guard,
      commands: new ItemCommands(core, codec, gossip),
      views: new ItemViews(core.context, codec, (device) => gossip.personOf(device, trust)),
      notices: new ItemNotices(core, codec, gossip, this.#guard),
      nowMs: () => clock?.now() ?? core.context.nowMs,
    };
  }
}

function offersView({ offers, conversations, context, backupFeed, room }: ItemCore): OffersView {
  return {
    backupSource: backupFeed,
    get isRecovering() {
      return context.isRecovering;
    },
    get unconfirmed() {
      return offers.unconfirmed + conversations.own.unconfirmed;
    },
    routeOf: (id) => offers.routeOf(id),
    isItem: (id) => offers.isItem(id),
    isWanted: (bytes, idAt) =>
      room.hasEvicted && room.isWanted(offers.addressOf(readHex(bytes, idAt, HALF_ID_BYTES)) ?? ''),
    isOwn: (id) => offers.isOwn(id),
    endsVersion(data) {
      const head = parseHead(data);
      const entry = head && context.entries.get(head.address);
      return head !== undefined && entry?.current !== undefined && entry.version < head.version;
    },
    bodyOf: (id) => offers.bodyOf(id),
  };
}
