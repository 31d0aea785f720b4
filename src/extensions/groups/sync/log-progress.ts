/** Compares this device's message log with those of its neighbours and keepers. */
import type { PeerId } from '../../../base/ids.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { copiedUpTo } from '../messages/log-upload.ts';
import type { MessageLog } from '../messages/message-log.ts';
import { receiptIn } from '../messages/direct-receipts.ts';
import type { AntiEntropy, PartialReplica } from './anti-entropy.ts';

interface LogProgressPort {
  readonly our: PeerId;
  readonly members: MembershipLog;
  readonly log: MessageLog;
  readonly sync: AntiEntropy;
  readonly keepers: Pick<KeeperSelection, 'logCopies' | 'isReadable'>;
  readonly keptLog: Pick<PartialReplica, 'isShortOf'>;
  readonly membership: { readonly mayLackKey: boolean };
}

export class LogProgress {
  readonly #port: LogProgressPort;

  constructor(port: LogProgressPort) {
    this.#port = port;
  }

  /** The sequence number up to which a connected member or keeper has this device's entries that follow `after`. */
  confirmedAfter(after: number): number {
    const { keepers } = this.#port;
    const copies = keepers.logCopies.filter(({ keeper }) => keepers.isReadable(keeper));
    const vectors = [...this.#vectors, ...copies.map(({ summary }) => summary)];
    return Math.max(0, ...vectors.map((vector) => copiedUpTo(this.#port, vector, after)));
  }

  /** The same for each connected member that has shown its version vector. */
  get receipts(): readonly number[] {
    const { our, members, log } = this.#port;
    return this.#vectors.map((vector) => receiptIn(vector, our, members, log)?.[our] ?? 0);
  }

  /** Whether a connected member or keeper has nothing more for this device. */
  get hasFetched(): boolean {
    const { sync, keepers, membership } = this.#port;
    // A neighbour shows its log only once it takes this device for a member, which a restored one is not at first.
    if (this.#members.length > 0) return sync.isCaughtUp && sync.hasSummary('log');
    return !membership.mayLackKey && keepers.logCopies.some(({ isRead }) => isRead);
  }

  /** Whether this device has read all that a keeper or member has, and still lacks entries that it knows of. */
  get isIncomplete(): boolean {
    const { keepers, keptLog } = this.#port;
    if (this.isFetching) return false;
    if (keptLog.isShortOf(null) && this.hasFetched) return true;
    return keepers.logCopies.some(({ lastRead }) => lastRead !== undefined && keptLog.isShortOf(lastRead));
  }

  /** Whether this device is fetching entries that it knows it lacks. */
  get isFetching(): boolean {
    const { sync, log, keepers } = this.#port;
    if (!sync.isCaughtUp && this.#vectors.some((vector) => log.lacks(vector))) return true;
    // While a member is connected, a keeper mostly repeats what has arrived already.
    return this.#members.length === 0 && keepers.logCopies.some(({ isReading }) => isReading);
  }

  /** The entries so far, and all that the member with the most has shown; `undefined` unless that has more. */
  get fetched(): { readonly done: number; readonly total: number } | undefined {
    const { log } = this.#port;
    const left = Math.max(0, ...this.#vectors.map((vector) => log.countAhead(vector)));
    return left === 0 ? undefined : { done: log.highSum, total: log.highSum + left };
  }

  /** Repeats the `hello` at the next tick, which makes a member of any release show its version vector. */
  askNeighbours(): void {
    for (const peer of this.#members) this.#port.sync.refused(peer);
  }

  /** Call it if {@link askNeighbours} has brought nothing. */
  askAgain(): void {
    for (const peer of this.#members) this.#port.sync.askForAll(peer);
  }

  get #members(): readonly PeerId[] {
    const { sync, members } = this.#port;
    return sync.neighbours.filter((peer) => members.isIn(peer));
  }

  get #vectors(): readonly unknown[] {
    return this.#members.map((peer) => this.#port.sync.summaryAt(peer, 'log')).filter((vector) => vector !== undefined);
  }
}
