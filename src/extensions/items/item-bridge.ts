/** Connects the item core to the gossip core: hands it the rumors of items, the agent's facts and changes of trust. */
import type { Bowl, Effect, FactEffect, Mark } from '../../base/agent.ts';
import { assert, HearsayError } from '../../base/errors.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { ITEMS_PATH, SOURCE_PATH } from '../../marks/reserved-paths.ts';
import type { WireRumor } from '../../marks/rumor-format.ts';
import type { GossipEffect, Input } from '../../wrapper/core/inputs-and-effects.ts';
import type { GossipRun } from '../../wrapper/gossip-run.ts';
import { invalidBody, type Body, type Carried, type ReadBody } from '../../wrapper/rumor/decode-body.ts';
import type { ChangeGuard } from './change-guard.ts';
import { recordedOf } from './core/bounds.ts';
import type { ItemCore } from './core/item-core.ts';
import type { Candidate } from './core/item-store.ts';
import { endedAmong, type HeldItem } from './held-versions.ts';
import type { ItemCodec, Parsed } from './item-codec.ts';
import type { ItemCommands } from './item-commands.ts';
import type { CheckedCommand, ItemHooks } from '../../wrapper/item-hooks.ts';
import type { ItemViews } from './item-views.ts';

/** The parts of a run that exist only after the gossip core does. */
export interface BridgePort {
  readonly gossip: GossipRun;
  readonly core: ItemCore;
  readonly guard: ChangeGuard;
  readonly commands: ItemCommands;
  readonly views: ItemViews;
  nowMs(): number;
}

interface CarriedItem extends Carried {
  readonly parsed: Parsed;
  readonly epoch: number;
  readonly told: readonly PeerId[] | undefined;
  readonly hopsFrom?: PeerId;
}

export class ItemBridge implements ItemHooks {
  readonly #codec: ItemCodec;
  readonly #port: () => BridgePort | undefined;
  #isSilent = false;
  /** The latest rumor that has left the quarantine. */
  #released: RumorId | undefined;

  /** @param port `undefined` while the gossip core reads its held rumors */
  constructor(codec: ItemCodec, port: () => BridgePort | undefined) {
    this.#codec = codec;
    this.#port = port;
  }

  has(mark: Mark): boolean {
    return this.#codec.isOnWire(mark);
  }

  read(rumor: WireRumor, from: PeerId | undefined): ReadBody {
    const port = this.#port();
    // The life of a held version was checked when it came, and the clock of this start may be far behind.
    const parsed = this.#codec.parse(rumor, port?.nowMs() ?? Infinity);
    if (typeof parsed === 'string') return invalidBody(rumor.mark, parsed);
    const epoch = port?.core.audience.epoch ?? 0;
    const verdict = { type: 'valid' } as const;
    if (parsed.type !== 'version') {
      // Only under `pass` does a tombstone flood. Pokes take it further, and only to holders.
      const stays = parsed.type === 'reply' || port?.core.context.isDiscreet !== true;
      const carried: CarriedItem = { parsed, epoch, told: undefined, stays, isInternal: true };
      return { verdict, shown: { mark: rumor.mark, data: null, carried } };
    }
    const { mark, by, version } = parsed.candidate;
    const spread = port === undefined ? FLOODS : spreadOf(parsed.candidate, from, port);
    const leastReach = port?.core.store.declaredBy(version)?.reach;
    const carried: CarriedItem = { parsed, epoch, ...spread, leastReach, isInternal: false };
    if (parsed.refusal !== undefined) {
      const invalid = invalidBody(rumor.mark, parsed.refusal);
      const unread: CarriedItem = { ...carried, told: spread.told && [] };
      return { ...invalid, shown: { ...invalid.shown, carried: unread } };
    }
    return { verdict, shown: { mark, data: parsed.data, address: version.head.address, ...(by && { by }), carried } };
  }

  take(id: RumorId, carried: Carried, hops: number, bowl: Bowl): void {
    this.#parts.guard.run(() => this.#take(id, carried, hops, bowl));
  }

