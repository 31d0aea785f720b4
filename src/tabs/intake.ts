/**
 * Keeps a message from leaving twice if its page ends before its call is on disk. The stash then has both the call,
 * and what `outgoing` has given up. So the call notes which of its messages those are, and its repetition skips them.
 */
import type { Message } from '../wrapper/intercept/operator-types.ts';
import type { Outcome } from '../wrapper/intercept/pipeline.ts';
import type { Command } from './action-entries.ts';

/** Brackets the handling of one action. */
export interface Intake {
  open(): void;
  close(): void;
}

export class Intakes {
  /** The action that the agent is handling, and the number of its messages so far. */
  #open: { readonly command: Command; count: number } | undefined;
  /** The messages of uncommitted actions that `outgoing` has not passed within an action, by their places. */
  readonly #held = new Map<Command, Map<Message, number>>();
  readonly #owners = new WeakMap<Message, Command>();

  of(command: Command): Intake {
    return { open: () => void (this.#open = { command, count: 0 }), close: () => this.#close(command) };
  }

  admit(input: Message, push: () => readonly Outcome[]): readonly Outcome[] {
    if (this.#open !== undefined) {
      const { command, count } = this.#open;
      this.#open.count += 1;
      if (command.flushed?.includes(count) === true) return [];
      this.#held.set(command, (this.#held.get(command) ?? new Map<Message, number>()).set(input, count));
      this.#owners.set(input, command);
    }
    const outcomes = push();
    // These leave with the commit of this event, or else their calls must be repeated.
    const passed = outcomes.flatMap((one) => ('lost' in one ? [] : (one.members ?? one.input ?? input)));
    for (const message of passed) {
      const owner = this.#owners.get(message);
      if (owner !== undefined) this.#held.get(owner)?.delete(message);
    }
    return outcomes;
  }

  /** The page is ending, and the stash gets all that `outgoing` has held. */
  flushed(): void {
    for (const [command, held] of this.#held)
      if (held.size > 0) command.flushed = [...(command.flushed ?? []), ...held.values()];
    this.#held.clear();
  }

  /** The action is on disk, or has failed. */
  end(command: Command): void {
    this.#close(command);
    this.#held.delete(command);
  }

  #close(command: Command): void {
    if (this.#open?.command === command) this.#open = undefined;
  }
}
