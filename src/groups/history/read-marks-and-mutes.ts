/**
 * One user's own state of a group: read marks, receipts and muted people. No other member sees it. It is a state-based
 * CRDT, so that `node.me` can keep it equal on all of the user's devices.
 */
import { Subject } from 'rxjs';
import type { Observable } from 'rxjs';
import { isPeerId } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { Message } from '../group-types.ts';
import { idOf } from './history.ts';
import type { History } from './history.ts';
import type { Entry } from '../messages/message-log.ts';
import { MAX_RECEIPT_DEVICES, numbersOf } from '../messages/receipts.ts';
import { isRecord } from '../sync/summaries.ts';

/**
 * Read marks: for each author, by a prefix of its id, the sequence number of the last message that the user has read.
 */
type Marks = Readonly<Record<string, number>>;
/**
 * Whether the user has muted one person, as a setting that all of the user's devices replicate. Each mute or unmute
 * increments `version`. If two devices disagree, the higher version wins, and at equal versions the muted state wins.
 */
type Mute = readonly [isMuted: boolean, version: number];
type Values = Readonly<Record<string, unknown>>;

/** The read marks, receipts and mutes of one group, which all devices of the user replicate. */
export interface PersonalState {
  readonly read: Marks;
  /**
   * Each author's last sequence number at the time when the user joined. Messages up to there never count as unread.
   * `null` until this device knows these numbers.
   */
  readonly baseline: Marks | null;
  /**
   * Delivery receipts: for each person, the sequence number of the last message that the person has received from each
   * of this user's devices.
   */
  readonly got: Values;
  readonly mutes: Readonly<Record<PeerId, Mute>>;
}

export interface PersonalPort<T> {
  readonly history: History<T>;
  command(run: (core: GroupCore) => void): Promise<void>;
  /**
   * Called when the history as the app sees it has changed.
   * @param shown messages that are visible for the first time, because their author was unmuted
   */
  changed(shown: readonly Message<T>[]): void;
}

/**
 * The keys of the user's own state for a group, among the group's saved values:
 * - `marks`: for each author, the sequence number of the last message that the user has read.
 * - `read`: one position in the history, which releases up to version 5 of the on-disk format saved instead of `marks`.
 * - `got`: the delivery receipts that other people have sent for the user's messages.
 * - `muted`: the ids of the peers that the user has muted.
 * - `mutes`: the latest mute or unmute of each peer, with a version number by which the user's devices merge them.
 */
const [MARKS, POSITION, GOT, MUTED, MUTES] = ['marks', 'read', 'got', 'muted', 'mutes'] as const;
const BASELINE = 'baseline';
/**
 * How many hex digits of an author's id the read marks use. A prefix saves space, since every device of the user stores
 * the marks of every group.
 */
const AUTHOR_DIGITS = 16;

export class PersonalStore<T> {
  readonly #port: PersonalPort<T>;
  #shell!: GroupShell;
  #marks: Marks | undefined;
  /**
   * Each author's last sequence number when the user joined. Earlier messages never count as unread. The user's devices
   * merge baselines by the lowest number, so a device that joins late does not hide messages that are unread on the
   * others. `null` while this device waits for the baseline of another device of the user.
   */
  #baseline: Marks | null = {};
  #mutes: PersonalState['mutes'] = {};
  muted: ReadonlySet<PeerId> = new Set();
  #hasUnsavedReceipts = false;
  readonly #changes = new Subject<void>();
  /** Emits when the read marks, receipts or mutes in {@link state} have changed on this device. */
  readonly changes$: Observable<void> = this.#changes.asObservable();

  constructor(port: PersonalPort<T>) {
    this.#port = port;
  }

  restore(shell: GroupShell): void {
    this.#shell = shell;
    this.#marks = this.#saved(MARKS) as Marks | undefined;
    const baseline = this.#saved(BASELINE) as Marks | null | undefined;
    this.#baseline = baseline === undefined ? {} : baseline;
    this.#readMutes();
    this.#port.history.restoreReceipts(this.#saved(GOT));
  }

