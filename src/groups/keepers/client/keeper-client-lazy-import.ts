/**
 * Loads the keeper client on demand. A page that has just created or joined a group fetches the client when it first
 * needs it, or when it prefetches all lazily imported code in the background. Until then the group behaves as if no
 * keeper had answered yet. I/O adapter.
 */
import { BehaviorSubject } from 'rxjs';
import { lazily } from '../../../base/util/lazy-import.ts';
import type * as code from './keeper-chunk.ts';

/**
 * The module `keeper-chunk.ts`, which all groups share. It is `undefined` until it has been imported, which happens
 * when a group needs it, or when a web page prefetches it in the background.
 */
export const keeperCode$: BehaviorSubject<typeof code | undefined> = /* @__PURE__ */ new BehaviorSubject<
  typeof code | undefined
>(undefined);

export const loadKeeperCode: () => Promise<void> = /* @__PURE__ */ lazily(async () =>
  keeperCode$.next(await import('./keeper-chunk.ts')),
);
