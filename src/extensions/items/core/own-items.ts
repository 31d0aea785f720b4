/** Publishes and withdraws the user's items, and merges those that two devices have made under one key. Sans-I/O. */
import type { Mark } from '../../../base/agent.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import { peopleIn } from '../../../marks/audience.ts';
import type { ItemAudience, ItemKey } from '../../../marks/item-types.ts';
import { addressOf, encodeVersion, FINAL, signHead, signVersion, type Head } from '../format/item-format.ts';
import { TOMBSTONE_RUMOR } from '../format/item-names.ts';
import type { Audience } from './audience.ts';
import { missingBound } from './bounds.ts';
import { latestLimit, lowestLimit, type DeviceSync } from './device-sync.ts';
import type { Encoded, ItemContext } from './item-context.ts';
import type { ItemStore } from './item-store.ts';
import type { PeerOffers } from './peer-offers.ts';
import { byPerson, isSameAudience, standInOf } from './readers.ts';
import type { Secret } from './records.ts';
import { keepUntilOf } from '../format/declared-hops.ts';
import { Shares } from './shares.ts';

/** Data to publish, which fit their schema. */
export interface Draft {
  readonly mark: Mark;
  readonly key: ItemKey;
  readonly payload: Uint8Array;
  readonly ttlMs: number;
  readonly isSigned: boolean;
  readonly hops: number | undefined;
  /** Set if the mark has an `audience`. */
  readonly audience?: ItemAudience | undefined;
  /** The audience that the mark gives to a stored version, if it gives one. */
  readonly audienceIn?: (rumor: Uint8Array) => ItemAudience | undefined;
}

/** Publishes a rumor as the config says, with at most these hops. With 0 it only counts as published. */
export type Flood = (rumor: Encoded, address: string, hops: number | undefined) => void;

export interface Published {
  readonly id: RumorId;
  /** Set for an edit, with the id of the version before it, if this device has that. */
  readonly edits: { readonly id: RumorId | undefined } | undefined;
  readonly address: string;
  /** Set if it went to chosen peers, and so was not flooded. */
  readonly offered: Encoded | undefined;
  /** An edit has got other labels or hops from the config. */
  readonly isMovedByConfig: boolean;
}

type Bounds = Pick<Secret, 'labels' | 'hops'>;
type Owned = readonly [address: string, secret: Secret];

interface Parts {
  readonly audience: Audience;
  readonly offers: PeerOffers;
  readonly store: ItemStore;
  readonly sync: DeviceSync;
}

export const SEED_BYTES = 32;

export class OwnItems {
  readonly #context: ItemContext;
  readonly #parts: Parts;
  /** The addresses that are not withdrawn, by mark and key. */
  readonly #named = new Shares();
  /** The withdrawn addresses whose heads wait for proxy passing, by mark and key. */
  readonly #ending = new Shares();

  constructor(context: ItemContext, parts: Parts) {
    this.#context = context;
    this.#parts = parts;
    context.secrets.follow((address, secret) =>
      this.#named.set(address, secret === undefined || secret.version === FINAL ? undefined : nameOf(secret)),
    );
    context.entries.follow((address, entry) => {
      const secret = entry?.version === FINAL && entry.owed !== undefined ? context.secrets.get(address) : undefined;
      this.#ending.set(address, secret && nameOf(secret));
    });
  }

