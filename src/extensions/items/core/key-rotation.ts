/**
 * Moves the user's items to new keys once this device has revoked another one, which has their seeds. A move is a
 * withdrawal and a publication in one commit, with the same data, expiry and bounds. It replaces whatever this device
 * has not seen, so a removal without `revoke` moves nothing: it would bring back the items that the user has withdrawn
 * on the lost device. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { addressOf, encodeVersion, FINAL, signHead, signVersion } from '../format/item-format.ts';
import type { Audience } from './audience.ts';
import { missingBound, recordedOf } from './bounds.ts';
import type { DeviceSync } from './device-sync.ts';
import type { ItemContext } from './item-context.ts';
import type { ItemStore } from './item-store.ts';
import { SEED_BYTES, type OwnItems } from './own-items.ts';
import type { PeerOffers } from './peer-offers.ts';
import type { Current, Secret } from './records.ts';

interface Parts {
  readonly audience: Audience;
  readonly offers: PeerOffers;
  readonly own: OwnItems;
  readonly store: ItemStore;
  readonly sync: DeviceSync;
}

/** A secret names this many former addresses, and as many devices (our choice: it must fit a poke). */
const MAX_REMEMBERED_MOVES = 16;

export class KeyRotation {
  readonly #context: ItemContext;
  readonly #parts: Parts;

  constructor(context: ItemContext, parts: Parts) {
    this.#context = context;
    this.#parts = parts;
  }

  review(): void {
    const { peers, revoked, secrets, hasOutbox, isRecovering } = this.#context;
    for (const [, secret] of secrets.all()) this.#noteRemoved(secret);
    const all = peers.revoked?.() ?? [];
    const countOf = (device: PeerId): number => all.filter((one) => one === device).length;
    const devices = [...new Set(all)].filter((device) => countOf(device) > (revoked.get(device) ?? 0));
    if (devices.length === 0 || hasOutbox === undefined || isRecovering) return;
    for (const device of devices) revoked.set(device, countOf(device));
    for (const address of [...secrets.keys()]) this.#move(address, devices);
  }

  /**
   * Another device has sent this secret. If it has moved the item, it may have lacked a withdrawal or an edit of this
   * device. Call it before the merge, in which a thief's version at a former address would win.
   */
  received(address: string): void {
    const { entries, secrets, setup } = this.#context;
    const { own } = this.#parts;
    const secret = secrets.get(address);
    if (secret?.moved === undefined || secret.version === FINAL) return;
    const { moved, version } = secret;
    this.#noteRemoved(secret);
    if (moved.from.some((former) => entries.get(former)?.isWithdrawnHere === true)) return own.end(address);
    for (const former of moved.from) {
      const { via, current } = entries.get(former) ?? {};
      if (via === setup.our && current !== undefined && current.version >= version) this.#move(former, moved.notFor);
      own.end(former);
    }
  }

  #noteRemoved({ moved }: Secret): void {
    const { peers, revoked } = this.#context;
    for (const device of moved?.notFor ?? [])
      if (!revoked.has(device) && peers.wasOwn?.(device)) revoked.set(device, 0);
  }

  /** An item stays as it is if another device knows more about it, or under `pass`, where a move names the author. */
  #mayMove(address: string, secret: Secret, { version, isUnread }: Current): boolean {
    const context = this.#context;
    if (context.isDiscreet || isUnread === true || secret.version > version) return false;
    const isNewest = this.#parts.own.named(secret).every(([, other]) => recordedOf(other) <= version);
    return isNewest && missingBound(context, address, secret) === undefined;
  }

  #move(former: string, devices: readonly PeerId[]): void {
    const context = this.#context;
    const { entries, secrets, bodies, inheritances, gossip, setup } = context;
    const { audience, offers, own, store, sync } = this.#parts;
    const [secret, entry, body] = [secrets.get(former), entries.get(former), bodies.get(former)];
    const [current, content] = [entry?.current, body && gossip.versionIn(body)];
    if (!secret || !entry || !current || !content || !this.#mayMove(former, secret, current)) return;
    const owned = own.named(secret);

    const { mark, key, until, moved: before } = secret;
    const seed = setup.draw(SEED_BYTES);
    const address = addressOf(seed);
    const by = current.by && setup.our;
    const head = signHead(setup.scope, seed, current.version + 1, until);
    const version = signVersion(setup.scope, seed, { mark, by }, head, { ...content, replyKey: undefined });
    const rumor = gossip.reissue({ mark, by }, encodeVersion(version));
    const moved = {
      from: [...(before?.from ?? []), former].slice(-MAX_REMEMBERED_MOVES),
      notFor: [...new Set([...(before?.notFor ?? []), ...devices])].slice(-MAX_REMEMBERED_MOVES),
    };
    secrets.set(address, { ...secret, seed, version: head.version, recorded: undefined, moved });
    const inheritance = inheritances.get(former);
    if (inheritance?.version === current.version) inheritances.set(address, { ...inheritance, version: head.version });
    // The record goes ahead of the head, which would end a newer edit on another device.
    sync.share('secret', address);
    for (const [other] of owned) own.end(other);
    context.emit({ type: 'remember', id: rumor.id, hops: 0, delivered: true, relayed: false });
    const arrival = { from: setup.our, reach: entry.reach, epoch: audience.epoch, told: entry.told && [] };
    store.receive({ version, rumor, mark, key, by }, arrival);
    entries.patch(address, { narrowedTo: entry.narrowedTo });
    offers.offerAnew(address);
  }
}
