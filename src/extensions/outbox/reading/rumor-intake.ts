/** Gives one app the rumors of its friends' envelopes, and fetches the bodies that it lacks. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import { confirmedNow } from '../../../base/confirmed-clock.ts';
import { hasPassed } from '../../../base/confirmed-time.ts';
import type { PeerId } from '../../../base/ids.ts';
import { missedEvent, type MissedCode } from '../outbox-losses.ts';
import { ORDER_WAIT_MS } from '../../../runtime/exchange/reorder-buffer.ts';
import type { AttachedApp } from '../apps/attached-app.ts';
import type { BodyUploads } from '../writing/body-uploads.ts';
import {
  askAgain,
  heldWith,
  hexOf,
  mayHold,
  want,
  type Held,
  type Listed,
  type ReadPosition,
} from '../core/read-position.ts';
import { bundleIdOf, divided, entriesIn, type Entry, type ReferenceEntry } from '../format/entries.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import { FIRST_READS } from '../relays/read-window.ts';

/** One friend's chain of rumors, as it is being read. */
export interface Source {
  readonly writer: PeerId;
  readonly position: ReadPosition;
  /** The relay that has the chain comes first. */
  readonly sessions: readonly KeeperSession[];
  /** Whether the writer has turned its outbox off, and so uploads no body again. */
  readonly isErased?: boolean;
  /** Whether the app still hears the writer. */
  isHeard(): boolean;
  /** The position has changed. */
  changed(): void;
}

type Absent = readonly ReferenceEntry[];
type Fetched = { readonly body: Uint8Array; readonly at: KeeperSession } | 'gone' | 'absent' | 'failed';

/** One pass over a list of rumors. */
interface Pass {
  /** Whether it hands over nothing after the first absent body. */
  readonly isOrdered: boolean;
  /** The references that led nowhere, in order. */
  readonly absent: ReferenceEntry[];
}

/** A frame for the exchange has at most this many small rumors, or this many bodies (our choices). */
const FRAME_RUMORS = 256;
const FRAME_BODIES = 8;
/** Links may take this long to come up, once in a run (our choice: a short visit must outlast it). */
const LINK_UP_MS = 1_000;
/** A link that sends nothing for this long has no more (our choice: an Ack's delay, and slow round trips). */
const LINK_IDLE_MS = 3_000;

export class RumorIntake {
  readonly #app: AttachedApp;
  readonly #uploads: BodyUploads;
  readonly #clock: Clock;
  /** By rumor id: resolves once the body that another friend has listed is fetched and taken. */
  readonly #fetching = new Map<string, Promise<unknown>>();
  #firstGapMs: number | undefined;
  #hasFetched = false;

  constructor(app: AttachedApp, uploads: BodyUploads, clock: Clock) {
    this.#app = app;
    this.#uploads = uploads;
    this.#clock = clock;
  }

