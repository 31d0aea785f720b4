/** Reads and restores the seen-set of one agent as a stream, to move it to another machine. */
import { concat, concatMap, defer, filter, from, map, of, type Observable } from 'rxjs';
import { expectMethods } from '../../base/argument-checks.ts';
import { expect } from '../../base/errors.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import type { SeenEntry, Store } from '../../store/store.ts';

/** The seen-set of one agent. Get it with `node.seen(name)`. @category Basics */
export interface SeenHandle {
  /** A cold Observable of the seen-set's entries on disk, oldest first, each rumor id once. */
  replay(): Observable<SeenEntry>;
  /**
   * Adds rumor ids to the seen-set, dated now. Resolves with their count once they are on disk. An app that has never
   * run then starts with `onLoad`, and not with `onInit`.
   * @throws HearsayError `HEARSAY_BAD_DATA` for an invalid entry, `HEARSAY_STORE_FAILED`, `HEARSAY_CLOSED`; and any
   *   error of the stream
   */
  restore(entries$: Observable<SeenEntry>): Promise<number>;
}

const loadTransfer = /* @__PURE__ */ lazily(() => import('../../store/seen/seen-export-import.ts'));

/** The number of entries in one commit, the same as for a transfer from a file. */
const BATCH_SIZE = 1000;

export function seenHandle(store: Store, agent: string): SeenHandle {
  expect(typeof agent === 'string' && agent !== '', 'name', 'to be the name of an agent', agent);
  return {
    replay: () => defer(() => from(store.replay(agent))),
    restore: async (entries$) => {
      expectMethods('entries$', entries$, 'an Observable, as from `replay()`', 'pipe');
      const counts$ = inBatches(entries$).pipe(
        concatMap(async (entries) => (await loadTransfer()).restoreSeen(store, agent, entries)),
      );
      let total = 0;
      await counts$.forEach((count) => (total += count));
      return total;
    },
  };
}

/**
 * Groups entries into batches, like RxJS's `bufferCount(BATCH_SIZE)`. Importing that operator would add 0.3 KB,
 * gzipped, to every browser bundle.
 */
function inBatches(entries$: Observable<SeenEntry>): Observable<SeenEntry[]> {
  const batch: SeenEntry[] = [];
  const filled$ = entries$.pipe(filter((entry) => batch.push(entry) === BATCH_SIZE));
  return concat(filled$, of(undefined)).pipe(
    map(() => batch.splice(0)),
    filter(({ length }) => length > 0),
  );
}
