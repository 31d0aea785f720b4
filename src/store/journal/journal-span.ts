/**
 * The journal and the database vouch for each other. Each checkpoint comes with the position from which the journal has
 * every record up to it, and the journal drops only what the database has synced. A start compares both.
 */
import {
  double,
  put,
  readChecked,
  readDouble,
  type Database,
  type Operation,
} from '../database/abstract-level-operations.ts';
import { concat } from '../../base/util/concat.ts';
import type { Finding } from '../database/corruption-report.ts';
import { valueKey } from '../database/key-layout.ts';
import type { FoundSpan } from './journal-interface.ts';

/** Two doubles: that position, and the checkpoint. A release up to 0.12 moves the checkpoint alone, which voids it. */
const SPAN_KEY: Uint8Array = valueKey('~span');

/** The database's view of the journal. */
export interface ExpectedSpan {
  /** `undefined` if the database does not say. */
  readonly from: number | undefined;
  readonly checkpoint: number;
  /** No rumor lies before this position. */
  readonly rumorsFrom: number;
}

export function putSpan(from: number, checkpoint: number): Operation {
  return put(SPAN_KEY, concat([double(from), double(checkpoint)]));
}

export async function readSpanFrom(db: Database, checkpoint: number): Promise<number | undefined> {
  const span = await readChecked(db, SPAN_KEY, 'a value of the node');
  return span && readDouble(span.subarray(8)) === checkpoint ? readDouble(span.subarray(0, 8)) : undefined;
}

export interface JournalFindings {
  /** Records that the journal has lost. */
  readonly journal: Finding | undefined;
  /** Changes that are in neither, because the database has gone back to before the journal's start. */
  readonly database: Finding | undefined;
}

/** @param damaged the number of corrupt bytes in the journal */
export function compareSpans(expected: ExpectedSpan, found: FoundSpan | undefined, damaged: number): JournalFindings {
  const { checkpoint } = expected;
  const corrupt = {
    found: `${damaged} damaged bytes in the journal`,
    lost: ['some rumors, and perhaps some of the last commits'],
    kept: found?.kept,
  };
  const journal = damaged > 0 ? corrupt : found && missingRecords(expected, found);
  if (found === undefined || found.from <= checkpoint) return { journal, database: undefined };
  const gap = `the database ends at position ${checkpoint}, and the journal begins at ${found.from}`;
  return { journal, database: { found: gap, lost: ['changes that are older than the journal'], kept: undefined } };
}

function missingRecords({ from, checkpoint, rumorsFrom }: ExpectedSpan, found: FoundSpan): Finding | undefined {
  const hadRumors = rumorsFrom < found.from;
  // Releases up to 0.12 synced no record by default, and went on behind a gap. Only a new loss of rumors counts then.
  const isMissing = from === undefined ? found.isShort && hadRumors : from < Math.min(found.from, checkpoint);
  if (!isMissing) return undefined;
  const lost = hadRumors ? ['some rumors'] : [];
  return { found: `the journal lacks records before position ${found.from}`, lost, kept: undefined };
}
