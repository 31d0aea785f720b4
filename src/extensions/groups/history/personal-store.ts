/**
 * One user's own state of a group: read marks, receipts and muted people. No other member sees it. It is a state-based
 * CRDT, so that `node.me` can keep it equal on all of the user's devices.
 */
import { Subject, type Observable } from 'rxjs';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { Message } from '../group-types.ts';
import { idOf, type History } from './history.ts';
import type { Entry } from '../messages/message-log.ts';
import { MAX_RECEIPT_DEVICES, numbersOf } from '../messages/receipts.ts';
import { isRecord } from '../sync/summaries.ts';

/** The number of the last message that the user has read, by the start of its author's id. */
type Marks = Readonly<Record<string, number>>;
/** A mute that applies on all of the user's devices. The higher version wins, and at equal versions muting does. */
type Mute = readonly [isMuted: boolean, version: number];
type Values = Readonly<Record<string, unknown>>;

/** The read marks, receipts and mutes of one group, which all devices of the user replicate. */
export interface PersonalState {
  readonly read: Marks;
  /** The marks at the time when the user joined (`PersonalStore.#baseline`). `null` until this device knows them. */
  readonly baseline: Marks | null;
  /** Receipts: by person, the last number that the person has from each of this user's devices. */
  readonly got: Values;
  readonly mutes: Readonly<Record<PeerId, Mute>>;
}

export interface PersonalPort<T> {
  readonly history: History<T>;
  command(run: (core: GroupCore) => void): Promise<void>;
  /** The app's view has changed. @param shown messages that an unmuting shows for the first time */
  changed(shown: readonly Message<T>[]): void;
}

/** Keys among the app's values. Data format 5 and earlier have one position in the history under `read`. */
const [MARKS, POSITION, GOT, MUTED, MUTES] = ['marks', 'read', 'got', 'muted', 'mutes'] as const;
const BASELINE = 'baseline';
/** Hex digits of an author's id in the marks, which every device of the user stores for every group. */
const AUTHOR_DIGITS = 16;

export class PersonalStore<T> {
  readonly #port: PersonalPort<T>;
  #shell!: GroupShell;
  #marks: Marks | undefined;
  /**
   * Each author's last number when the user joined: earlier messages are never unread. Devices merge by the lowest, so
   * a late one hides nothing. `null` while this device waits for another device's baseline.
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
   * Initialises the read marks, unless some are saved.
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

  /** The user has just joined, so the history up to here is not unread. */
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

  /** Saves new receipts. Call it periodically. Members repeat receipts at the next link, so a failure loses nothing. */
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

  /** Merges the {@link state} of another device of this user. */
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

  /** @returns whether any mark rose */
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
   * Mutes or unmutes people. A choice without a version applies only on this device.
   * @param choose runs inside the commit, since another call may change the mutes first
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
