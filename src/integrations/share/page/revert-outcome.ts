/** Tells how much of a revert counts. Its result alone says only that a change was logged. */
import type { Observable } from 'rxjs';
import type { AgentEvent } from '../../../base/agent.ts';

export async function revertOutcome(
  events$: Observable<AgentEvent>,
  revert: () => Promise<boolean>,
): Promise<'whole' | 'partial' | 'none'> {
  let isPartial = false;
  let isListening = false;
  const watching = events$.subscribe(({ reason, count }) => {
    // A change of an earlier version is reverted in that version, beneath what newer ones have written.
    isPartial ||= isListening && (reason === 'overridden' || (reason === 'superseded' && count !== undefined));
  });
  // A new subscriber may first get the events of the start.
  isListening = true;
  try {
    if (!(await revert())) return 'none';
    return isPartial ? 'partial' : 'whole';
  } finally {
    watching.unsubscribe();
  }
}
