/** Deletion of an agent's stored state. */
import type { Store } from './store.ts';

/**
 * Deletes the values and timers of a stopped agent in one commit, and schedules a purge of all that it ever saved.
 * @throws HearsayError `HEARSAY_STORE_FAILED`, `HEARSAY_CLOSED`
 */
export async function eraseAgent(store: Store, agent: string): Promise<void> {
  await store.flush();
  const state = await store.readAgent(agent, 'stubs');
  if (state === undefined) return;
  const saves = [...state.saved.keys()].map((key) => ({ key, value: undefined }));
  const timers = [...state.timers.keys()].map((wire) => ({ wire, atMs: undefined }));
  await new Promise<void>((resolve, reject) =>
    store.append({ agent, saves, timers, isErasure: true }, (error) =>
      error === undefined ? resolve() : reject(error),
    ),
  );
}
