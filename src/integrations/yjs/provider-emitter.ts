/** The event emitter of the Yjs provider, compatible with y-webrtc and y-websocket. */
import { expectFunction, expectText } from '../../base/argument-checks.ts';

/** The events of the usual Yjs providers, with the arguments that y-webrtc and y-websocket give them. @beta */
export interface ProviderEvents {
  /**
   * Emitted after the constructor, `connect()`, `disconnect()` and `destroy()`. Its argument has `status`, which is
   * `'connected'` or `'disconnected'`, and the boolean `connected`.
   */
  readonly status: { readonly status: 'connected' | 'disconnected'; readonly connected: boolean };
  /** Emitted with `true` when the document is synced, and with `false` after `disconnect()` and `destroy()`. */
  readonly sync: boolean;
  /**
   * Emitted with `{ synced: true }` when the document is synced: it has caught up with the updates on this device's
   * disk and those of the members who are online. Unlike `sync`, it is not emitted on a disconnect.
   */
  readonly synced: { readonly synced: true };
}

type Listener<Event> = (event: Event) => void;

/** A provider's event methods. Any name is accepted, since editors also listen for other providers' events. */
export class ProviderEmitter {
  readonly #listeners = new Map<string, Set<Listener<never>>>();

  /** Accepts any name, since editors also listen for the events of other providers. */
  on<Name extends keyof ProviderEvents>(name: Name, listener: Listener<ProviderEvents[Name]>): void;
  on(name: string, listener: Listener<never>): void;
  on(name: string, listener: Listener<never>): void {
    expectText('name', name);
    expectFunction('listener', listener);
    this.#listeners.set(name, (this.#listeners.get(name) ?? new Set()).add(listener));
  }

  /** As `on`, for the next such event only. */
  once<Name extends keyof ProviderEvents>(name: Name, listener: Listener<ProviderEvents[Name]>): void;
  once(name: string, listener: Listener<never>): void;
  once(name: string, listener: Listener<never>): void {
    expectFunction('listener', listener);
    const first = (event: never): void => {
      this.off(name, first);
      listener(event);
    };
    this.on(name, first);
  }

  /** Removes a listener of `on` or `once`. */
  off(name: string, listener: Listener<never>): void {
    this.#listeners.get(name)?.delete(listener);
  }

  /**
   * Calls the listeners of an event.
   * @param args the listeners' arguments
   */
  emit<Name extends keyof ProviderEvents>(name: Name, args: readonly [ProviderEvents[Name]]): void;
  emit(name: string, args: readonly unknown[]): void;
  emit(name: string, args: readonly unknown[]): void {
    for (const listener of [...(this.#listeners.get(name) ?? [])])
      (listener as (...args: readonly unknown[]) => void)(...args);
  }
}
