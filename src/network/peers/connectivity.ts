/** Derives `status.connection` for an app that has nobody online. It sends nothing. I/O adapter. */
import { Subject, type Observable } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import type { Solitude } from '../../base/delivery-trace-types.ts';
import type { BootstrapNodes } from './addresses/bootstrap-nodes.ts';
import type { ConnectionManager } from './connections/connection-manager.ts';
import type { Overlays } from './overlays/overlays.ts';

/**
 * How long a friend's link that has come or gone says nothing about an app. The friend has yet to subscribe, or the
 * link to the relay has yet to end as well (our choice: several round trips through a relay).
 */
const SETTLE_MS = 2_000;

export interface ConnectivityPort {
  readonly bootstrap: Pick<BootstrapNodes, 'haveAllFailed' | 'urls'>;
  readonly connections: Pick<ConnectionManager, 'all' | 'isDialling' | 'named'>;
  readonly overlays: Pick<Overlays, 'solitudeOf'>;
  /** The clock of `connections`. */
  readonly driver: { readonly now: () => number };
}

export class Connectivity {
  readonly #changes = new Subject<void>();
  /** Emits whenever a result may have changed. */
  readonly changes$: Observable<void> = this.#changes.asObservable();
  readonly #port: ConnectivityPort;
  readonly #clock: Clock;
  #timer: { readonly atMs: number; cancel(): void } | undefined;
  #isClosed = false;

  /** @param port is still under construction */
  constructor(port: ConnectivityPort, clock: Clock) {
    this.#port = port;
    this.#clock = clock;
  }

  readonly changed = (): void => this.#changes.next();

  now(): number {
    return this.#port.driver.now();
  }

  inOpenNetwork(name: string): Solitude {
    return this.isCutOff ? 'offline' : this.#port.overlays.solitudeOf(name);
  }

  /** @param startedMs when the app started, by {@link now} */
  amongFriends(startedMs: number): Solitude {
    const { bootstrap, connections } = this.#port;
    if (this.isCutOff) return 'offline';
    const hasRelay = connections.named.length > 0;
    if (!hasRelay && bootstrap.urls.length > 0) return 'connecting';
    const friends = [...connections.all].filter(({ isPal, reasons }) => isPal || reasons.size > 0);
    if (
      connections.isDialling(
        friends.map(({ peer }) => peer),
        false,
      )
    )
      return 'connecting';
    const hasFriend = friends.some(({ link }) => link !== undefined);
    const changedMs = friends.reduce(
      (ms, { sinceMs }) => Math.max(ms, sinceMs ?? ms),
      hasFriend ? startedMs : -Infinity,
    );
    if (this.#isAhead(changedMs + SETTLE_MS)) return 'connecting';
    return hasRelay || hasFriend ? 'alone' : 'offline';
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  get isCutOff(): boolean {
    const { bootstrap, connections } = this.#port;
    return bootstrap.haveAllFailed && connections.named.length === 0;
  }

  /** If the time has yet to come, `changes$` emits then. */
  #isAhead(atMs: number): boolean {
    const leftMs = atMs - this.now();
    if (leftMs <= 0) return false;
    if (this.#isClosed || (this.#timer?.atMs ?? Infinity) <= atMs) return true;
    this.#timer?.cancel();
    const cancel = this.#clock.after(leftMs, () => {
      this.#timer = undefined;
      this.changed();
    });
    this.#timer = { atMs, cancel };
    return true;
  }
}
