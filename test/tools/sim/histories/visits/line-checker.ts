/**
 * The reach rule, checked for each pair of friends. A line leaves a device for the pals that `tell` has admitted ever
 * since the device got it, with one hop less. It waits until its receiver hears the sender, and an unblock skips it.
 */
import type { Trace } from '../../../../../src/base/delivery-trace-types.ts';
import type { Disk } from '../machine/disk.ts';
import { DAY } from '../world.ts';
import { QUOTA_BYTES } from './relay.ts';
import type { Town } from './town.ts';
import type { Visitor } from './visitor.ts';

interface Line {
  readonly text: string;
  readonly isLarge: boolean;
  readonly author: Visitor;
  readonly step: number;
  /** What each device may have. A crash can undo an arrival, so the line may come again. */
  readonly holders: Map<Visitor, { hops: number; readonly steps: number[] }>;
  /** `publish` has resolved. */
  isSaved: boolean;
  readonly atMs: number;
  id?: string;
  /** The disks of the author's relays when its status first allowed closing. One of them has the line. */
  clearedAt?: readonly Disk[];
}

const LINE_LIFE_MS = 30 * DAY;

export class LineChecker {
  readonly #town: Town;
  readonly #byText = new Map<string, Line>();
  readonly #byId = new Map<string, Line>();
  /** The last step in which a device reported `missed`, by its label and the writer's. */
  readonly #missed = new Map<string, { step: number; atMs: number }>();
  /** The reports of `outbox-trimmed`. */
  readonly #trims: { by: Visitor; step: number; count: number }[] = [];
  /** The lines that those reports must account for, by the reader's label and the writer's. */
  readonly #shed = new Map<string, Set<Line>>();

  constructor(town: Town) {
    this.#town = town;
  }

  begin(author: Visitor, text: string, isLarge: boolean): Line {
    const { step, hops, nowMs: atMs } = this.#town;
    const line = {
      text,
      isLarge,
      author,
      step,
      atMs,
      holders: new Map([[author, { hops, steps: [step] }]]),
      isSaved: false,
    };
    this.#byText.set(text, line);
    return line;
  }

