/** Lists one agent's part of the seen-set. Only the log says whose an id is, and only RAM whether it still counts. */
import { BUCKET_MS } from '../database/key-layout.ts';
import { agentAt, ID_RECORD_BYTES, readId } from '../seen/id-record.ts';
import { IdRing } from '../seen/id-ring.ts';
import { randomHashKey } from '../seen/random-hash-key.ts';
import type { SeenSet } from '../seen/seen-set.ts';
import type { SeenEntry } from '../store.ts';
import type { SeenLog } from './seen-log.ts';

/** @param numbers those of the agent in the log's records */
export async function* replaySeen(log: SeenLog, set: SeenSet, numbers: readonly number[]): AsyncGenerator<SeenEntry> {
  const yielded = new IdRing(Math.max(set.size, 1), randomHashKey(), () => ({}));
  for await (const [{ bucket }, value] of log.entries()) {
    for (let at = 0; at < value.length; at += ID_RECORD_BYTES) {
      if (!numbers.includes(agentAt(value, at)) || yielded.findBytes(value, at) >= 0) continue;
      yielded.add();
      const id = readId(value, at);
      const seen = set.get(id);
      if (seen !== undefined) yield { id, ...seen, sinceMs: bucket * BUCKET_MS };
    }
  }
}
