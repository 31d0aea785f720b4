/**
 * Recognises a change that a store copies from another tab by itself. Under `tabNode` that change also arrives through
 * the log, so as an edit it would count twice, and go back and forth without end.
 */
import { hasOtherTabs, TABS_CHANNEL } from '../../../base/platform/other-tabs.ts';

/** Whether the running code, or its microtask, handles a `storage` event or a message of the app's own channel. */
export function isTabEcho(): boolean {
  // Without another tab, nothing else brings such a change.
  if (!hasOtherTabs()) return false;
  const { event } = globalThis as {
    readonly event?: { readonly type?: string; readonly target?: unknown; readonly isTrusted?: boolean };
  };
  const isBroadcast = event?.target instanceof BroadcastChannel && !event.target.name.startsWith(TABS_CHANNEL);
  // An event that a script dispatches, as `storageState` does, comes from no other tab.
  return (event?.type === 'storage' && event.isTrusted !== false) || isBroadcast;
}
