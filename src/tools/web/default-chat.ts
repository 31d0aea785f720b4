/** What people on the page talk in. */
import type { GossipConfig } from '../../wrapper/config.ts';

/** Lines of text, from friend to friend: `hearsay up --web`, and the page for friends. */
export const DEFAULT_CHAT: { readonly app: string; readonly config: Partial<GossipConfig> } = {
  app: 'gossip',
  config: { hops: 3, hear: 'mutuals', tell: 'mutuals' },
};

const AUTO_GROUP_NAME = /^talk-(\d{13})$/;

/** For a group that the page makes for one invite. No friend has another one of that name. */
export function autoGroupName(nowMs: number): string {
  return `talk-${nowMs}`;
}

/** When the page made that group. `undefined` for others, which have names for people. */
export function autoGroupCreatedMs(group: string): number | undefined {
  const [, since] = AUTO_GROUP_NAME.exec(group) ?? [];
  return since === undefined ? undefined : Number(since);
}
