/**
 * The ids of a string's UTF-16 code units, for the steps `type` and `cut`. Steps apply in the log's order, so inserting
 * right after the anchor gives the order of RGA (Roh et al., 2011), and nothing waits for an earlier step.
 */
import { partitionPoint } from '../../../base/util/partition-point.ts';
import { hash } from '../layer/values.ts';

/** Finding an offset scans the blocks, and then the runs of one (our choice). */
const MAX_BLOCK_RUNS = 256;

export type Anchor = 'start' | readonly [name: string, number: number];
export type Span = readonly [name: string, from: number, length: number];

/** Units that a step showed or hid. `at` is their offset in the string that has them. */
export interface Piece {
  readonly span: Span;
  readonly at: number;
  readonly text: string;
  readonly after: Anchor;
}

/** For each run: the index of its name, its first number, and its length, negative if it is cut. */
export type SavedIds = readonly [origin: string, names: readonly string[], runs: readonly number[]];

/**
 * Neighbouring units with consecutive numbers. Where a run ends has no meaning. A class, because V8 would pretenure an
 * object literal, and the runs that a long replay soon packs would fill the old generation.
 */
class Run {
  readonly name: string;
  readonly from: number;
  length = 0;
  isCut: boolean;
  block: Block;

  constructor(name: string, from: number, isCut: boolean, block: Block) {
    this.name = name;
    this.from = from;
    this.isCut = isCut;
    this.block = block;
  }
}

interface Block {
  readonly runs: Run[];
  /** The units that are not cut. */
  shown: number;
}

export function originOf(text: string): string {
  return hash(JSON.stringify(text));
}

export class TextIds {
  /** The name of the units of the string that created the node. */
  readonly origin: string;
  /** Cut units included. */
  size = 0;
  readonly #blocks: Block[] = [{ runs: [], shown: 0 }];
  /** Each list ascends by `from`. */
  readonly #byName = new Map<string, Run[]>();

