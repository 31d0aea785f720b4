/** Loads the code of the calls that change a group's members. A page fetches it with the first one at the latest. */
import { lazily } from '../../base/util/lazy-import.ts';
import type * as code from './change-code.ts';

/** `undefined` until the code has loaded. */
export let changeCode: typeof code | undefined;

export const loadChangeCode: () => Promise<typeof code> = /* @__PURE__ */ lazily(
  async () => (changeCode = await import('./change-code.ts')),
);
