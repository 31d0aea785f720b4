/** The display name of a friend in the command's logs and status. */
import type { HearsayNode } from '../hearsay-node.ts';

/** The prefix of the label in which the page stores the user's name for a friend. */
const NAME_LABEL = /^name: /;

/**
 * The user's name for the friend, or the friend's name in a group, or else the user's labels. A keeper is in no group
 * of its friends, so it only has the labels.
 */
export function friendName(pals: Pick<HearsayNode['pals'], 'people'>, peer: string): string | undefined {
  const { name, lists = [] } = pals.people().find(({ devices }) => devices.some((device) => device === peer)) ?? {};
  const called = lists.find((list) => NAME_LABEL.test(list))?.replace(NAME_LABEL, '');
  return called ?? name ?? (lists.filter((list) => list !== CONNECT_LIST).join(', ') || undefined);
}

/** The label that `hearsay up --connect` gives the peers which it adds as pals. */
export const CONNECT_LIST = 'connect';
