/**
 * Remembers on disk that a keeper must audit its records after damage. The start that repairs a directory need not be
 * one that runs its keepers.
 */
import type { Store } from '../store.ts';

/** The keys of node-wide values, one for each kind of keeper. */
const DUE = { friends: '~audit-friends', anybody: '~audit-anybody' } as const;

/** Call it before the evidence of damage is cleared. */
export function requestAudits(store: Store): Promise<void> {
  for (const key of Object.values(DUE)) store.writeMeta(key, Uint8Array.of(1));
  return store.flush();
}

/** @param audit runs again at the next start unless it resolves */
export async function auditIfDue(store: Store, keeper: keyof typeof DUE, audit: () => Promise<void>): Promise<void> {
  if ((await store.readMeta(DUE[keeper])) === undefined) return;
  await audit();
  store.writeMeta(DUE[keeper], new Uint8Array(0));
}
