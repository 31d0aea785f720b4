/** Answers the command. `#requests` in package.json picks this file on Node, and browser-stub.ts elsewhere. */
import { HearsayError } from '../../base/errors.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { KEEPER, type KeeperUsage } from '../keepers/wire.ts';
import { topicOf } from '../../runtime/host/broadcast-registry.ts';
import { PAGE, UP, type ControlPort, type NodeParts, type PageAddress } from './controlled-node.ts';
import type { Answer } from '../../node/control/control-types.ts';
import type { RequestHandler } from './request-handler.ts';

const loadHandler = /* @__PURE__ */ lazily(() => import('./request-handler.ts'));

/** The result may be called only once the node has started. */
export function answerRequests(dir: string, parts: NodeParts): Answer {
  const startedMs = performance.now();
  let handler: RequestHandler | undefined;
  return async (line) => {
    const code = await loadHandler();
    return (handler ??= new code.RequestHandler(controlPortOf(dir, parts), startedMs)).answer(line);
  };
}

function controlPortOf(
  dir: string,
  { node, whole, apps, host, networkLayer, groups, keeper, clock, network }: NodeParts,
): ControlPort {
  return {
    dir,
    node,
    whole() {
      if (whole !== undefined) return whole;
      const message = `The node in ${dir} is a relay, which has no groups, devices or backups.`;
      throw new HearsayError('HEARSAY_NOT_SUPPORTED', { field: 'dir', message });
    },
    apps: () => new Map([...apps].filter(([, app]) => app.gossips)),
    adjustable: () => new Map([...apps].filter(([name, app]) => name === UP || (app.gossips && !app.isGroup))),
    groups: () => groups()?.registry.groups ?? new Map(),
    page: () => apps.get(PAGE)?.peek('/') as PageAddress | undefined,
    outlook: () => networkLayer.outlook,
    memberName: (peer) => groups()?.nameOf(peer),
    kept: () => host.peek(KEEPER, '/') as KeeperUsage | undefined,
    keeper,
    remote: { clock, router: networkLayer.router, topicOf: (agent) => topicOf(network, agent) },
  };
}