  /**
   * Initialises the user's read marks from the stored messages, unless this device has saved read marks already.
   * @param entries all stored entries, each author's sorted by number
   * @param isMember `false` for a device that has yet to get the membership log
   */
  begin(entries: readonly Entry[], isMember: boolean = true): void {
    if (this.#marks !== undefined) return;
    const [rank = Infinity, id] = (this.#saved(POSITION) ?? []) as readonly [number?, string?];
    const isRead = ({ author, number, order }: Entry): boolean => order < rank || idOf(author, number) === id;
    const marks = Object.fromEntries(entries.filter(isRead).map(({ author, number }) => [keyOf(author), number]));
    if (rank !== Infinity) this.#marks = marks;
    else [this.#marks, this.#baseline] = [{}, entries.length > 0 || isMember ? marks : null];
    // Save the initial read marks. If this write fails, the next start computes them again.
    this.#save().catch(() => undefined);
  }

  get unread(): readonly Message<T>[] {
    const isAfter = (marks: Marks | null | undefined, { author, number }: Pick<Entry, 'author' | 'number'>): boolean =>
      number > (marks?.[keyOf(author)] ?? 0);
    return this.#port.history.othersWhere((entry) => isAfter(this.#marks, entry) && isAfter(this.#baseline, entry));
  }

  async markRead(): Promise<void> {
    if (await this.#raiseMarks(this.#lastNumbers)) this.#changes.next();
  }

  /**
   * Excludes all messages that this device has received so far from the user's unread messages. Call it when the user
   * has just joined the group.
   */
  async setBaseline(): Promise<void> {
    this.#baseline = this.#lastNumbers;
    this.#port.changed([]);
    await this.#save();
    this.#changes.next();
  }

  get #lastNumbers(): Marks {
    return Object.fromEntries([...this.#port.history.lastNumbers].map(([author, last]) => [keyOf(author), last]));
  }

  async mute(person: PeerId, isMuted: boolean, isEverywhere: boolean): Promise<void> {
    await this.#setMutes((mutes) => [[person, isMuted, isEverywhere ? (mutes[person]?.[1] ?? 0) + 1 : undefined]]);
    if (isEverywhere) this.#changes.next();
  }

  /** Notes a member's delivery receipt. */
  receiveReceipt(device: PeerId, data: unknown): void {
    const { history } = this.#port;
    const person = history.personOf(device);
    if (person !== undefined && history.addReceipt(person.id, numbersOf(data))) this.#hasUnsavedReceipts = true;
  }

  /**
   * Saves new delivery receipts. Call it periodically. Members repeat their receipts when they next connect, so a
   * failure loses nothing.
   */
  save(): void {
    if (!this.#hasUnsavedReceipts) return;
    this.#hasUnsavedReceipts = false;
    this.#port.command((core) => core.save({ [GOT]: this.#port.history.receipts })).catch(() => undefined);
    this.#changes.next();
  }

  get state(): PersonalState {
    const got = this.#port.history.receipts;
    const marks = { read: this.#marks ?? {}, baseline: this.#baseline };
    return { ...marks, got: Object.keys(got).length > MAX_RECEIPT_DEVICES ? {} : got, mutes: this.#mutes };
  }

  /**
   * Merges into this device's state what another of the user's devices knows about the group: how far the user has read
   * each author's messages, which members have confirmed receiving the user's messages, and whom the user has muted.
   */
  async merge(state: unknown): Promise<void> {
    const { read, baseline, got, mutes } = isRecord(state) ? state : ({} as Values);
    for (const [person, numbers] of entriesOf(got))
      if (isPeerId(person) && this.#port.history.addReceipt(person, numbersOf(numbers))) {
        this.#hasUnsavedReceipts = true;
        this.#port.changed([]);
      }
    await this.#raiseMarks(marksIn(read));
    if (isRecord(baseline)) await this.#lowerBaseline(marksIn(baseline));
    const newer = (ours: PersonalState['mutes']): readonly (readonly [PeerId, ...Mute])[] =>
      entriesOf(mutes).flatMap(([person, mute]) =>
        isPeerId(person) && isMute(mute) && rankOf(mute) > rankOf(ours[person]) ? [[person, ...mute] as const] : [],
      );
    if (newer(this.#mutes).length > 0) await this.#setMutes(newer);
  }

  async #lowerBaseline(theirs: Marks): Promise<void> {
    const ours = Object.entries(this.#baseline ?? theirs);
    if (this.#baseline !== null && ours.every(([author, last]) => last <= (theirs[author] ?? 0))) return;
    this.#baseline = Object.fromEntries(ours.map(([author, last]) => [author, Math.min(last, theirs[author] ?? 0)]));
    this.#port.changed([]);
    await this.#save();
  }

  #save(): Promise<void> {
    return this.#port.command((core) => core.save({ [MARKS]: this.#marks, [BASELINE]: this.#baseline }));
  }

  /**
   * Advances the user's read marks to the given ones, where those are higher, and saves them. A read mark is the
   * sequence number of the last message that the user has read from one author.
   * @returns whether any read mark advanced
   */
  async #raiseMarks(marks: Marks): Promise<boolean> {
    const before = this.#marks ?? {};
    const higher = Object.entries(marks).filter(([author, last]) => last > (before[author] ?? 0));
    if (higher.length === 0) return false;
    const raised = { ...before, ...Object.fromEntries(higher) };
    this.#marks = raised;
    this.#port.changed([]);
    try {
      await this.#save();
    } catch (error) {
      if (this.#marks === raised) this.#marks = before;
      this.#port.changed([]);
      throw error;
    }
    return true;
  }

  /**
   * Mutes or unmutes people, and saves the result.
   * @param choose returns the changes, each as `[person, isMuted, version]`. `version` is `undefined` for a change on
   *   this device only. For a change on all of the user's devices, it resolves conflicts: the highest version wins.
   *   `choose` receives the current mutes, and runs in the same atomic step that saves its result, so that it sees any
   *   change that a concurrent call has made in the meantime
   */
  async #setMutes(
    choose: (mutes: PersonalState['mutes']) => readonly (readonly [PeerId, boolean, number | undefined])[],
  ): Promise<void> {
    await this.#port.command((core) => {
      const muted = new Set(this.#saved(MUTED) as readonly PeerId[] | undefined);
      const mutes = { ...(this.#saved(MUTES) as Record<PeerId, Mute> | undefined) };
      for (const [person, isMuted, version] of choose(mutes)) {
        if (isMuted) muted.add(person);
        else muted.delete(person);
        if (version !== undefined) mutes[person] = [isMuted, version];
      }
      core.save({ [MUTED]: [...muted], [MUTES]: mutes });
    });
    this.#readMutes();
    this.#port.changed(this.#port.history.reread({ muted: this.muted }));
  }

  #readMutes(): void {
    this.muted = new Set(this.#saved(MUTED) as readonly PeerId[] | undefined);
    this.#mutes = (this.#saved(MUTES) ?? {}) as PersonalState['mutes'];
  }

  #saved(key: string): unknown {
    return this.#shell.savedValue(key);
  }
}

function keyOf(author: PeerId): string {
  return author.slice(0, AUTHOR_DIGITS);
}

function marksIn(value: unknown): Marks {
  return Object.fromEntries(entriesOf(value).filter(([, last]) => Number.isSafeInteger(last))) as Marks;
}

function entriesOf(value: unknown): readonly (readonly [string, unknown])[] {
  return isRecord(value) ? Object.entries(value) : [];
}

function isMute(value: unknown): value is Mute {
  return Array.isArray(value) && value.length === 2 && typeof value[0] === 'boolean' && Number.isSafeInteger(value[1]);
}

function rankOf([isMuted, version]: Mute = [false, 0]): number {
  return 2 * version + Number(isMuted);
}
