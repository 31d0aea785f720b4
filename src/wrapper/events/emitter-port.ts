/** Adapts an emitter: Node's, eventemitter3, EventEmitter2, Emittery, mitt, or any other with `on` and `emit`. */
import type { Mark } from '../../base/agent.ts';
import { expect } from '../../base/errors.ts';
import type { Message } from '../intercept/operator-types.ts';
import { argumentsOf, dataOf, surplusOf, type Events, type Methods, type Port, type PortListener } from './port.ts';

export type AnyEmitter = Methods<'on' | 'emit'> &
  Partial<Methods<'off' | 'removeListener' | 'prependListener' | 'listenerCount' | 'listeners' | 'listenersAny'>> &
  Partial<Record<'wildcard' | 'delimiter' | 'all', unknown>>;

type Listener = (...given: unknown[]) => void;

interface Delivery {
  readonly event: Message;
  readonly note: (token: object) => void;
  /** As it was before the `emit`, during which a listener can remove itself. */
  readonly isOursFirst: boolean;
}

export class EmitterPort implements Port {
  readonly echoes = undefined;
  readonly isPassive = true;
  readonly #emitter: AnyEmitter;
  readonly #events: Events;
  /** hearsay's listeners, as far as they are known to be on the emitter. */
  readonly #ours = new Map<Mark, Listener>();
  #listener: PortListener | undefined;
  /** The delivery whose `emit` is running, until one of our listeners hears its name. */
  #delivery: Delivery | undefined;

  /** @throws HearsayError `HEARSAY_BAD_CONFIG` for a pattern, under which the event's real name would be lost */
  constructor(emitter: AnyEmitter, events: Events) {
    for (const mark of events.keys())
      expect(!isPattern(emitter, mark), `events.${mark}`, 'to be the name of one event, without a wildcard', mark);
    this.#emitter = emitter;
    this.#events = events;
  }

