/** What an app can learn about the way of a message. Types only. */
import type { PeerId } from './ids.ts';

/**
 * One step of a message through this node. `idStart`: the first 32 digits of its id, since nodes tell each other no
 * more.
 */
export type Trace =
  /** A peer brought it. `hops`: how much further we may pass it on. `isCopy`: we had it. */
  | {
      readonly type: 'came';
      readonly idStart: string;
      readonly peer: PeerId;
      readonly hops: number;
      readonly isCopy: boolean;
    }
  /**
   * We sent or offered it to a peer, or told it that the message may go further. `hops`: how much further that peer may
   * pass it on.
   */
  | { readonly type: 'went'; readonly idStart: string; readonly peer: PeerId; readonly hops: number }
  /** It is on that peer's disk. */
  | { readonly type: 'arrived'; readonly idStart: string; readonly peer: PeerId };

/** The way of one message through this node, from `app.explain(id)`. */
export interface Explanation {
  /**
   * The peer that brought it first; ourselves if we published it. `undefined`: no longer known, or hidden by `pass`.
   */
  readonly from: PeerId | undefined;
  /** When we got or published it: ms since 1970, to the second. `undefined`: not yet, since it waits for a proxy. */
  readonly at: number | undefined;
  /** How many hops it may still go from here. */
  readonly hops: number;
  /** Our pals, the peers that listen to this app, and all others that we have a link to. */
  readonly peers: readonly PeerExplanation[];
}

/**
 * Whether a peer has a message.
 *
 * - `had`: it told us of the message.
 * - `has`: it got the message from us, and has it on disk.
 * - `sent`: the message is on its way.
 * - `waiting`: it gets the message soon.
 * - `away`: it gets the message when it is back.
 * - `refused`: it does not get the message from us. `reason` says why.
 */
export interface PeerExplanation {
  readonly peer: PeerId;
  readonly state: 'had' | 'has' | 'sent' | 'waiting' | 'away' | 'refused';
  /** How much further that peer may pass it on, as far as we know. */
  readonly hops?: number;
  readonly reason?: WhyNot;
}

/**
 * Why a peer does not have a message.
 *
 * While it is `waiting`:
 * - `no-room`: the peer reads too slowly.
 * - `passing`: with `pass`, messages wait a little, or for a proxy. `sent` with this reason: that peer is the proxy.
 *
 * When it is `refused`:
 * - `no-hops`: the message may go no further than here.
 * - `silent`: our `hops` is 0, so nothing leaves this node.
 * - `invalid`: the app's schema refuses the data, so they stay here.
 * - `not-a-pal`: our `tell` only allows pals, and we have not added that peer.
 * - `not-mutual`: our `tell` only allows mutuals, and that peer has not added us.
 * - `no-label`: our `tell` names a label that the peer does not have.
 * - `blocked`: our user has blocked that person.
 * - `not-listening`: it does not run the app, or its `hear` does not allow us.
 * - `offline`: it is away, and did not listen when it left.
 * - `came-later`: it began to listen after the message.
 */
export type WhyNot =
  | 'no-room'
  | 'passing'
  | 'no-hops'
  | 'silent'
  | 'invalid'
  | 'not-a-pal'
  | 'not-mutual'
  | 'no-label'
  | 'blocked'
  | 'not-listening'
  | 'offline'
  | 'came-later';
