/**
 * Forces LevelDB to compact the superseded values of agents out of its write-ahead log and its tables, so that erased
 * data leave the disk. Its manifest and its file LOG contain keys, but no values. Other databases offer no such
 * control.
 */
import { double, put, SYNCED, VIEW, type Database, type Operation } from '../database/abstract-level-operations.ts';
import { AgentPart, agentEnd, agentKey, coldKey, JOURNAL_RANGE, LAST_KEY } from '../database/key-layout.ts';
import type { WriteBehind } from '../journal/write-behind.ts';
import { compactable, KEYS } from '../database/disk-space-reclaimer.ts';
import type { SeenLog } from '../seen-log/seen-log.ts';

export interface AgentCompactionPort {
  readonly db: Database;
  readonly behind: WriteBehind;
  readonly seenLog: SeenLog;
}

/** Compacts the agents' key ranges. Call it once the database has the new values. @throws if stale ones may remain */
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
    // A table flushed from the memtable has every version of a key, and LevelDB rewrites a bottom-level table only to
    // merge another into it. So this write creates a table that spans the agent's keys.
    await write(port, async () => [
      ...(await port.seenLog.reads.track(boundsOf(db, agent))),
      ...coldBounds.map((key) => put(key, double(0))),
    ]);
    await compact();
    await write(port, () => Promise.resolve(coldBounds.map((key) => ({ type: 'del', key }))));
  }
  // A database that the caller opened holds the journal, too.
  await level.compactRange(JOURNAL_RANGE.gte, JOURNAL_RANGE.lt, KEYS);
  await awaitIterators(port);
  // Tables that a reader pinned during their compaction are deleted by the next compaction.
  await port.behind.read(() => level.compactRange(LAST_KEY, LAST_KEY, KEYS));
  // `compactRange` reports no failure, but the next write does.
  await write(port, () => Promise.resolve([{ type: 'del', key: LAST_KEY }]));
}

/**
 * Throws if the seen-log is being read, since an iterator pins the tables and values of its snapshot. Iterators over
 * agents need no check: they are serialised with the purge's writes.
 */
export async function awaitIterators({ seenLog }: AgentCompactionPort): Promise<void> {
  await seenLog.idle();
  if (seenLog.readers > 0) throw new Error('the ids are being read');
}

/** The operations that rewrite an agent's first and last key with their current values. An absent `handed` means 0. */
async function boundsOf(db: Database, agent: string): Promise<Operation[]> {
  const [first, last] = [agentKey(agent, AgentPart.ran), agentKey(agent, AgentPart.handed)];
  const [ran, handed] = await db.getMany<Uint8Array, Uint8Array>([first, last], VIEW);
  if (ran === undefined) return [];
  return [
    { type: 'put', key: first, value: ran },
    handed === undefined ? put(last, double(0)) : { type: 'put', key: last, value: handed },
  ];
}

/** Writes under the write-behind's mutex. After a failure, LevelDB needs a new log before any other write. */
function write({ db, behind }: AgentCompactionPort, operations: () => Promise<Operation[]>): Promise<void> {
  return behind.read(async () => {
    if (behind.hasFailed) throw new Error('the database takes nothing');
    await db.batch<Uint8Array, Uint8Array>(await operations(), SYNCED).catch((error: unknown) => {
      behind.failed();
      throw error;
    });
  });
}
