/** Applies the user's trust to one app's chains, whether or not the app runs. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { groupBy } from '../../../base/util/group-by.ts';
import { HEAD_POKE } from '../../../marks/reserved-paths.ts';
import { draftsOf, revealGap } from '../core/drafts.ts';
import { RUMOR_LIFE_MS, rumorsIn } from '../core/read-position.ts';
import { strandedFor } from '../core/stranded-rumors.ts';
import { encodeEntries, entriesIn, type Entry } from '../format/entries.ts';
import { contextOf } from '../format/outbox-keys.ts';
import type { AppRecord, OutboxRecords } from '../saved/outbox-records.ts';
import type { Audiences } from './audiences.ts';
import { endInheritances } from './inheritances.ts';

interface App {
  readonly topic: string;
  readonly record: AppRecord;
  readonly records: OutboxRecords;
  readonly audiences: Audiences;
}

/**
 * A barred pal loses its rumors, as it loses its backlog. A blocked one also loses its pokes except
 * the heads, and a removed device loses all.
 * @returns the admitted pals
 */
export function applyTrust(app: App, nowMs: number): ReadonlySet<PeerId> {
  const { topic, record, records, audiences } = app;
  const admitted = audiences.admittedBy(record.tell);
  handOverRumors(app, admitted, nowMs);
  reportStranded(app, admitted, nowMs);
  handOverHeads(app, nowMs);
  records.chain(contextOf('rumors', topic)).bar((pal) => admitted.has(pal));
  records.chain(contextOf('pokes', topic)).bar((peer) => !audiences.isRemoved(peer));
  leaveOnlyHeads(app, nowMs);
  endInheritances(records, topic, (device) => !admitted.has(device));
  const isAdmitted = (pal: string): boolean => admitted.has(pal as PeerId);
  if ([...record.greeted, ...Object.keys(record.asked)].every(isAdmitted)) return admitted;
  record.greeted = record.greeted.filter(isAdmitted);
  record.partly = record.partly.filter(isAdmitted);
  record.asked = Object.fromEntries(Object.entries(record.asked).filter(([pal]) => isAdmitted(pal)));
  records.appChanged(topic);
  return admitted;
}

/** A message is for a person, so a friend's further device reads the envelopes for that friend's earlier ones. */
function handOverRumors(
  { topic, record, records, audiences }: App,
  admitted: ReadonlySet<PeerId>,
  nowMs: number,
): void {
  const chain = records.chain(contextOf('rumors', topic));
  const newcomers = [...admitted].filter((device) => !chain.hasHad(device) && !audiences.isOwn(device));
  const readers = newcomers.length === 0 ? [] : chain.head.readers.map(([id]) => id);
  const byOwner = groupBy(readers, (id) => audiences.ownerOf(id));
  for (const device of newcomers) {
    const earlier = byOwner.get(audiences.ownerOf(device));
    if (earlier === undefined) continue;
    for (const envelope of [...chain.envelopes]) {
      if (!chain.addresseesOf(envelope).some((reader) => earlier.includes(reader))) continue;
      const entries = entriesIn(envelope.content);
      // The device gets first answers of its own.
      if (entries.some(({ type }) => type === 'greeted' || type === 'bundle')) continue;
      chain.addReader(envelope, device, Math.max(1, rumorsIn(entries)));
    }
    if (!chain.hasHad(device)) continue;
    // If the device has passed them already, the gap makes it read them again.
    revealGap(chain, [device], nowMs);
    record.inherited = { ...record.inherited, [device]: chain.head.serial };
    records.appChanged(topic);
  }
}

/**
 * Tells a friend's other devices of the messages that waited for a removed one. They may be admitted only later. The
 * news of a removal also comes ahead of a new device's admission, so the messages first wait for that.
 */
function reportStranded(
  { topic, record, records, audiences }: App,
  admitted: ReadonlySet<PeerId>,
  nowMs: number,
): void {
  const chain = records.chain(contextOf('rumors', topic));
  const stranded = new Map(Object.entries(record.stranded ?? {}) as [PeerId, number][]);
  const isAwaited = (heir: PeerId): boolean => !admitted.has(heir) && !chain.hasHad(heir) && !audiences.isShutOut(heir);
  const removed = chain.head.readers.filter(([device, , isListed]) => isListed && audiences.isRemoved(device));
  for (const device of new Set([...removed.map(([id]) => id), ...(chain.head.reserved ?? [])])) {
    const heirs = audiences.heirsOf(device);
    if (heirs.some(isAwaited)) chain.reserve(device);
    else {
      stranded.set(device, strandedFor(chain, device, heirs, record.hasItems !== false));
      chain.release(device);
    }
  }
  if (stranded.size === 0) return;
  for (const [device, count] of stranded) {
    const heirs = audiences.heirsOf(device);
    const to = heirs.filter((heir) => admitted.has(heir));
    if (count > 0)
      chain.add({ to, content: encodeEntries([{ type: 'lost', count }]), untilMs: nowMs + RUMOR_LIFE_MS }, nowMs);
    if (count === 0 || to.length > 0 || heirs.length === 0) stranded.delete(device);
  }
  record.stranded = Object.fromEntries(stranded);
  records.appChanged(topic);
}

/** A block takes no withdrawal back. Heads that share an envelope with other pokes get one of their own. */
function leaveOnlyHeads({ topic, records, audiences }: App, nowMs: number): void {
  const chain = records.chain(contextOf('pokes', topic));
  const blocked = new Set(
    chain.head.readers.flatMap(([id, , isListed]) => (isListed && audiences.isShutOut(id) ? id : [])),
  );
  for (const envelope of blocked.size === 0 ? [] : [...chain.envelopes]) {
    const to = chain.readersOf(envelope).filter((reader) => blocked.has(reader));
    const entries = to.length === 0 ? [] : entriesIn(envelope.content);
    if (entries.every(isHead)) continue;
    const heads = entries.filter(isHead).map((entry) => ({ entry, to, untilMs: envelope.untilMs }));
    for (const draft of draftsOf(heads)) chain.add(draft, nowMs);
    chain.keepReaders(envelope, (_index, reader) => reader === undefined || !blocked.has(reader));
  }
}

function isHead(entry: Entry): boolean {
  return entry.type === 'poke' && entry.mark === HEAD_POKE;
}

/** A removed device's heirs may have its versions from a backup, and get no first answers if `tell` bars them. */
function handOverHeads({ topic, records, audiences }: App, nowMs: number): void {
  const chain = records.chain(contextOf('pokes', topic));
  const removed = chain.head.readers.filter(([device, , isListed]) => isListed && audiences.isRemoved(device));
  for (const [device] of removed) {
    const heads = [...chain.envelopes].flatMap((envelope) => {
      const readers = chain.readersOf(envelope);
      const to = audiences.heirsOf(device).filter((heir) => !readers.includes(heir));
      return (readers.includes(device) ? entriesIn(envelope.content) : [])
        .filter(isHead)
        .map((entry) => ({ entry, to, untilMs: envelope.untilMs }));
    });
    for (const draft of draftsOf(heads)) chain.add(draft, nowMs);
  }
}
