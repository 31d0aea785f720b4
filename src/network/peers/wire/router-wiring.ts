/** Connects the message router to the parts of the node that handle each kind of message. I/O adapter. */
import type { PeerId } from '../../../base/ids.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';
import type { RelayServer } from '../../relay/relay-server.ts';
import { RESERVE_MARK } from '../../relay/reservation-agent.ts';
import type { AddressManager } from '../addresses/address-manager.ts';
import type { ConnectionInput } from '../connections/connection-manager-types.ts';
import type { ConnectionManager } from '../connections/connection-manager.ts';
import type { NetworkLayerOptions } from '../network-layer-options.ts';
import type { NodeEvents } from '../node-events.ts';
import type { Overlays } from '../overlays/overlays.ts';
import type { RequestHandler } from './fair-requests.ts';
import { MessageRouter } from './message-router.ts';
import { UNKNOWN_TYPE } from './messages.ts';
import type { TopicNames } from './topic-names.ts';

export interface RouterParts {
  readonly links: AnyLinks;
  readonly names: TopicNames;
  readonly addresses: AddressManager;
  readonly connections: Pick<ConnectionManager, 'mayFind'>;
  /** The topics whose requests do not go to the agent host. */
  readonly fairTopics: ReadonlyMap<string, RequestHandler>;
  /** Feeds an input to the connection manager. */
  dispatch(input: ConnectionInput): void;
  overlays(): Overlays;
  relayServer(): RelayServer | undefined;
}

export function makeRouter({ clock, config, events, host }: NetworkLayerOptions, parts: RouterParts): MessageRouter {
  const { links, names, addresses, connections, fairTopics, dispatch, overlays, relayServer } = parts;
  const handlerOf = (topic: string | undefined): RequestHandler => fairTopics.get(topic ?? '') ?? host;
  const router: MessageRouter = new MessageRouter({
    clock,
    limits: config.limits,
    names,
    links,
    want: (peer, isWanted) => {
      if (isWanted) dispatch({ type: 'Needed', target: peer, peer, why: 'request' });
      else dispatch({ type: 'Released', target: peer, why: 'request' });
    },
    misbehaved: (peer, reason) => disconnectMisbehaving(events, links, peer, reason),
    watched: (topic, subscriber, answer) => {
      subscriber.onEnd(() => dispatch({ type: 'Unused', peer: subscriber.peer }));
      // Wait for the pals agent: an earlier `hey` on the link may make the peer a mutual pal.
      host.after('pals', () => {
        const read = topic();
        handlerOf(read).watched(read, subscriber, answer);
      });
    },
    poked: (topic, src, mark, payload, answer) => {
      const delayed = mark === RESERVE_MARK ? relayServer()?.afterClaim(src, answer) : undefined;
      handlerOf(topic).poked(topic, src, mark, payload, delayed ?? answer);
    },
    unknown: (peer, bytes) => {
      if (overlays().admits(peer, bytes)) events.count({ type: 'ignored', peer, reason: UNKNOWN_TYPE });
    },
    record: (peer, record) => {
      const learnt = addresses.learn(record, peer);
      if (!learnt.ok) events.count({ type: 'misbehaved', peer, reason: `record: ${learnt.reason}` });
      else if (learnt.changed) dispatch({ type: 'AddressesChanged', peer: learnt.id });
    },
    overlay: (peer, name, payload) => overlays().received(peer, name, payload),
    find: (peer, sought) => {
      if (!overlays().admits(peer) || !connections.mayFind(peer, sought)) return;
      const { record } = addresses.contact(sought);
      const shown = record && addresses.forwarded(sought, record, [peer]);
      if (shown !== undefined) router.record(peer, shown);
    },
    barrier: (done) => host.barrier(done),
  });
  return router;
}

export function disconnectMisbehaving(events: NodeEvents, links: AnyLinks, peer: PeerId, reason: string): void {
  events.count({ type: 'misbehaved', peer, reason });
  links.disconnect(peer, reason);
}
