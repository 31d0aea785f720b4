/** Connects the invites of a node to its pals agent and its links. */
import type { Clock } from '../base/clock.ts';
import type { NodeLimits } from '../base/limits.ts';
import { Invites } from '../pals/invites.ts';
import type { PalsCommandPort } from '../pals/command-pals.ts';
import type { NetworkLayer } from '../network/peers/network-layer.ts';
import type { Identity } from '../transport/identity.ts';

/**
 * Creates the part of a node that issues and redeems invites to become pals.
 * @param name returns the user's current name
 */
export function createInvites(
  pals: PalsCommandPort,
  peers: NetworkLayer,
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
      addresses: () => peers.reachableAt(),
      explainNoAddress: () => peers.bootstrapFailures.explainNoAddress(),
      addressesOf: (peer) => peers.addressesOf(peer),
      connect: (addresses, peer) => peers.connect(addresses, peer),
      barrier: (peer) =>
        new Promise((resolve, reject) =>
          peers.router.barrier(peer, (error) => (error === undefined ? resolve() : reject(error))),
        ),
    },
    limits,
  );
}
