/** What finding people nearby gives to the app, and what it needs from the node. */
import type { Observable } from 'rxjs';
import type { Agent } from '../../base/agent.ts';
import type { Clock } from '../../base/clock.ts';
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';
import type { Listening } from '../../transport/transport.ts';

/** Somebody in your network who looks for people, too. */
export interface NearbyPerson {
  /** Random. Tells apart people of one name. */
  readonly id: string;
  /** What they want to be called. Nobody checks it. */
  readonly name: string;
  /**
   * Greets them. Resolves once they have greeted you, too.
   * @throws HearsayError `HEARSAY_UNREACHABLE`; `HEARSAY_REFUSED` if they stopped looking, or after three greetings
   *   that you did not accept; `HEARSAY_TIMEOUT` when the search ends
   */
  greet(): Promise<Greeted>;
}

/** Two people who greeted each other. */
export interface Greeted {
  readonly peer: PeerId;
  /** Six digits. If both screens show the same, nobody is between you. */
  readonly code: string;
  /**
   * Adds them as a pal. Resolves once they have added you, too.
   * @throws HearsayError `HEARSAY_TIMEOUT` if they have not when the search ends. Then they are no pal of yours.
   */
  accept(): Promise<void>;
}

export interface NearbyPort {
  readonly id: PeerId;
  readonly clock: Clock;
  /** What our user wants to be called. */
  readonly name: string;
  /** Whether pals may find us at any time, and not only while our user looks for people. */
  readonly showsPals: boolean;
  /** Where to listen: `0.0.0.0` for all networks, or `127.0.0.1`. */
  readonly host: string;
  /** As soon as the node has started. */
  readonly pals: () => Pick<PalsHandle, 'changes$' | 'meet' | 'part' | 'targets'>;
  /** Pals without a link. */
  missing(): readonly PeerId[];
  /** Our topics and groups, by their names on the wire, and whether we are alone there. */
  topics(): readonly { readonly topic: string; readonly isAlone: boolean }[];
  /** Dials a member of a topic, and joins it there. */
  visit(topic: string, address: string): void;
  /** Listens for peers that bring a key which it admits. */
  openGate(address: string, admits: (key: string) => boolean): Promise<Listening>;
  meet(peer: PeerId, address: string): void;
  /**
   * Dials somebody whom our user chose, and keeps the link until `release`.
   * @throws HearsayError `HEARSAY_UNREACHABLE`
   */
  greet(address: string): Promise<{ readonly peer: PeerId; release(): void }>;
  run(
    name: string,
    agent: Agent,
  ): Promise<{ poke(mark: string, data: unknown): Promise<void>; close(): Promise<void> }>;
  /** Others cannot find us now. */
  failed(error: HearsayError): void;
}

/** Finds pals and people in the same network. */
export interface Nearby {
  /** See `HearsayNode.nearby$`. */
  readonly people$: Observable<readonly NearbyPerson[]>;
  /** Lets pals find us, if our user wants that. @throws HearsayError `HEARSAY_NOT_SUPPORTED` */
  start(): Promise<void>;
  /** A pal is missing, or a topic has lost a neighbour. */
  missed(): void;
  topicOpened(): void;
  close(): Promise<void>;
}
