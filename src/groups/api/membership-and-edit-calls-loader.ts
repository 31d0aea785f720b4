/**
 * Loads `membership-and-edit-calls-chunk.ts` on demand. A page fetches it at the latest when the app first makes one of
 * its calls, such as `invite` or `leave`.
 */
import { lazily } from '../../base/util/lazy-import.ts';
import type * as code from './membership-and-edit-calls-chunk.ts';

/** The module `membership-and-edit-calls-chunk.ts`, or `undefined` until it has loaded. */
export let rareCalls: typeof code | undefined;

export const loadRareCalls: () => Promise<typeof code> = /* @__PURE__ */ lazily(
  async () => (rareCalls = await import('./membership-and-edit-calls-chunk.ts')),
);
