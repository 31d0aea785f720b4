/** A durable map of one kind of item. It lies among the app's values, so that a merge of groups takes it along. */
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { EffectCollector } from '../core/effect-collector.ts';
import { APP_VALUES } from '../core/group-storage.ts';
import { shortHash } from '../keys/keyring.ts';

export class UnconfirmedItems<Value> {
  readonly #all = new Map<string, Value>();
  readonly #prefix: string;
  readonly #event: Pick<EffectCollector, 'save'>;

  constructor(kind: string, event: Pick<EffectCollector, 'save'>) {
    this.#prefix = `${APP_VALUES}outbox/${kind}/`;
    this.#event = event;
  }

  get all(): ReadonlyMap<string, Value> {
    return this.#all;
  }

  has(id: string): boolean {
    return this.#all.has(id);
  }

  add(id: string, value: Value): void {
    if (this.has(id)) this.#all.set(id, value);
    else this.set(id, value);
  }

  set(id: string, value: Value): void {
    this.#event.save(this.#keyOf(id), [id, value]);
    this.#all.set(id, value);
  }

  delete(id: string): void {
    if (this.#all.delete(id)) this.#event.save(this.#keyOf(id), undefined);
  }

  replace(ids: readonly string[], value: Value): void {
    for (const id of this.#all.keys()) this.delete(id);
    for (const id of ids) this.add(id, value);
  }

  /** Adds the item that is saved under this key, if it is one of this kind. */
  restore(key: string, read: (key: string) => unknown): void {
    const item = key.startsWith(this.#prefix) ? (read(key) as readonly [string, Value] | undefined) : undefined;
    if (item !== undefined) this.#all.set(...item);
  }

  #keyOf(id: string): string {
    return this.#prefix + shortHash(encodePayload(id));
  }
}
