/** The node of `hearsay/gossip`: the core alone. It has no groups, is no keeper, and takes each device for a person. */
import { EMPTY } from 'rxjs';
import { refuse, type Agent } from '../../base/agent.ts';
import type { HearsayError } from '../../base/errors.ts';
import { extensionRefusal, refuseExtensionOptions } from '../../base/extension-refusal.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { traitsOf } from '../../base/traits.ts';
import { facadeOf } from '../../base/util/public-api-facade.ts';
import type { Answer } from '../control/control-types.ts';
import { checkOptions } from '../options/check-options.ts';
import type { GossipNodeOptions } from '../api/option-types.ts';
import { EXTENSION_OPTIONS } from '../options/expect-node-options.ts';
import { withAbsoluteDir } from '../options/with-absolute-dir.ts';
import { DEVICE_LIST } from '../problems/problems.ts';
import type { CorePort, ExtensionsPart, NodeSetup } from './extensions-part.ts';
import { GOSSIP_NODE, type GossipNode } from '../api/gossip-node.ts';
import { NodeCore } from './node-core.ts';
import { startCore } from './start-core.ts';
import type { Prepare } from './open-storage.ts';
import { savedInvites } from './waiting-invites.ts';

const [GROUPS, ME, OUTBOX] = ['groups', 'hearsay/me', 'hearsay/outbox'];

/**
 * The built-in agents of a full node. Any saved value but the harmless ones may decide whom the user trusts: a block
 * covers all devices in a friend's list, and a group says which devices are the user's own.
 */
const BUILT_IN = [
  { agent: GROUPS, harmless: /^(folder$|attempts$|past\/)/, holds: 'groups' },
  { agent: ME, harmless: /^name$/, holds: "linked devices, a backup's key or a friend's list of devices" },
] as const;

export const refuseGroupData: Prepare = async ({ store, dir }) => {
  const field = dir === undefined ? 'store' : 'dir';
  const refusal = (holds: string): HearsayError =>
    extensionRefusal(field, `This \`${field}\` holds ${holds}, which a node without groups cannot honour.`);
  for (const { agent, harmless, holds } of BUILT_IN)
    if ((await store.scanAgent(agent, (key) => harmless.test(key))).includes(false)) throw refusal(holds);
  if ((await savedInvites(store)).some(({ group }) => group !== undefined)) throw refusal('an invite to a group');
  // Its messages wait at relays, where no block or parting of this node would reach them.
  if (store.agents.includes(OUTBOX) && (await store.scanAgent(OUTBOX, () => true)).length > 0)
    throw extensionRefusal(
      field,
      `This \`${field}\` holds an outbox, which only a start with \`keepers\` and without \`outbox\` erases.`,
    );
};

/** Runs under each built-in name, so that no app saves there. It knows no group's invite. */
const STAND_IN: Agent = { open: { paths: ['/group', '/welcome'] }, onWatch: () => refuse('bad-invite') };

/** The mark of the poke in which a friend offers its list of devices. */
const DEVICES = 'devices';

function refusingDeviceLists({ events, networkLayer }: CorePort): Agent {
  return {
    ...STAND_IN,
    open: { ...STAND_IN.open, pokes: [DEVICES] },
    onPoke(_command, { src }) {
      if (networkLayer.isPal(src)) events.count({ type: 'ignored', peer: src, reason: DEVICE_LIST });
      return refuse('forbidden');
    },
  };
}

/** Refuses also an agent from the `withGossip` of `hearsay`, if it uses an extension. */
export function expectCoreApp(agent: Agent, options: object | undefined): void {
  if (options !== undefined && 'in' in options) throw extensionRefusal('in', 'This node has no groups.');
  const { wrapped, hasItems, notifyingMarks, passWaitMs } = traitsOf(agent);
  if (wrapped !== undefined || hasItems || notifyingMarks.length > 0 || passWaitMs !== undefined)
    throw extensionRefusal('agent', 'This app uses an extension, which this node lacks.');
}

interface NoExtensions extends ExtensionsPart {
  readonly core: CorePort;
}

const nothing = (): undefined => undefined;

function withoutExtensions(core: CorePort): NoExtensions {
  const { identity, run } = core;
  return {
    core,
    devicesOf: (peer) => [peer],
    furtherDevicesOf: () => [],
    isOurs: () => false,
    isOursInGroup: () => false,
    nameOf: nothing,
    isRemoved: () => false,
    revoked: () => [],
    successorsOf: nothing,
    personOf: (peer) => (peer === identity.id ? peer : undefined),
    choicesOf: nothing,
    warnings: () => [],
    verdict: () => Promise.resolve({ refused: 'not-a-member', isMember: false }),
    gestures: undefined,
    isCutOff: false,
    backups: undefined,
    learnsTrust: undefined,
    peopleChanged$: EMPTY,
    offlineText: undefined,
    forAnybody: undefined,
    startKeepers: nothing,
    start: async () => {
      await run(GROUPS, STAND_IN);
      await run(ME, refusingDeviceLists(core));
    },
    openOutbox: () => Promise.resolve({}),
    runApp({ agent, options, amongFriends }) {
      expectCoreApp(agent, options);
      return amongFriends();
    },
    accept: () => Promise.reject(extensionRefusal('link', 'This node has no groups.')),
    renamed: nothing,
    palChanged: nothing,
    trustChanged: nothing,
    friendDropped: nothing,
    finishApps: nothing,
    finish: nothing,
    close: nothing,
  };
}

export class GossipOnlyNode extends NodeCore<NoExtensions> implements GossipNode {
  constructor(setup: NodeSetup) {
    super(setup, withoutExtensions);
  }

  hasGroupFrom(): boolean {
    return false;
  }

  /** The control socket still opens, since it is part of the directory's lock. */
  protected answerRequests(_dir: string): Answer {
    const { code, field, message } = extensionRefusal('command', 'The app that runs this node takes no commands.');
    return () => Promise.resolve(JSON.stringify({ ok: false, error: { code, field, message } }));
  }
}

/**
 * Starts a node, which has this user's identity, friends and stored messages, and keeps the links to other nodes. Give
 * it a `dir` for its data, add friends with `node.pals`, and start an app with `node.run`. `node.close()` ends it.
 * @throws HearsayError `HEARSAY_NOT_SUPPORTED` for an option or a directory that needs an extension, and the errors of
 *   `createNode` from `hearsay`
 * @category Basics
 */
export async function createNode(options: GossipNodeOptions): Promise<GossipNode> {
  return startGossipNode(withAbsoluteDir(options));
}

/** @internal */
export async function startGossipNode(given: GossipNodeOptions, fixed?: Partial<NodeLimits>): Promise<GossipNode> {
  refuseExtensionOptions(given, EXTENSION_OPTIONS);
  const options = await checkOptions(given, fixed);
  const node = await startCore(GossipOnlyNode, given, options, refuseGroupData);
  return facadeOf<GossipNode>(node, GOSSIP_NODE);
}
