/** The counterpart of browser-push.ts in Node. */
import type { PushBrowser } from './notification-types.ts';

export function pushBrowser(_dir: string): PushBrowser | undefined {
  return undefined;
}
