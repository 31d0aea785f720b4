/**
 * Builds the interface through which the control socket, a local socket on which the `hearsay` command sends requests
 * to a running node, accesses that node. A browser has no such socket, so its build omits this file.
 */
import { KEEPER } from '../../groups/keepers/server/wire.ts';
import type { KeeperUsage } from '../../groups/keepers/server/wire.ts';
import { topicOf } from '../../runtime/host/broadcast-registry.ts';
import { PAGE, UP } from './control-socket-node-interface.ts';
import type { ControlPort, NodeParts, PageAddress } from './control-socket-node-interface.ts';

/**
 * Builds the interface through which requests on the control socket, sent by the `hearsay` command, query and configure
 * a running node. Call this function only after the node has started.
 */
export function controlPortOf(
  dir: string,
  { node, apps, host, peers, groups, clock, network }: NodeParts,
): ControlPort {
  return {
    dir,
    node,
    apps: () => new Map([...apps].filter(([, app]) => app.gossips)),
    adjustable: () => new Map([...apps].filter(([name, app]) => name === UP || (app.gossips && !app.isGroup))),
    groups: () => groups()!.directory.groups,
    page: () => apps.get(PAGE)?.peek('/') as PageAddress | undefined,
    outlook: () =>
      peers.outlook.map((each) => {
        const name = groups()!.nameOf(each.peer);
        return name === undefined ? each : { ...each, name };
      }),
    kept: () => host.peek(KEEPER, '/') as KeeperUsage | undefined,
    remote: { clock, router: peers.router, topicOf: (agent) => topicOf(network, agent) },
  };
}
