/**
 * Connects a guest, a member who joined a group without becoming the inviter's pal, to the group's HyParView overlay.
 * Members find each other through pals, but a guest has no pal in the group, so it joins the overlay through the member
 * who admitted it.
 */
import type { Observable } from 'rxjs';
import { topicOf as topicOfGroup } from '../groups/keys/group-credentials.ts';
import type { SavedGroup } from '../groups/invites/group-registry-agent.ts';
import { topicOf } from '../runtime/host/broadcast-registry.ts';
import type { NodeEvent } from '../network/peers/node-events.ts';
import type { NetworkLayer } from '../network/peers/network-layer.ts';
import type { RunningApp } from './running-app.ts';

/**
 * Maintains links to the member who admitted this device and to the inviter, and joins the overlay through them
 * whenever a link comes up.
 * @param app the handle of a group's broadcast. The links are maintained until it closes
 */
export function linkAsGuest(
  networkLayer: NetworkLayer,
  events$: Observable<NodeEvent>,
  network: string,
  groups: ReadonlyMap<string, SavedGroup>,
  app: RunningApp,
): void {
  const { guestOf, invitedBy } =
    [...groups.values()].find((one) => one.guestOf !== undefined && topicOfGroup(one) === app.name) ?? {};
  for (const { id, addresses } of [guestOf ?? [], invitedBy ?? []].flat()) {
    const join = (): void => networkLayer.overlays.memberAt(topicOf(network, app.name), id);
    // Join in a microtask, because `link-up` is emitted before the link is fully set up.
    const linkUps = events$.subscribe((event) => event.type === 'link-up' && event.peer === id && queueMicrotask(join));
    networkLayer.told(id, addresses);
    const release = networkLayer.need(id, Symbol('guest'));
    if (networkLayer.peers.includes(id)) join();
    linkUps.add(release);
    app.events$.subscribe({ complete: () => linkUps.unsubscribe() });
  }
}
