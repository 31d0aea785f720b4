/** The Push API and the Notifications API of a page. I/O adapter. */
import type { PushBrowser } from './notification-types.ts';

const PERMISSION = 'notifications';

/** `undefined` if the browser lacks them, as on plain HTTP, or in a tab on iOS. */
export function pushBrowser(dir: string): PushBrowser | undefined {
  if (!('document' in globalThis)) return undefined;
  if (!('serviceWorker' in navigator && 'PushManager' in globalThis && 'Notification' in globalThis)) return undefined;
  const key = `hearsay-notifications/${JSON.stringify(dir)}`;
  const followPermission = async (listener: () => void): Promise<void> =>
    (await navigator.permissions.query({ name: PERMISSION })).addEventListener('change', listener);
  return {
    permission: () => Notification.permission,
    requestPermission: () => Notification.requestPermission(),
    isVisible: () => !document.hidden,
    manager: async () => (await navigator.serviceWorker.ready).pushManager,
    read: () => localStorage.getItem(key),
    write: (text) => localStorage.setItem(key, text),
    onChange(listener) {
      document.addEventListener('visibilitychange', listener);
      addEventListener('storage', (event) => (event.key ?? key) === key && listener());
      // Not every browser reports a changed permission.
      addEventListener('focus', listener);
      followPermission(listener).catch(() => undefined);
    },
  };
}
