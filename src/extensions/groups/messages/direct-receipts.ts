/**
 * Sends and reads a group's delivery receipts, which tell an author which of their messages a device has received
 * (docs/protocol/receipts.md). A neighbour's version vector also serves as such a receipt. `receipts.ts` tallies the
 * receipts.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { MessageLog } from './message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { isTooLargeForReceipts, MAX_RECEIPT_DEVICES, numbersIn, type ReceiptNumbers } from './receipts.ts';
import type { AntiEntropy, SyncMessage } from '../sync/anti-entropy.ts';

interface DirectPort {
  readonly our: PeerId;
  readonly members: MembershipLog;
  readonly log: Pick<MessageLog, 'summary' | 'lineOf'>;
  readonly sync: Pick<AntiEntropy, 'isNeighbour'>;
}

export interface ReceiptsPort extends DirectPort {
  /** Sends an anti-entropy message directly to one neighbour. */
  send(to: PeerId, message: SyncMessage): void;
  /** Signs a receipt, and broadcasts it to all online members. */
  broadcast(numbers: ReceiptNumbers): void;
}

/**
 * The unsigned receipt for an author who is a neighbour: that author's line of this device's version vector.
 * @returns `undefined` if the author has other devices, which need the signed broadcast, or gets no receipt
 */
export function directReceipt({ our, members, log, sync }: DirectPort, author: PeerId): readonly number[] | undefined {
  if (!members.isIn(our) || !members.isIn(author) || !sync.isNeighbour(author)) return undefined;
  const { person } = members.members.get(author)!;
  let devices = 0;
  for (const member of members.members.values()) {
    if (!member.isIn) continue;
    devices += 1;
    if (devices > MAX_RECEIPT_DEVICES || (member.person === person && member.device !== author)) return undefined;
  }
  return log.lineOf(author);
}

/** Tells these authors, if they are online, which of their messages this device has. */
export function sendReceipts(port: ReceiptsPort, authors: readonly PeerId[]): void {
  if (isTooLargeForReceipts(port.members)) return;
  const far: PeerId[] = [];
  for (const author of authors) {
    const line = directReceipt(port, author);
    if (line === undefined) far.push(author);
    else port.send(author, { type: 'have', summaries: { log: { [author]: line } } });
  }
  if (far.length > 0) port.broadcast(numbersIn(port.log.summary(), far));
}

/** Reads a neighbour's version vector as a receipt for this user's devices. `undefined` if it has none of theirs. */
export function receiptIn(
  summary: unknown,
  our: PeerId,
  { members }: MembershipLog,
  log: MessageLog,
): ReceiptNumbers | undefined {
  const ours = [...members.values()].filter(({ person }) => person === members.get(our)?.person);
  const numbers = numbersIn(summary, [our, ...ours.map(({ device }) => device)], (author, from, to) =>
    log.hasAny(author, from, to),
  );
  return Object.values(numbers).some((number) => number > 0) ? numbers : undefined;
}
