/** `tab.notifications`. Only a page with `outbox` and a service worker, or one that calls it, loads the rest. */
import { distinctUntilChanged, map, NEVER, startWith, type Observable } from 'rxjs';
import type { Clock } from '../../../base/clock.ts';
import { expect } from '../../../base/errors.ts';
import { lazily } from '../../../base/util/lazy-import.ts';
import type { PushPort } from '../../outbox/push/push-port.ts';
import type { NotificationState, PushBrowser, TabNotifications } from './notification-types.ts';
import { PushSettings } from './push-settings.ts';
import type { PushSubscriber } from './push-subscriber.ts';

export interface NotificationsPort {
  readonly clock: Clock;
  hasOutbox(): boolean;
  /** Moves the node to this tab. */
  need(): void;
}

const loadSubscriber = /* @__PURE__ */ lazily(() => import('./push-subscriber.ts'));

export class PageNotifications {
  readonly facade: TabNotifications;
  readonly #settings: PushSettings | undefined;
  readonly #port: NotificationsPort;
  #subscriber: PushSubscriber | undefined;
  #outbox: PushPort | undefined;
  #awaitsWorker = false;

  constructor(browser: PushBrowser | undefined, port: NotificationsPort) {
    const settings = browser && new PushSettings(browser);
    const state = (): NotificationState => {
      if (settings === undefined) return 'unsupported';
      return port.hasOutbox() ? settings.state : 'unavailable';
    };
    const changed$: Observable<void> = settings?.changed ?? NEVER;
    this.#settings = settings;
    this.#port = port;
    this.facade = Object.freeze({
      get state() {
        return state();
      },
      state$: changed$.pipe(startWith(undefined), map(state), distinctUntilChanged()),
      enable: () => this.#enable().then(state),
      disable: () => this.#disable(),
    });
  }

  /** @param outbox that of the node which this tab now holds, if any */
  hold(outbox: PushPort | undefined): void {
    const settings = this.#settings;
    this.#outbox = outbox;
    this.#subscriber?.hold(outbox);
    if (settings === undefined || outbox === undefined || this.#awaitsWorker) return;
    this.#awaitsWorker = true;
    // Ahead of the tap, within which iOS needs the subscription.
    settings.browser
      .manager()
      .then(() => this.#load(settings))
      .catch(() => (this.#awaitsWorker = false));
  }

  /** Nothing may be awaited before the browser is asked. */
  async #enable(): Promise<void> {
    const settings = this.#settings;
    expect(this.#port.hasOutbox(), 'outbox', 'to be true, for notifications', false);
    if (settings === undefined || settings.state === 'denied') return;
    await (this.#subscriber?.subscribeInTap() ?? settings.browser.requestPermission());
    settings.changed.next();
    if (settings.browser.permission() !== 'granted') return;
    this.#port.need();
    await (await this.#load(settings)).enable();
  }

  async #disable(): Promise<void> {
    if (this.#settings !== undefined) await (await this.#load(this.#settings)).disable();
  }

  async #load(settings: PushSettings): Promise<PushSubscriber> {
    const code = await loadSubscriber();
    if (this.#subscriber !== undefined) return this.#subscriber;
    this.#subscriber = new code.PushSubscriber(settings, this.#port.clock);
    this.#subscriber.hold(this.#outbox);
    return this.#subscriber;
  }
}
