/** Writes a node's link and pal events to the web page's activity log, in everyday words. */
import type { Subscription } from 'rxjs';
import type { HearsayNode } from '../../full/hearsay-node.ts';
import type { NodeEvent } from '../../network/peers/node-events.ts';
import type { ViewModel } from './view-model.ts';
import { TWIN } from '../../transport/link-core/twin-detector.ts';

export function observeNode(node: HearsayNode, model: ViewModel): Subscription {
  return node.events$.subscribe((event) => {
    const text = nodeEventText(event);
    if (text !== undefined) model.logActivity(text, 'peer' in event ? event.peer : undefined, TROUBLE.has(event.type));
  });
}

const TROUBLE: ReadonlySet<NodeEvent['type']> = new Set<NodeEvent['type']>([
  'refused',
  'misbehaved',
  'dropped',
  'damaged',
  'trust-lost',
  'gone-back',
]);

/** Returns an event's text, which the page prints after the peer's name if the event has a peer. */
function nodeEventText(event: NodeEvent): string | undefined {
  switch (event.type) {
    case 'link-up':
      return event.via === 'carried' ? 'is connected through a friend' : 'is connected';
    case 'link-down':
      return 'went away';
    case 'pal-added':
      return 'added you';
    case 'pal-dropped':
      return 'removed you';
    case 'pal-reset':
      return 'came back without any data';
    case 'gone-back':
      return 'knows of a later change than your data have, and was removed. Check your friends and blocks';
    case 'dial-failed':
      // A failed dial to a known peer needs no entry in the activity log: the page shows that peer as away.
      return event.peer === undefined ? `Nobody answers at ${event.address}` : undefined;
    case 'refused':
      return `Refused a connection from ${event.host}: ${event.reason}`;
    case 'misbehaved':
      return event.reason === TWIN ? 'runs twice, so each copy misses messages' : `broke the rules: ${event.reason}`;
    case 'dropped':
      return `missed ${event.count} messages, which are gone`;
    case 'damaged':
    case 'trust-lost':
      return event.error.message;
    default:
      return undefined;
  }
}
