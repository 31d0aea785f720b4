/** Holds a reader of outboxes to its word: `missed` counts a line once, and `heldUp` ends in a line or a count. */
import { setupOf } from '../tables/core.ts';
import { wasDurable } from './core-reach.ts';
import type { Ledger, Message } from './ledger.ts';
import type { Phone } from './phone.ts';
import { isOneOf } from './reports.ts';
import { mayBeFor } from './waiting-lines.ts';

/** A run that has read only outboxes misses no more lines of a friend than that friend has failed to bring. */
export function checkMissed(ledger: Ledger, reader: Phone): void {
  const reports = reader.reports.filter(({ tick }) => tick > reader.startedAt);
  if (reports.some(({ name, peer }) => name === 'link-up' && peer !== undefined)) return;
  const ofRun = new Map([...reader.handled].slice(reader.handledAtStart));
  for (const sender of ledger.phones) {
    const missed = reports
      .filter((one) => one.peer === sender && isOneOf(one, ['left-outbox', 'not-at-relay', 'overtaken']))
      .reduce((sum, { count }) => sum + count, 0);
    const isBrought = (line: Message): boolean => ofRun.get(line) === sender;
    const others = ledger.messages.filter((one) => one.holders.has(sender) && mayBeFor(one, reader) && !isBrought(one));
    const most = others.length + loggedAgain(sender).filter(isBrought).length;
    if (missed > most && countsExactly(ledger, sender, others[0]?.tick ?? 0))
      ledger.broke('accounted', `${reader.name} misses ${missed} lines of ${sender.name}, of at most ${most}`);
  }
}

/**
 * The lines that a device's log has dropped unhandled, and that have come again. It has counted the drop, and cannot
 * know them for the same. A handler gets lines in the log's order, so it got these after a line that came later.
 */
function loggedAgain(phone: Phone): readonly Message[] {
  let newest = 0;
  const overtaken = [...phone.handled.keys()].filter((line) => {
    const hadAt = line.holders.get(phone) ?? newest;
    newest = Math.max(newest, hadAt);
    return hadAt < newest;
  });
  return overtaken.slice(0, phone.reported(['lagged'], 0));
}

/** A count is saved ahead for a crash, and includes the answers of `onWatch`. */
const countsExactly = ({ settings }: Ledger, sender: Phone, from: number): boolean =>
  setupOf(settings, sender.person).form !== 'offering' &&
  wasDurable(sender, 0) &&
  sender.crashes.every(({ tick }) => tick < from) &&
  sender.reported(['store-failed'], from) === 0;

/** Call it when the reader has read all that its relays have. */
export function checkHeldUp(ledger: Ledger, reader: Phone): void {
  const { policy, screen, heldUp: before } = reader;
  const heard = (policy[policy.hear] ?? []).filter((one) => one !== reader && !policy.blocked.includes(one));
  if (screen.status.heldUp !== undefined) {
    reader.heldUp = { tick: ledger.tick(), count: screen.status.heldUp, heard, handled: reader.handled.size };
    if (heard.every(({ erasedAt, startedAt }) => erasedAt > startedAt && erasedAt === ledger.relayChangedAt))
      ledger.broke('closing', `${reader.name} waits for an outbox that is erased`);
  } else if (before?.heard.every((one) => heard.includes(one))) {
    reader.heldUp = undefined;
    const handled = [...reader.handled.keys()].slice(before.handled);
    // A small line is on the disk while it is held up, so only the app shows that it has come.
    const isGot = (line: Message): boolean =>
      (line.holders.get(reader) ?? 0) > before.tick ||
      handled.includes(line) ||
      [reader.declined, reader.refused].some((lines) => lines.has(line));
    const got = ledger.messages.filter((line) => line.by !== reader && isGot(line));
    if (got.length + reader.reported(['missed'], before.tick) < before.count)
      ledger.broke('accounted', `${reader.name} has dropped the lines that were held up`);
  }
}