  /** The bytes of the stored versions that a publication under this key replaces. */
  bytesOf(name: Pick<Secret, 'mark' | 'key'>): number {
    return this.named(name).reduce((sum, [address]) => sum + (this.#context.bodies.get(address)?.length ?? 0), 0);
  }

  /** Replaces devices in `to` by their people. An edit that repeats the stored audience must keep its address. */
  withPeople(draft: Draft): Draft {
    const { audience } = draft;
    if (audience?.to === undefined || this.named(draft).some((one) => !this.#isForOthers(one, draft))) return draft;
    return { ...draft, audience: byPerson(audience, this.#context.peers) };
  }

  /** A person whom the draft names, and who is no friend. An edit may go on naming a former friend. */
  strangerIn(draft: Draft): PeerId | undefined {
    const { peers } = this.#context;
    const named = this.named(draft).flatMap(([, { audience }]) => peopleIn(audience));
    const isFriend = (person: PeerId): boolean =>
      peers.isOwn(person) || peers.devicesOf(person).some((device) => peers.isFriendsDevice(device, person));
    return peopleIn(draft.audience).find((person) => !named.includes(person) && !isFriend(person));
  }

  /** A bound that another device may have set, and that the draft would lose, since its record is not here yet. */
  boundAtRisk(draft: Draft): ReturnType<typeof missingBound> {
    const [before] = this.named(draft);
    if (before === undefined || this.#isForOthers(before, draft)) return undefined;
    const bound = missingBound(this.#context, ...before);
    return bound === 'hops' && draft.hops !== undefined ? undefined : bound;
  }

  /** @param bury floods the tombstone of an item that moves to another audience */
  publish(draft: Draft, flood: Flood, bury: Flood = flood): Published {
    const { setup, gossip, peers, isDiscreet } = this.#context;
    const { audience, offers, store } = this.#parts;
    const { mark, key, payload } = draft;
    const [before] = this.named(draft);
    const edits = this.#editOf(before);
    const [address, secret] = this.#advance(draft, bury);
    const { seed, labels, version: number, until } = secret;
    const hops = Math.min(secret.hops ?? Infinity, secret.limit?.hops ?? Infinity, gossip.maxHops);
    const by = draft.isSigned ? setup.our : undefined;
    const replyKey = this.#context.entries.get(address)?.current?.replyKey;
    const expires = this.#context.coarseNowMs(draft.ttlMs) + draft.ttlMs;
    const content = { expires, isLabelled: labels.length > 0, payload, replyKey };
    const keepUntil = keepUntilOf(number, expires, until, this.#hopsToDeclare(secret, hops));
    const version = signVersion(
      setup.scope,
      seed,
      { mark, by },
      signHead(setup.scope, seed, number, keepUntil),
      content,
    );
    const rumor = gossip.encode(mark, encodeVersion(version));
    // A proxy would show an item for the user's friends to its own.
    const floods = this.mayFlood(labels) && !(isDiscreet && secret.audience?.hops === 1);
    flood(rumor, address, floods ? hops : 0);
    // Under `pass`, a version gets its hops when it floods, as one of somebody else does.
    const reach = floods && isDiscreet ? 0 : Math.min(gossip.config.hops, hops);
    const isMovedByConfig = before !== undefined && this.#isMovedByConfig(before, secret, reach);
    const told = floods ? (content.isLabelled ? peers.admitted() : undefined) : [];
    store.receive({ version, rumor, mark, key, by }, { from: setup.our, reach, epoch: audience.epoch, told });
    if (!floods) offers.offerWithinLabels(address);
    this.merge(address);
    return { id: rumor.id, edits, address, offered: floods || reach === 0 ? undefined : rumor, isMovedByConfig };
  }

  /** A user's own choice of `hops` would tell every reader who has written, and so is not declared. */
  #hopsToDeclare({ labels }: Secret, limit: number): number | undefined {
    const { config, givenHops } = this.#context.gossip;
    const isUsual = config.pass === 'stem' ? config.hops >= givenHops : config.pass && config.hops === givenHops;
    return isUsual && labels.length === 0 ? Math.min(limit, givenHops) : undefined;
  }

  /** A key whose item has expired begins a new one. */
  #editOf(before: Owned | undefined): Published['edits'] {
    const { entries, nowMs } = this.#context;
    if (before === undefined) return undefined;
    const [address, { until }] = before;
    return until > nowMs ? { id: entries.get(address)?.current?.id } : undefined;
  }

  /** @returns whether the user had such an item */
  withdraw(name: Pick<Secret, 'mark' | 'key'>, flood: Flood): boolean {
    const { restores, setup, isRecovering } = this.#context;
    const owned = this.named(name);
    for (const one of owned) this.#withdraw(one, flood);
    if (isRecovering) {
      const restore = restores.get(setup.our);
      restores.set(setup.our, { ...restore, withdrawn: [...new Set(restore?.withdrawn).add(nameOf(name))] });
    }
    return owned.length > 0;
  }

  /** The lost device may have moved an item to this address, whose former one the user has withdrawn here. */
  recovered(address: string): void {
    const { restores, secrets, setup } = this.#context;
    const secret = secrets.get(address);
    if (secret === undefined || secret.version === FINAL) return;
    if (restores.get(setup.our)?.withdrawn?.includes(nameOf(secret)) !== true) return this.merge(address);
    this.#bury(signHead(setup.scope, secret.seed, FINAL, secret.until));
  }

  /** Ends an address for good without a proxy, as when its item has moved. */
  end(address: string): void {
    const secret = this.#context.secrets.get(address);
    if (secret !== undefined && secret.version !== FINAL) this.#end([address, secret]);
  }

  #withdraw(owned: Owned, flood: Flood): void {
    const [address, { moved }] = owned;
    this.#end(owned, flood);
    for (const one of [address, ...(moved?.from ?? [])]) this.#context.entries.patch(one, { isWithdrawnHere: true });
  }

  #end([address, { seed, labels, until, hops, limit }]: Owned, flood?: Flood): void {
    const { setup, gossip, isDiscreet } = this.#context;
    // Another device may have published a version that this one has not seen.
    const latestMs = this.#context.coarseNowMs(setup.ttlMs, Math.ceil) + setup.ttlMs;
    const head = signHead(setup.scope, seed, FINAL, Math.max(until, latestMs));
    // An item with one hop took no proxy, so its tombstone has nothing to hide.
    const isPassed = isDiscreet && this.mayFlood(labels) && hops !== 1 && limit?.hops !== 1;
    const rumor = isPassed && flood ? gossip.encode(TOMBSTONE_RUMOR, head.bytes) : undefined;
    if (rumor !== undefined) flood?.(rumor, address, undefined);
    this.#bury(head, rumor);
  }

  /**
   * Keeps the newest of the items that share this one's key. The others get a head that is not final, so two devices
   * that disagree about the newest cannot end both.
   */
  merge(address: string): void {
    const { secrets, setup } = this.#context;
    const secret = secrets.get(address);
    if (secret === undefined) return;
    const [newest, ...others] = this.named(secret).filter(([one]) => this.#versionAt(one) > 0);
    if (newest === undefined) return;
    for (const [other, { seed, until }] of others)
      this.#bury(signHead(setup.scope, seed, Math.max(this.#versionAt(newest[0]), this.#versionAt(other) + 1), until));
  }

  /** A device that has the seed but not the version does not know who holds it, so its audience and devices get it. */
  #bury(head: Head, rumor?: Encoded): void {
    const { entries, peers, setup } = this.#context;
    const { store, offers } = this.#parts;
    const isKnown = entries.get(head.address)?.since !== undefined;
    if (rumor === undefined) this.#context.sentDirectly();
    store.bury(head, setup.our, rumor?.id);
    if (isKnown) return;
    offers.sendHead(head.address, [...offers.mayHold(head.address), ...peers.devicesOf(setup.our)], rumor?.id);
  }

  /** Chooses the address and the number of the next version, and shares its secret. */
  #advance(draft: Draft, bury: Flood): Owned {
    const { secrets, setup } = this.#context;
    const { mark, key, ttlMs, hops } = draft;
    const nowMs = this.#context.coarseNowMs(ttlMs);
    const all = this.named(draft);
    const version = Math.max(nowMs, ...all.map(([, secret]) => secret.version + 1));
    // An address has one audience, so that no device merges two, and new readers cannot link it to earlier replies.
    const fitting = all.filter((one) => !this.#isForOthers(one, draft) && !this.#isUnseen(one));
    // A device that has moved the item has withdrawn its former address, even if that head is not here yet.
    const owned = fitting[0] === all[0] ? fitting : [];
    for (const one of all) if (!owned.includes(one)) this.#withdraw(one, bury);
    const before = owned.map(([, secret]) => secret);
    const seed = before[0]?.seed ?? setup.draw(SEED_BYTES);
    const address = owned[0]?.[0] ?? addressOf(seed);
    const audience = draft.audience ?? before[0]?.audience;
    const secret = {
      seed,
      mark,
      key,
      version,
      ...(audience === undefined ? this.#boundsByConfig(before, hops) : this.#boundsBy(audience, owned)),
      audience,
      limit: hops === undefined ? latestLimit(before) : { hops, version },
      until: Math.max(nowMs + ttlMs, before[0]?.until ?? 0),
      moved: before[0]?.moved,
    };
    secrets.set(address, secret);
    // Coarse versions do not show which address is newer, so a device that lacks the withdrawal could end the new one.
    for (const one of [...this.#ending.keysOf(nameOf(draft)), address]) this.#parts.sync.share('secret', one);
    return [address, secret];
  }

  /** A thief can leave a seed without an item for a backup, and would then control a later item under its key. */
  #isUnseen([address]: Owned): boolean {
    return this.#context.inheritances.has(address) && this.#versionAt(address) === 0;
  }

  /** An item from before its mark had `audience` moves only if the edit itself changes the function's result. */
  #isForOthers([address, secret]: Owned, { audience, audienceIn }: Draft): boolean {
    if (audience === undefined) return false;
    const body = this.#context.bodies.get(address);
    const before = secret.audience ?? (body && audienceIn?.(body));
    return before !== undefined && !isSameAudience(before, audience);
  }

  #boundsByConfig(before: readonly Secret[], given = Infinity): Bounds {
    const { tell, hops } = this.#context.gossip.config;
    const labels = [...before.flatMap((one) => one.labels), ...(typeof tell === 'object' ? [tell.label] : [])];
    const limits = [Math.min(given, hops), ...before.map((one) => one.hops)];
    return { labels: [...new Set(labels)], hops: labels.length > 0 ? lowestLimit(limits) : undefined };
  }

  /** An item from before its mark had `audience` keeps its labels, and the hops that it had. */
  #boundsBy(audience: ItemAudience, owned: readonly Owned[]): Bounds {
    const { entries, isDiscreet } = this.#context;
    const labels = owned.flatMap(([, secret]) => secret.labels).concat(standInOf(audience) ?? []);
    const limits = owned.flatMap(([address, secret]) => [
      secret.hops,
      secret.audience === undefined && !isDiscreet ? entries.get(address)?.reach : undefined,
    ]);
    return { labels: [...new Set(labels)], hops: lowestLimit([audience.hops, ...limits]) };
  }

  #isMovedByConfig([address, before]: Owned, { audience, labels, limit, version }: Secret, reach: number): boolean {
    if (audience !== undefined) return false;
    const reachBefore = this.#context.entries.get(address)?.reach ?? 0;
    const hasOtherHops = reach > 0 && reachBefore > 0 && reach !== reachBefore && limit?.version !== version;
    return hasOtherHops || labels.length > before.labels.length;
  }

  /** A flood reaches all whom `tell` admits, so that must be within the item's labels. */
  mayFlood(labels: readonly string[]): boolean {
    const { tell } = this.#context.gossip.config;
    return labels.every((label) => typeof tell === 'object' && tell.label === label);
  }

  /** The user's items with this mark and key, newest first. */
  named(name: Pick<Secret, 'mark' | 'key'>): readonly Owned[] {
    const owned = this.#named.keysOf(nameOf(name)).flatMap((address): Owned[] => {
      const secret = this.#context.secrets.get(address);
      return secret === undefined ? [] : [[address, secret]];
    });
    return owned.sort(([a], [b]) => this.#versionAt(b) - this.#versionAt(a) || (a < b ? -1 : 1));
  }

  /** 0 unless a version is current. */
  #versionAt(address: string): number {
    const current = this.#context.entries.get(address)?.current;
    return current === undefined || current.replacedAt !== undefined ? 0 : current.version;
  }
}

function nameOf({ mark, key }: Pick<Secret, 'mark' | 'key'>): string {
  return JSON.stringify([mark, key]);
}
