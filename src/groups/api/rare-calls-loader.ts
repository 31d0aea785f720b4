/** Loads `rare-calls-chunk.ts` on demand. A page fetches it with the first such call at the latest. */
import { lazily } from '../../base/util/lazy-import.ts';
import type * as code from './rare-calls-chunk.ts';

/** `undefined` until the code has loaded. */
export let rareCalls: typeof code | undefined;

export const loadRareCalls: () => Promise<typeof code> = /* @__PURE__ */ lazily(
  async () => (rareCalls = await import('./rare-calls-chunk.ts')),
);