  #take(id: RumorId, carried: Carried, hops: number, { src, our }: Pick<Bowl, 'src' | 'our'>): void {
    const { core } = this.#parts;
    const { gossip } = core.context;
    const { parsed, epoch, told, hopsFrom, stays } = carried as CarriedItem;
    const from = src === our ? undefined : src;
    if (parsed.type === 'head') return core.store.bury(parsed.head, from, id);
    if (parsed.type === 'reply') return void core.conversations.receive(parsed.reply, from);
    const reach = Math.max(gossip.reachOf(id), gossip.isPassing(id) ? 0 : hops);
    const goesOn = !stays || told !== undefined || hopsFrom !== undefined;
    core.received(parsed.candidate, { from, reach: goesOn ? reach : 0, epoch, told, hopsFrom });
    // An app without a keyed mark has forwarded it to nobody, and its subscribers were greeted without it.
    if (id === this.#released && goesOn) core.offers.offerAnew(parsed.candidate.version.head.address);
  }

  check(fact: FactEffect, { agent }: Bowl): CheckedCommand | undefined {
    const { commands } = this.#parts;
    const { paths, mark } = fact;
    const isCommand = paths.includes(ITEMS_PATH);
    if (!isCommand && (!this.#codec.isKeyed(mark) || (paths.length > 0 && !paths.includes(SOURCE_PATH))))
      return undefined;
    if (paths.length !== 1) {
      const rule = 'to be only published, since its mark has a `key`. New subscribers get the items by themselves';
      throw new HearsayError('HEARSAY_BAD_EFFECT', { field: `${agent}: fact`, rule, value: mark });
    }
    return isCommand ? commands.command(fact.data) : commands.publication(fact);
  }

  follow(input: Input<Body>, effects: readonly GossipEffect<Body>[]): void {
    if (effects.some(({ type }) => type === 'Refuse')) return;
    this.#followInput(input);
    for (const effect of effects)
      if (effect.type === 'ForgetHeld') this.#parts.core.released(effect.id);
      else if (effect.type === 'SaveHeld') this.#noteProxy(effect.body, effect.successor);
      else if (effect.type === 'Publish' && effect.isHidden) {
        if (effect.hops > 0) this.#noteProxy(effect.body, this.#parts.core.context.setup.our);
        this.#retractIfOver(effect.id, effect.body);
      }
  }

  proxyOf({ shown }: Body): PeerId | undefined {
    return this.#parts.core.context.entries.get(shown.address ?? '')?.proxy;
  }

  /** Stops passing the versions that have ended, which takes their stems out of the mailboxes. */
  dropEnded(bowl: Bowl): readonly Effect[] {
    const { core, gossip } = this.#parts;
    if (!gossip.core.isHoldingAny) return [];
    return endedAmong(gossip.core.held.map(heldItem), core).flatMap((id) =>
      gossip.step({ type: 'HeldEnded', id }, bowl),
    );
  }

  #followInput(input: Input<Body>): void {
    const { core, views } = this.#parts;
    switch (input.type) {
      case 'Started':
        this.#isSilent = core.context.gossip.config.hops === 0;
        return core.started();
      case 'WatchAsked':
        return core.greet(input.peer);
      case 'SubscriberLeft':
        return this.#review(input.peer);
      case 'PalChanged':
        return this.#onPalChanged(input);
      case 'TrustChanged':
        views.trustChanged();
        core.conversations.trustChanged();
        core.audience.reviewAll();
        return core.reviewOwn();
      case 'Configured':
        return this.#onConfigured();
      case 'QuarantineRead':
        return void (this.#released = input.id);
      case 'RumorPoked':
        return this.#onPassed(input.body, input.from);
      case 'RumorHeard':
        return input.verdict.type === 'unknown' ? this.#onUnknown(input) : this.#onKnown(input);
      default:
        return undefined;
    }
  }

  #onPalChanged({ peer, change }: Extract<Input<Body>, { type: 'PalChanged' }>): void {
    const { core, views } = this.#parts;
    views.trustChanged();
    if (change === 'part') {
      core.recovery.reportOrphans(core.context.entries.keys());
      core.recovery.resendOfRemoved();
      core.rotation.review();
    }
    // At a start the lists fill one by one, and an addition can only admit.
    this.#review(peer, change === 'meet' || change === 'near');
    if (change === 'near' || change === 'away') core.recovery.noteAware(peer);
  }

  #review(peer: PeerId, onlyAdmits = false): void {
    const { core, gossip } = this.#parts;
    if (onlyAdmits) core.offers.inherit(peer);
    const isKnown = gossip.config.tell !== 'anybody' || gossip.core.isTarget(peer);
    const isAdmitted = gossip.core.subscribers.has(peer) || (isKnown && gossip.core.mayTell(peer));
    if (isAdmitted) core.audience.admit(peer);
    else if (onlyAdmits) core.met(peer);
    if (isAdmitted || onlyAdmits) return;
    core.audience.dismiss(peer);
    core.offers.cancelDue((one) => one === peer);
  }

