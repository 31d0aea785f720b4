/**
 * Lets a withdrawal beat the earlier edits of its item that still wait in `outgoing`. The withdrawal itself bypasses
 * the operator, since a filter could drop it. Call the methods in the order of the agent's events.
 */
import type { Effect } from '../../base/agent.ts';
import type { RuledMark } from '../../marks/define-marks.ts';
import type { ItemCommand } from '../../marks/item-commands.ts';
import { isItemKey } from '../../marks/keyed-marks.ts';
import { validate } from '../../marks/schema-validation.ts';
import { maybeWithdrawnReport } from './operator-reports.ts';
import type { Message } from './operator-types.ts';
import type { Output } from './pipeline.ts';

/** The latest withdrawals that are remembered (our choice). */
export const MAX_WITHDRAWALS = 16_384;

interface Withdrawal {
  readonly number: number;
  readonly isPublishedAgain: boolean;
}

export class Withdrawals {
  readonly #rules: ReadonlyMap<string, RuledMark>;
  readonly #report: (report: Effect) => void;
  readonly #latest = new Map<string, Withdrawal>();
  /** The number of withdrawals before each input. */
  readonly #inputs = new WeakMap<Message, number>();
  #count = 0;
  /** The highest number of a forgotten withdrawal. Each key without a record counts as withdrawn then. */
  #forgotten = 0;

  constructor(rules: ReadonlyMap<string, RuledMark>, report: (report: Effect) => void) {
    this.#rules = rules;
    this.#report = report;
  }

  noteCommand(given: unknown): void {
    const command = Object(given) as ItemCommand;
    if (command.type !== 'withdraw' || !isItemKey(command.key)) return;
    const name = JSON.stringify([command.mark, command.key]);
    this.#count += 1;
    this.#remember(name, { number: this.#count, isPublishedAgain: false });
  }

  noteInput(input: Message): void {
    if (this.#count === 0) return;
    this.#inputs.set(input, this.#count);
    const name = this.#nameOf(input);
    if (name === undefined) return;
    const { number } = this.#latestOf(name);
    if (number > 0) this.#remember(name, { number, isPublishedAgain: true });
  }

  /**
   * An output of unknown origin counts as earlier until the app publishes its key again. One that is only in doubt is
   * handed back to the app.
   */
  beats({ message, input }: Output): boolean {
    const name = this.#count === 0 ? undefined : this.#nameOf(message);
    if (name === undefined) return false;
    const { number, isPublishedAgain } = this.#latestOf(name);
    const isEarlier = input === undefined ? number > 0 && !isPublishedAgain : (this.#inputs.get(input) ?? 0) < number;
    if (isEarlier && !this.#latest.has(name)) this.#report(maybeWithdrawnReport(message));
    return isEarlier;
  }

  #latestOf(name: string): Withdrawal {
    return this.#latest.get(name) ?? { number: this.#forgotten, isPublishedAgain: false };
  }

  #remember(name: string, withdrawal: Withdrawal): void {
    this.#latest.delete(name);
    this.#latest.set(name, withdrawal);
    for (const [oldest, { number }] of this.#latest) {
      if (this.#latest.size <= MAX_WITHDRAWALS) return;
      this.#latest.delete(oldest);
      this.#forgotten = Math.max(this.#forgotten, number);
    }
  }

  /** The key is a field of the schema's output. An input need not fit the schema yet. */
  #nameOf({ mark, data }: Message): string | undefined {
    const rule = this.#rules.get(mark);
    if (rule?.key === undefined) return undefined;
    const checked = validate(rule.schema, data);
    const key: unknown = Reflect.get(Object(checked.ok ? checked.value : data), rule.key);
    return isItemKey(key) ? JSON.stringify([mark, key]) : undefined;
  }
}
