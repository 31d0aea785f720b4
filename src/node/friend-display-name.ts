/** The display name of a friend in warnings, and in the command's logs and status. */
import type { PalsHandle } from '../pals/pals-handle.ts';

/** The web page stores the name that the user gives a friend as a label on that pal, with this prefix. */
const NAME_LABEL = /^name: /;

/**
 * The name to show for a friend: the one that the user gave them, or else their own name in a shared group, or else the
 * labels that the user put on them. The labels are for a node that only acts as a keeper, which shares no group with
 * its friends.
 */
export function friendName(pals: Pick<PalsHandle, 'people'>, peer: string): string | undefined {
  const { name, lists = [] } = pals.people().find(({ devices }) => devices.some((device) => device === peer)) ?? {};
  const called = lists.find((list) => NAME_LABEL.test(list))?.replace(NAME_LABEL, '');
  return called ?? name ?? (lists.filter((list) => list !== CONNECT_LIST).join(', ') || undefined);
}

/** The label that `hearsay up --connect` gives the peers which it adds as pals. */
export const CONNECT_LIST = 'connect';
