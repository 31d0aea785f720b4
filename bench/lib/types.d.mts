/** Types that the parts of the bench share. */

/** One node of a system. */
export interface BenchNode {
  /** Returns what another node needs for one link to this one. */
  offer(): Promise<string>;
  /** Links to the node that made the offer. Resolves once the link is up. */
  link(offer: string): Promise<void>;
  /** The number of links that can carry messages. */
  links(): number;
  /** Publishes a message. Throws or rejects if the system refuses it. */
  publish(payload: Uint8Array): Promise<unknown> | void;
  /** Joins another topic through its members. Resolves once it has a neighbour there. */
  joinTopic?(name: string, contacts: readonly string[]): Promise<void>;
  /** Leaves the topics of {@link joinTopic}. */
  leaveTopics?(): Promise<void>;
  contacts?(): readonly string[];
  stop(): Promise<void>;
}

export interface StartOptions {
  /** An empty directory for the node. */
  readonly dir: string;
  /** Called for each message that reaches the node's app. */
  readonly onDelivery: (payload: Uint8Array) => void;
  /** Number of topics that the node joins, if the system has topics. Only the first has traffic. */
  readonly topics: number;
  /** The largest message that will be published. */
  readonly maxBytes: number;
  /** For systems with a store. */
  readonly store: 'disk' | 'memory';
  /**
   * Whether libp2p pings its links and closes those with a late answer. That is its default, but it ends links of busy
   * processes.
   */
  readonly monitor: boolean;
}

/** A measured system. Each is a file in `systems/`. */
export interface System {
  /** The packages that its user installs. Their versions are printed with the figures. */
  readonly installs: readonly string[];
  /** A few words on its setup, for the printed table. */
  readonly setup: string;
  start(options: StartOptions): Promise<BenchNode>;
}

/** What a member tells another so that it can join. Each system uses some of the fields. */
export interface Invite {
  readonly link?: string;
  readonly port?: number;
  readonly key?: string;
  readonly writer?: string;
}

/** One member of a group. */
export interface ChatMember {
  invite(): Invite | Promise<Invite>;
  /** Links to an earlier member. Only for systems whose members do not find each other. */
  dial?(other: Invite): unknown;
  /** Learns of a later member who has dialled. */
  admit?(other: Invite): unknown;
  /** Passes the first `count` messages to `onMessage`, for systems that do not replay them to a newcomer. */
  readHistory?(count: number): Promise<void>;
  send(line: string): unknown;
  /** Returns or resolves once everything is stored. */
  close(): unknown;
}

/** A system that groups are compared with. Each is a file in `chats/` or `apps/`. */
export interface Chat extends Pick<System, 'installs' | 'setup'> {
  readonly signs: string;
  readonly encrypts: string;
  /** Who keeps the messages on disk. */
  readonly stores: string;
  /** Creates a group, or joins one. `onMessage` may also get the member's own messages, and repeats. */
  member(options: { dir: string; onMessage: (line: string) => void }, invite?: Invite): Promise<ChatMember>;
  /** Stores groups of `count` messages each, and resolves with their names. */
  fill?(dir: string, groups: number, count: number): Promise<readonly string[]>;
  /** Opens those groups, and reads the latest messages of each. */
  open?(
    dir: string,
    names: readonly string[],
    latest: number,
  ): Promise<{ readonly lines: readonly (readonly string[])[]; close(): unknown }>;
}

/** Joins a group in a browser tab, and reports how many messages the app has. Each is a file in `chats/tabs/`. */
export type JoinInTab = (invite: Invite, onCount: (count: number) => void) => Promise<void>;

/** What the repetitions of one system share, because it takes long to make. */
export interface Fixture {
  end(): Promise<void>;
}

export type ClusterOptions = Partial<Omit<StartOptions, 'dir' | 'onDelivery'>>;

/** The counts of one worker in one phase. Times are ms of the machine's monotonic clock, the same in all processes. */
export interface Phase {
  readonly published: number;
  readonly refused: number;
  /** First arrivals at nodes other than the publisher. */
  readonly delivered: number;
  /** Repeated arrivals at the same node. */
  readonly duplicates: number;
  readonly startedMs: number;
  readonly endedMs: number;
  readonly cpuMicros: number;
  /** From publishing to arrival in ms, sorted. */
  readonly latencies: Float64Array;
}

export type Load =
  /** As fast as possible, while at most `window` of the worker's messages have not reached all its own nodes. */
  | { readonly type: 'flow'; readonly forMs: number; readonly window: number; readonly bytes: number }
  /** The same from a single node. The far end confirms arrivals by publishing. */
  | {
      readonly type: 'stream';
      readonly forMs: number;
      readonly window: number;
      readonly bytes: number;
      readonly confirmEvery: number;
    }
  /** At a steady pace. */
  | { readonly type: 'pace'; readonly forMs: number; readonly everyMs: number; readonly bytes: number }
  /** Everything at once. */
  | { readonly type: 'burst'; readonly count: number; readonly bytes: number }
  /** Only a confirmation after every `confirmEvery` arrivals, or nothing if that is 0. */
  | { readonly type: 'listen'; readonly confirmEvery: number };

/** Settings that are the same for all systems. Each line of a scenario has its own. */
export type Setting = Readonly<Record<string, number | string>>;

/** The figures of one system in one repetition. Those that it does not have are `undefined`. */
export type Sample = Readonly<Record<string, number | undefined>>;

export interface Column {
  /** Its name in the samples and in the JSON object. `a.b` is nested. */
  readonly name: string;
  readonly title: string;
  readonly digits: number;
  /** Also shows the smallest and largest value. */
  readonly spread?: boolean;
  /** Shows the smallest value instead of the median, so that no loss is hidden. */
  readonly least?: boolean;
}

export interface Scenario<F extends Fixture | undefined = Fixture | undefined> {
  readonly name: string;
  readonly about: string;
  /** The folder of its systems, or `'none'` if `about` describes them. @defaultValue `'systems'` */
  readonly folder?: 'chats' | 'apps' | 'none';
  /** Whether `--baseline` applies. @defaultValue true if the scenario has other systems than hearsay */
  readonly hasBaseline?: boolean;
  /** In the order in which they take turns. */
  readonly systems: readonly string[];
  readonly columns: readonly Column[];
  /** The column in which hearsay is compared with the others. */
  readonly headline: string;
  settings(options: Options): readonly Setting[];
  /** Runs once for each system, before the first repetition. */
  prepare?(system: string, setting: Setting, options: Options): Promise<F>;
  /** Resolves with `undefined` if the scenario does not apply to the system. */
  measure(system: string, setting: Setting, options: Options, fixture: F): Promise<Sample | undefined>;
}

export interface Options {
  readonly scenario: string;
  readonly json: boolean;
  readonly repetitions: number | undefined;
  readonly seconds: number | undefined;
  readonly seed: number;
  readonly nodes: number | undefined;
  readonly bytes: number | undefined;
  readonly processes: number | undefined;
  readonly window: number | undefined;
  readonly messages: number | undefined;
  readonly ids: number | undefined;
  readonly topics: number | undefined;
  readonly systems: readonly string[] | undefined;
  /** The directory of another build of hearsay, which is measured as the system `baseline`. */
  readonly baseline: string | undefined;
  /** `process` or `power`, for all systems that have the choice. */
  readonly durability: string | undefined;
  readonly tolerateLoad: boolean;
  /** The directory for CPU profiles. */
  readonly profile: string | undefined;
}
