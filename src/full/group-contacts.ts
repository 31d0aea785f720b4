/**
 * Tells the network layer what the node's groups mean for links. Members need not be friends, so they relay for each
 * other by membership, and a newcomer stays linked to the member who let it in.
 */
import { concat, filter, merge, mergeMap, type Observable, type Subscription } from 'rxjs';
import type { PeerId } from '../base/ids.ts';
import type { GroupManager } from '../extensions/groups/group-manager.ts';
import { topicOf as topicOfGroup } from '../extensions/groups/keys/group-credentials.ts';
import type { PeerContact, SavedGroup } from '../extensions/groups/invites/group-registry-agent.ts';
import { topicOf } from '../runtime/host/broadcast-registry.ts';
import type { NodeEvent } from '../network/peers/node-events.ts';
import type { NetworkLayer } from '../network/peers/network-layer.ts';
import type { RunningApp } from '../node/handles/running-app.ts';
import type { Invites } from '../pals/invites.ts';

export function followMembers(networkLayer: NetworkLayer, manager: GroupManager, invites: Invites): void {
  const { running, registry } = manager;
  let partners: ReadonlySet<PeerId> | undefined;
  const findPartners = (): readonly PeerId[] => {
    const [{ all }, { groups }] = [invites, registry];
    return running.handles.flatMap(({ name, shellIfAny: shell }) => {
      const { guestOf, invitedBy = guestOf } = groups.get(name) ?? {};
      const invited = all.flatMap(({ group, by }) => (group === name ? by : []));
      return [invitedBy?.id ?? [], invited].flat().filter((peer) => shell?.members.isRemoved(peer) === false);
    });
  };
  networkLayer.useGroups({
    haveBoth: (one, other) => manager.areInOneGroup(one, other),
    isInvitePartner: (peer) => (partners ??= new Set(findPartners())).has(peer),
  });
  const inGroups$ = concat(running.handles, running.opened$).pipe(
    mergeMap((handle) => {
      let last: unknown;
      // `people$` also emits for each change of presence.
      const hasOthers = (): boolean => last !== (last = handle.shellIfAny?.members.members);
      return concat(handle.people$.pipe(filter(hasOthers)), ['closed']);
    }),
  );
  merge(inGroups$, registry.changes$).subscribe(() => {
    partners = undefined;
    networkLayer.membersChanged();
  });
}

/**
 * Keeps links to the member who admitted this device and to the inviter, and joins the overlay through them.
 * @param app the handle of a group's broadcast. The links are kept until it closes
 */
export function linkToInviter(
  networkLayer: NetworkLayer,
  events$: Observable<NodeEvent>,
  network: string,
  groups: ReadonlyMap<string, SavedGroup>,
  app: RunningApp,
): void {
  const { guestOf, invitedBy } =
    [...groups.values()].find((one) => one.guestOf !== undefined && topicOfGroup(one) === app.name) ?? {};
  for (const member of [guestOf ?? [], invitedBy ?? []].flat()) {
    const link = joinThrough(networkLayer, events$, topicOf(network, app.name), member);
    app.events$.subscribe({ complete: () => link.unsubscribe() });
  }
}

/** Keeps a link to a member, and joins the topic's overlay through it, until the result is unsubscribed. */
export function joinThrough(
  networkLayer: NetworkLayer,
  events$: Observable<NodeEvent>,
  topic: string,
  { id, addresses }: PeerContact,
): Subscription {
  const join = (): void => networkLayer.overlays.memberAt(topic, id);
  // Join in a microtask, because `link-up` is emitted before the link is fully set up.
  const linkUps = events$.subscribe((event) => event.type === 'link-up' && event.peer === id && queueMicrotask(join));
  networkLayer.told(id, addresses);
  linkUps.add(networkLayer.need(id, Symbol('member')));
  if (networkLayer.peers.includes(id)) join();
  return linkUps;
}
