/**
 * Lets the peers listed in this node's option `admins` read a topic's gossip config, by subscribing to the path
 * `/config`. The command `hearsay config get --peer` of release 0.2 uses this path. In later releases, that command
 * first tries a different path, at which `withGossip` itself serves the config of every app.
 */
import { fact, refuse, type Bowl, type Effect, type Path } from '../../base/agent.ts';
import { readConfig } from '../../wrapper/gossip-config-accessors.ts';

/**
 * The path at which a peer reads a topic's gossip config. Any peer can send a watch for it, but is refused unless this
 * node's option `admins` lists that peer.
 */
export const CONFIG_PATH = '/config';

/** Answers a watch of `/config`, which only `admins` may read. Refuses paths below it; `undefined` for all others. */
export function shownConfig(path: Path, bowl: Bowl): Effect | undefined {
  if (path !== CONFIG_PATH && !path.startsWith(`${CONFIG_PATH}/`)) return undefined;
  return path === CONFIG_PATH && bowl.admin ? fact([], 'config', readConfig(bowl)) : refuse('forbidden');
}
