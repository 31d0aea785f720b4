/**
 * The daily pass that expires stores, boxes, replaced items and registrations for push. Its cursor is in the database,
 * so any instance resumes it after a crash. Each step may be repeated, and of two instances at the same page, the
 * slower one stops.
 */
import { bytesOf, past, textOf } from '../../../../store/keeper/keeper-database.ts';
import { DAY_MS } from '../store-rules.ts';
import { expired } from './changes.ts';
import type { Heads } from './heads.ts';
import { Registrations } from './push/registrations.ts';
import { headIn, HEADS } from './records.ts';

const CURSOR = 'k/cleanup';

interface Cursor {
  /** The day since 1970 on which the pass began. */
  readonly day: number;
  /** Absent once the pass is complete. */
  readonly from?: string;
}

export async function cleanUp(heads: Heads, retainedMs: number, nowMs: number, signal: AbortSignal): Promise<void> {
  const { database } = heads;
  const today = Math.floor(nowMs / DAY_MS);
  let [was] = await database.get([CURSOR]);
  let cursor = was && (JSON.parse(textOf(was)) as Cursor);
  if (cursor === undefined || (cursor.from === undefined && cursor.day !== today))
    cursor = { day: today, from: HEADS[0] };
  while (cursor.from !== undefined) {
    signal.throwIfAborted();
    const page = await database.range(cursor.from, HEADS[1]);
    for (const [path, record] of page) {
      signal.throwIfAborted();
      if (expired(path, headIn(record), retainedMs, nowMs) !== undefined)
        await heads.update(path, (head) => expired(path, head, retainedMs, nowMs));
    }
    const last = page.at(-1);
    if (last === undefined) await new Registrations(heads).expire(nowMs - retainedMs, signal);
    cursor = { day: cursor.day, ...(last !== undefined && { from: past(last[0]) }) };
    const record = bytesOf(JSON.stringify(cursor));
    if (!(await database.commit({ guard: CURSOR, was, puts: [[CURSOR, record]] }))) return;
    was = record;
  }
}
