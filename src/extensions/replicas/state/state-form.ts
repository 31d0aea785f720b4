/** The form `state`: a store's actions run once, and their changes travel. */
import { assert } from '../../../base/errors.ts';
import { lazily } from '../../../base/util/lazy-import.ts';
import type { Form } from '../layer/replica.ts';
import { decode, parse } from '../layer/values.ts';
import { followInputs } from './last-input.ts';
import { checkPart, STATE_MARK } from './changes.ts';
import { SharedStore, type StateRules } from './shared-store.ts';
import type { StateReplica } from './state-replica.ts';

let Replica: typeof StateReplica | undefined;

export const loadReplica: () => Promise<void> = /* @__PURE__ */ lazily(async () => {
  Replica = (await import('./state-replica.ts')).StateReplica;
});

/** Friends see typing as it happens, and the log of a lone writer stays small (our choice). */
const AUTO_INTERVAL_MS = { together: 100, alone: 1_000, typingAlone: 30_000 };

/** Watched typing is live in the first twentieth of the log. Each further one adds a second, up to three. */
const watchedTypingMs = (fill: number): number => Math.min(3, Math.floor(20 * fill)) * 1_000;

/** @throws HearsayError `HEARSAY_BAD_CONFIG`, or `HEARSAY_BAD_DATA` for a value that cannot be shared */
export function stateForm(object: object, rules: StateRules<object>): Form {
  const store = new SharedStore(object, rules);
  const { intervalMs = store.text.length > 0 ? 'auto' : 0 } = rules;
  if (store.text.length > 0) followInputs();
  // A page then fetches this code beside the node's. A start reports a failure.
  loadReplica().catch(() => undefined);
  return {
    schemas: new Map([[STATE_MARK, checkPart]]),
    // The checkpoints that 0.6 saved have no packed ids.
    version: `${store.format} packed`,
    earlierVersion: store.format,
    intervalMs: (isAlone) => (intervalMs === 'auto' ? AUTO_INTERVAL_MS[isAlone() ? 'alone' : 'together'] : intervalMs),
    typingMs:
      intervalMs === 'auto' && store.text.length > 0
        ? (isAlone, fill) => (isAlone ? AUTO_INTERVAL_MS.typingAlone : watchedTypingMs(fill))
        : undefined,
    ready: store.ready,
    early: {
      edit: () => store.edit(),
      disown: ([, after]) => void (store.cache = decode(parse(after))),
      subscribe: (listener) => store.watch(listener),
    },
    load: () => (Replica === undefined ? loadReplica() : undefined),
    open(port) {
      assert(Replica !== undefined, 'a form is loaded before it opens');
      return new Replica(store, port);
    },
  };
}
