/** The groups of a page: `<name>`, `<name>-2` and so on. */
import { shownGroupOf } from '../../../groups/api/group-internals.ts';
import type { Group } from '../../../groups/group-types.ts';
import type { HearsayNode } from '../../../node/hearsay-node.ts';

export function freeNameIn({ groups }: HearsayNode, name: string): string {
  let number = 2;
  while (groups.includes(`${name}-${number}`)) number += 1;
  return `${name}-${number}`;
}

export function hadOthers(group: Group): boolean {
  return shownGroupOf(group).shell.members.members.size > 1;
}
