/**
 * Kills processes that edit documents, and fills their disks. After each restart, everything that was reported as saved
 * must be there.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seededRandom, type Random } from '../../../src/base/random.ts';
import type { EditorVerb } from './editor.ts';
import type { Check } from './edits.ts';
import { NodeProcess } from './node-process.ts';
import { SmallDisk } from './small-disk.ts';
import { after } from './verdict.ts';

export interface DocumentsOptions {
  /** Number of kills. */
  readonly count: number;
  readonly seed: string;
  readonly progress?: (done: number) => void;
}

export interface DocumentsVerdict {
  readonly ok: boolean;
  readonly seed: string;
  readonly count: number;
  /** Edits that were reported as saved. */
  readonly saved: number;
  /** How often a disk was full. */
  readonly fullDisks: number;
  /** Why no disk was ever full. */
  readonly skipped?: string;
  readonly seconds: number;
  readonly faults: readonly string[];
}

/** Our choice. A kill takes as long as the start of a process, for which one editor would leave other cores idle. */
const EDITORS = 3;
/** The longest time between two faults. */
const MAX_MS = 200;

export async function runDocuments({ count, seed, progress }: DocumentsOptions): Promise<DocumentsVerdict> {
  const beganMs = Date.now();
  const editors: Editor[] = [];
  let done = 0;
  const work = async (editor: Editor): Promise<void> => {
    try {
      for (; done < count; progress?.(done)) {
        done += 1;
        await editor.breakOnce();
      }
      await editor.end();
    } catch (error) {
      // Its process ended by itself. The others end after their next kill.
      done = count;
      editor.faults.push(String(error));
    }
  };
  try {
    for (let i = 0; i < Math.min(EDITORS, count); i += 1) editors.push(await Editor.make(`${seed}/${i}`));
    await Promise.all(editors.map(work));
    const faults = editors.flatMap((editor) => editor.faults);
    const { skipped } = editors[0]!;
    return {
      ok: faults.length === 0,
      seed,
      count,
      saved: editors.reduce((sum, editor) => sum + editor.saved, 0),
      fullDisks: editors.reduce((sum, editor) => sum + editor.fullDisks, 0),
      ...(skipped !== undefined && { skipped }),
      seconds: (Date.now() - beganMs) / 1_000,
      faults,
    };
  } finally {
    await Promise.all(editors.map((editor) => editor.close()));
  }
}

/** One user, whose process ends again and again. */
class Editor {
  readonly faults: string[] = [];
  saved = 0;
  fullDisks = 0;
  readonly #random: Random;
  /** For what this process must not lose. */
  readonly #dir: string;
  readonly #disk: SmallDisk | string;
  #process: NodeProcess<EditorVerb> | undefined;
  #starts = 0;

  private constructor(seed: string, dir: string, disk: SmallDisk | string) {
    this.#random = seededRandom(seed);
    this.#dir = dir;
    this.#disk = disk;
  }

  static async make(seed: string): Promise<Editor> {
    return new Editor(seed, await mkdtemp(join(tmpdir(), 'hearsay-chaos-')), await SmallDisk.mount());
  }

  /** Why its disk is never full. */
  get skipped(): string | undefined {
    return typeof this.#disk === 'string' ? this.#disk : undefined;
  }

  async breakOnce(): Promise<void> {
    const editor = await this.#start();
    await editor.ask('begin');
    await this.#aWhile();
    const way = this.#random.below(4);
    if (way < 2 && typeof this.#disk !== 'string') {
      this.fullDisks += 1;
      await this.#disk.fill();
      await this.#aWhile();
      if (way === 0) {
        await this.#disk.empty();
        await editor.ask('finish');
      }
    }
    await editor.kill();
    if (typeof this.#disk !== 'string') await this.#disk.empty();
  }

  async end(): Promise<void> {
    await (await this.#start()).kill();
  }

  async close(): Promise<void> {
    await this.#process?.kill();
    if (typeof this.#disk !== 'string') await this.#disk.unmount();
    await rm(this.#dir, { recursive: true, force: true });
  }

  /** Starts the process, and checks what it finds. */
  async #start(): Promise<NodeProcess<EditorVerb>> {
    this.#starts += 1;
    const editor = new NodeProcess<EditorVerb>('editor.js', [
      join(typeof this.#disk === 'string' ? this.#dir : this.#disk.dir, 'node'),
      join(this.#dir, 'notes'),
      String(this.#random.below(2 ** 31)),
    ]);
    this.#process = editor;
    await editor.ready;
    const { faults, saved } = (await editor.ask('check')) as Check;
    this.saved = saved;
    this.faults.push(...faults.map((fault) => `start ${this.#starts}: ${fault}`));
    return editor;
  }

  #aWhile(): Promise<void> {
    return after(this.#random.below(MAX_MS));
  }
}