  constructor([origin, names, numbers]: SavedIds) {
    this.origin = origin;
    for (const name of names) this.#byName.set(name, []);
    for (let at = 0; at < numbers.length; at += 3) {
      const [name, length, block] = [names[numbers[at]!]!, numbers[at + 2]!, this.#blocks.at(-1)!];
      const run = new Run(name, numbers[at + 1]!, length < 0, block);
      this.#resize(run, Math.abs(length));
      this.#place(run, block.runs.length);
      this.#byName.get(name)!.push(run);
    }
    for (const runs of this.#byName.values()) runs.sort((a, b) => a.from - b.from);
  }

  toJSON(): SavedIds {
    const [names, numbers] = [new Map<string, number>(), [] as number[]];
    let last: Run | undefined;
    for (const { runs } of this.#blocks)
      for (const run of runs) {
        const length = run.isCut ? -run.length : run.length;
        if (!names.has(run.name)) names.set(run.name, names.size);
        if (last?.isCut === run.isCut && leadsTo(last, run.name, run.from)) numbers[numbers.length - 1]! += length;
        else numbers.push(names.get(run.name)!, run.from, length);
        last = run;
      }
    return [this.origin, [...names.keys()], numbers];
  }

  has([name, number]: Exclude<Anchor, 'start'>): boolean {
    const named = this.#byName.get(name) ?? [];
    return (named[indexIn(named, number)]?.from ?? Infinity) <= number;
  }

  /** The number of known units in a span. */
  count(span: Span): number {
    return this.#isolate(span).reduce((sum, { length }) => sum + length, 0);
  }

  /** Adds unknown units. An unknown anchor stands for the end. */
  insert(span: Span, text: string, after: Anchor): Piece {
    const [name, from, length] = span;
    const anchor = after === 'start' ? undefined : this.#isolate([...after, 1], false)[0];
    const block = anchor?.block ?? this.#blocks.at(after === 'start' ? 0 : -1)!;
    let run = anchor;
    if (run === undefined || run.isCut || !leadsTo(run, name, from)) {
      run = new Run(name, from, false, block);
      this.#place(run, anchor ? block.runs.indexOf(anchor) + 1 : after === 'start' ? 0 : block.runs.length);
      this.#index(run);
    }
    const at = this.#offsetOf(run) + run.length;
    this.#resize(run, run.length + length);
    return { span, at, text, after };
  }

  /** Takes back {@link insert}. */
  forget(span: Span): void {
    for (const run of this.#isolate(span)) {
      const [{ block }, named] = [run, this.#byName.get(run.name)!];
      named.splice(indexIn(named, run.from), 1);
      if (named.length === 0) this.#byName.delete(run.name);
      this.#resize(run, 0);
      block.runs.splice(block.runs.indexOf(run), 1);
      if (block.runs.length === 0 && this.#blocks.length > 1) this.#blocks.splice(this.#blocks.indexOf(block), 1);
    }
  }

  /** Hides the shown units of a span, from the string `value`. */
  cut(span: Span, value: string): Piece[] {
    const runs = this.#isolate(span).filter(({ isCut }) => !isCut);
    // A plain slice would keep the whole string in memory.
    const pieces = this.#piecesOf(runs, ([, , length], at) => ` ${value.slice(at, at + length)}`.slice(1));
    this.setCut(span, true);
    return pieces;
  }

  /** Shows the cut units of a span again, whose whole content is `text`. */
  restore(span: Span, text: string): Piece[] {
    const runs = this.#isolate(span).filter(({ isCut }) => isCut);
    this.setCut(span, false);
    return this.#piecesOf(runs, ([, from, length]) => text.slice(from - span[1], from - span[1] + length));
  }

  setCut(span: Span, isCut: boolean): void {
    for (const run of this.#isolate(span)) {
      if (run.isCut !== isCut) run.block.shown += isCut ? -run.length : run.length;
      run.isCut = isCut;
    }
  }

  /** The ids of the string from `at` to `end`, in its order. */
  spansOf(at: number, end: number): Span[] {
    const spans: Span[] = [];
    let offset = 0;
    for (const { runs, shown } of this.#blocks) {
      if (offset >= end) break;
      if (offset + shown <= at) offset += shown;
      else
        for (const { name, from, length, isCut } of runs) {
          if (isCut) continue;
          const [low, high] = [Math.max(at, offset), Math.min(end, offset + length)];
          if (low < high) addSpan(spans, [name, from + low - offset, high - low]);
          offset += length;
        }
    }
    return spans;
  }

  /** The unit before an offset. */
  anchorAt(at: number): Anchor {
    const [span] = this.spansOf(at - 1, at);
    return span === undefined ? 'start' : [span[0], span[1]];
  }

  /** The offset after a unit, or -1 if it is unknown. */
  offsetAfter(anchor: Anchor): number {
    if (anchor === 'start') return 0;
    const [run] = this.#isolate([...anchor, 1], false);
    return run === undefined ? -1 : this.#offsetOf(run) + (run.isCut ? 0 : run.length);
  }

  /** For shown runs, in the string's order. */
  #piecesOf(runs: readonly Run[], textOf: (span: Span, at: number) => string): Piece[] {
    const places: { span: Span; readonly at: number }[] = [];
    for (const run of runs) {
      const [at, last] = [this.#offsetOf(run), places.at(-1)];
      const joined = last && last.at + last.span[2] === at && joinSpans(last.span, [run.name, run.from, run.length]);
      if (joined) last.span = joined;
      else places.push({ span: [run.name, run.from, run.length], at });
    }
    places.sort((a, b) => a.at - b.at);
    return places.map(({ span, at }) => ({ span, at, text: textOf(span, at), after: this.anchorAt(at) }));
  }

  /** The runs with the known units of a span, after splitting those that reach beyond it. */
  #isolate([name, from, length]: Span, splitsStart = true): Run[] {
    const named = this.#byName.get(name) ?? [];
    if (splitsStart) this.#split(named, from);
    this.#split(named, from + length);
    return named.slice(indexIn(named, from), indexIn(named, from + length));
  }

  #split(named: readonly Run[], from: number): void {
    const run = named[indexIn(named, from)];
    if (run === undefined || run.from >= from) return;
    const rest = new Run(run.name, from, run.isCut, run.block);
    rest.length = run.from + run.length - from;
    run.length -= rest.length;
    this.#place(rest, run.block.runs.indexOf(run) + 1);
    this.#index(rest);
  }

  #index(run: Run): void {
    const named = this.#byName.get(run.name) ?? [];
    named.splice(indexIn(named, run.from), 0, run);
    this.#byName.set(run.name, named);
  }

  #place(run: Run, at: number): void {
    const { block } = run;
    block.runs.splice(at, 0, run);
    if (block.runs.length <= MAX_BLOCK_RUNS) return;
    const next: Block = { runs: block.runs.splice(MAX_BLOCK_RUNS / 2), shown: 0 };
    for (const one of next.runs) {
      one.block = next;
      if (!one.isCut) next.shown += one.length;
    }
    block.shown -= next.shown;
    this.#blocks.splice(this.#blocks.lastIndexOf(block) + 1, 0, next);
  }

  #resize(run: Run, length: number): void {
    this.size += length - run.length;
    if (!run.isCut) run.block.shown += length - run.length;
    run.length = length;
  }

  #offsetOf(run: Run): number {
    const [blocks, { runs }] = [this.#blocks, run.block];
    let offset = 0;
    for (let at = 0; blocks[at] !== run.block; at += 1) offset += blocks[at]!.shown;
    for (let at = 0; runs[at] !== run; at += 1) if (!runs[at]!.isCut) offset += runs[at]!.length;
    return offset;
  }
}

/** The string that has the pieces, from the one that lacks them. */
export function withPieces(value: string, pieces: readonly Piece[]): string {
  let [result, used] = ['', 0];
  for (const { at, text } of pieces) result += value.slice(used, (used += at - result.length)) + text;
  return result + value.slice(used);
}

export function withoutPieces(value: string, pieces: readonly Piece[]): string {
  let [result, used] = ['', 0];
  for (const { at, text } of pieces) [result, used] = [result + value.slice(used, at), at + text.length];
  return result + value.slice(used);
}

/** One span for two, if the second continues the first. */
export function joinSpans([name, from, length]: Span, next: Span): Span | undefined {
  return next[0] === name && next[1] === from + length ? [name, from, length + next[2]] : undefined;
}

export function addSpan(spans: Span[], span: Span): void {
  const joined = spans.length > 0 && joinSpans(spans.at(-1)!, span);
  if (joined) spans[spans.length - 1] = joined;
  else spans.push(span);
}

function leadsTo(run: Run, name: string, from: number): boolean {
  return run.name === name && run.from + run.length === from;
}

/** The first run that ends after a number. */
function indexIn(named: readonly Run[], number: number): number {
  return partitionPoint(named, ({ from, length }) => from + length <= number);
}
