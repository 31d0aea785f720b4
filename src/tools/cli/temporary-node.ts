/** Starts a node for the length of one command, in the directory of a node that is not running. */
import { setImmediate } from 'node:timers/promises';
import type { Limits } from '../../base/limits.ts';
import { createNode } from '../../node/create-node.ts';
import type { HearsayNode } from '../../node/hearsay-node.ts';
import { MAX_IDS } from '../../store/seen/id-ring.ts';
import { readName } from './saved-user-display-name.ts';
import { note } from './terminal-output.ts';
import type { Terminal } from './terminal-output.ts';

/**
 * The highest value of each limit by which a node evicts stored data. The stopped node's limits are not saved, and may
 * be above the defaults. It applies them at its next start.
 */
const WITHOUT_EVICTION: Partial<Limits> = {
  maxPals: Number.MAX_SAFE_INTEGER,
  maxSavedBytes: Number.MAX_SAFE_INTEGER,
  maxSeen: MAX_IDS,
  seenRetentionMs: Number.MAX_SAFE_INTEGER,
  maxPayloadWindowBytes: Number.MAX_SAFE_INTEGER,
};

/** Starts a node that does not listen, and that reports a damaged database on standard error. */
export async function startTemporaryNode(dir: string, terminal: Terminal): Promise<HearsayNode> {
  const node = await createNode({ dir, listen: false, name: await readName(dir), limits: WITHOUT_EVICTION });
  node.events$.subscribe((event) => {
    if (event.type === 'damaged') note(terminal, event.error.message, 'yellow');
  });
  // The node reports a repair in the turn after its start, and a quick command could close it before then.
  await setImmediate();
  return node;
}
