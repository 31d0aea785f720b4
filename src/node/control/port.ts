/** What the control socket needs of its node. */
import type { App } from '../app.ts';
import type { SavedGroup } from '../../groups/invites/directory-agent.ts';
import type { KeeperUsage } from '../../groups/keepers/server/wire.ts';
import type { PalLinkStatus } from '../../network/peers/connections/pal-status.ts';
import type { HearsayNode } from '../hearsay-node.ts';
import type { RemotePort } from './remote-config.ts';

/** The name of the agent that knows where the node's page is. */
export const PAGE = 'page';
/** The agent of `hearsay up` that has its period and connections. */
export const UP = 'hearsay/up';

/** Where a node's page is. */
export interface PageAddress {
  /** Has the page's key. */
  readonly url: string;
  /**
   * A new address for the command line of a browser, which others can see: it has no key, and works until it is used or
   * there is a newer one.
   */
  readonly urlOnce: string;
}

export interface PalOutlook extends PalLinkStatus {
  /** What others call the pal in one of our groups. */
  readonly name?: string;
}

export interface ControlPort {
  readonly dir: string;
  readonly node: HearsayNode;
  /** All that gossips, by name: apps, topics and groups. */
  readonly apps: () => ReadonlyMap<string, App>;
  /** Those whose config can be changed: all but the groups. */
  readonly adjustable: () => ReadonlyMap<string, App>;
  /** The node's groups, open or not, by the user's names for them. */
  readonly groups: () => ReadonlyMap<string, SavedGroup>;
  /** Where the node's page is, if it has one. */
  readonly page: () => PageAddress | undefined;
  /** What the node does next to have a link to each pal, or a better one. */
  readonly outlook: () => readonly PalOutlook[];
  /** What the node keeps for groups of its user's friends. `undefined` if it does not. */
  readonly kept: () => KeeperUsage | undefined;
  /** For the config of agents on other nodes. */
  readonly remote: RemotePort;
  /** Requests wait for this. */
  readonly started: Promise<void>;
}

export interface ControlServer {
  close(): Promise<void>;
}
