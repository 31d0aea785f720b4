/**
 * Forces LevelDB to compact the superseded values of agents out of its write-ahead log and its tables, so that erased
 * data leave the disk. Its manifest and its file LOG contain keys, but no values. Other databases offer no such
 * control.
 */
import { double, put, VIEW } from '../database/abstract-level-operations.ts';
import type { Database, Operation } from '../database/abstract-level-operations.ts';
import { AgentPart, agentEnd, agentKey, coldKey, JOURNAL_RANGE, LAST_KEY } from '../database/key-layout.ts';
import type { WriteBehind } from '../journal/write-behind.ts';
import { compactable, KEYS } from '../database/disk-space-reclaimer.ts';
import type { SeenLog } from '../seen-log/seen-log.ts';

export interface AgentCompactionPort {
  readonly db: Database;
  readonly behind: WriteBehind;
  readonly ids: SeenLog;
}

/**
 * Compacts the agents' key ranges. Call it once the database has the values that replace the erased ones.
 * @throws if erased values may remain in LevelDB's files
 */
export async function compactAgents(port: AgentCompactionPort, agents: readonly string[]): Promise<void> {
  const { db } = port;
  const level = compactable(db);
  if (level === undefined) return;
  await awaitIterators(port);
  for (const agent of agents) {
    const [first, last] = [agentKey(agent, 0), agentEnd(agent)];
    const coldBounds = [coldKey(first), coldKey(last)] as const;
    const compact = async (): Promise<void> => {
      await level.compactRange(first, last, KEYS);
      await level.compactRange(...coldBounds, KEYS);
    };
    await compact();
    // Old values can survive one compaction: a table file flushed from the memtable has every version of a key, and
    // LevelDB rewrites a bottom-level table only to merge another into it. Writing the agent's first and last key again
    // creates a table that spans all its keys, so the second compaction must do that merge.
    await write(port, async () => [...(await boundsOf(db, agent)), ...coldBounds.map((key) => put(key, double(0)))]);
    await compact();
    await write(port, () => Promise.resolve(coldBounds.map((key) => ({ type: 'del', key }))));
  }
  // If the app supplied the database, the journal is stored inside it, not in files. The journal's overwritten records
  // must be compacted away too.
  await level.compactRange(JOURNAL_RANGE.gte, JOURNAL_RANGE.lt, KEYS);
  await awaitIterators(port);
  // LevelDB cannot delete an obsolete table file while an open iterator uses it, and tries again only at its next
  // compaction. Trigger one, on an empty key range, so that such files leave the disk now.
  await port.behind.read(() => level.compactRange(LAST_KEY, LAST_KEY, KEYS));
  // LevelDB's `compactRange` does not report a failed compaction, but the next write to the database then fails. So
  // make a harmless write, the deletion of an unused key, to find out whether the compaction succeeded.
  await write(port, () => Promise.resolve([{ type: 'del', key: LAST_KEY }]));
}

/**
 * Makes sure that the seen-log has no LevelDB iterator open, because an open iterator keeps LevelDB from deleting the
 * files that still contain erased data. It waits until the seen-log has finished deleting or merging its batches, and
 * throws if the seen-log is still being read then. Iterators over the state of agents need no such check, since they
 * hold a mutex that this module's database writes also acquire.
 */
async function awaitIterators({ ids }: AgentCompactionPort): Promise<void> {
  await ids.idle();
  if (ids.readers > 0) throw new Error('the ids are being read');
}

/**
 * The operations that write an agent's first and last database key again, unchanged, which forces LevelDB to compact
 * all keys between them. The last key holds the agent's cursor in its rumor log. If absent, it is written as 0, which
 * means the same.
 */
async function boundsOf(db: Database, agent: string): Promise<Operation[]> {
  const [first, last] = [agentKey(agent, AgentPart.ran), agentKey(agent, AgentPart.handed)];
  const [ran, handed] = await db.getMany<Uint8Array, Uint8Array>([first, last], VIEW);
  if (ran === undefined) return [];
  return [
    { type: 'put', key: first, value: ran },
    handed === undefined ? put(last, double(0)) : { type: 'put', key: last, value: handed },
  ];
}

/**
 * Writes directly to the database, while holding the mutex of the write-behind buffer, which normally applies the
 * journal's changes to the database. After a failed write, LevelDB must start a new internal log file before it is
 * written to again. So a failure is reported to the buffer, which then recovers the database, for example by reopening
 * it.
 */
function write({ db, behind }: AgentCompactionPort, operations: () => Promise<Operation[]>): Promise<void> {
  return behind.read(async () => {
    if (behind.hasFailed) throw new Error('the database takes nothing');
    await db.batch<Uint8Array, Uint8Array>(await operations(), VIEW).catch((error: unknown) => {
      behind.failed();
      throw error;
    });
  });
}
