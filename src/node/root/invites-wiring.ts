/** Connects the invites of a node to its pals agent and its links. */
import type { Clock } from '../../base/clock.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { Invites } from '../../pals/invites.ts';
import type { PalsCommandPort } from '../../pals/command-pals.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import type { Identity } from '../../transport/identity.ts';

/**
 * Creates the part of a node that issues and redeems invites to become pals.
 * @param name returns the user's current name
 */
export function createInvites(
  pals: PalsCommandPort,
  networkLayer: NetworkLayer,
  identity: Identity,
  clock: Clock,
  limits: NodeLimits,
  name: () => string | undefined,
): Invites {
  return new Invites(
    pals,
    {
      identity,
      name,
      now: () => clock.now(),
      addresses: () => networkLayer.reachableAt(),
      explainNoAddress: () => networkLayer.bootstrapFailures.explainNoAddress(),
      addressesOf: (peer) => networkLayer.addressesOf(peer),
      connect: (addresses, peer) => networkLayer.connect(addresses, peer),
      barrier: (peer) =>
        new Promise((resolve, reject) =>
          networkLayer.router.barrier(peer, (error) => (error === undefined ? resolve() : reject(error))),
        ),
    },
    limits,
  );
}
