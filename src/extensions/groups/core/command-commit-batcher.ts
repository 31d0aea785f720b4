/**
 * Group commit for an app's commands: those of one microtask, such as a loop of `send`, run as one event and one
 * commit. Each still has its own result: if the event fails before its commit, they run again one by one. I/O adapter.
 */
import type { GroupCore } from './group-core.ts';

/** The most commands in one event (our choice: four blocks of messages, and 50 ms of signing). */
const MAX_BATCH = 1_024;

type Run = (core: GroupCore) => void;
/** Called without arguments once an event is on disk, or with the reason why it was refused or failed. */
export type CommandAnswer = (refused?: string, error?: Error) => void;

export interface CommandCommitBatcherPort {
  /** Runs one event for `count` commands. If it fails before its commit, returns `false` and does not call `answer`. */
  tryAll(run: Run, answer: CommandAnswer, count: number): boolean;
  runOne(run: Run, answer: CommandAnswer): void;
}

export class CommandCommitBatcher {
  readonly #port: CommandCommitBatcherPort;
  #waiting: { readonly run: Run; readonly answer: CommandAnswer }[] = [];

  constructor(port: CommandCommitBatcherPort) {
    this.#port = port;
  }

  /** Queues a command for the next batch. @param run may run twice, and only its last run counts */
  add(run: Run, answer: CommandAnswer): void {
    const count = this.#waiting.push({ run, answer });
    if (count === 1) queueMicrotask(() => this.flush());
    else if (count === MAX_BATCH) this.flush();
  }

  /** Runs the queued commands. Call it ahead of every other event, so that events keep the order of their calls. */
  flush(): void {
    const all = this.#waiting;
    if (all.length === 0) return;
    this.#waiting = [];
    const runAll: Run = (core) => all.forEach(({ run }) => run(core));
    const answerAll: CommandAnswer = (...outcome) => all.forEach(({ answer }) => answer(...outcome));
    if (all.length > 1 && this.#port.tryAll(runAll, answerAll, all.length)) return;
    for (const { run, answer } of all) this.#port.runOne(run, answer);
  }
}
