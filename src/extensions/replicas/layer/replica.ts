/** The contract between a session and its form, `state` or `inPlace`. A replica has no clock, disk or network. */
import type { AgentEvent } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Schema } from '../../../marks/schema-validation.ts';
import type { CallContext, Layer, StoredCall } from '../object/layer.ts';
import { errorOf } from '../../../wrapper/effects/event-effects.ts';
import type { Change, ChangeLog } from './change-log.ts';
import type { StateHistory } from './state-history.ts';
import type { Edit, LogCall } from '../../../base/unsaved.ts';
import { Invalid } from './values.ts';

/** Which own changes may wait for a later update: all, none, or only those that type and cut text. */
export type MayHold = boolean | 'typing';

export interface Form {
  /** The marks of its calls. */
  readonly schemas: ReadonlyMap<string, Schema>;
  /** The version of its checkpoints. `undefined` if it cannot take any. */
  readonly version: string | undefined;
  readonly earlierVersion?: Layer['earlierVersion'];
  /** The least time from an own change to the next. */
  intervalMs?(isAlone: () => boolean): number;
  /** Replaces it for typing that has a backup. `fill` is the used share of the log, from 0 to 1. */
  readonly typingMs?: ((isAlone: boolean, fill: number) => number) | undefined;
  /** Settles when the app's data are loaded. */
  readonly ready?: Promise<void> | undefined;
  /** The methods of `app.call`. */
  readonly methods?: readonly string[];
  /** A call as the streams of rumors show it. */
  shown?(mark: string, data: unknown): LogCall;
  /** The app's edits before its start. */
  readonly early?: {
    edit(): Edit | undefined;
    /** Another tab shares this edit. */
    disown(edit: Edit): void;
    subscribe(listener: () => void): () => void;
  };
  /** Loads the code that `open` needs. `undefined` if that is there. */
  load?(): Promise<void> | undefined;
  open(port: ReplicaPort): Replica;
}

export interface ReplicaPort {
  /** The room for a call's text. */
  readonly maxTextBytes: number;
  /** The author of own calls, as others see it. */
  me(): PeerId;
  /** Changes when own calls may reach somebody whom earlier ones did not. */
  audience(): string;
  newId(): string;
  now(): number;
  /** Whether there are own changes that nobody else can have built on. */
  hasUnconfirmed(): boolean;
  /** Whether `newId` made this id. Under `pass`, nothing else tells an own call. */
  isOwn(id: string): boolean;
  /** @throws HearsayError `HEARSAY_OVERLOADED` */
  expectRoom(): void;
  /** Announces the calls of all held changes, before it sends them. */
  releasing(calls: readonly LogCall[]): void;
  /** Logs the calls of one change, in order. */
  send(calls: readonly LogCall[], done: (error?: Error) => void): void;
  /** Reports an own change that will never be logged, and fails `app.saved()`. */
  refuse(event: Omit<AgentEvent, 'name'> & { readonly error: Error }): void;
  /** @param key events with the same name and key are reported once */
  report(event: AgentEvent, key?: string): void;
  /** Asks for an `update` in a microtask. */
  schedule(): void;
  /** Likewise, when the store has notified, perhaps of no shared change. */
  noticed(): void;
  /** Runs an action between two updates. @returns its result, or `false` during an update and after the close */
  act(action: () => boolean): boolean;
  /** As `app.saved()`. */
  saved(): Promise<void>;
  /** The whole log in order, with the own changes so far. It lets other tasks run in between. */
  storedCalls(): AsyncIterable<StoredCall>;
  /** False after the close, and while another tab has the node. */
  readonly hasLog: boolean;
  /** The log as it is now. `undefined` is a step without a call. */
  calls(): Iterable<StoredCall | undefined>;
  /** Lets other tasks run. @throws HearsayError `HEARSAY_CLOSED` if the agent has stopped */
  pause(): Promise<void>;
  /** Gives a state to {@link Replica.rebuilt} in the other tabs. */
  tellTabs(state: unknown): void;
  /** Saves a value that only spares work, so a failure is no error. */
  cache(key: string, value: unknown): void;
  read(key: string): unknown;
  write(key: string, value: unknown): void;
  /** For a value that tells which calls are ours. Under `pass`, the disk must not have it. */
  writeTelling(key: string, value: unknown): void;
}

export interface Replica<Snapshot = unknown> {
  readonly log: ChangeLog<Change>;
  /** At a device's first start: the calls that stand for the app's earlier data. Touches nothing. */
  adopt(): readonly LogCall[];
  /** These four act on the staged end of the log. */
  append(mark: string, data: unknown, context: CallContext): void;
  rewind(snapshot?: Snapshot): void;
  save(): Snapshot;
  accepts(snapshot: Snapshot): boolean;
  /** Applies the staged chain for good, and forgets it. `save` must follow before any update. @returns false if not */
  cut?(): boolean;
  /** The tab with the node has computed this state from the whole log. */
  rebuilt?(state: unknown): void;
  /** Runs when the stored log has been read. Touches nothing, and throws if the app must not start. */
  check?(): void;
  /** @param done the ids of {@link earlyCalls} that need no write */
  attach(done: ReadonlySet<string>): void;
  /** The own change that these calls make up, unless one is missing or invalid. */
  changeOf(calls: readonly LogCall[]): Change | undefined;
  /** After `attach`: the agent has started on a database without the app's values. */
  wiped?(): void;
  /** The calls made before `attach`. */
  readonly earlyCalls?: readonly LogCall[];
  /** Before the start: returns the inherited edits that the app's own storage has not brought back. */
  missing?(edits: readonly Edit[]): readonly Edit[];
  /** After `attach`: shares inherited edits. */
  redo?(edits: readonly Edit[]): void;
  /**
   * Takes the app's changes, and shows it the log.
   * @param isScheduled the app has not asked, so a store that has not notified counts as unchanged
   */
  update(mayHold?: MayHold, isScheduled?: boolean): void;
  /** Whether the shown log has a change that builds on one which it lacks. */
  readonly hasGap?: boolean;
  /** The own changes that wait for a later update. */
  readonly heldCount?: number;
  /** Those as one change, under the id that it will have in the log. */
  heldCalls?(): readonly LogCall[];
  /** A copy of the app's data, for an event that hands them back. */
  copy?(): unknown;
  /** Emits `call-rejected` for own changes that the log has dropped, each given by its calls. */
  handBack(changes: readonly (readonly LogCall[])[], reason?: 'adopted'): void;
  readonly history?: StateHistory;
  detach(): void;
}

/** The error for the app, which names the path. */
export function publicError(thrown: unknown, field: string): Error {
  if (!(thrown instanceof Invalid)) return errorOf(thrown);
  const at = [field, ...thrown.path].join('.');
  const code = thrown.reason === 'too-large' ? 'HEARSAY_TOO_LARGE' : 'HEARSAY_BAD_DATA';
  return new HearsayError(code, { field: at, message: `\`${at}\`: ${thrown.message}` });
}
