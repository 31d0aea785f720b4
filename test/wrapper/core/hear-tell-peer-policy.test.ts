/** Every combination of what a node knows of a peer, under every value of `hear` and `tell`. */
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { trustOf } from '../../../src/pals/trust-of.ts';
import type { Whos } from '../../../src/wrapper/config.ts';
import { HearTellPeerPolicy } from '../../../src/wrapper/core/hear-tell-peer-policy.ts';

const [OUR, PHONE, LAPTOP] = ['a', 'b', 'c'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId, PeerId];

/** The peer is a phone, whose owner also has a laptop. */
const FACTS = {
  isTarget: [false, true],
  isLeech: [false, true],
  isNeighbor: [false, true],
  /** It has added another device of the user. */
  hasAddedUser: [false, true],
  isRemoved: [false, true],
  isOwn: [false, true],
  blocked: [undefined, PHONE, LAPTOP],
  label: [undefined, 'family', 'work'],
  labelled: [PHONE, LAPTOP],
} as const;
type Peer = { readonly [Fact in keyof typeof FACTS]: (typeof FACTS)[Fact][number] };

const PEERS = Object.entries(FACTS).reduce<readonly object[]>(
  (peers, [fact, values]) => peers.flatMap((peer) => values.map((value: unknown) => ({ ...peer, [fact]: value }))),
  [{}],
) as readonly Peer[];

function policyFor(peer: Peer): HearTellPeerPolicy {
  const peek = (path: string): unknown => {
    if (path.startsWith('/blocked/')) return path === `/blocked/${peer.blocked}`;
    return path === `/labels/${peer.labelled}` && peer.label !== undefined ? [peer.label] : [];
  };
  const trust = trustOf(peek, { devicesOf: () => [PHONE, LAPTOP], isOurs: () => peer.isOwn }, () => peer);
  const policy = new HearTellPeerPolicy(OUR, {
    ...trust,
    isRemoved: () => peer.isRemoved,
    hasAddedUser: () => peer.hasAddedUser,
  });
  if (peer.isTarget) policy.apply('meet', PHONE);
  if (peer.isLeech) policy.apply('near', PHONE);
  if (peer.isNeighbor) policy.applyNeighbor('up', PHONE);
  return policy;
}

/** Under every setting. */
const isShutOut = ({ blocked, isOwn, isRemoved, isTarget }: Peer): boolean =>
  (blocked !== undefined && !isOwn) || (isRemoved && !isTarget);

type Rule = (peer: Peer) => boolean;

// The rows of `Whos` in docs/reference/gossip.md. `hear` has the rule of `tell`, unless it has one of its own.
test.each<{ whos: Whos; tell: Rule; hear?: Rule }>([
  {
    whos: 'mutuals',
    tell: ({ isTarget, isLeech, hasAddedUser }) => isTarget && (isLeech || hasAddedUser),
    hear: ({ isTarget, isLeech }) => isTarget && isLeech,
  },
  { whos: 'targets', tell: ({ isTarget }) => isTarget },
  { whos: 'pals', tell: ({ isTarget, isLeech }) => isTarget || isLeech },
  { whos: 'anybody', tell: () => true, hear: ({ isTarget, isLeech, isNeighbor }) => isTarget || isLeech || isNeighbor },
  { whos: { label: 'family' }, tell: ({ isTarget, label, isOwn }) => isTarget && (label === 'family' || isOwn) },
])('$whos admits exactly the peers that the reference names', ({ whos, tell, hear = tell }) => {
  const wrong = PEERS.filter((peer) => {
    const policy = policyFor(peer);
    const [mayTell, mayHear] = [tell, hear].map((rule) => rule(peer) && !isShutOut(peer));
    return policy.mayTell(whos, PHONE) !== mayTell || policy.mayHear(whos, PHONE) !== mayHear;
  });
  expect([PEERS.length, wrong.slice(0, 3)]).toEqual([1_152, []]);
});
