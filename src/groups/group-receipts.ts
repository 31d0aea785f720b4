/** Sends and reads delivery receipts, for a group's core. `receipts.ts` keeps count of them for the app. */
import type { PeerId } from '../ids.ts';
import type { LogSummary, MessageLog } from './log.ts';
import type { Membership } from './membership.ts';
import { MAX_TELLERS, numbersIn } from './receipts.ts';
import type { Numbers } from './receipts.ts';
import type { Sync, SyncMessage } from './sync.ts';

export interface ReceiptsPort {
  readonly our: PeerId;
  readonly members: Membership;
  readonly sync: Pick<Sync, 'versionOf'>;
  /** Sends to one neighbour. */
  tell(to: PeerId, message: SyncMessage): void;
  /** Signs it, and sends it to all members who are online. */
  broadcast(numbers: Numbers): void;
}

/** Tells these authors, if they are online, which of their messages we have. @param summary of our log */
export function sendReceipts(port: ReceiptsPort, authors: readonly PeerId[], summary: () => LogSummary): void {
  const members = [...port.members.members.values()].filter(({ isIn }) => isIn);
  if (members.length > MAX_TELLERS) return;
  const lines = summary();
  // An author who is a neighbour takes an unsigned `have` as a receipt. Its other devices need the signed broadcast.
  const isNear = (author: PeerId): boolean => {
    const { person } = members.find(({ device }) => device === author) ?? {};
    const isAlone = members.filter((member) => member.person === person).length === 1;
    return port.members.isIn(port.our) && isAlone && port.sync.versionOf(author) > 1 && lines[author] !== undefined;
  };
  for (const author of authors.filter(isNear))
    port.tell(author, { type: 'have', summaries: { log: { [author]: lines[author] } } });
  const far = authors.filter((author) => !isNear(author));
  if (far.length > 0) port.broadcast(numbersIn(lines, far));
}

/** Reads a neighbour's version vector as a receipt for all our user's devices. `undefined` if it has none. */
export function receiptIn(
  summary: unknown,
  our: PeerId,
  { members }: Membership,
  log: MessageLog,
): Numbers | undefined {
  const ours = [...members.values()].filter(({ person }) => person === members.get(our)?.person);
  const numbers = numbersIn(summary, [our, ...ours.map(({ device }) => device)], (author, from, to) =>
    log.hasAny(author, from, to),
  );
  return Object.values(numbers).some((number) => number > 0) ? numbers : undefined;
}
