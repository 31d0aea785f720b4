/** Does what the table of people decides, and tells it how that went. Shell. */
import { nextTurn } from '#platform';
import { reservationIdOf, secretFor } from '../../relay/relay-protocol.ts';
import { relayListenAddress } from '../../relay/relay-client.ts';
import { monotonicClock } from '../../../base/clock.ts';
import type { Clock } from '../../../base/clock.ts';
import { assertNever, HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Identity } from '../../../transport/identity.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';
import type { Listening } from '../../../transport/transport.ts';
import type { ConnectionEffect, ConnectionInput } from '../connections/peer-state.ts';
import type { ConnectionManager } from '../connections/connection-manager.ts';

/** How long an invite waits for our first door. */
const RESERVATION_WAIT_MS = 10_000;

export interface ConnectionDriverPort {
  readonly people: ConnectionManager;
  readonly clock: Clock;
  readonly identity: Identity;
  readonly links: Pick<AnyLinks, 'disconnect' | 'isDialled' | 'isUp' | 'openDoor' | 'search'>;
  /** There is a link to the node at an address that our user named. */
  found(peer: PeerId, address: string): void;
  /** Asks a peer where another one is. */
  find(at: PeerId, sought: PeerId): void;
  /** Asks a peer to let others call us there. Pass its answer to {@link ConnectionDriver.answered}. */
  requestReservation(peer: PeerId, call: string): void;
  relayAddressesChanged(): void;
  /** Tries once to move the link to a direct connection. Resolves when that is over. */
  holePunch(peer: PeerId): Promise<void>;
}

export class ConnectionDriver {
  /** The clock of the table. */
  readonly now: () => number;
  readonly #port: ConnectionDriverPort;
  /** Doors at which we wait, by the address for others. */
  readonly #relayListeners = new Map<string, Listening>();
  /** See {@link until}. */
  readonly #waiting = new Set<() => void>();
  readonly #inputs: ConnectionInput[] = [];
  #isStepping = false;
  #isClosed = false;
  #cancelTimer: () => void = () => undefined;

  constructor(port: ConnectionDriverPort) {
    this.#port = port;
    this.now = monotonicClock(port.clock);
  }

  /** Something happened. */
  dispatch(input: ConnectionInput): void {
    if (this.#isClosed) return;
    this.#inputs.push(input);
    if (this.#isStepping) return;
    this.#isStepping = true;
    try {
      for (let head = this.#inputs.shift(); head !== undefined; head = this.#inputs.shift())
        for (const effect of this.#port.people.step(head, this.now())) this.#perform(effect);
    } finally {
      this.#isStepping = false;
    }
    for (const check of this.#waiting) check();
  }

  /** A peer answered our wish for a door. `refused`: why not, if it refused. */
  answered(peer: PeerId, refused: string | undefined): void {
    if (refused === undefined) return void this.#listenAtRelay(peer);
    // Without an answer, its line or ours may have broken.
    this.dispatch({
      type: 'ReservationClosed',
      peer,
      address: undefined,
      why: refused === 'unreachable' ? 'broken' : 'refused',
    });
  }

  /** Resolves when something holds, or after 10 s. */
  until(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#waiting.delete(check);
        resolve();
      };
      const check = (): void => void ((this.#isClosed || holds()) && end());
      const cancel = this.#port.clock.after(RESERVATION_WAIT_MS, end);
      this.#waiting.add(check);
      check();
    });
  }

  /** Does nothing more, and leaves all doors. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer();
    for (const reservation of this.#relayListeners.values()) void reservation.close();
    for (const check of this.#waiting) check();
  }

  #perform(effect: ConnectionEffect): void {
    const port = this.#port;
    switch (effect.type) {
      case 'Search':
        return void this.#search(effect.target);
      case 'Found':
        // Our user may have asked just now, and gets no event before the call returns.
        return void nextTurn(() => port.links.isUp(effect.peer) && port.found(effect.peer, effect.address));
      case 'End':
        return port.links.isDialled(effect.peer) ? port.links.disconnect(effect.peer, 'unneeded') : undefined;
      case 'Find':
        return port.find(effect.at, effect.sought);
      case 'Reserve':
        return port.requestReservation(effect.peer, reservationIdOf(secretFor(effect.peer, port.identity)));
      case 'DropReservation':
        void this.#relayListeners.get(effect.address)?.close();
        return void this.#relayListeners.delete(effect.address);
      case 'RelayAddressesChanged':
        return port.relayAddressesChanged();
      case 'HolePunch':
        return void port
          .holePunch(effect.peer)
          .then(() => this.dispatch({ type: 'HolePunchEnded', peer: effect.peer }));
      case 'SetTimer':
        this.#cancelTimer();
        this.#cancelTimer = port.clock.after(effect.delayMs, () => this.dispatch({ type: 'TimerFired' }));
        return undefined;
      default:
        return assertNever(effect);
    }
  }

  async #search(target: string): Promise<void> {
    this.dispatch({ type: 'Searched', target, ...(await this.#port.links.search(target)) });
  }

  /** Waits at the door that the peer promised, until it is lost. */
  async #listenAtRelay(peer: PeerId): Promise<void> {
    const { people, links, identity } = this.#port;
    const reservation = people.get(peer)?.reservation;
    if (reservation === undefined || reservation.address !== undefined) return;
    const opening = links.openDoor(relayListenAddress(reservation.at, secretFor(peer, identity)), peer);
    const listening = await opening.catch((error: HearsayError) => error);
    if (listening instanceof HearsayError) {
      // If the link to the peer broke, we may have asked twice. Then the first answer opens the door.
      const isOpening = listening.code === 'HEARSAY_PORT_IN_USE';
      return isOpening
        ? undefined
        : this.dispatch({ type: 'ReservationClosed', peer, address: undefined, why: 'broken' });
    }
    const { address } = listening;
    if (this.#isClosed) return listening.close();
    this.#relayListeners.set(address, listening);
    this.dispatch({ type: 'ReservationOpened', peer, address });
    await listening.lost;
    if (this.#relayListeners.get(address) !== listening || listening.lost === undefined) return;
    this.#relayListeners.delete(address);
    this.dispatch({ type: 'ReservationClosed', peer, address, why: 'broken' });
  }
}
