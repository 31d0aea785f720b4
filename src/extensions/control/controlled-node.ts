/** The interface through which the control socket uses its node. */
import type { GossipNode } from '../../node/api/gossip-node.ts';
import type { RunningApp } from '../../node/handles/running-app.ts';
import type { App } from '../../node/api/app-types.ts';
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Me } from '../devices/me-types.ts';
import type { GroupManager, AcceptOptions, OpenOptions } from '../groups/group-manager.ts';
import type { Group } from '../groups/group-types.ts';
import type { SavedGroup } from '../groups/invites/group-registry-agent.ts';
import type { OpenKeeper } from '../keepers/server/open/open-keeper.ts';
import type { KeeperUsage } from '../keepers/wire.ts';
import type { PalLinkStatus } from '../../network/peers/connections/pal-link-status.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import type { Host } from '../../runtime/host/host.ts';
import type { RemotePort } from './remote-config.ts';

/** The name of the local agent that answers a peek with the URL of the node's web page, if the node serves one. */
export const PAGE = 'page';
/** The agent that holds the flags of `hearsay up` which `hearsay config set` can change at run time. */
export const UP = 'hearsay/up';

/** The address of a node's web page. */
export interface PageAddress {
  /** The page's URL, including the secret that grants access to the page. */
  readonly url: string;
  /**
   * A fresh single-use URL of the web page, for the command line that launches a browser. Other users of the computer
   * can see command lines, so it omits the secret that grants lasting access to the page. It works until it is used or
   * a newer one is made.
   */
  readonly urlOnce: string;
}

export interface PalOutlook extends PalLinkStatus {
  /** The pal's name in one of the user's groups. */
  readonly name?: string;
}

/** The members of a node that need groups and devices. */
export interface WholeNode extends Pick<GossipNode, 'name' | 'pals'> {
  readonly me: Me;
  readonly groups: readonly string[];
  group<T = unknown>(name: string, options?: OpenOptions<T>): Promise<Group<T>>;
  accept<T = unknown>(link: string, options?: AcceptOptions<T>): Promise<Group<T>>;
}

/** The parts of a node from which `controlPortOf` builds its {@link ControlPort}. */
export interface NodeParts {
  readonly node: GossipNode;
  /** `undefined` at a plain relay, as is `groups`. */
  readonly whole: WholeNode | undefined;
  /** A live view of the running apps, topics and groups, by name. */
  readonly apps: ReadonlyMap<string, RunningApp>;
  readonly host: Pick<Host, 'peek' | 'rumors'>;
  readonly networkLayer: Pick<NetworkLayer, 'outlook' | 'router'>;
  readonly groups: () => Pick<GroupManager, 'registry' | 'nameOf'> | undefined;
  readonly clock: Clock;
  /**
   * The name of the network that the node belongs to, from the `network` option of `createNode`. Nodes with different
   * network names refuse each other.
   */
  readonly network: string;
  readonly keeper: ControlPort['keeper'];
}

export interface ControlPort {
  readonly dir: string;
  readonly node: GossipNode;
  /** @throws HearsayError `HEARSAY_NOT_SUPPORTED` at a plain relay */
  readonly whole: () => WholeNode;
  /** All apps, topics and groups that gossip, by name. */
  readonly apps: () => ReadonlyMap<string, App>;
  /** The apps whose config can be changed, which excludes groups. */
  readonly adjustable: () => ReadonlyMap<string, RunningApp>;
  /** The node's groups, open or not, by the user's names for them. */
  readonly groups: () => ReadonlyMap<string, SavedGroup>;
  /** The address of the node's web page, if it serves one. */
  readonly page: () => PageAddress | undefined;
  /** For each pal, the state of its link, and the next attempt to connect or to make a relayed link direct. */
  readonly outlook: () => readonly PalLinkStatus[];
  /** The peer's name in one of the open groups. */
  readonly memberName: (peer: PeerId) => string | undefined;
  /** How much this node stores as a keeper for friends' groups; `undefined` if it is no keeper. */
  readonly kept: () => KeeperUsage | undefined;
  /** The keeper of `storeForAnybody`. */
  readonly keeper: () => OpenKeeper | undefined;
  /** Access to the config of agents on other nodes. */
  readonly remote: RemotePort;
}
