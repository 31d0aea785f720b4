/** Members find each other through pals. A guest has none in the group, so it joins the overlay at its inviter. */
import type { Observable } from 'rxjs';
import { topicOf as topicOfGroup } from '../groups/credentials.ts';
import type { SavedGroup } from '../groups/directory-agent.ts';
import { topicOf } from '../host/open-topics.ts';
import type { NodeEvent } from '../peers/events.ts';
import type { Peers } from '../peers/peers.ts';
import type { RunningApp } from './app.ts';

/**
 * Keeps a link to the inviter, and joins the topic there whenever the link comes up.
 * @param app the topic of a group. The link is kept until that closes
 */
export function linkAsGuest(
  peers: Peers,
  events$: Observable<NodeEvent>,
  network: string,
  groups: ReadonlyMap<string, SavedGroup>,
  app: RunningApp,
): void {
  const host = [...groups.values()].find((one) => one.guestOf !== undefined && topicOfGroup(one) === app.name)?.guestOf;
  if (host === undefined) return;
  const [{ id, addresses }, topic] = [host, topicOf(network, app.name)];
  const join = (): void => peers.overlays.memberAt(topic, id);
  // The event comes before the link is set up.
  const linkUps = events$.subscribe((event) => event.type === 'link-up' && event.peer === id && queueMicrotask(join));
  peers.told(id, addresses);
  const release = peers.need(id, Symbol('guest'));
  if (peers.peers.includes(id)) join();
  linkUps.add(release);
  app.events$.subscribe({ complete: () => linkUps.unsubscribe() });
}
