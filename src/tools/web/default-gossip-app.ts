/** The web page's default gossip app, and the names of the groups that the page creates. */
import type { GossipConfig } from '../../wrapper/config.ts';

/** The app and config for text gossip among friends, used by `hearsay up --web` and the friend page. */
export const DEFAULT_CHAT: { readonly app: string; readonly config: Partial<GossipConfig> } = {
  app: 'gossip',
  config: { hops: 3, hear: 'mutuals', tell: 'mutuals' },
};

const AUTO_GROUP_NAME = /^talk-(\d{13})$/;

/** Names a group that the page creates for one invite. The timestamp keeps it distinct from a friend's groups. */
export function autoGroupName(nowMs: number): string {
  return `talk-${nowMs}`;
}

/** Reads the creation time from a name made by {@link autoGroupName}; `undefined` for any other group. */
export function autoGroupCreatedMs(group: string): number | undefined {
  const [, since] = AUTO_GROUP_NAME.exec(group) ?? [];
  return since === undefined ? undefined : Number(since);
}
