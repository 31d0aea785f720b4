/** The display name of a friend in warnings, and in the command's logs and status. */
import type { Friend, PalsHandle } from '../../pals/pals-handle.ts';

/** The web page stores the name that the user gives a friend as a label on that pal, with this prefix. */
const NAME_LABEL = /^name: /;

/**
 * The name to show for a friend: the one that the user gave them, or else their own name in a shared group, or else the
 * labels that the user put on them. The labels are for a node that only acts as a keeper, which shares no group with
 * its friends.
 */
export function friendName(pals: Pick<PalsHandle, 'people'>, peer: string): string | undefined {
  return friendNames(pals)(peer);
}

/** {@link friendName} for many peers, at the cost of one list of the people. */
export function friendNames(pals: Pick<PalsHandle, 'people'>): (peer: string) => string | undefined {
  const byDevice = new Map<string, Friend>();
  for (const friend of pals.people()) for (const device of friend.devices) byDevice.set(device, friend);
  return (peer) => {
    const friend = byDevice.get(peer);
    return friend && nameOf(friend);
  };
}

function nameOf({ name, lists }: Friend): string | undefined {
  const called = lists.find((list) => NAME_LABEL.test(list))?.replace(NAME_LABEL, '');
  return called ?? name ?? (lists.filter((list) => list !== CONNECT_LIST).join(', ') || undefined);
}

/** The label that `hearsay up --connect` gives the peers which it adds as pals. */
export const CONNECT_LIST = 'connect';
