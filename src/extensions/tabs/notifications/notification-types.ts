/** The public interface of `tab.notifications`, and its port to the browser. */
import type { Observable } from 'rxjs';

/**
 * - `unsupported`: this browser has no Web Push here. On iOS, only a Home Screen app has it.
 * - `denied`: the user has blocked the site's notifications.
 * - `unavailable`: the node, the relay or the browser's push service cannot. `enable` says why.
 * - `pending`: enabled, and the relay has yet to confirm it.
 * @beta
 */
export type NotificationState = 'unsupported' | 'denied' | 'unavailable' | 'off' | 'pending' | 'on';

/**
 * Web Push for this browser profile. It needs `outbox`, a service worker, and `--push` at the first of `keepers`.
 * @beta
 */
export interface TabNotifications {
  /** It is known before the node opens, as of the last visit. */
  readonly state: NotificationState;
  /** Emits the state at once, and then each change. */
  readonly state$: Observable<NotificationState>;
  /**
   * Asks for the user's permission, so call it directly in the handler of a tap. It then moves the node to this tab,
   * subscribes, and registers at the first of `keepers`. The choice is saved.
   * @returns the new state, which is `off` if the user has dismissed the question, and `pending` if the relay has not
   *   answered within 20 s
   * @throws HearsayError `HEARSAY_BAD_CONFIG` without `outbox` or a service worker, `HEARSAY_NOT_SUPPORTED` if the
   *   relay sends no pushes, `HEARSAY_REFUSED`, `HEARSAY_UNREACHABLE`
   */
  enable(): Promise<NotificationState>;
  /**
   * Ends the browser's subscription, and needs no relay for that. The node deletes the registration as soon as it
   * reaches the relay.
   * @throws HearsayError `HEARSAY_UNREACHABLE` if the browser fails to end the subscription
   */
  disable(): Promise<void>;
}

/** The parts of the Push API in use. */
export interface BrowserSubscription {
  readonly endpoint: string;
  readonly options: { readonly applicationServerKey: ArrayBuffer | null };
  toJSON(): { readonly keys?: Readonly<Record<string, string>> };
  unsubscribe(): Promise<unknown>;
}

export interface BrowserPushManager {
  getSubscription(): Promise<BrowserSubscription | null>;
  subscribe(options: {
    userVisibleOnly: true;
    applicationServerKey: Uint8Array<ArrayBuffer>;
  }): Promise<BrowserSubscription>;
}

export interface PushBrowser {
  permission(): 'default' | 'granted' | 'denied';
  requestPermission(): Promise<unknown>;
  isVisible(): boolean;
  /** Resolves once the page has an active service worker, which may be never. */
  manager(): Promise<BrowserPushManager>;
  /** A text that all tabs share. Both may throw. */
  read(): string | null;
  write(text: string): void;
  /** The permission, the visibility or that text may have changed. */
  onChange(listener: () => void): void;
}
