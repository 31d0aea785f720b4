/** The events of a node as a whole. */
import { Subject } from 'rxjs';
import type { Observable } from 'rxjs';
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { DownReason } from '../hyparview/messages.ts';
import { shouldReport, Tally } from '../../base/util/tally.ts';

/** Reasons are stable words. No event holds a payload or a key. */
export type NodeEvent =
  /** `via`: whether a friend carries the link. It moves to a direct connection as soon as there is one. */
  | { readonly type: 'link-up'; readonly peer: PeerId; readonly dialled: boolean; readonly via: 'direct' | 'carried' }
  /** The link goes on over another connection. No message was lost. */
  | { readonly type: 'link-moved'; readonly peer: PeerId; readonly via: 'direct' | 'carried' }
  | { readonly type: 'link-down'; readonly peer: PeerId; readonly reason: string }
  /**
   * Others can now dial us at these addresses. They have changed: we are in another network, or a friend began or
   * stopped to carry links for us.
   */
  | { readonly type: 'addresses'; readonly addresses: readonly string[] }
  /** The peer is at a bootstrap address. Follows its `link-up`. */
  | { readonly type: 'bootstrapped'; readonly peer: PeerId; readonly address: string }
  /** We ignore this part of an address that our user named, such as the `/p2p/…` of a multiaddr. */
  | { readonly type: 'address-part-ignored'; readonly address: string; readonly part: string }
  /** Others in our network cannot find us now, or we cannot find them. */
  | { readonly type: 'nearby-failed'; readonly error: HearsayError }
  /** We refused a connection. */
  | { readonly type: 'refused'; readonly reason: string; readonly host: string; readonly count: number }
  | {
      readonly type: 'dial-failed';
      readonly peer: PeerId | undefined;
      readonly address: string;
      readonly error: HearsayError;
    }
  /** A peer broke the protocol and was disconnected, or sent a bad address record. */
  | { readonly type: 'misbehaved'; readonly peer: PeerId; readonly reason: string; readonly count: number }
  /** The peer added us, dropped us, or came back without its data. */
  | { readonly type: 'pal-added' | 'pal-dropped' | 'pal-reset'; readonly peer: PeerId }
  /**
   * A topic's neighbour came, or went: `displaced` or `evicted` for another, `left`, `lost` with its link, because we
   * are `leaving`, or `dismissed` because most of what it sent was of no use.
   */
  | { readonly type: 'neighbor-up'; readonly topic: string; readonly peer: PeerId }
  | { readonly type: 'neighbor-down'; readonly topic: string; readonly peer: PeerId; readonly reason: DownReason }
  /**
   * A message changed nothing. Most of these are overlay messages that crossed. `unknown-type`: it is of a later
   * version.
   */
  | { readonly type: 'ignored'; readonly peer: PeerId; readonly reason: string; readonly count: number }
  /** The peer is a pal, and rumors that it missed are gone. */
  | { readonly type: 'dropped'; readonly peer: PeerId; readonly reason: string; readonly count: number }
  /** The `hearsay` command cannot reach this node. */
  | { readonly type: 'no-commands'; readonly error: HearsayError }
  /** An agent could not go on after a failure of the disk, and runs no more. `node.run` starts it again. */
  | { readonly type: 'stopped'; readonly agent: string; readonly error: HearsayError }
  /**
   * Something on disk was unreadable, and we continue without it. Or the database takes nothing now, and new data wait
   * beside it: then the error is `HEARSAY_STORE_FAILED`.
   */
  | { readonly type: 'damaged'; readonly error: HearsayError };

type Counted = Extract<NodeEvent, { count: number }>;

/** The stream behind `node.events$`. */
export class NodeEvents {
  readonly #events = new Subject<NodeEvent>();
  readonly #tally = new Tally();
  readonly #totals = new Map<NodeEvent['type'], number>();
  readonly stream: Observable<NodeEvent> = this.#events.asObservable();

  emit(event: NodeEvent): void {
    this.#add(event.type, 1);
    this.#events.next(event);
  }

  /** How many there were, also of those that were not emitted. */
  total(type: NodeEvent['type']): number {
    return this.#totals.get(type) ?? 0;
  }

  #add(type: NodeEvent['type'], more: number): void {
    this.#totals.set(type, this.total(type) + more);
  }

  /**
   * Emits an event with the number of times that this peer or host has caused it, for this reason. Of those that it can
   * cause by the thousand only the 1st, 2nd, 4th, 8th … Lost rumors are always reported, with their number over all
   * peers.
   */
  count(
    event:
      | Omit<Extract<Counted, { type: 'refused' }>, 'count'>
      | Omit<Extract<Counted, { type: 'misbehaved' | 'dropped' | 'ignored' }>, 'count'>,
    more = 1,
  ): void {
    this.#add(event.type, more);
    const isLoss = event.type === 'dropped';
    const who = isLoss ? '' : 'peer' in event ? event.peer : event.host;
    const count = this.#tally.add(`${event.type} ${event.reason} ${who}`, more);
    if (isLoss || shouldReport(count)) this.#events.next({ ...event, count } as NodeEvent);
  }

  close(): void {
    this.#events.complete();
  }
}
