/** The public interface of `tab.notifications`, and its port to the browser. */
import type { Observable } from 'rxjs';

/** Whether this page gets notifications: see docs/extensions/outboxes/reference.md#notificationstate. @beta */
export type NotificationState =
  /** There is no Web Push here, as on plain HTTP, outside a page, or on iOS outside a Home Screen app. */
  | 'unsupported'
  /** The user has blocked the site's notifications. */
  | 'denied'
  /** The node, the relay or the browser's push service cannot. `enable` says why. */
  | 'unavailable'
  /** The user has not enabled them. */
  | 'off'
  /** They are enabled, and the relay has yet to confirm that. No further call is needed. */
  | 'pending'
  /**
   * The relay has confirmed the registration. If the permission later reads `default`, as is reported of iOS, the state
   * stays while the browser has the subscription.
   */
  | 'on';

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
