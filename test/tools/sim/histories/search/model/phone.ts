/** What the user of one device has seen. A tick is a moment in the order of all that the ledger records. */
import type { Person } from '../history.ts';
import type { Message } from './ledger.ts';

export type List = 'friends' | 'family' | 'blocked';

export interface Policy extends Readonly<Record<List | 'own', readonly Phone[]>> {
  readonly tell: List;
  readonly hear: List;
  readonly hops: number;
}

export interface Screen {
  readonly items: readonly Message[];
  readonly replies: readonly { readonly message: Message; readonly state: string | undefined }[];
  readonly entries: readonly Message[];
  readonly unansweredBy?: readonly Person[];
  readonly listStatus?: Screen['status'] | undefined;
  readonly status: {
    readonly unconfirmed: number;
    readonly unanswered?: number;
    readonly needsMeeting?: boolean;
    readonly isKeeperFull?: boolean;
  };
}

/** An event of the node or the app. */
export interface Report {
  readonly name: string;
  readonly count: number;
  readonly reason: string | undefined;
  /** The stable code of its cause, if it has one. */
  readonly code?: string | undefined;
  /** Most events of the node name no app. */
  readonly app?: string | undefined;
  readonly peer?: Phone | undefined;
  readonly detail?: unknown;
  readonly tick: number;
}

const NOBODY: Policy = { friends: [], family: [], blocked: [], own: [], tell: 'friends', hear: 'friends', hops: 2 };

export const lists = (policy: Policy, list: List, person: Person): boolean =>
  policy[list].some((phone) => phone.person === person);

export class Phone {
  readonly person: Person;
  readonly name: string;
  readonly bornAt: number;
  lostAt = Infinity;
  /** When its user removed it on another device. */
  removedAt: number | undefined;
  /** Until when it ran a version of the app without items. */
  lackedItemsUntil = 0;
  /** When its node last started. */
  startedAt = 0;
  /** The device that was restored from its backup. */
  successor: Phone | undefined;
  /** When the backup was made from which it was restored. */
  backedUpAt: number | undefined;
  /** When it returned to a copy of its directory from before the first step. */
  rolledBackAt = 0;
  /** When its handler last got a message while `seenCount` was at its limit. */
  seenFullAt = 0;
  screen: Screen = { items: [], replies: [], entries: [], status: { unconfirmed: 0 } };
  readonly reports: Report[] = [];
  /** When it said, at working relays, that the tab can be closed. */
  readonly syncs: number[] = [];
  /** When a relay has withheld or garbled something that it asked for. */
  readonly cheatedAt: number[] = [];
  /** When a relay last sent it old data before those that it asked for. */
  replayedAt = 0;
  /** The devices to which it had a link at the end of each meeting. */
  readonly meetings: { readonly tick: number; readonly peers: readonly (Phone | undefined)[] }[] = [];
  /** What its handler has got, in that order, and from whom. */
  readonly handled = new Map<Message, Phone | undefined>();
  /** The keys of the items whose eviction it has reported. */
  readonly evicted = new Set<string | undefined>();
  readonly #policies: { readonly tick: number; readonly policy: Policy }[] = [];
  #digest = '';

  constructor(person: Person, name: string, bornAt: number) {
    this.person = person;
    this.name = name;
    this.bornAt = bornAt;
  }

  get isLost(): boolean {
    return this.lostAt < Infinity;
  }

  get policy(): Policy {
    return this.#policies.at(-1)?.policy ?? NOBODY;
  }

  sees(tick: number, policy: Policy): void {
    const digest = JSON.stringify(policy);
    // Nobody relies on a lost device, even if it turns up again.
    if (digest !== this.#digest && !this.isLost) this.#policies.push({ tick, policy });
    this.#digest = digest;
  }

  /** All that it has had between two ticks. */
  policies(from: number, to: number = Infinity): readonly Policy[] {
    return this.#policies
      .filter(({ tick }, at) => tick <= to && (this.#policies[at + 1]?.tick ?? this.lostAt) >= from)
      .map(({ policy }) => policy);
  }

  /** The sum of the counts of these events. */
  reported(names: readonly string[], from: number): number {
    return this.reports.reduce(
      (sum, { name, tick, count }) => sum + (tick > from && names.includes(name) ? count : 0),
      0,
    );
  }

  toJSON(): string {
    return this.name;
  }
}
