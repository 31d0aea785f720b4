/** Remembers on disk who has subscribed before, so that `onWatch` can tell a new subscriber from one who is back. */
import { forget, save, type Bowl, type Effect } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { SUBSCRIBER_KEYS } from './reserved-names.ts';

/** The most subscribers that are remembered (our choice: the default of `limits.maxPals`). */
export const MAX_KNOWN_SUBSCRIBERS = 10_000;

export function hasSubscribed({ saved }: Bowl, peer: PeerId): boolean {
  return saved.has(SUBSCRIBER_KEYS.of(peer));
}

/**
 * Records on disk that a peer has subscribed, so that `onWatch` can later be told that it is returning. If
 * `MAX_KNOWN_SUBSCRIBERS` are already recorded, the record of a peer that is not a pal is dropped to make room. If all
 * are pals, one is dropped only if the new subscriber is a pal, too.
 */
export function noteSubscriber(bowl: Bowl, peer: PeerId, isPal: (peer: PeerId) => boolean): readonly Effect[] {
  if (hasSubscribed(bowl, peer)) return [];
  const note = save(SUBSCRIBER_KEYS.of(peer), true);
  if (bowl.saved.size < MAX_KNOWN_SUBSCRIBERS) return [note];
  const known = [...bowl.saved.keys()].flatMap((key) => SUBSCRIBER_KEYS.subjectOf(key) ?? []);
  if (known.length < MAX_KNOWN_SUBSCRIBERS) return [note];
  const forgotten = known.find((other) => !isPal(other)) ?? (isPal(peer) ? known[0] : undefined);
  return forgotten === undefined ? [] : [forget(SUBSCRIBER_KEYS.of(forgotten)), note];
}
