/** `app.explain` for a version that its app offers to each peer itself, in place of the log. Sans-I/O. */
import type { Explanation, PeerExplanation, WhyNot } from '../../../base/delivery-trace-types.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { OfferRoute } from '../../../base/tracked-offers.ts';
import type { ExplainPort } from './delivery-diagnostics.ts';

/**
 * @param whereabouts the outbox's reasons, for the pals whose copy it has or will take
 * @param logged the log's account, if the version was flooded first
 */
export function explainOffer(
  route: OfferRoute,
  { peers, refusal, isOwed }: ExplainPort,
  isSubscriber: (peer: PeerId) => boolean,
  whereabouts: ReadonlyMap<PeerId, WhyNot> | undefined,
  logged: readonly PeerExplanation[] = [],
): Explanation {
  const { from, at, hops, offers } = route;
  const of = ([peer, isLinked]: readonly [PeerId, boolean]): PeerExplanation => {
    const holder = logged.find((one) => one.peer === peer && (one.state === 'has' || one.state === 'had'));
    if (holder !== undefined) return holder;
    if (offers[peer] === 'has') return { peer, state: peer === from ? 'had' : 'has' };
    const excluded = isOwed(peer) ? undefined : refusal(peer);
    const reason = hops === 0 ? 'no-hops' : (excluded ?? (route.isReader(peer) ? undefined : 'not-in-audience'));
    if (reason !== undefined) return { peer, state: 'refused', reason };
    if (refusal(peer) !== undefined) return { peer, state: 'away', reason: whereabouts?.get(peer) ?? 'not-mutual' };
    if (isSubscriber(peer)) return { peer, state: 'sent', hops: hops - 1 };
    return { peer, state: 'away', reason: whereabouts?.get(peer) ?? (isLinked ? 'not-listening' : 'offline') };
  };
  return { from, at, hops, peers: [...peers].map(of) };
}
