/**
 * Lets an admin whose node runs release 9ff840f read the config of a topic, for `hearsay config get --peer`. Later
 * releases first ask at the reserved path that `withGossip` serves for every app.
 */
import { fact, refuse } from '../../base/agent.ts';
import type { Bowl, Effect, Path } from '../../base/agent.ts';
import { readConfig } from '../../wrapper/read-and-change-gossip-config.ts';

/**
 * The path at which a peer reads the config. Every peer can reach it, but the watch is refused unless it is an admin.
 */
export const CONFIG_PATH = '/config';

/**
 * Answers a peer's watch of `/config`: an admin gets the topic's gossip config, and anybody else is refused, as is a
 * watch of a path below it. Returns `undefined` for other paths.
 */
export function shownConfig(path: Path, bowl: Bowl): Effect | undefined {
  if (path !== CONFIG_PATH && !path.startsWith(`${CONFIG_PATH}/`)) return undefined;
  return path === CONFIG_PATH && bowl.admin ? fact([], 'config', readConfig(bowl)) : refuse('forbidden');
}
