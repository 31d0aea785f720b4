/** I/O adapter. Keeps a session's own changes an interval apart, except in a hidden page, which may never run again. */
import type { Clock } from '../../../base/clock.ts';

interface Listened {
  addEventListener(type: string, listener: () => void): void;
  removeEventListener(type: string, listener: () => void): void;
}

const page = globalThis as unknown as Listened & { readonly document?: Listened & { readonly hidden?: boolean } };

export class Pacer {
  readonly #due: (mayEnd: boolean) => void;
  #sentAt = 0;
  #intervalMs = 0;
  #stop: (() => void) | undefined;

  /** @param due hears that the wait is over, or that the page may end */
  constructor(due: (mayEnd: boolean) => void) {
    this.#due = due;
  }

  sent(nowMs: number, intervalMs: number): void {
    [this.#sentAt, this.#intervalMs] = [nowMs, intervalMs];
  }

  /** How long own changes may still wait. @param intervalMs by default, that of the last change */
  leftMs(nowMs: number, intervalMs: number = this.#intervalMs): number {
    if (nowMs < this.#sentAt || page.document?.hidden === true) return 0;
    return Math.max(0, this.#sentAt + intervalMs - nowMs);
  }

  /** Calls `due` when the interval ends, or the page hides. */
  wait(clock: Clock, intervalMs?: number): void {
    if (this.#stop !== undefined) return;
    const { document } = page;
    const hidden = (): void => this.#end(true);
    const cancel = clock.after(this.leftMs(clock.now(), intervalMs), () => this.#end(false));
    const listen = (verb: keyof Listened): void => {
      if (document === undefined) return;
      for (const type of ['visibilitychange', 'freeze']) document[verb](type, hidden);
      page[verb]('pagehide', hidden);
    };
    listen('addEventListener');
    this.#stop = () => (cancel(), listen('removeEventListener'));
  }

  cancel(): void {
    this.#stop?.();
    this.#stop = undefined;
  }

  #end(mayEnd: boolean): void {
    this.cancel();
    this.#due(mayEnd);
  }
}
