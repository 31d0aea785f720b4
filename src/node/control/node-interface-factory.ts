/** Builds the view of a node that the control socket's requests use. A browser has no such socket, and omits this. */
import { KEEPER } from '../../groups/keepers/server/wire.ts';
import type { KeeperUsage } from '../../groups/keepers/server/wire.ts';
import { topicOf } from '../../runtime/host/broadcast-registry.ts';
import { PAGE, UP } from './control-socket-node-interface.ts';
import type { ControlPort, NodeParts, PageAddress } from './control-socket-node-interface.ts';

/** Call it once the node has started. */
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
