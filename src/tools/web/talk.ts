/** What people on the page talk in. */
import type { GossipConfig } from '../../wrapper/config.ts';

/** Lines of text, from friend to friend: `hearsay up --web`, and the page for friends. */
export const TALK: { readonly app: string; readonly config: Partial<GossipConfig> } = {
  app: 'gossip',
  config: { hops: 3, hear: 'mutuals', tell: 'mutuals' },
};

const TALK_NAME = /^talk-(\d{13})$/;

/** For a group that the page makes for one invite. No friend has another one of that name. */
export function newTalk(nowMs: number): string {
  return `talk-${nowMs}`;
}

/** When the page made that group. `undefined` for others, which have names for people. */
export function talkSince(group: string): number | undefined {
  const [, since] = TALK_NAME.exec(group) ?? [];
  return since === undefined ? undefined : Number(since);
}
