/** What a page knows of the other tabs of its `tabNode`. */

/** The name of their `BroadcastChannel` begins with this. */
export const TABS_CHANNEL = 'hearsay-tabs/';

let hasHeard = false;

export function heardOtherTab(): void {
  hasHeard = true;
}

export function hasOtherTabs(): boolean {
  return hasHeard;
}
