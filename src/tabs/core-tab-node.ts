/** The `tabNode` of `hearsay/gossip`. It has its own file, since it loads its node at once. */
import { expect } from '../base/errors.ts';
import { refuseExtensionOptions } from '../base/extension-refusal.ts';
import type { GossipNodeOptions } from '../node/api/option-types.ts';
import { EXTENSION_OPTIONS } from '../node/options/expect-node-options.ts';
import { createNode, expectCoreApp } from '../node/root/gossip-only-node.ts';
import { isMirrorable, MirroredAgent } from './mirrored-agent.ts';
import type { TabParts } from './roving-app.ts';
import { tabNodeWith } from './tab-node.ts';
import type { CoreTabNode } from './tab-types.ts';

/** @internal */
export const CORE_TAB: TabParts = {
  createNode,
  appOf(spec, holder) {
    const { agent, group } = spec;
    expectCoreApp(agent, group === undefined ? {} : { in: group });
    expect(isMirrorable(agent), 'agent', 'to come from `withGossip`, for `tabNode`', 'another form');
    return new MirroredAgent(spec, holder, undefined);
  },
  startApp: (node, { name, agent }) => node.run(name, agent),
  mayBeSyncing: () => false,
  trustCalls: [],
  additionOf: () => undefined,
};

/**
 * Returns this page's handle of the node in `options.dir`, at once. The node opens at the first `run` or `use`. A
 * second call returns the same handle, and its options count from the node's next start.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, or `HEARSAY_NOT_SUPPORTED` for an option of an extension
 * @category Basics
 * @example const app = tabNode({ dir: 'chat', bootstrap: [relay] }).run('chat', withGossip(wrapped, { events }));
 */
export function tabNode(options: GossipNodeOptions & { readonly dir: string }): CoreTabNode {
  refuseExtensionOptions(options, EXTENSION_OPTIONS);
  return tabNodeWith(CORE_TAB, options);
}
