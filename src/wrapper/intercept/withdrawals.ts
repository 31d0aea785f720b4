/**
 * Lets a withdrawal beat the earlier edits of its item that still wait in `outgoing`. The withdrawal itself bypasses
 * the operator, since a filter could drop it. Call the methods in the order of the agent's events.
 */
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { RuledMark } from '../../marks/define-marks.ts';
import type { ItemCommand } from '../../marks/item-commands.ts';
import { isItemKey } from '../../marks/keyed-marks.ts';
import { validate } from '../../marks/schema-validation.ts';
import type { Message } from './operator-types.ts';
import type { Output } from './pipeline.ts';

/** The latest withdrawals that are remembered (our choice). */
const MAX_WITHDRAWALS = 16_384;

export class Withdrawals {
  readonly #rules: ReadonlyMap<string, RuledMark>;
  readonly #latest = new Map<string | undefined, { readonly number: number; isPublishedAgain: boolean }>();
  /** The number of withdrawals before each input. */
  readonly #inputs = new WeakMap<Message, number>();
  #count = 0;

  constructor(rules: ReadonlyMap<string, RuledMark>) {
    this.#rules = rules;
  }

  noteCommand(given: unknown): void {
    const command = Object(given) as ItemCommand;
    if (command.type !== 'withdraw' || !isItemKey(command.key)) return;
    const name = JSON.stringify([command.mark, command.key]);
    this.#count += 1;
    this.#latest.delete(name);
    this.#latest.set(name, { number: this.#count, isPublishedAgain: false });
    keepNewest(this.#latest, MAX_WITHDRAWALS);
  }

  noteInput(input: Message): void {
    if (this.#count === 0) return;
    this.#inputs.set(input, this.#count);
    const withdrawal = this.#latest.get(this.#nameOf(input));
    if (withdrawal !== undefined) withdrawal.isPublishedAgain = true;
  }

  /** An output of unknown origin counts as earlier until the app publishes its key again. */
  beats({ message, origin: { input } }: Output): boolean {
    const withdrawal = this.#count === 0 ? undefined : this.#latest.get(this.#nameOf(message));
    if (withdrawal === undefined) return false;
    return input === undefined ? !withdrawal.isPublishedAgain : (this.#inputs.get(input) ?? 0) < withdrawal.number;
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
