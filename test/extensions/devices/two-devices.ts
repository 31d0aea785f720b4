/** One person with a laptop and a phone, and an app whose votes are signed. */
import {
  defineMarks,
  withGossip,
  type Agent,
  type GossipApp,
  type HearsayNode,
  type PeerId,
} from '../../../src/index.ts';
import { Friends, type Friend } from '../groups/support/friends.ts';

export const marks = defineMarks({ vote: { schema: String, signed: true } });
const WIDE = { hops: 3, hear: 'anybody', tell: 'anybody' } as const;
export const STRANGER = 'ab'.repeat(32) as PeerId;
export const yes = { confirm: (): boolean => true };

export type Poll = GossipApp<{ vote: { schema: typeof String; signed: true } }>;

export const run = (node: HearsayNode, inner: Agent = {}): Promise<Poll> =>
  node.run('poll', withGossip(inner, { marks, ...WIDE }));

export async function twoDevices(): Promise<{ friends: Friends; laptop: Friend; phone: Friend }> {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  return { friends, laptop, phone: await friends.node('phone', { link: await laptop.me.link(yes) }) };
}