  writtenBy(device: Visitor): readonly string[] {
    const written = [...this.#byText.values()].filter(({ author }) => author === device);
    return [...device.ownLines, ...written.map(({ text }) => text)];
  }

  published(id: string, text: string): void {
    const line = this.#byText.get(text)!;
    line.id = id;
    this.#byId.set(id.slice(0, 32), line);
  }

  handled(device: Visitor, text: string, times: number): void {
    if (!this.#byText.has(text)) this.#town.broke('no-forgery', `${device.label} got "${text}", which nobody said`);
    if (times > 1) this.#town.broke('no-repeat', `${device.label} got "${text}" again`);
  }

  missed(device: Visitor, writer: Visitor): void {
    this.#missed.set(`${device.label} ${writer.label}`, { step: this.#town.step, atMs: this.#town.nowMs });
    if (!this.#town.mayLose)
      this.#town.broke('no-loss', `${device.label} has missed lines of ${writer.label}, though nothing went wrong`);
  }

  trimmed(by: Visitor, reason: string, count: number): void {
    this.#trims.push({ by, step: this.#town.step, count });
    this.#town.count('due.trim');
    const hasQuotaLeft = by.relays.some(({ quotaBytes }) => quotaBytes === QUOTA_BYTES);
    if (reason === 'age' ? this.#town.nowMs < LINE_LIFE_MS : hasQuotaLeft)
      this.#town.broke('no-loss', `${by.label} has shed ${count} messages for their ${reason}, without need`);
  }

  /** The status of this device allows closing. */
  cleared(author: Visitor): void {
    const lines = [...this.#byText.values()].filter((line) => line.author === author && line.isSaved);
    for (const line of lines) line.clearedAt ??= author.relays.map(({ disk }) => disk);
    const id = lines.at(-1)?.id;
    for (const { peer, reason } of id === undefined ? [] : (author.app.explain(id)?.peers ?? [])) {
      const reader = this.#town.find(peer);
      if (reason === 'at-keeper' && !author.relays.some((relay) => reader?.visited.has(relay) === true))
        this.#town.broke('explains', `${author.label} says at-keeper of ${reader?.label}, who reads elsewhere`);
    }
  }

  /** A line needs no further visit of its author once that could close. Call it when the reader has read all. */
  expectCleared(reader: Visitor): void {
    const disks = reader.relays.filter(({ isPrompt }) => isPrompt).map(({ disk }) => disk);
    const { handled } = reader;
    for (const line of this.#byText.values()) {
      const { author, step, text, atMs, clearedAt } = line;
      if (clearedAt?.every((disk) => disks.includes(disk)) !== true || !this.#isDue(author, reader, step)) continue;
      if (atMs + LINE_LIFE_MS <= this.#town.nowMs || this.#shedSince(author, step) > 0) continue;
      this.#town.count('due.cleared');
      if (!handled.has(text))
        this.#town.broke('closing', `${reader.label} lacks "${text}", though ${author.label} was allowed to close`);
    }
  }

  came(device: Visitor, { idStart, peer, hops, isCopy }: Extract<Trace, { type: 'came' }>): void {
    const [line, sender] = [this.#byId.get(idStart), this.#town.find(peer)!];
    if (line === undefined) return;
    const fault = this.#faultOf(line, sender, device, hops, isCopy);
    if (fault !== undefined) this.#town.broke(fault[0], `${device.label} got "${line.text}" from ${fault[1]}`);
    const held = line.holders.get(device) ?? { hops, steps: [] };
    held.hops = Math.max(held.hops, hops);
    if (!isCopy) held.steps.push(this.#town.step);
    line.holders.set(device, held);
  }

  /** Call it once everybody has visited often enough. @param handled by device */
  expectDue(handled: ReadonlyMap<Visitor, Visitor['handled']>): void {
    for (const line of [...this.#byText.values()].filter(({ isSaved }) => isSaved)) {
      const due = new Map([[line.author, this.#town.hops]]);
      const queue = [line.author];
      for (const sender of queue)
        for (const reader of this.#town.visitors.filter(({ ownLines }) => !ownLines.includes(line.text))) {
          const step = sender === line.author ? line.step : handled.get(sender)!.get(line.text)!.step;
          const hops = due.get(sender)! - (sender.person === reader.person ? 0 : 1);
          if (due.get(sender) === 0 || hops <= (due.get(reader) ?? -1) || !this.#isDue(sender, reader, step)) continue;
          const isLacking = !handled.get(reader)!.has(line.text);
          if ((line.isLarge && sender.isFull) || this.#isLost(line, sender, reader, step, isLacking)) continue;
          if (isLacking) return this.#town.broke('reach', `${reader.label} lacks "${line.text}" from ${sender.label}`);
          due.set(reader, hops);
          queue.push(reader);
          this.#town.count('due.line');
        }
    }
  }

  /** @param step when the sender got the line */
  #isDue(sender: Visitor, reader: Visitor, step: number): boolean {
    const { trust } = this.#town;
    if (sender.isRemoved || reader.isRemoved || Math.max(sender.restoredStep, reader.restoredStep) >= step)
      return false;
    if (trust.during(sender, 'tells', reader, step).has(false) || !trust.now(reader, 'hears', sender)) return false;
    // An unblock skips to the end of the sender's outbox at the next read.
    const unblock = trust.since(reader, 'blocks', sender);
    return unblock < 0 || this.#town.hasSynced(reader, trust.since(reader, 'hears', sender), step - 1);
  }

  /**
   * Whether the reader has reported a loss that may be this line's. With honest relays, the line must also be 30 days
   * old, or among as many as its sender has reported.
   */
  #isLost(line: Line, sender: Visitor, reader: Visitor, step: number, isLacking: boolean): boolean {
    const pair = `${reader.label} ${sender.label}`;
    const missed = this.#missed.get(pair);
    if (missed === undefined || missed.step < step) return false;
    if (!this.#town.isEveryday || line.atMs + LINE_LIFE_MS <= missed.atMs) return true;
    const shed = this.#shed.get(pair) ?? new Set();
    if (isLacking) this.#shed.set(pair, shed.add(line));
    return this.#shedSince(sender, step) > 0 && shed.size <= this.#shedSince(sender, 0);
  }

  #shedSince(sender: Visitor, from: number): number {
    return this.#trims.reduce((sum, { by, step, count }) => sum + (by === sender && step >= from ? count : 0), 0);
  }

  #faultOf(line: Line, sender: Visitor, reader: Visitor, hops: number, isCopy: boolean): [string, string] | undefined {
    const { trust, step } = this.#town;
    const held = line.holders.get(sender);
    if (held === undefined) return ['no-forgery', `${sender.label}, who never had it`];
    if (hops > held.hops - (sender.person === reader.person ? 0 : 1))
      return ['hops', `${sender.label} with ${hops} of ${held.hops} hops`];
    if (isCopy) return undefined;
    if (!trust.during(reader, 'hears', sender, step).has(true)) return ['hear', `${sender.label}, who is not heard`];
    // A device that is no mutual yet shares the lines for its siblings.
    const siblings = this.#town.visitors.filter(({ person }) => person === reader.person);
    const mayTell = (at: number): boolean => {
      const isNew = (['adds', 'isAdded'] as const).some((one) => trust.during(sender, one, reader, at, at).has(false));
      return (isNew ? siblings : [reader]).some((one) => trust.during(sender, 'mayTell', one, at, at).has(true));
    };
    const admitted = held.steps.filter(mayTell);
    if (admitted.length === 0) return ['audience', `${sender.label}, whose \`tell\` did not admit it`];
    const isTakenBack = (got: number): boolean => {
      const barred = this.#steps(got + 1).find((at) => !mayTell(at));
      return barred !== undefined && sender.restoredStep < got && this.#town.isStillSynced(sender, barred);
    };
    if (admitted.every(isTakenBack) && !this.#town.mayLose) return ['taken-back', `${sender.label}, who has barred it`];
    const isSkipped = (got: number): boolean =>
      this.#steps(got).some(
        (at) =>
          !trust.during(reader, 'blocks', sender, at, at).has(false) &&
          this.#town.hasSynced(sender, got, at) &&
          reader.restoredStep < 0,
      );
    const isSkippable = !this.#town.mayLose && !this.#town.hasRelayForgotten;
    return isSkippable && admitted.every(isSkipped) ? ['blocked', `${sender.label}, after a block`] : undefined;
  }

  /** From this step up to the last one that has ended. */
  #steps(from: number): readonly number[] {
    return Array.from({ length: Math.max(0, this.#town.step - from) }, (_, at) => from + at);
  }
}
