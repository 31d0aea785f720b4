/** What the user of one device has seen. A tick is a moment in the order of all that the ledger records. */
import type { Person } from '../history.ts';
import type { Message } from './ledger.ts';

export type List = 'friends' | 'family' | 'blocked' | CoreList;
/** Only the core draws policies that need these. `friends` are the targets. */
type CoreList = 'work' | 'mutuals' | 'pals' | 'anybody';
type Lists<Name extends string> = Readonly<Record<Name, readonly Phone[]>>;

export interface Policy extends Lists<Exclude<List, CoreList> | 'own'>, Partial<Lists<CoreList>> {
  /** The app has `durable: false`. */
  readonly isVolatile?: boolean;
  /** Its `pass` is on. */
  readonly passes?: boolean;
  readonly isStem?: boolean;
  /** The app is of the version `strict`. */
  readonly isStrict?: boolean;
  readonly tell: List;
  readonly hear: List;
  readonly hops: number;
}

export interface Screen {
  readonly items: readonly Message[];
  readonly replies: readonly { readonly message: Message; readonly state: string | undefined }[];
  readonly entries: readonly Message[];
  /** The lines in the saved state of an agent of the core. */
  readonly lines?: readonly Message[] | undefined;
  readonly unansweredBy?: readonly Person[];
  readonly listStatus?: Screen['status'] | undefined;
  readonly status: {
    readonly heldUp?: number;
    readonly unconfirmed: number;
    readonly unanswered?: number;
    readonly needsMeeting?: boolean;
    readonly isSyncing?: boolean;
    readonly isKeeperAway?: boolean;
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
  /** The numbers of the lines that it hands back. */
  readonly lines?: readonly number[];
  readonly tick: number;
  readonly atMs?: number;
}

interface Crash {
  readonly tick: number;
  readonly atMs: number;
  /** It came between two writes of one turn, and not while the node was idle. */
  readonly isAtWrite: boolean;
  /** The last write had failed, and was not repeated yet. */
  readonly isAfterFailure: boolean;
  /** The friends' lines that waited in `incoming`, or for an Observable of `onAgent`. */
  readonly delayed: readonly Message[];
}

interface HeldUp {
  readonly tick: number;
  readonly count: number;
  /** Whom the device heard then, and how many messages its handler had got. */
  readonly heard: readonly Phone[];
  readonly handled: number;
}

interface Meeting {
  readonly tick: number;
  readonly atMs?: number;
  readonly peers: readonly (Phone | undefined)[];
}

const NOBODY: Policy = { friends: [], family: [], blocked: [], own: [], tell: 'friends', hear: 'friends', hops: 2 };

export const lists = (policy: Policy, list: List, person: Person): boolean =>
  policy[list]?.some((phone) => phone.person === person) === true;

export class Phone {
  readonly person: Person;
  readonly name: string;
  readonly bornAt: number;
  lostAt = Infinity;
  /** When its user removed it on another device. */
  removedAt: number | undefined;
  /** When it last started in another network. */
  movedAt = 0;
  /** When its node has started. */
  readonly starts: number[] = [];
  /** When its app has started. */
  readonly openings: number[] = [];
  /** The devices that it has dialled in vain, and so has an address of. */
  readonly dialled = new Set<Phone | undefined>();
  /** The device that was restored from its backup. */
  successor: Phone | undefined;
  /** When the backup was made from which it was restored. */
  backedUpAt: number | undefined;
  /** When it returned to a copy of its directory from before the first step. */
  rolledBackAt = 0;
  /** When its handler last got a message while `seenCount` was at its limit. */
  seenFullAt = 0;
  /** Its `onWatch` has ceased to refuse a friend. */
  hasApproved = false;
  /** When the outbox last took lines back while the app was closed, which counts the losses at its next start. */
  changedClosedAt = 0;
  /** When a script last erased its outbox at working relays. */
  erasedAt = 0;
  /** When its process last ended. */
  stoppedAt = 0;
  /** Set while its status has `heldUp`. */
  heldUp: HeldUp | undefined;
  /** How many messages its handler had got when its node last started. */
  handledAtStart = 0;
  screen: Screen = { items: [], replies: [], entries: [], status: { unconfirmed: 0 } };
  readonly reports: Report[] = [];
  /** When it said, at working relays, that the tab can be closed. */
  readonly syncs: number[] = [];
  /** When a relay has withheld or garbled something that it asked for. */
  readonly cheatedAt: number[] = [];
  /** When a relay last sent it old data before those that it asked for. */
  replayedAt = 0;
  /** The devices to which it had a link at the end of each meeting. */
  readonly meetings: Meeting[] = [];
  /** What its handler has got, in that order, and from whom. */
  readonly handled = new Map<Message, Phone | undefined>();
  /** The keys of the items whose eviction it has reported. */
  readonly evicted = new Set<string | undefined>();
  /** The lines that its app has filtered or thrown on, and those that its `accept` has. */
  readonly declined = new Set<Message>();
  readonly unaccepted = new Set<Message>();
  /** The lines that its schema has refused, each with the start of that run. */
  readonly refused = new Map<Message, number>();
  readonly crashes: Crash[] = [];
  /** Those that have undone a write. */
  readonly powerCuts: Pick<Crash, 'tick' | 'atMs'>[] = [];
  /** When a handler that saves nothing last ran for each line, while nobody read `received$`. */
  readonly handledQuietlyAtMs = new Map<Message, number>();
  /** The times in which its app ran with a connection, a working disk and one policy. */
  readonly #calms: { readonly fromMs: number; toMs: number }[] = [];
  readonly #policies: { readonly tick: number; readonly policy: Policy }[] = [];
  #digest = '';

  constructor(person: Person, name: string, bornAt: number) {
    this.person = person;
    this.name = name;
    this.bornAt = bornAt;
  }

  get startedAt(): number {
    return this.starts.at(-1) ?? 0;
  }

  get openedAt(): number {
    return this.openings.at(-1) ?? 0;
  }

  get isLost(): boolean {
    return this.lostAt < Infinity;
  }

  get policy(): Policy {
    return this.#policies.at(-1)?.policy ?? NOBODY;
  }

  /** @returns whether the policy has changed */
  sees(tick: number, policy: Policy): boolean {
    const digest = JSON.stringify(policy);
    const hasChanged = digest !== this.#digest;
    // Nobody relies on a lost device, even if it turns up again.
    if (hasChanged && !this.isLost) this.#policies.push({ tick, policy });
    this.#digest = digest;
    return hasChanged;
  }

  noteCalm(nowMs: number, isCalm: boolean): void {
    const current = this.#calms.findLast(({ toMs }) => toMs === Infinity);
    if (isCalm && current === undefined) this.#calms.push({ fromMs: nowMs, toMs: Infinity });
    if (!isCalm && current !== undefined) current.toMs = nowMs;
  }

  /** Something has happened after which its subscriptions may begin anew. */
  upset(nowMs: number): void {
    const wasCalm = this.wasCalm(nowMs, Infinity);
    this.noteCalm(nowMs, false);
    this.noteCalm(nowMs, wasCalm);
  }

  wasCalm(fromMs: number, toMs: number): boolean {
    return this.#calms.some((calm) => calm.fromMs <= fromMs && calm.toMs >= toMs);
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
