/**
 * The outbox's subscriptions at the relay behind one address of `keepers`. A relay hears of the outbox, and of any
 * friend, only once it has shown that it serves outboxes. I/O adapter.
 */
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { KeeperStoreClient } from '../../keepers/keeper-store-client.ts';
import { introducing, isOutboxState, OUTBOXES_PATH, WAITING, type OutboxState } from '../../keepers/outbox-wire.ts';
import { PUSH_KEY } from '../../keepers/push-wire.ts';
import { KEEPER, type KeeperStoreState, type MailboxItem } from '../../keepers/wire.ts';
import type { NodeEvent } from '../../../network/peers/node-events.ts';
import { topicOf } from '../../../runtime/host/broadcast-registry.ts';
import { parseAddress } from '../../../transport/address/address.ts';
import { KeeperSession } from './keeper-session.ts';
import type { KeeperPort } from '../outbox-port.ts';

/** `connecting` lasts until the first dial has an outcome. `outdated`: the relay serves no outboxes. */
export type LinkState = 'connecting' | 'ready' | 'away' | 'outdated';

export interface KeeperLinkEvents {
  /** The link's state has changed, or the own outbox has at the relay. */
  changed(): void;
  /** The links for all addresses of `keepers`. */
  siblings(): Iterable<KeeperLink>;
  requested?(): void;
  /** Whether this relay has served the outbox before, and so learns nothing from an early request. */
  hasServed?(keeper: PeerId): boolean;
  receivedOutbox?(session: KeeperSession, state: OutboxState): void;
  receivedIntroduction?(session: KeeperSession, item: MailboxItem): void;
}

/** The pause before subscribing again (our choice). The subscription then waits for a link. */
const RESUBSCRIBE_MS = 500;
const REFUSED_MS = 10_000;
/** How long a slow relay is left out (our choice: a short visit). */
const SUSPENDED_MS = 10_000;

export class KeeperLink {
  readonly address: string;
  keeper: PeerId | undefined;
  isSuspended = false;
  readonly #port: KeeperPort;
  readonly #storeId: string;
  readonly #events: KeeperLinkEvents;
  readonly #client: KeeperStoreClient;
  /** Each ends a subscription or a timer of the current attempt. */
  readonly #ends: (() => void)[] = [];
  readonly #unsubscribe: () => void;
  #state: LinkState = 'connecting';
  /** A relay has one subscription for each device, so only one of the links that lead to it subscribes. */
  #twin: KeeperLink | undefined;
  #session: KeeperSession | undefined;
  #hasSaidOutdated = false;

  /** @param storeId of the own outbox */
  constructor(address: string, storeId: string, port: KeeperPort, events: KeeperLinkEvents) {
    this.address = address;
    this.#port = port;
    this.#storeId = storeId;
    this.#events = events;
    this.#client = new KeeperStoreClient(port.peers, topicOf(port.network, KEEPER));
    const subscription = port.events.stream.subscribe((event) => this.#onNodeEvent(event));
    this.#unsubscribe = () => subscription.unsubscribe();
  }

  get state(): LinkState {
    return this.#twin?.state ?? this.#state;
  }

  /** Set once the relay has reported the own outbox. */
  get session(): KeeperSession | undefined {
    return this.state === 'ready' ? this.#session : undefined;
  }

  /** Fails the requests that are under way, and begins a new session later. */
  suspend(): void {
    if (this.keeper === undefined) return;
    this.isSuspended = true;
    this.#restart(this.keeper, SUSPENDED_MS);
  }

  close(): void {
    this.#unsubscribe();
    this.#end();
    this.#state = 'away';
  }

  #onNodeEvent(event: NodeEvent): void {
    if (event.type === 'bootstrapped' && event.address === this.address && event.peer !== this.keeper)
      this.#leadTo(event.peer);
    if (event.type === 'link-down' && event.peer === this.keeper && this.isSuspended) {
      this.isSuspended = false;
      this.#events.changed();
    }
    if (event.type !== 'dial-failed' || this.state !== 'connecting') return;
    if (event.address === this.address || event.address === parseAddress(this.address).url) this.#enter('away');
  }

  #leadTo(keeper: PeerId): void {
    const others = [...this.#events.siblings()].filter((other) => other !== this);
    this.#end();
    this.keeper = keeper;
    this.#twin = others.find((other) => other.keeper === keeper && other.#twin === undefined);
    for (const other of others) if (other.#twin === this && other.keeper !== undefined) other.#leadTo(other.keeper);
    if (this.#twin === undefined) this.#subscribe(keeper);
    this.#enter('connecting');
  }

  #subscribe(keeper: PeerId): void {
    this.#end();
    const lost = (): void => this.#restart(keeper, RESUBSCRIBE_MS);
    const session = new KeeperSession(keeper, this.#client, this.#port.clock, {
      requested: () => this.#events.requested?.(),
      stalled: lost,
      filled: () => this.#port.events.emit({ type: 'keeper-refused', peer: keeper, reason: 'full' }),
    });
    this.#session = session;
    const refused = (reason: string): void =>
      reason === 'forbidden' ? this.#onOutdated(keeper) : this.#restart(keeper, REFUSED_MS);
    const begin = (): void => this.#begin(session, lost, refused);
    const isKnown = this.#state === 'connecting' && this.#events.hasServed?.(keeper) === true;
    const linked = isKnown ? () => undefined : begin;
    const watch = this.#client.watch(keeper, OUTBOXES_PATH, { linked, lost, refused }, (mark, data) => {
      if (mark === WAITING && isBytes(data)) session.receivedWaiting(data);
      else if (mark === PUSH_KEY && isBytes(data)) session.pushKey = new Uint8Array(data);
      else if (isOutboxState(data)) this.#events.receivedOutbox?.(session, data);
    });
    this.#ends.push(() => watch.end());
    if (isKnown) begin();
  }

  /** The mailbox comes first, so a ready session has been given all introductions that waited. */
  #begin(session: KeeperSession, lost: () => void, refused: (reason: string) => void): void {
    const received = (item: MailboxItem): void => this.#events.receivedIntroduction?.(session, item);
    const receivedState = (state: KeeperStoreState): void => {
      session.receivedState(state);
      this.#enter('ready');
    };
    const mailbox = this.#client.followMailbox(session.keeper, introducing(this.#port.our), () => undefined, received);
    const unfollow = this.#client.follow(session.keeper, this.#storeId, { linked() {}, receivedState, lost, refused });
    this.#ends.push(() => mailbox.end(), unfollow);
  }

  /** The refused subscription stays, so a new link, as after the relay's update, ends in {@link #restart}. */
  #onOutdated(peer: PeerId): void {
    if (!this.#hasSaidOutdated) this.#port.events.emit({ type: 'keeper-refused', peer, reason: 'no-outboxes' });
    this.#hasSaidOutdated = true;
    this.#enter('outdated');
  }

  #restart(keeper: PeerId, delayMs: number): void {
    this.#end();
    this.#ends.push(this.#port.clock.after(delayMs, () => this.#subscribe(keeper)));
    this.#enter('away');
  }

  #enter(state: LinkState): void {
    this.#state = state;
    if (state !== 'away') this.isSuspended = false;
    this.#events.changed();
  }

  #end(): void {
    for (const end of this.#ends.splice(0)) end();
    this.#session?.end();
    this.#session = undefined;
  }
}