  listen(listener: PortListener): () => void {
    this.#listener = listener;
    const isEnveloped = hasEnvelopes(this.#emitter);
    const ends = [...this.#events].map(([mark, { arity }]) => {
      const ours: Listener = (...all) => {
        const envelope = all[0] as { readonly name?: unknown; readonly data?: unknown } | undefined;
        const given = isEnveloped && envelope?.name === mark ? [envelope.data] : all;
        const event = { mark, data: dataOf(given, arity) };
        // Node would throw an `error` that has no listener, but for ours.
        if (mark === 'error' && this.#delivery === undefined && this.isUnheard(mark)) listener.failed(given[0]);
        listener.heard(event, this.#tokenOf(event), surplusOf(given, arity));
      };
      const end = this.#on(mark, ours);
      // An emitter that wraps its listeners does not list ours, and so cannot tell of their removal.
      if (this.#listenersOf(mark)?.includes(ours) !== false) this.#ours.set(mark, ours);
      return end;
    });
    if (mayPrepend(this.#emitter)) ends.push(this.#on('removeListener', (mark) => this.#checkRemoval(mark as Mark)));
    return () => {
      for (const mark of this.#events.keys()) this.#checkRemoval(mark);
      this.#ours.clear();
      for (const end of ends) end();
    };
  }

  dispatch(event: Message, note: (token: object) => void): unknown {
    const { mark, data } = event;
    const first = this.#listenersOf(mark)?.[0];
    const isOursFirst = first !== undefined && first === this.#ours.get(mark) && !this.#hasCatchAll();
    const delivery = { event, note, isOursFirst };
    this.#delivery = delivery;
    try {
      return this.#emitter.emit(mark, ...argumentsOf(data, this.#events.get(mark)?.arity));
    } finally {
      if (this.#delivery === delivery) this.#checkRemoval(mark);
      this.#delivery = undefined;
    }
  }

  isUnheard(mark: Mark): boolean {
    const emitter = this.#emitter;
    // mitt has no method for this.
    if (isMitt(emitter))
      return [mark, '*'].every((name) => emitter.all.get(name)?.every((one) => one === this.#ours.get(mark)) ?? true);
    const count = this.#ask('listenerCount', mark);
    if (count !== 0 && count !== 1) return false;
    // Another class's `emit` may reach more than the listeners, as that of a socket does.
    if (ownersOf(emitter, 'emit')[0] !== ownersOf(emitter, 'listenerCount')[0] || this.#hasCatchAll()) return false;
    this.#checkRemoval(mark);
    return count === 0 || this.#ours.has(mark);
  }

  /** Listening first keeps an event ahead of those that the app's listeners emit in answer. */
  #on(name: string, listener: Listener): () => void {
    const emitter = this.#emitter;
    const end = mayPrepend(emitter) ? emitter.prependListener?.(name, listener) : emitter.on(name, listener);
    const off = emitter.off ?? emitter.removeListener ?? (typeof end === 'function' ? end : undefined);
    return () => void off?.call(emitter, name, listener);
  }

  /** If no listener runs before ours, the first event of a delivery's name is its echo, even if `emit` changed it. */
  #tokenOf({ mark, data }: Message): object | undefined {
    const delivery = this.#delivery;
    if (delivery?.event.mark !== mark) return undefined;
    this.#delivery = undefined;
    if (!delivery.isOursFirst || data === delivery.event.data) return undefined;
    delivery.note(delivery);
    return delivery;
  }

  #checkRemoval(mark: Mark): void {
    const ours = this.#ours.get(mark);
    if (ours === undefined) return;
    if (this.#listenersOf(mark)?.includes(ours) ?? this.#ask('listenerCount', mark) !== 0) return;
    this.#ours.delete(mark);
    this.#listener?.notShared(
      `\`${mark}\` is no longer shared, since the app has removed hearsay's listener. Remove your own listeners one by one, or run the app again.`,
    );
  }

  /** An app's own emitter may have a field of the same name. */
  #ask(method: 'listenerCount' | 'listeners' | 'listenersAny', mark?: Mark): unknown {
    return typeof this.#emitter[method] === 'function' ? this.#emitter[method](mark) : undefined;
  }

  #listenersOf(mark: Mark): readonly unknown[] | undefined {
    const listeners = this.#ask('listeners', mark);
    return Array.isArray(listeners) ? listeners : undefined;
  }

  #hasCatchAll(): boolean {
    const listeners = this.#ask('listenersAny');
    return Array.isArray(listeners) && listeners.length > 0;
  }
}

/** EventEmitter2 has patterns under its option `wildcard`, and mitt has `*`. */
function isPattern({ wildcard, delimiter, all }: AnyEmitter, mark: Mark): boolean {
  if (wildcard !== true) return mark === '*' && all instanceof Map;
  return mark.split(String(delimiter)).some((part) => part === '*' || part === '**');
}

/** Exactly what `mitt()` returns. With any further member, `emit` may reach more than the listeners in `all`. */
function isMitt(
  emitter: AnyEmitter,
): emitter is AnyEmitter & { readonly all: ReadonlyMap<string, readonly unknown[]> } {
  return emitter.all instanceof Map && Object.keys(emitter).join() === 'all,on,off,emit';
}

/** Emittery calls listeners with `{ name, data }` from version 2 on, which also gave its class the method `init`. */
function hasEnvelopes(emitter: object): boolean {
  const emittery = ownersOf(emitter, 'emitSerial').at(-1);
  return emittery !== undefined && Object.hasOwn(emittery, 'init');
}

/** Only where one base class has both methods: an app that replaces either may rely on `on` alone. */
function mayPrepend(emitter: object): boolean {
  const [owner] = ownersOf(emitter, 'prependListener');
  return owner !== undefined && owner !== emitter && owner === ownersOf(emitter, 'on')[0];
}

/** The objects in a prototype chain that define a property, nearest first. */
function ownersOf(object: object | null, name: string): readonly object[] {
  if (object === null) return [];
  const others = ownersOf(Reflect.getPrototypeOf(object), name);
  return Object.hasOwn(object, name) ? [object, ...others] : others;
}
