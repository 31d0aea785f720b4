/** The node of a relay without a store: that of the core, which here also answers the command. */
import { answerRequests } from '#requests';
import type { HearsayError } from '../../../base/errors.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import { facadeOf } from '../../../base/util/public-api-facade.ts';
import { reachOfRelay } from '../../../full/relay-node.ts';
import { GOSSIP_NODE, type GossipNode } from '../../../node/api/gossip-node.ts';
import type { GossipNodeOptions } from '../../../node/api/option-types.ts';
import type { Answer } from '../../../node/control/control-types.ts';
import type { NodeReach } from '../../../node/handles/offline-delivery-status.ts';
import { checkOptions } from '../../../node/options/check-options.ts';
import type { NodeSetup } from '../../../node/root/extensions-part.ts';
import { GossipOnlyNode, refuseGroupData } from '../../../node/root/gossip-only-node.ts';
import { startCore } from '../../../node/root/start-core.ts';

class PlainNode extends GossipOnlyNode {
  constructor(setup: NodeSetup) {
    super({ ...setup, isRelay: true });
  }

  override get reach(): NodeReach {
    return reachOfRelay(super.reach);
  }

  protected override answerRequests(dir: string): Answer {
    const { apps, host, networkLayer, clock, options } = this.part.core;
    const without = { whole: undefined, groups: () => undefined, keeper: () => undefined };
    return answerRequests(dir, { node: this, apps, host, networkLayer, clock, network: options.network, ...without });
  }
}

/**
 * @param hidesListeners for instances that share an id, which users must reach through the balancer alone
 * @returns `undefined` for a directory that only a node with groups can open
 */
export async function startPlainNode(
  given: GossipNodeOptions,
  fixed: Partial<NodeLimits>,
  hidesListeners = false,
): Promise<GossipNode | undefined> {
  try {
    const options = { ...(await checkOptions(given, fixed)), hidesListeners };
    const node = await startCore(PlainNode, given, options, refuseGroupData);
    return facadeOf<GossipNode>(node, GOSSIP_NODE);
  } catch (error) {
    const { code, field } = error as Partial<HearsayError>;
    if (code === 'HEARSAY_NOT_SUPPORTED' && field === 'dir') return undefined;
    throw error;
  }
}
