/**
 * Tells whether all pages of a device are hidden. I/O adapter. The node may run in a hidden tab while another one shows
 * its data, so a visible tab keeps announcing itself. That is a lease, which also ends if the tab crashes.
 */
import type { Clock } from '../clock.ts';
import type { PeerId } from '../ids.ts';

/** Outlasts two late announcements, and a glance at another tab (our choice). */
const LEASE_MS = 3_000;

const page = globalThis as unknown as { readonly document?: EventTarget & { readonly hidden?: boolean } };

const channelOf = (device: PeerId) => new BroadcastChannel(`hearsay-visible/${device}`);

/** A tab that shows the data of a node in another tab calls this about once a second. */
export function announceIfVisible(device: PeerId): void {
  if (page.document?.hidden !== false) return;
  const channel = channelOf(device);
  channel.postMessage(null);
  channel.close();
}

/** Reports each time that this page alone is hidden or shown. @returns a function that ends the reports */
export function watchPage(report: (isHidden: boolean) => void): () => void {
  const { document } = page;
  if (document?.hidden === undefined) return () => undefined;
  const changed = (): void => report(document.hidden === true);
  document.addEventListener('visibilitychange', changed);
  return () => document.removeEventListener('visibilitychange', changed);
}

/**
 * A device begins as visible, and outside a page it stays so.
 * @param report may get the same value several times in a row
 * @returns a function that ends the reports
 */
export function watchVisibility(device: PeerId, clock: Clock, report: (isHidden: boolean) => void): () => void {
  const { document } = page;
  if (document?.hidden === undefined || !('BroadcastChannel' in globalThis)) return () => undefined;
  let cancel: (() => void) | undefined;
  const renewLease = (): void => {
    cancel?.();
    cancel = document.hidden === true ? clock.after(LEASE_MS, () => report(true)) : undefined;
    report(false);
  };
  const channel = channelOf(device);
  channel.onmessage = renewLease;
  const unwatch = watchPage(renewLease);
  renewLease();
  return () => {
    cancel?.();
    channel.close();
    unwatch();
  };
}
