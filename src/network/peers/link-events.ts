/**
 * Tells the parts of the network layer what happens to the node's links. A link has these states:
 *
 *     state     begins                                      who learns of it
 *     up        with `onUp`                                 addresses, release check, connection manager, local agents
 *     greeted   after the pals agent and the release check  router, overlays, connection manager
 *     down      with `onDown`, in either state              all of these
 *
 * `onMoved` changes a link's route, and not its state. A link that is refused or replaced is never greeted.
 * I/O adapter.
 */
import { CROWDED } from '../../transport/link-core/inputs-and-effects.ts';
import type { LinkEvents } from '../../transport/links/options.ts';
import type { NetworkLayerOptions } from './network-layer-options.ts';
import { lastingUrlOf } from './links/happy-eyeballs-dialer.ts';
import type { LinkChange } from './overlays/link-change-source.ts';
import type { NetworkParts } from './network-parts.ts';

/** @param parts is still under construction, so only a handler may read it */
export function linkEvents(options: NetworkLayerOptions, parts: NetworkParts, dialFailed: () => void): LinkEvents {
  const { events } = options;
  /** Publishes a link change to local agents. Calls `done` once the pals agent has processed it. */
  const deliverLink = (change: LinkChange, done: () => void = () => undefined): void => {
    parts.linkChanges.publish(change);
    options.host.after('pals', done);
  };
  return {
    onRefused: (reason, host) => events.count({ type: 'refused', reason, host }),
    onDialFailed: (peer, address, error) => {
      dialFailed();
      parts.bootstrap.dialled(address, error);
      events.emit({ type: 'dial-failed', peer, address, error });
      parts.overlays.review();
    },
    onUp: (peer, origin) => {
      const { dialled, host, isRelayed } = origin;
      // These two precede all sends: one chooses the form of this node's record, and the other must ask first.
      parts.addresses.linkUp(peer, origin);
      parts.releaseCheck.linkUp(peer);
      // Note what the link proves about addresses, before a listener or the connection manager acts on it.
      if (dialled === undefined && !isRelayed) parts.directAddresses.inboundFrom(host);
      const address = lastingUrlOf(dialled);
      if (address !== undefined) parts.addresses.worked(peer, address);
      if (dialled !== undefined && parts.isChosen(peer)) parts.guard.named([dialled]);
      if (address !== undefined && !isRelayed) parts.bootstrap.reached(address, host);
      events.emit({ type: 'link-up', peer, dialled: dialled !== undefined, via: isRelayed ? 'carried' : 'direct' });
      // The record precedes the hello and the manager's requests: a peer's release check expects it first.
      parts.addresses.showTo(peer);
      parts.driver.dispatch({ type: 'Linked', peer, address, isRelayed });
      const link = parts.connections.get(peer)?.link;
      const greet = (isRefused: boolean): void => {
        // The pals agent has sent its hello by now, and watches must come after it. If the link was replaced
        // meanwhile, the `onUp` of the new link does this.
        if (isRefused || parts.connections.get(peer)?.link !== link) return;
        parts.router.linkUp(peer);
        parts.overlays.linkUp(peer);
        parts.driver.dispatch({ type: 'Greeted', peer });
      };
      deliverLink({ type: 'up', peer }, () => parts.releaseCheck.after(peer, greet));
    },
    onMoved: (peer, isRelayed, dialled) => {
      events.emit({ type: 'link-moved', peer, via: isRelayed ? 'carried' : 'direct' });
      // A peer that this node has dialled directly can relay for it.
      const address = isRelayed ? undefined : lastingUrlOf(dialled);
      parts.driver.dispatch({ type: 'Linked', peer, address, isRelayed });
    },
    onWoken: () => {
      parts.presence.reset();
      parts.addresses.woke();
      parts.directAddresses.refresh();
      parts.driver.dispatch({ type: 'Woken' });
    },
    onMessage: (peer, message) => parts.releaseCheck.received(peer, message),
    onBulkPiece: (...piece) => parts.bulkTransfers.received(...piece),
    onDrained: (peer) => parts.router.drained(peer),
    onDown: (peer, reason, isBroken, isSettled) => {
      parts.addresses.linkDown(peer);
      const dialled = parts.connections.get(peer)?.link?.address;
      if (dialled !== undefined) parts.bootstrap.ended(dialled, reason === CROWDED);
      // The manager forgets the link here, so the `greet` that the release check calls below does nothing.
      parts.driver.dispatch({ type: 'LinkLost', peer, reason, isBroken });
      events.emit({ type: 'link-down', peer, reason });
      parts.releaseCheck.linkDown(peer);
      parts.router.linkDown(peer, isSettled);
      deliverLink({ type: 'down', peer });
      parts.overlays.linkDown(peer);
    },
  };
}
