/**
 * Reference-counted gossipsub subscriptions. Bridges to the same topic share a subscription, which is renewed when
 * libp2p restarts.
 */
import { Observable } from 'rxjs';
import { HearsayError } from '../../base/errors.ts';
import type { Gossipsub, GossipsubEvent, Libp2pWithGossipsub } from './libp2p-types.ts';

interface SharedSubscription {
  bridges: number;
  /** True if a bridge subscribed. False if the user did, whose subscription stays when the last bridge closes. */
  isOurs: boolean;
}

const subscriptions = new WeakMap<Gossipsub, Map<string, SharedSubscription>>();

/**
 * Subscribes to a gossipsub topic at once. Subscribe to the result exactly once; unsubscribing releases the topic.
 * @returns the messages of other peers
 * @throws HearsayError `HEARSAY_BAD_CONFIG` if the libp2p node has not started
 */
export function messagesOf(libp2p: Libp2pWithGossipsub, name: string): Observable<Uint8Array> {
  const { pubsub } = libp2p.services;
  const byName = subscriptions.get(pubsub) ?? new Map<string, SharedSubscription>();
  const shared = byName.get(name) ?? { bridges: 0, isOurs: false };
  const join = (): void => {
    if (pubsub.getTopics().includes(name)) return;
    subscribe(pubsub, name);
    shared.isOurs = true;
  };
  join();
  subscriptions.set(pubsub, byName.set(name, shared));
  shared.bridges += 1;
  return new Observable((subscriber) => {
    const onMessage = ({ detail: { topic, data } }: GossipsubEvent): void => {
      if (topic === name) subscriber.next(data);
    };
    pubsub.addEventListener('message', onMessage);
    // Gossipsub forgets its topics when it stops.
    libp2p.addEventListener?.('start', join);
    return () => {
      pubsub.removeEventListener('message', onMessage);
      libp2p.removeEventListener?.('start', join);
      shared.bridges -= 1;
      if (shared.bridges > 0) return;
      byName.delete(name);
      // A stopped libp2p node has no subscription left to cancel.
      if (shared.isOurs && pubsub.getTopics().includes(name)) pubsub.unsubscribe(name);
    };
  });
}

function subscribe(pubsub: Gossipsub, name: string): void {
  try {
    pubsub.subscribe(name);
  } catch (cause) {
    throw new HearsayError('HEARSAY_BAD_CONFIG', {
      field: 'libp2p',
      message: `Gossipsub cannot subscribe to ${name}. Start your libp2p node before you connect a bridge to it.`,
      cause,
    });
  }
}
