/** The node of `hearsay/gossip`: the core alone. It has no groups, is no keeper, and takes each device for a person. */
import { refuse, type Agent } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import { facadeOf } from '../../base/util/public-api-facade.ts';
import type { Answer } from '../../extensions/control/controlled-node.ts';
import type { CorePort, GroupsPart, NodeSetup } from './extensions-part.ts';
import { GOSSIP_NODE, type GossipNode } from '../api/gossip-node.ts';
import { NodeCore } from './node-core.ts';
import { startCore } from './start-core.ts';
import type { Prepare } from './open-storage.ts';
import type { GossipNodeOptions, GroupsOption, NodeOptions } from '../options/check-options.ts';
import { savedInvites } from './waiting-invites.ts';

const ADVICE = "Import `createNode` from 'hearsay', not from 'hearsay/gossip'.";

const GROUPS_OPTIONS: Readonly<Record<GroupsOption, true>> = {
  link: true,
  showCode: true,
  backup: true,
  storeForFriends: true,
  storeForAnybody: true,
};

/**
 * The built-in agents of a full node. Any saved value but the harmless ones may decide whom the user trusts: a block
 * covers all devices in a friend's list, and a group says which devices are the user's own.
 */
const BUILT_IN = [
  { agent: 'groups', harmless: /^(folder$|attempts$|past\/)/, holds: 'groups' },
  { agent: 'hearsay/me', harmless: /^name$/, holds: "linked devices, a backup's key or a friend's list of devices" },
] as const;

function unsupported(field: string, problem: string): HearsayError {
  return new HearsayError('HEARSAY_NOT_SUPPORTED', { field, message: `${problem} ${ADVICE}` });
}

const refuseGroupData: Prepare = async ({ store, dir }) => {
  const field = dir === undefined ? 'store' : 'dir';
  const refusal = (holds: string): HearsayError =>
    unsupported(field, `This \`${field}\` holds ${holds}, which a node without groups cannot honour.`);
  for (const { agent, harmless, holds } of BUILT_IN)
    if ((await store.scanAgent(agent, (key) => harmless.test(key))).includes(false)) throw refusal(holds);
  if ((await savedInvites(store)).some(({ group }) => group !== undefined)) throw refusal('an invite to a group');
};

/** Runs under each built-in name, so that no app saves there. It refuses device lists, and knows no group's invite. */
const STAND_IN: Agent = { open: { paths: ['/group', '/welcome'] }, onWatch: () => refuse('bad-invite') };

function withoutGroups({ identity, run }: CorePort): GroupsPart {
  return {
    devicesOf: (peer) => [peer],
    furtherDevicesOf: () => [],
    isOurs: () => false,
    nameOf: () => undefined,
    isRemoved: () => false,
    personOf: (peer) => (peer === identity.id ? peer : undefined),
    choicesOf: () => undefined,
    warnings: () => [],
    verdict: () => Promise.resolve({ refused: 'not-a-member', isMember: false }),
    start: async () => {
      for (const { agent } of BUILT_IN) await run(agent, STAND_IN);
    },
    accept: () => Promise.reject(unsupported('link', 'This node has no groups.')),
    runInGroup: () => Promise.reject(unsupported('in', 'This node has no groups.')),
  };
}

class GossipOnlyNode extends NodeCore<GroupsPart> implements GossipNode {
  constructor(setup: NodeSetup) {
    super(setup, withoutGroups);
  }

  /** The control socket still opens, since it is part of the directory's lock. */
  protected answerRequests(): Answer {
    const { code, field, message } = unsupported('command', 'The app that runs this node takes no commands.');
    return () => Promise.resolve(JSON.stringify({ ok: false, error: { code, field, message } }));
  }
}

/** Implements `createNode` of `hearsay/gossip`. */
export async function startGossipNode(given: GossipNodeOptions): Promise<GossipNode> {
  // `startCore` refuses what is no object. A string has a method `link`.
  for (const field of Object.keys(GROUPS_OPTIONS) as GroupsOption[])
    if (typeof given === 'object' && (given as NodeOptions | null)?.[field] !== undefined)
      throw unsupported(field, `The option \`${field}\` needs a node with groups.`);
  return facadeOf<GossipNode>(await startCore(GossipOnlyNode, given, refuseGroupData), GOSSIP_NODE);
}