  /** Takes an envelope. @param gap how many are missing before it. @returns `false` if it must be read again */
  async take(source: Source, entries: readonly Entry[], gap: number): Promise<boolean> {
    if (gap > 0 && this.#app.needsOrder) await this.#awaitLink(source.writer, entries);
    const gone = entries.flatMap((entry) => (entry.type === 'gone' ? hexOf(entry.id) : []));
    if (gone.length > 0 && !(await this.#takeGone(source, new Set(gone)))) return false;
    if (!(await this.#takeRumors(source, entries))) return false;
    const { position } = source;
    const bundles = entries.filter((entry) => entry.type === 'bundle');
    for (const { id, key } of bundles) if (!(await this.#takeBundle(source, hexOf(id), key))) return false;
    const isWhole = bundles.every(({ id }) => position.bundles?.includes(hexOf(id)));
    const missed = Math.max(gap, ...entries.map((entry) => (entry.type === 'lost' ? entry.count : 0)));
    const greeted = entries.find((entry) => entry.type === 'greeted');
    if (missed > 0) this.#report(source, missed, 'left-outbox');
    if (greeted !== undefined && isWhole) {
      position.needsMeeting = greeted.isWhole ? undefined : true;
      if (position.wanted.length === 0) position.again = undefined;
    } else if (missed > 0 || !isWhole) askAgain(position, true, this.#clock.now());
    return true;
  }

  /** Looks again for the bodies that were absent, and gives up the old ones. */
  async retry(source: Source): Promise<boolean> {
    const { position } = source;
    if (position.held !== undefined && !(await this.#takeInOrder(source, position.held))) return false;
    const held = new Set(position.held?.rumors.map(({ id }) => hexOf(id)));
    const open = position.wanted.filter(({ reference }) => this.#app.lacks(reference.id));
    const overtaken = position.wanted.map(({ reference }) => reference).filter(({ id }) => !held.has(hexOf(id)));
    const absent = await this.#receive(source, overtaken, false);
    if (absent === undefined) return false;
    const ids = new Set([...held, ...absent.map(({ id }) => hexOf(id))]);
    const left = open.filter(({ reference }) => ids.has(hexOf(reference.id)));
    position.wanted = left.filter(({ untilMs }) => !hasPassed(untilMs, confirmedNow(this.#clock)));
    if (position.wanted.length < left.length) this.#giveUp(source, left.length - position.wanted.length);
    if (position.wanted.length === 0 && held.size === 1) position.held = undefined;
    return true;
  }

  /** Reports the awaited bodies among these, and hands over the rumors that they have held up. */
  async #takeGone(source: Source, ids: ReadonlySet<string>): Promise<boolean> {
    const { position } = source;
    const isGone = ({ id }: Listed): boolean => ids.has(hexOf(id));
    const { held, wanted } = position;
    const awaited = [...(held?.rumors ?? []), ...wanted.map(({ reference }) => reference)];
    const lost = new Set(awaited.filter((one) => isGone(one) && this.#needsBody(one)).map(({ id }) => hexOf(id)));
    position.wanted = wanted.filter(({ reference }) => !isGone(reference));
    if (lost.size > 0) this.#giveUp(source, lost.size);
    if (held === undefined) return true;
    const isFirst = held.rumors.slice(0, 1).some(isGone);
    position.held = {
      rumors: held.rumors.filter((one) => !isGone(one)),
      sinceMs: isFirst ? this.#clock.now() : held.sinceMs,
    };
    return this.#takeInOrder(source, position.held);
  }

  /** The writer's log may still have the rumors that its outbox has lost, so its link goes first. */
  async #awaitLink(writer: PeerId, entries: readonly Entry[]): Promise<void> {
    const app = this.#app;
    const clock = this.#clock;
    const first = entries.find((entry) => entry.type === 'rumor' || entry.type === 'reference');
    const beganMs = clock.now();
    this.#firstGapMs ??= beganMs;
    let untilMs = this.#firstGapMs + LINK_UP_MS;
    let received: number | undefined;
    while (app.isTaking && (first === undefined || app.lacks(first.id)) && clock.now() - beganMs < ORDER_WAIT_MS) {
      if (app.receivedFrom(writer) !== received) untilMs = clock.now() + LINK_IDLE_MS;
      received = app.receivedFrom(writer);
      const leftMs = untilMs - clock.now();
      if (leftMs <= 0 || leftMs > LINK_IDLE_MS) return;
      const cancel = clock.after(leftMs, () => app.scheduleTurn());
      await app.nextTurn();
      cancel();
    }
  }

  /** Other readers have the key, too, so only the id in the envelope shows that a bundle is the writer's. */
  async #takeBundle(source: Source, id: string, key: Uint8Array): Promise<boolean> {
    const { bundles = [] } = source.position;
    if (bundles.includes(id)) return true;
    const fetched = await this.#fetch(source, key, (body) => hexOf(bundleIdOf(body)) === id);
    if (typeof fetched === 'string') return fetched !== 'failed';
    if (!(await this.#takeRumors(source, entriesIn(fetched.body)))) return false;
    source.position.bundles = [...bundles, id];
    source.changed();
    return true;
  }

  async #takeRumors(source: Source, entries: readonly Entry[]): Promise<boolean> {
    const listed = entries.filter((entry) => entry.type === 'rumor' || entry.type === 'reference');
    if (!this.#app.needsOrder) return (await this.#takeAll(source, listed, false)) !== undefined;
    const { held } = source.position;
    return this.#takeInOrder(source, held ? heldWith(held, listed) : { rumors: listed, sinceMs: this.#clock.now() });
  }

  /** Hands over the rumors up to the first absent body, and holds the rest. At a bound it reports the body. */
  async #takeInOrder(source: Source, { rumors, sinceMs }: Held): Promise<boolean> {
    // A body that was absent is tried alone, so that those after it are not downloaded in vain.
    const alone = source.position.held === undefined ? 0 : 1;
    let absent = await this.#takeAll(source, rumors.slice(0, alone), true);
    if (absent?.length === 0) absent = await this.#takeAll(source, rumors.slice(alone), true);
    if (absent === undefined) return false;
    const at = absent[0] === undefined ? -1 : rumors.indexOf(absent[0]);
    let held = at < 0 ? undefined : { rumors: rumors.slice(at), sinceMs: at === 0 ? sinceMs : this.#clock.now() };
    if (held !== undefined && (source.isErased === true || !mayHold(held, this.#clock.now()))) {
      const overtaken = await this.#takeAll(source, held.rumors, false);
      if (overtaken === undefined) return false;
      if (overtaken.length > 0) this.#report(source, overtaken.length, 'overtaken');
      held = undefined;
    }
    source.position.held = held;
    return true;
  }

  /** Like {@link #receive}, and asks the writer for the absent bodies. */
  async #takeAll(source: Source, listed: readonly Listed[], isOrdered: boolean): Promise<Absent | undefined> {
    const absent = await this.#receive(source, listed, isOrdered);
    const givenUp = absent === undefined || absent.length === 0 ? 0 : want(source.position, absent, this.#clock.now());
    if (givenUp > 0) this.#giveUp(source, givenUp);
    return absent;
  }

  /** Hands over rumors in order, with one window of bodies in RAM. @returns `undefined` after a failure */
  async #receive(source: Source, listed: readonly Listed[], isOrdered: boolean): Promise<Absent | undefined> {
    const pass: Pass = { isOrdered, absent: [] };
    const outcome = { isTaken: true };
    let before = Promise.resolve(true);
    for (const frame of this.#framesOf(listed)) {
      for (let wait = this.#obstacleOf(source, frame); wait; wait = this.#obstacleOf(source, frame)) await wait;
      if (!outcome.isTaken || isHeldUp(pass)) break;
      const ids = this.#lackingIn(frame);
      before = this.#receiveFrame(source, frame, pass, before)
        .then((isTaken) => (outcome.isTaken &&= isTaken))
        .finally(() => ids.forEach((id) => this.#fetching.delete(id)));
      for (const id of ids) this.#fetching.set(id, before);
    }
    return (await before) ? pass.absent : undefined;
  }

  /** The first body of a visit has a frame of its own, so that a narrow link soon has something to show. */
  #framesOf(listed: readonly Listed[]): readonly (readonly Listed[])[] {
    const first = this.#hasFetched ? undefined : listed.find((entry) => this.#needsBody(entry));
    this.#hasFetched ||= first !== undefined;
    const weightOf = (entry: Listed): number => (this.#needsBody(entry) ? FRAME_RUMORS / FRAME_BODIES : 1);
    return divided(listed, (entry) => (entry === first ? FRAME_RUMORS : weightOf(entry)), FRAME_RUMORS);
  }

  /** @param before whether the frame before this one was taken */
  async #receiveFrame(
    source: Source,
    listed: readonly Listed[],
    pass: Pass,
    before: Promise<boolean>,
  ): Promise<boolean> {
    const absent = new Set<Listed>();
    const resolve = async (entry: Listed): Promise<Listed | 'failed'> => {
      if (entry.type === 'rumor') return entry;
      const { id, hops, key, names } = entry;
      const isBody = (body: Uint8Array): boolean => this.#app.isBodyOf(id, body);
      const fetched = this.#app.lacks(id) ? await this.#fetch(source, key, isBody) : undefined;
      if (fetched === 'absent') absent.add(entry);
      if (typeof fetched === 'string') return fetched === 'failed' ? fetched : entry;
      this.#uploads.learn(hexOf(id), key, fetched?.at);
      return fetched === undefined ? entry : { type: 'rumor', id, hops, body: fetched.body, names };
    };
    const resolved = await Promise.all(listed.map(resolve));
    if (!(await before)) return false;
    while (this.#app.mustPause(source.writer)) await this.#app.nextTurn();
    const entries = resolved.filter((entry) => entry !== 'failed');
    if (entries.length < listed.length || !source.isHeard()) return false;
    const due: Listed[] = [];
    for (const entry of entries) {
      if (entry.type === 'reference' && absent.has(entry)) pass.absent.push(entry);
      if (!isHeldUp(pass)) due.push(entry);
    }
    return this.#app.receive(source.writer, due);
  }

  async #fetch({ sessions }: Source, key: Uint8Array, isBody: (body: Uint8Array) => boolean): Promise<Fetched> {
    for (const [index, at] of sessions.entries()) {
      const body = await at.fetchBody(key);
      if (body === undefined && index === 0) return 'failed';
      if (body === 'gone') return body;
      if (typeof body === 'object' && isBody(body)) return { body, at };
    }
    return 'absent';
  }

  #needsBody(entry: Listed): boolean {
    return entry.type === 'reference' && this.#app.lacks(entry.id);
  }

  #lackingIn(frame: readonly Listed[]): readonly string[] {
    return frame.filter((entry) => this.#needsBody(entry)).map(({ id }) => hexOf(id));
  }

  /** A frame waits while one of its bodies is coming from another friend, or while the window is full. */
  #obstacleOf({ sessions }: Source, frame: readonly Listed[]): Promise<unknown> | undefined {
    const width = Math.max(FIRST_READS, sessions[0]?.bodyWidth ?? 0);
    const ids = this.#lackingIn(frame);
    const [oldest] = this.#fetching.values();
    const [same] = ids.flatMap((id) => this.#fetching.get(id) ?? []);
    return same ?? (this.#fetching.size + ids.length > width ? oldest : undefined);
  }

  #giveUp(source: Source, count: number): void {
    this.#report(source, count, 'not-at-relay');
    askAgain(source.position, true, this.#clock.now());
  }

  /** An object with a log misses nothing, since the first answers that it asks for have every call. */
  #report({ writer }: Source, count: number, code: MissedCode): void {
    if (this.#app.log === undefined) this.#app.report(missedEvent(code, { peer: writer, count }));
  }
}

function isHeldUp({ isOrdered, absent }: Pass): boolean {
  return isOrdered && absent.length > 0;
}
