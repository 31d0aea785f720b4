/** Starts a temporary node for the duration of one CLI command, on the data directory of a node that is not running. */
import { setImmediate } from 'node:timers/promises';
import { MAX_SEEN_IDS } from '../../base/ids.ts';
import type { Limits } from '../../base/limits.ts';
import { createNode } from '../../node/create-node.ts';
import type { HearsayNode } from '../../node/hearsay-node.ts';
import { nameOptionFor } from './saved-user-display-name.ts';
import { note } from './terminal-output.ts';
import type { Terminal } from './terminal-output.ts';

/**
 * Sets every limit that makes a node evict stored data to its maximum, for a temporary node that runs one command in
 * the directory of a stopped node. The limits with which the stopped node ran are not saved on disk, and may be above
 * the defaults, so the defaults could delete data that it would keep. The stopped node enforces its own limits again
 * when it next starts.
 */
export const WITHOUT_EVICTION: Partial<Limits> = {
  maxPals: Number.MAX_SAFE_INTEGER,
  maxSavedBytes: Number.MAX_SAFE_INTEGER,
  maxSeen: MAX_SEEN_IDS,
  seenRetentionMs: Number.MAX_SAFE_INTEGER,
  maxPayloadWindowBytes: Number.MAX_SAFE_INTEGER,
};

/**
 * Starts a node in the data directory `dir` for the duration of one CLI command. The node accepts no incoming
 * connections. If its database turns out to be damaged, a warning is printed to standard error.
 */
export async function startTemporaryNode(dir: string, terminal: Terminal): Promise<HearsayNode> {
  const node = await createNode({ dir, listen: false, ...(await nameOptionFor(dir)), limits: WITHOUT_EVICTION });
  await reportDamage(node, terminal);
  return node;
}

/** Reports on standard error that a node has found its database damaged. Call it right after `createNode`. */
export async function reportDamage(node: HearsayNode, terminal: Terminal): Promise<void> {
  node.events$.subscribe((event) => {
    if (event.type === 'damaged') note(terminal, event.error.message, 'yellow');
  });
  // If the node found its database damaged while starting, it emits the `damaged` event in the next turn of the event
  // loop. Wait for that turn, or a quick command could close the node before the warning is printed.
  await setImmediate();
}
