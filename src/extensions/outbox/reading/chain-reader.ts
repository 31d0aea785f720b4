/** Reads one chain of a friend's outbox at one relay, and gives each envelope for this device once. I/O adapter. */
import { advance, gapBefore, type ReadPosition } from '../core/read-position.ts';
import { entriesIn, type Entry } from '../format/entries.ts';
import { open, type Opened } from '../format/envelope.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import type { OutboxView } from '../saved/outbox-records.ts';

export interface ChainReading {
  readonly session: KeeperSession;
  readonly storeId: string;
  readonly chain: string;
  readonly context: string;
  readonly view: OutboxView;
  readonly position: ReadPosition;
  /** The pair key from the writer. It costs an X25519, so it is not asked for unless there is something to open. */
  key(): Uint8Array | undefined;
  prepareKey(): Promise<unknown> | undefined;
  /** @param gap how many messages are missing before this one. @returns `false` to read it again later */
  take(entries: readonly Entry[], gap: number): Promise<boolean>;
  /** The position or the view has changed. */
  changed(): void;
  /** The relay has not answered a request. */
  readonly failed?: (() => void) | undefined;
}

/** Envelopes that are taken as one. */
interface Run {
  readonly envelopes: Opened[];
  readonly entries: Entry[];
  readonly gap: number;
}

/** A visit that ends during a run reads its envelopes again (our choice: a few windows of bodies). */
const MAX_RUN_ENTRIES = 256;

export function isUnread({ view, chain, position }: Pick<ChainReading, 'view' | 'chain' | 'position'>): boolean {
  return (view.ends[chain] ?? 0) > Math.max(position.serial, view.skipped[chain] ?? 0);
}

/** @returns whether it has reached the end */
export async function readChain(reading: ChainReading): Promise<boolean> {
  const { session, storeId, chain, view, position } = reading;
  let mayGoBack = (view.skipped[chain] ?? 0) > position.serial;
  while (isUnread(reading)) {
    const after = Math.max(position.serial, view.skipped[chain] ?? 0);
    const [page] = await Promise.all([session.read(storeId, chain, after), reading.prepareKey()]);
    if (page === undefined) {
      reading.failed?.();
      return false;
    }
    if (page.items.length === 0 || page.last <= after) return true;
    const envelopes = openAll(reading, page.items);
    const [first] = envelopes;
    // Nothing proves that the skipped envelopes were for others, so they are read again before a gap counts.
    if (mayGoBack && first !== undefined && gapBefore(position, first, entriesIn(first.content)) > 0)
      view.skipped[chain] = 0;
    else if (await takeAll(reading, envelopes)) view.skipped[chain] = page.last;
    else return false;
    mayGoBack &&= envelopes.length === 0;
    reading.changed();
  }
  return true;
}

function openAll({ key, context, position }: ChainReading, items: readonly Uint8Array[]): readonly Opened[] {
  const pairKey = key();
  const opened = items.flatMap((item) => (pairKey && open(pairKey, context, item)) ?? []);
  return opened.filter(({ serial }) => serial > position.serial).sort((a, b) => a.serial - b.serial);
}

async function takeAll(reading: ChainReading, opened: readonly Opened[]): Promise<boolean> {
  const { position } = reading;
  for (const { envelopes, entries, gap } of runsOf(opened, position)) {
    if (!(await reading.take(entries, gap))) return false;
    for (const envelope of envelopes) advance(position, envelope);
    reading.changed();
  }
  return true;
}

/** Joins the envelopes that have only rumors and no gap between them, so that their bodies are fetched together. */
function runsOf(opened: readonly Opened[], start: ReadPosition): readonly Run[] {
  const position = { ...start };
  const runs: Run[] = [];
  let joinable: Run | undefined;
  for (const envelope of opened) {
    if (envelope.serial <= position.serial) continue;
    const entries = entriesIn(envelope.content);
    const gap = gapBefore(position, envelope, entries);
    const isPlain = entries.every(({ type }) => type === 'rumor' || type === 'reference');
    const run: Run = isPlain && gap === 0 && joinable !== undefined ? joinable : { envelopes: [], entries: [], gap };
    if (run !== joinable) runs.push(run);
    run.envelopes.push(envelope);
    for (const entry of entries) run.entries.push(entry);
    joinable = isPlain && run.entries.length < MAX_RUN_ENTRIES ? run : undefined;
    advance(position, envelope);
  }
  return runs;
}
