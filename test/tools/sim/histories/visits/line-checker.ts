/**
 * The reach rule, checked for each pair of friends. A line leaves a device for the pals that `tell` has admitted ever
 * since the device got it, with one hop less. It waits until its receiver hears the sender, and an unblock skips it.
 */
import type { Trace } from '../../../../../src/base/delivery-trace-types.ts';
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
}

export class LineChecker {
  readonly #town: Town;
  readonly #byText = new Map<string, Line>();
  readonly #byId = new Map<string, Line>();
  /** The last step in which a device reported `missed`, by its label and the writer's. */
  readonly #missed = new Map<string, number>();

  constructor(town: Town) {
    this.#town = town;
  }

  begin(author: Visitor, text: string, isLarge: boolean): Line {
    const { step, hops } = this.#town;
    const line = { text, isLarge, author, step, holders: new Map([[author, { hops, steps: [step] }]]), isSaved: false };
    this.#byText.set(text, line);
    return line;
  }

  published(id: string, text: string): void {
    this.#byId.set(id.slice(0, 32), this.#byText.get(text)!);
  }

  handled(device: Visitor, text: string, times: number): void {
    if (!this.#byText.has(text)) this.#town.broke('no-forgery', `${device.label} got "${text}", which nobody said`);
    if (times > 1) this.#town.broke('no-repeat', `${device.label} got "${text}" again`);
  }

  missed(device: Visitor, writer: Visitor): void {
    this.#missed.set(`${device.label} ${writer.label}`, this.#town.step);
    if (!this.#town.mayLose)
      this.#town.broke('no-loss', `${device.label} has missed lines of ${writer.label}, though nothing went wrong`);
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
        for (const reader of this.#town.visitors) {
          const step = sender === line.author ? line.step : handled.get(sender)!.get(line.text)!.step;
          const hops = due.get(sender)! - (sender.person === reader.person ? 0 : 1);
          if (due.get(sender) === 0 || hops <= (due.get(reader) ?? -1) || !this.#isDue(sender, reader, step)) continue;
          if (line.isLarge && sender.isFull) continue;
          if (!handled.get(reader)!.has(line.text))
            return this.#town.broke('reach', `${reader.label} lacks "${line.text}" from ${sender.label}`);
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
    if (unblock >= 0 && !this.#town.hasSynced(reader, trust.since(reader, 'hears', sender), step - 1)) return false;
    return (this.#missed.get(`${reader.label} ${sender.label}`) ?? -1) < step;
  }

  #faultOf(line: Line, sender: Visitor, reader: Visitor, hops: number, isCopy: boolean): [string, string] | undefined {
    const { trust, step } = this.#town;
    const held = line.holders.get(sender);
    if (held === undefined) return ['no-forgery', `${sender.label}, who never had it`];
    if (hops > held.hops - (sender.person === reader.person ? 0 : 1))
      return ['hops', `${sender.label} with ${hops} of ${held.hops} hops`];
    if (isCopy) return undefined;
    if (!trust.during(reader, 'hears', sender, step).has(true)) return ['hear', `${sender.label}, who is not heard`];
    const admitted = held.steps.filter((got) => trust.during(sender, 'tells', reader, got, got).has(true));
    if (admitted.length === 0) return ['audience', `${sender.label}, whose \`tell\` did not admit it`];
    const isTakenBack = (got: number): boolean => {
      const barred = this.#steps(got + 1).find((at) => !trust.during(sender, 'tells', reader, at, at).has(true));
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
