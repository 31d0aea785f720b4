/** Deletion of an agent's stored state. */
import type { Store } from './store.ts';

/**
 * Deletes the saved values and timers of an agent that is not running, in one commit. Also schedules a purge, which
 * removes from the database's files every value that the agent ever saved, even if it has none left.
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
