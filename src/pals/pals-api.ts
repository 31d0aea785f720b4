/** Implements `node.pals` on top of the pals agent. */
import { concat, distinctUntilChanged, EMPTY, map, merge, Observable, Subject } from 'rxjs';
import { expectText, flagsOf, optionsOf } from '../base/argument-checks.ts';
import { expect, HearsayError } from '../base/errors.ts';
import { peerId, type PeerId } from '../base/ids.ts';
import { isName, MAX_NAME_BYTES } from '../marks/name-validation.ts';
import { badList } from './core/labels.ts';
import { STRANGER } from './core/pal-record-predicates.ts';
import type { PalRecord, PalsEvent } from './core/types.ts';
import type { InviteOptions, Invites } from './invites.ts';
import type { PalsCommandPort } from './command-pals.ts';
import type { PalsCommand } from './messages.ts';
import type { Friend, PalsHandle } from './pals-handle.ts';
import { palsView } from './pals-view.ts';
import { peopleStream } from './people-stream.ts';

export interface BlockChange {
  readonly type: 'block' | 'unblock';
  readonly list?: 'forgotten';
  readonly devices: readonly PeerId[];
}

/** Lookups from devices to people, which the rest of the node provides. */
export interface PeopleLookup {
  /** All devices of the person who owns `peer`, according to that person's signed statements. */
  devicesOf(peer: PeerId): readonly PeerId[];
  /**
   * A person's id is the id of their first device. If a friend has removed that device, this returns the friend's
   * remaining devices. It adds those that the user's other devices know to be that friend's.
   */
  furtherDevicesOf?(person: PeerId): readonly PeerId[];
  /** The id of the first device of the person who owns `peer`, if that person's signed statements name it. */
  personOf?(peer: PeerId): PeerId | undefined;
  /** Whether `peer` is another of the user's linked devices. */
  isOurs(peer: PeerId): boolean;
  /** Whether an open group lists the peer as a device of the user. It is then no friend, but gains no trust. */
  isOursInGroup?(peer: PeerId): boolean;
  nameOf(peer: PeerId): string | undefined;
  /** Emits when an answer of these lookups may have changed. */
  readonly changed$?: Observable<unknown>;
  /** Called once a change of blocks or labels is saved. `block` has the devices just blocked or unblocked. */
  trustChanged?(block?: BlockChange): void;
  /** Makes a change of friends, labels or blocks after the apps' earlier calls, and before their later ones. */
  inOrder?(change: () => Promise<void>): Promise<void>;
  /** Resolves once the end of this friendship is saved for the user's other devices. */
  friendDropped?(devices: readonly PeerId[]): Promise<void> | undefined;
  /**
   * Called after a new label or an unblock. Resolves once each app has queued the watches that it refused, so that a
   * peer whom `tell` now allows gets every later message.
   */
  readmit?(): Promise<void>;
  isTrustLost?(): boolean;
  /** Called once the user's confirmation is saved. */
  trustConfirmed?(): void;
  /** Resolves once these devices, if they are connected, have the apps' subscriptions, or after a short time. */
  subscribed?(devices: readonly PeerId[]): Promise<void>;
}

/** The invites whose inviters the node waits for. */
export interface InviteWaits {
  readonly links: readonly string[];
  wait(invite: { readonly link: string }): Promise<PeerId>;
  /** Treats the link's inviter as an absent friend while one attempt runs. */
  during(link: string, attempt: (signal?: AbortSignal) => Promise<PeerId>): Promise<PeerId>;
  /** The inviter, if this node has redeemed the link before. */
  redeemedAt(link: string): PeerId | undefined;
  cancel(link: string): Promise<void> | undefined;
  dropped(inviter: PeerId): Promise<void> | undefined;
}

/** The errors of `redeem` that say nothing about the friendship. */
const UNANSWERED: readonly string[] = ['HEARSAY_UNREACHABLE', 'HEARSAY_TIMEOUT', 'HEARSAY_INVITE_EXPIRED'];

const NO_LOOKUP: PeopleLookup = { devicesOf: (peer) => [peer], isOurs: () => false, nameOf: () => undefined };

/** Other parts of the node reach its internals through the static methods, which `node.pals` does not show. */
export class PalsApi implements PalsHandle {
  readonly changes$: Observable<PalsEvent>;
  readonly people$: Observable<readonly Friend[]>;
  readonly #app: PalsCommandPort;
  readonly #view = palsView<never>((path) => this.#app.peek(path));
  readonly #invites: Invites;
  readonly #known: PeopleLookup;
  readonly #waits: InviteWaits | undefined;
  readonly #labelled = new Subject<void>();

