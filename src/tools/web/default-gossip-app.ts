/** The web page's default gossip app, and the names of the groups that the page creates. */
import type { GossipConfig } from '../../wrapper/config.ts';

/**
 * The app and config for text gossip among friends, used by `hearsay up --web` and by the page that runs a node in an
 * invited friend's browser.
 */
export const DEFAULT_CHAT: { readonly app: string; readonly config: Partial<GossipConfig> } = {
  app: 'gossip',
  config: { hops: 3, hear: 'mutuals', tell: 'mutuals' },
};

const AUTO_GROUP_NAME = /^talk-(\d{13})$/;

/**
 * Returns the local name for a group that the web page creates automatically, when the user invites somebody to a new
 * conversation. The name includes the current time, so that it is unlikely to equal the name of a group that the
 * invited friend already has.
 */
export function autoGroupName(nowMs: number): string {
  return `talk-${nowMs}`;
}

/** Reads the creation time from a name made by {@link autoGroupName}; `undefined` for any other group. */
export function autoGroupCreatedMs(group: string): number | undefined {
  const [, since] = AUTO_GROUP_NAME.exec(group) ?? [];
  return since === undefined ? undefined : Number(since);
}