  /** Subscribers who came at `hops: 0` have had no answers. */
  #onConfigured(): void {
    const { core, gossip, views } = this.#parts;
    const wasSilent = this.#isSilent;
    this.#isSilent = gossip.config.hops === 0;
    core.audience.reviewAll();
    core.reviewOwn();
    views.trustChanged();
    if (wasSilent && !this.#isSilent) for (const peer of gossip.core.subscribers.keys()) core.greet(peer);
  }

  /** A proxy's way back is the peer who has passed it the version. */
  #onPassed({ shown, bytes }: Body, from: PeerId): void {
    const parsed = (shown.carried as CarriedItem | undefined)?.parsed;
    // This version of the app may lack the mark.
    const head = parsed?.type === 'version' ? parsed.candidate.version.head : bytes && this.#codec.headIn(bytes);
    if (head === undefined) return;
    const { store, audience, context } = this.#parts.core;
    const entry = context.entries.get(head.address);
    // A newer head must not be sent on before its version is published.
    if (entry === undefined) store.noteForwarded(head, { from, reach: 1, epoch: audience.epoch });
    else if (entry.via === undefined) context.entries.patch(head.address, { via: context.viaOf(from) });
  }

  /** The seen-set outlasts an eviction, so the gossip core takes a version that returns for a duplicate. */
  #onKnown({ id, body: { shown }, from, hops, had }: Extract<Input<Body>, { type: 'RumorHeard' }>): void {
    const { room, context } = this.#parts.core;
    if (had === true && shown.carried !== undefined && room.isWanted(shown.address ?? ''))
      this.#take(id, shown.carried, hops, { src: from, our: context.setup.our });
  }

  /** A later version of the app may have further keyed marks, whose versions this one forwards unread. */
  #onUnknown({ body, from, hops }: Extract<Input<Body>, { type: 'RumorHeard' }>): void {
    const { store, audience, context } = this.#parts.core;
    const head = body.bytes && this.#codec.headIn(body.bytes);
    const sender = from === context.setup.our ? undefined : from;
    if (head !== undefined) store.noteForwarded(head, { from: sender, reach: hops, epoch: audience.epoch });
  }

  /** A version can end while proxy passing holds it. */
  #retractIfOver(id: RumorId, body: Body): void {
    const { core } = this.#parts;
    if (endedAmong([heldItem({ id, body })], core).length > 0) core.context.emit({ type: 'retract', id });
  }

  /**
   * Hops count from the publisher, so an edit must take its item's walk to reach the same readers. And an address links
   * the versions, so each further proxy would be one more witness of their origin.
   */
  #noteProxy({ shown: { address } }: Body, proxy: PeerId | undefined): void {
    const { core, gossip } = this.#parts;
    if (gossip.core.stems !== undefined && address !== undefined && proxy !== undefined)
      core.context.entries.patch(address, { proxy });
  }

  get #parts(): BridgePort {
    const port = this.#port();
    assert(port !== undefined, 'events follow the start of a run');
    return port;
  }
}

function heldItem({ id, body: { shown } }: { readonly id: RumorId; readonly body: Body }): HeldItem {
  return { id, address: shown.address, parsed: (shown.carried as CarriedItem | undefined)?.parsed };
}

const FLOODS = { stays: false, told: undefined } as const;

/**
 * A version of the user's own labelled item floods only if `tell` is within its labels. An unsigned one may turn out to
 * be the user's, so the item core offers it. Under `pass`, which allows no `to`, such offers would name their source.
 */
function spreadOf(
  { version, by }: Candidate,
  from: PeerId | undefined,
  port: BridgePort,
): Pick<CarriedItem, 'stays' | 'told' | 'hopsFrom'> {
  const { store, own, context } = port.core;
  if (store.isOver(version, port.nowMs())) return { stays: true, told: undefined };
  const secret = context.secrets.get(version.head.address);
  if (!version.isLabelled) return FLOODS;
  if (secret === undefined && !context.peers.isOwn(by ?? from)) {
    if (by !== undefined || context.isDiscreet) return FLOODS;
    return { stays: true, told: undefined, hopsFrom: from ?? context.setup.our };
  }
  const floods = secret !== undefined && recordedOf(secret) >= version.head.version && own.mayFlood(secret.labels);
  return { stays: !floods, told: floods ? context.peers.admitted() : [] };
}
