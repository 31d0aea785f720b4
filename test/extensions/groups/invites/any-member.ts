/** What the tests of `anyMember` links share. */
import type { Group } from '../../../../src/index.ts';
import { people, type Friend, type Friends } from '../support/friends.ts';

export const ANY = { anyMember: true } as const;
export const names = (group: Group<string>): string[] => group.people.map(({ name }) => name).sort();
export const named = (group: Group<string>, ...all: string[]): Promise<unknown> =>
  people(group, () => names(group).join() === all.join());

export async function back(friends: Friends, friend: Friend, name: string): Promise<[Friend, Group<string>]> {
  const node = await friends.again(friend, name);
  return [node, await node.group<string>('trip')];
}