  constructor(app: PalsCommandPort, invites: Invites, known: PeopleLookup = NO_LOOKUP, waits?: InviteWaits) {
    this.#waits = waits;
    this.#app = app;
    this.#invites = invites;
    this.#known = known;
    const once$ = merge(app.watch('/targets'), app.watch('/leeches')).pipe(map(({ data }) => data as PalsEvent));
    // The agent ends its watches when it reloads after a failed write. Once the node has closed, it refuses new
    // watches. The `repeat` of RxJS would add its schedulers to every page.
    const again$ = new Observable<PalsEvent>((subscriber) => {
      const next = (change: PalsEvent): void => subscriber.next(change);
      const watch = (): void =>
        subscriber.add(once$.subscribe({ next, complete: watch, error: () => subscriber.complete() }));
      watch();
    });
    this.changes$ = concat(once$, again$);
    this.people$ = peopleStream(() => this.people(), app.changed$, known.changed$);
  }

  async meet(peer: PeerId, lists: readonly string[] = []): Promise<void> {
    await this.#change({ type: 'meet', peer: peerId(peer), lists: checkedLists(lists) });
    if (lists.length === 0) return;
    this.#labelled.next();
    await this.#known.readmit?.();
  }

  async part(peer: PeerId, lists?: readonly string[]): Promise<void> {
    if (lists !== undefined) return this.#unlabel(peer, checkedLists(lists, composed));
    const devices = this.#devicesOf(peer).filter((device) => !this.#known.isOurs(device));
    await Promise.all(devices.map((device) => PalsApi.drop(this, device)));
    await this.#known.friendDropped?.(devices);
  }

