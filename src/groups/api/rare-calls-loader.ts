/** Loads the code of the calls that change a group's members. A page fetches it with the first one at the latest. */
import { lazily } from '../../base/util/lazy-import.ts';
import type * as code from './rare-calls-chunk.ts';

/** `undefined` until the code has loaded. */
export let rareCalls: typeof code | undefined;

export const loadRareCalls: () => Promise<typeof code> = /* @__PURE__ */ lazily(
  async () => (rareCalls = await import('./rare-calls-chunk.ts')),
);
