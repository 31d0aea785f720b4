/**
 * Encodes the pokes and facts for other nodes when their handler returns. They leave after the commit, and by then the
 * agent's next event may have changed its objects. A subscriber within this process gets the very object.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { LaterEffect, Transaction } from '../state/transaction.ts';
import type { Subscriber, Subscriptions } from './incoming-subscriptions.ts';
import { OutgoingFact } from './outgoing-fact.ts';

export interface Recipients {
  readonly our: PeerId;
  readonly subscriptions: Subscriptions;
  readonly maxWireBytes: number;
}

/** @param answering the subscriber whose watch caused the event */
export function withSentData(result: Transaction, to: Recipients, answering: Subscriber | undefined): Transaction {
  if (!result.later.some(({ type }) => type === 'fact' || type === 'poke')) return result;
  const later = result.later.map((effect): LaterEffect => {
    if (effect.type !== 'fact' && effect.type !== 'poke') return effect;
    const isForPeer =
      effect.type === 'poke'
        ? effect.peer !== to.our
        : effect.paths.length > 0
          ? to.subscriptions.hasRemote(effect.paths)
          : answering?.isRemote === true;
    return isForPeer ? { ...effect, sent: new OutgoingFact(effect, to.maxWireBytes).encoded() } : effect;
  });
  return { ...result, later };
}
