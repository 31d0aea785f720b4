/**
 * Shares each friend's latest gesture through the device map, and so through backups. A new device thus knows the
 * user's mutual friends before they have heard of it (docs/protocol/devices.md, "Mutual friends of a new device").
 */
import type { Subscription } from 'rxjs';
import type { PeerId } from '../../base/ids.ts';
import { MAX_FRIEND_DEVICES } from '../../base/limits.ts';
import type { SentGesture } from '../../pals/core/friend-messages.ts';
import { readGesture } from '../../pals/messages.ts';
import { PalsApi } from '../../pals/pals-api.ts';
import { GESTURE_OF, HAS_GESTURES, type DeviceMap } from './device-map.ts';

export interface GestureSyncPort {
  readonly pals: PalsApi;
  /** Whether this is the user's first device, which has inherited no friends. */
  readonly isFirst: boolean;
  ownDevices(): readonly PeerId[];
  isListFull(): boolean;
  reconcileSoon(): void;
  trustChanged(): void;
}

export class GestureSync {
  readonly #port: GestureSyncPort;
  readonly #map: DeviceMap;
  readonly #changes: Subscription;
  /** The friends who are mutual only by the map, as of the last review. */
  #presumed: ReadonlySet<PeerId> = new Set();
  /** Their gestures. A device's removal takes its entries out of the map, which must not end their backlogs. */
  #lastShared: ReadonlyMap<PeerId, SentGesture | undefined> = new Map();
  #unheard: readonly PeerId[] | undefined;
  #isReviewDue = false;

  constructor(port: GestureSyncPort, map: DeviceMap) {
    this.#port = port;
    this.#map = map;
    this.#changes = PalsApi.changed$(port.pals).subscribe({ next: () => this.reviewSoon(), error: () => undefined });
  }

  /** The friends of whom it is unknown whether they have added the user, since the map is from 0.7 or earlier. */
  get unanswered(): readonly PeerId[] {
    if (this.#port.isFirst || this.#map.get(HAS_GESTURES) === true) return [];
    return this.#friends.filter((pal) => (this.#received(pal) ?? this.#shared(pal)) === undefined);
  }

  /**
   * The devices of the mutual friends who have not added this device on any of theirs. They may have lost them all.
   * The map has no gesture of a friend's new phone that only a backup's records have named.
   */
  get unheard(): readonly PeerId[] {
    this.#unheard ??= this.#port.pals.people().flatMap(({ person, devices }) => {
      if (devices.some((pal) => this.#received(pal) !== undefined)) return [];
      return devices.includes(person) ? devices.filter((pal) => this.#presumed.has(pal)) : devices;
    });
    return this.#unheard;
  }

  /** Those of {@link unheard} who may never add this device, since the user's device list is too long. */
  get unconvinced(): readonly PeerId[] {
    if (this.#presumed.size === 0) return [];
    const { unheard } = this;
    return unheard.length > 0 && this.#port.isListFull() ? unheard : [];
  }

  /** Whether this is a later device of the user, and the peer is no friend, and has never answered it. */
  isUnaware(pal: PeerId): boolean {
    if (this.#port.isFirst) return false;
    const { lists, theirs } = PalsApi.recordOf(this.#port.pals, pal);
    return lists === null && theirs === null;
  }

  hasAddedUser(pal: PeerId): boolean {
    const isKnown = this.#port.ownDevices().includes(pal) || this.#shared(pal)?.kind === 'hey';
    return isKnown && this.#received(pal)?.kind !== 'bye';
  }

  reconcile(): Promise<void> {
    return this.#map.write({ ...this.#news, ...(this.unanswered.length === 0 && { [HAS_GESTURES]: true }) });
  }

  /** Call it after a change of the map. */
  reviewSoon(): void {
    this.#unheard = undefined;
    if (!this.#isReviewDue) queueMicrotask(() => this.#review());
    this.#isReviewDue = true;
  }

  close(): void {
    this.#changes.unsubscribe();
  }

  /** The friend graph announces a `hey` itself, but no `bye` that is a peer's first gesture. */
  #review(): void {
    this.#isReviewDue = false;
    if (this.#changes.closed) return;
    this.#unheard = undefined;
    const before = this.#presumed;
    this.#presumed = new Set(
      this.#friends.filter((pal) => this.#received(pal) === undefined && this.hasAddedUser(pal)),
    );
    this.#lastShared = new Map([...this.#presumed].map((pal) => [pal, this.#shared(pal)]));
    if ([...this.#presumed].some((pal) => !before.has(pal)) || [...before].some((pal) => !this.hasAddedUser(pal)))
      this.#port.trustChanged();
    if (Object.keys(this.#news).length > 0) this.#port.reconcileSoon();
  }

  /** The later gesture wins, so devices that disagree do not overwrite each other in turn. */
  get #news(): Readonly<Record<string, SentGesture>> {
    const news = this.#friends.slice(0, MAX_FRIEND_DEVICES).flatMap((pal) => {
      const shared = this.#inMap(pal);
      const received = this.#received(pal) ?? this.#shared(pal);
      if (received === undefined || received.seq <= (shared?.seq ?? -1)) return [];
      const isSame = received.kind === shared?.kind && received.incarnation === shared.incarnation;
      return isSame ? [] : [[GESTURE_OF + pal, received] as const];
    });
    return Object.fromEntries(news);
  }

  get #friends(): readonly PeerId[] {
    const own = this.#port.ownDevices();
    return this.#port.pals.targets().filter((pal) => !own.includes(pal));
  }

  #shared(pal: PeerId): SentGesture | undefined {
    return this.#inMap(pal) ?? this.#lastShared.get(pal);
  }

  #inMap(pal: PeerId): SentGesture | undefined {
    const value = this.#map.get(GESTURE_OF + pal);
    return value === undefined ? undefined : readGesture(value);
  }

  /** A friend who has lost its data has dropped everybody. */
  #received(pal: PeerId): SentGesture | undefined {
    const { theirs, incarnation } = PalsApi.recordOf(this.#port.pals, pal);
    if (incarnation === null) return undefined;
    if (theirs !== null) return { ...theirs, incarnation };
    const shared = this.#shared(pal);
    return shared && shared.incarnation !== incarnation ? { ...shared, kind: 'bye', seq: shared.seq + 1 } : undefined;
  }
}