  async #unlabel(peer: PeerId, lists: readonly string[]): Promise<void> {
    const devices = this.#devicesOf(peer);
    if (lists.length === 0) throw badLists('to name a label. To end the friendship, call `part(id)`', lists);
    const labels = devices
      .flatMap((device) => PalsApi.recordOf(this, device).lists ?? [])
      .map((one) => one.normalize());
    for (const list of lists.map((one) => one.normalize())) {
      const meant = labels.includes(list) ? undefined : labels.find((one) => one.toLowerCase() === list.toLowerCase());
      // A call that names both spellings does remove the label.
      if (meant !== undefined && !lists.some((one) => one.normalize() === meant))
        throw badLists(`to spell the friend's label as ${JSON.stringify(meant)}`, list);
    }
    await Promise.all(devices.map((device) => PalsApi.drop(this, device, lists)));
    this.#labelled.next();
  }

  /** Drops a single device, such as one that a friend has lost, or only removes the labels in `lists`. */
  static async drop(pals: PalsApi, device: PeerId, lists: readonly string[] = []): Promise<void> {
    const waitsEnded = Array.isArray(lists) && lists.length === 0 ? pals.#waits?.dropped(device) : undefined;
    await pals.#change({ type: 'part', peer: device, lists });
    if (waitsEnded !== undefined) await waitsEnded;
  }

  async block(peer: PeerId, options?: { readonly forget?: boolean }): Promise<void> {
    const { forget } = flagsOf(options, { forget: false });
    const devices = this.#devicesOf(peer);
    if (/^0+$/.test(peer))
      throw new HearsayError('HEARSAY_BAD_PEER_ID', {
        field: 'peer',
        message:
          'The 64 zeros stand for an unknown sender, and are nobody to block. Sign the mark, and block its `by`.',
      });
    if (devices.some((device) => this.#known.isOurs(device)))
      throw new HearsayError('HEARSAY_REFUSED', {
        field: 'peer',
        message: 'This is a device of your own. To end its access, remove it with `node.me`.',
      });
    await this.#change({ type: 'block', devices });
    if (forget) await this.#change({ type: 'block', devices, list: 'forgotten' });
  }

  async unblock(peer: PeerId): Promise<void> {
    const devices = this.#devicesOf(peer);
    await this.#change({ type: 'unblock', devices });
    await this.#known.readmit?.();
    await this.#known.subscribed?.(devices);
  }

  #change(command: BlockChange | Extract<PalsCommand, { type: 'meet' | 'part' }>): Promise<void> {
    const change = async (): Promise<void> => {
      await this.#invites.command(command);
      if ('devices' in command) this.#known.trustChanged?.(command);
      // The apps learn of a new or dropped friend from the pals agent itself.
      else if (command.lists.length > 0) this.#known.trustChanged?.();
    };
    return this.#known.inOrder?.(change) ?? change();
  }

  isTrustLost(): boolean {
    return this.#known.isTrustLost?.() === true;
  }

  async confirmTrust(): Promise<void> {
    const confirm = (): Promise<void> => this.#invites.command({ type: 'confirm' });
    await (this.#known.inOrder?.(confirm) ?? confirm());
    this.#known.trustConfirmed?.();
  }

  blocked(): readonly PeerId[] {
    return this.#view('/blocked');
  }

  forgotten(): readonly PeerId[] {
    return this.#view('/forgotten');
  }

  #devicesOf(peer: PeerId): readonly PeerId[] {
    const id = peerId(peer);
    return [...new Set([id, ...this.#known.devicesOf(id), ...(this.#known.furtherDevicesOf?.(id) ?? [])])];
  }

  /** Emits when the labels of a friend may have changed. */
  static labelled$(pals: PalsApi): Observable<void> {
    return pals.#labelled.asObservable();
  }

  /** Emits after a record of the friend graph has changed. */
  static changed$(pals: PalsApi): Observable<unknown> {
    return (pals.#app.changed$ ?? EMPTY).pipe(
      map(() => pals.#view('/revision')),
      distinctUntilChanged(),
    );
  }

  static recordOf(pals: PalsApi, peer: PeerId): PalRecord {
    return pals.#view(`/record/${peer}`) ?? STRANGER;
  }

  /** One attempt of a wait, which the user can give up. */
  static attempt(pals: PalsApi, link: string, signal: AbortSignal): Promise<PeerId> {
    return pals.#invites.redeem(link, false, undefined, signal);
  }

  /** Tells a new device of a dropped friend that it is not added. */
  static decline(pals: PalsApi, peer: PeerId): Promise<void> {
    return pals.#invites.command({ type: 'decline', peer });
  }

  people(list?: string): readonly Friend[] {
    if (list !== undefined) expectText('list', list);
    const [targets, mutuals] = [this.targets(), new Set(this.mutuals())];
    const lists = this.lists().map((name) => [name, new Set(this.targets(name))] as const);
    const left = new Set(targets);
    const blocked = new Set(this.blocked());
    return targets.flatMap((id) => {
      if (!left.has(id) || this.#known.isOurs(id) || this.#known.isOursInGroup?.(id) === true) return [];
      const devices = [id, ...this.#known.devicesOf(id).filter((device) => device !== id && left.has(device))];
      for (const device of devices) left.delete(device);
      const on = lists.filter(([, peers]) => devices.some((device) => peers.has(device))).map(([name]) => name);
      if (list !== undefined && !on.includes(list)) return [];
      const name = devices.map((device) => this.#known.nameOf(device)).find((each) => each !== undefined);
      const person = this.#known.personOf?.(id) ?? id;
      const block = devices.some((device) => blocked.has(device)) && { isBlocked: true as const };
      return [{ id, person, name, devices, lists: on, isMutual: devices.some((one) => mutuals.has(one)), ...block }];
    });
  }

  targets(list?: string): readonly PeerId[] {
    return this.#view(pathOf('/targets', list));
  }

  leeches(): readonly PeerId[] {
    return this.#view('/leeches');
  }

  mutuals(list?: string): readonly PeerId[] {
    return this.#view(pathOf('/mutuals', list));
  }

  receipts(): ReadonlyMap<PeerId, boolean> {
    return this.#view('/receipts');
  }

  lists(): readonly string[] {
    return this.#view('/lists');
  }

  async invite(options?: InviteOptions): Promise<string> {
    expect(typeof options !== 'number', 'options', 'to be `{ people }` or `{ ttlMs }`', options);
    const { people, ttlMs } = optionsOf(options, ['people', 'ttlMs']);
    return this.#invites.make({ people, ttlMs });
  }

  placesLeft(link: string): number {
    return this.#invites.placesLeft(link);
  }

  async uninvite(link?: string): Promise<void> {
    await ((link === undefined ? undefined : this.#waits?.cancel(link)) ?? this.#invites.revoke(link));
  }

  waiting(): readonly string[] {
    return this.#waits?.links ?? [];
  }

  async redeem(link: string, options?: { readonly wait?: boolean }): Promise<PeerId> {
    const { wait } = flagsOf(options, { wait: false });
    const inviter = this.#waits?.redeemedAt(link);
    const isFriend = (): boolean => inviter !== undefined && this.mutuals().includes(inviter);
    if (wait && !isFriend()) return this.#waits!.wait({ link });
    const attempt = (signal?: AbortSignal): Promise<PeerId> => this.#invites.redeem(link, false, undefined, signal);
    return (this.#waits?.during(link, attempt) ?? attempt()).catch((error: HearsayError) => {
      if (inviter === undefined || !UNANSWERED.includes(error.code) || !isFriend()) throw error;
      return inviter;
    });
  }
}

function pathOf<All extends string>(all: All, list: string | undefined): All | `${All}/${string}` {
  if (list === undefined) return all;
  expectText('list', list);
  return `${all}/${list}`;
}

/** A label that fits only with composed accents can still name one that a friend has. */
function composed(list: string): string {
  return isName(list) || typeof list !== 'string' ? list : (list as string).normalize();
}

function checkedLists(lists: readonly string[], read = (list: string): string => list): readonly string[] {
  const bad = Array.isArray(lists) ? badList((lists as readonly string[]).map(read)) : lists;
  if (bad === undefined) return lists;
  throw badLists(`to be a list of names of 1 to ${MAX_NAME_BYTES} bytes`, bad);
}

function badLists(rule: string, value: unknown): HearsayError {
  return new HearsayError('HEARSAY_BAD_DATA', { field: 'lists', rule, value });
}
