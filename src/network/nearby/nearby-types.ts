/** The types of LAN discovery: its public API, and the interface that it needs from the node. */
import type { Observable } from 'rxjs';
import type { Agent } from '../../base/agent.ts';
import type { Clock } from '../../base/clock.ts';
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';
import type { Listening } from '../../transport/transport.ts';

/** A person on your local network who is also searching for people. @category Networks */
export interface NearbyPerson {
  /** A random id, which tells apart people with the same name. It is no peer id. */
  readonly id: string;
  /** The display name that the person chose. It is not verified. */
  readonly name: string;
  /**
   * Starts pairing with the person: you both compare a six-digit code, and then become pals. Resolves with the code
   * once they have started pairing with you, too.
   * @throws HearsayError `HEARSAY_UNREACHABLE`; `HEARSAY_REFUSED` if they stopped searching, or after three pairings
   *   whose code you did not accept; `HEARSAY_TIMEOUT` when the search ends
   */
  greet(): Promise<Greeted>;
}

/**
 * The result of pairing, once two people in a local network have each chosen the other. Both must compare the
 * confirmation code `code` and then accept.
 * @category Networks
 */
export interface Greeted {
  readonly peer: PeerId;
  /**
   * Six digits, which both people compare. If their two devices show the same digits, there is no man in the middle.
   */
  readonly code: string;
  /**
   * Adds the person with whom you compared the code as a pal. Resolves once they have added you, too.
   * @throws HearsayError `HEARSAY_TIMEOUT` if they have not added you when the search ends. A pal that this call added
   *   is then removed again.
   */
  accept(): Promise<void>;
}

export interface NearbyPort {
  readonly id: PeerId;
  readonly clock: Clock;
  /** The user's display name. */
  readonly name: string;
  /** Whether pals may discover this node at any time, and not only while the user searches the LAN for new people. */
  readonly showsPals: boolean;
  /** Where to listen: `0.0.0.0` for all networks, or `127.0.0.1`. */
  readonly host: string;
  /** The friend graph. Available once the node has started. */
  readonly pals: () => Pick<PalsHandle, 'changes$' | 'meet' | 'part' | 'targets'>;
  /** Pals without a link. */
  missing(): readonly PeerId[];
  /** This node's topics and groups, by their names on the wire. `isAlone`: the overlay has no neighbour. */
  topics(): readonly { readonly topic: string; readonly isAlone: boolean }[];
  /** Dials a member of a topic, and joins the overlay through it. */
  visit(topic: string, address: string): void;
  /** Opens a LAN listener that accepts only URLs ending in `/near/<access key>`, if `admits` approves the key. */
  openGate(address: string, admits: (key: string) => boolean): Promise<Listening>;
  meet(peer: PeerId, address: string): void;
  /**
   * Dials a person whom the user has picked from the results of a LAN search, and keeps the link until `release`.
   * @throws HearsayError `HEARSAY_UNREACHABLE`
   */
  greet(address: string): Promise<{ readonly peer: PeerId; release(): void }>;
  run(
    name: string,
    agent: Agent,
  ): Promise<{ poke(mark: string, data: unknown): Promise<void>; close(): Promise<void> }>;
  /** Reports that LAN discovery has failed, so others cannot find this node. */
  failed(error: HearsayError): void;
}

/** Discovers pals, topic members and new people on the local network. */
export interface Nearby {
  /** The people on the LAN who are searching for friends now. The stream behind `node.nearby$`. */
  readonly people$: Observable<readonly NearbyPerson[]>;
  /** Starts announcing to pals, if `showsPals` is set. @throws HearsayError `HEARSAY_NOT_SUPPORTED` */
  start(): Promise<void>;
  /** Queries the network again, because a pal has no link or a topic has lost a neighbour. */
  missed(): void;
  /** Queries again now and then: a new network may pass no packets at first. */
  dialFailed(): void;
  topicOpened(): void;
  close(): Promise<void>;
}
