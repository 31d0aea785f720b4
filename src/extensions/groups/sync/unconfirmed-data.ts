/**
 * Tracks this device's messages, document changes and files of which no other device or keeper has
 * confirmed a copy. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { EffectCollector } from '../core/effect-collector.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import { intactChainIn } from '../keepers/client/remote-store-state.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { AppEntryManager } from '../messages/app-entry-manager.ts';
import type { MessageLog } from '../messages/message-log.ts';
import { numbersOf } from '../messages/receipts.ts';
import type { AntiEntropy } from './anti-entropy.ts';
import type { AppReplicas } from './app-replicas.ts';
import type { LogProgress } from './log-progress.ts';
import { UnconfirmedItems } from './unconfirmed-items.ts';
import { SHARED } from './replica-names.ts';
import { SharedFiles } from './shared-files.ts';
import { MAP, type SharedMapWiring } from './shared-map-wiring.ts';
import { isSame } from './summaries.ts';

/** The key of `[device, confirmed]`. It names the device, since a backup brings the value to another one. */
const CONFIRMED = 'outbox';
/** The `hello` leaves at the next tick, and its answer may wait for another. */
const ASK_AGAIN_TICKS = 3;

export interface UnconfirmedDataPort {
  readonly our: PeerId;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly event: Pick<EffectCollector, 'save' | 'outcome' | 'nowMs'>;
  readonly members: MembershipLog;
  readonly log: Pick<MessageLog, 'high' | 'floor'>;
  readonly logProgress: Pick<LogProgress, 'confirmedAfter' | 'receipts' | 'askNeighbours' | 'askAgain'>;
  readonly messageStore: { prune(): void; readonly isOverfull: boolean; readonly apps: Pick<AppEntryManager, 'log'> };
  readonly replicas: Pick<AppReplicas, 'summaryOf'>;
  readonly sync: Pick<AntiEntropy, 'neighbours' | 'summaryAt'>;
  readonly keepers: Pick<KeeperSelection, 'connected' | 'isReadable'>;
  readonly map: Pick<SharedMapWiring, 'replica'>;
}

/** The data that leaving would put out of the members' reach, beside the log. */
export interface OnlyCopies {
  /** By the names of their replicas. A keeper's copy does not count: a later member cannot find it. */
  readonly documents: readonly string[];
  readonly files: readonly string[];
}

export class UnconfirmedData {
  /** The documents with unconfirmed changes, by the names of their replicas. */
  readonly documents: UnconfirmedItems<true>;
  /** The unconfirmed files, each with the time at which it entered. */
  readonly files: UnconfirmedItems<number>;
  readonly sharedFiles: SharedFiles;
  /** The keys of the group's map that must get out even if the app never opens the group again. */
  readonly notices: UnconfirmedItems<true>;
  /** The documents whose last changes only a keeper has confirmed. Members fetch them only once they are open. */
  readonly #stored: UnconfirmedItems<true>;
  readonly #port: UnconfirmedDataPort;
  #confirmed: number;
  #saved: number;
  /** This device's last sequence number at the previous tick, and when it last asked for version vectors. */
  #awaited = 0;
  #askedFor = 0;
  #ticksSinceAsking = 0;
  /** Set by each event that leaves data here, and cleared only by {@link save}, so that it rarely changes. */
  hasUnsent: boolean | undefined;

  constructor(port: UnconfirmedDataPort) {
    const [device, number = 0] = (port.saved.get(CONFIRMED) ?? []) as readonly [PeerId?, number?];
    this.#port = port;
    this.#confirmed = this.#saved = device === port.our ? number : 0;
    this.documents = new UnconfirmedItems('documents', port.event);
    this.#stored = new UnconfirmedItems('stored-documents', port.event);
    this.files = new UnconfirmedItems('files', port.event);
    this.notices = new UnconfirmedItems('notices', port.event);
    this.sharedFiles = new SharedFiles(port.our, port.event, this.files);
    const read = (key: string): unknown => port.saved.get(key);
    for (const key of port.saved.keys()) this.#restore(key, read);
  }

  /** Call it with each value that the app saves, which a merge may have copied from another group. */
  saved(key: string, value: unknown): void {
    this.#restore(key, () => value);
  }

  #restore(key: string, read: (key: string) => unknown): void {
    this.documents.restore(key, read);
    this.#stored.restore(key, read);
    this.files.restore(key, read);
    this.notices.restore(key, read);
    this.sharedFiles.restore(key, read);
  }

  /** The sequence number up to which another device or a keeper has this device's entries. */
  get confirmed(): number {
    return this.#confirmed;
  }

  get isEmpty(): boolean {
    return (
      (this.#last <= this.#confirmed && this.documents.all.size + this.files.all.size === 0) || !this.hasRecipients
    );
  }

  /**
   * Whether this device has left, and no member is known to have all its entries. Until a member has sent a receipt,
   * a confirmation from before the leave counts, also a keeper's.
   */
  get owesLog(): boolean {
    const { members, logProgress } = this.#port;
    const { receipts } = logProgress;
    const confirmed = receipts.length > 0 ? Math.max(...receipts) : this.#confirmed;
    return members.hasLeft && this.hasRecipients && confirmed < this.#last;
  }

  /** The one list from which `leave` hands over, names and retains data, before it deletes the rest. */
  get onlyCopies(): OnlyCopies {
    const documents = this.#changedDocuments.filter((name) => !this.#hasCopy(name, false));
    return { documents, files: [...this.files.all.keys()] };
  }

  /** Call it once the log has the whole document. */
  logged(document: string): void {
    this.documents.delete(document);
    this.#stored.delete(document);
  }

  get #changedDocuments(): readonly string[] {
    return [...new Set([...this.documents.all.keys(), ...this.#stored.all.keys()])];
  }

  get owesNotice(): boolean {
    if (this.notices.all.size === 0 || !this.hasRecipients) return false;
    return this.#summariesOf(MAP).every((summary) => this.#port.map.replica.missing(summary, 0) !== undefined);
  }

  /** Whether retention must spare this entry. */
  holds(author: PeerId, number: number): boolean {
    return author === this.#port.our && number > this.#confirmed && this.hasRecipients;
  }

  /** Reads the confirmations that the current event has brought. */
  review(): void {
    const { our, members, event, logProgress } = this.#port;
    if (this.hasUnsent !== true && (!this.isEmpty || this.owesNotice)) this.hasUnsent = true;
    if (this.#last <= this.#confirmed) return;
    const { updates, keeperRequests } = event.outcome;
    const before = this.#confirmed;
    // During the upload of a history, only the next `put` shows that the keeper has accepted a delta.
    if (keeperRequests.some(({ type }) => type === 'put')) this.#confirm(logProgress.confirmedAfter(before));
    if (this.#confirmed > before) updates.push({ type: 'progress' });
    for (const update of updates) {
      if (update.type === 'keepers') this.#confirm(logProgress.confirmedAfter(before));
      if (update.type !== 'now' || update.message.kind !== 'got') continue;
      const { author, data } = update.message;
      if (author !== our && members.isIn(author)) this.#confirm(numbersOf(data)[our] ?? 0);
    }
  }

  tick(): void {
    const { logProgress } = this.#port;
    if (this.#last > this.#confirmed) this.#confirm(logProgress.confirmedAfter(this.#confirmed));
    // Members send no receipts in a large group.
    if (this.#awaited > this.#confirmed && this.#askedFor !== this.#last && this.#isUrgent) {
      [this.#askedFor, this.#ticksSinceAsking] = [this.#last, 0];
      logProgress.askNeighbours();
    } else if (this.#askedFor > this.#confirmed && (this.#ticksSinceAsking += 1) === ASK_AGAIN_TICKS)
      logProgress.askAgain();
    this.#awaited = this.#last;
    this.save();
  }

  /** Saves the confirmations, which is done lazily: one that a crash loses only keeps its item here longer. */
  save(): void {
    const { our, event, log } = this.#port;
    // Nobody can ever get a message that was pruned while this device was alone.
    if (!this.hasRecipients) this.sharedFiles.withdrawUpTo(log.floor(our));
    this.sharedFiles.trim();
    for (const name of this.#changedDocuments) {
      if (!this.#hasCopy(name)) continue;
      if (!this.#hasCopy(name, false)) this.#stored.add(name, true);
      else this.#stored.delete(name);
      this.documents.delete(name);
    }
    if (this.#saved !== this.#confirmed) event.save(CONFIRMED, [our, (this.#saved = this.#confirmed)]);
    if (!this.owesNotice) for (const key of this.notices.all.keys()) this.notices.delete(key);
    this.hasUnsent = !this.isEmpty || this.owesNotice;
  }

  /** Whether a member, or a store on another device, has the same state of a document. */
  #hasCopy(document: string, orKeeper: boolean = true): boolean {
    const { replicas } = this.#port;
    const copies = this.#summariesOf(SHARED + document, orKeeper);
    return copies.some((summary) => Array.isArray(summary) && isSame(summary, replicas.summaryOf(document)));
  }

  #summariesOf(name: string, orKeeper: boolean = true): readonly unknown[] {
    const { our, members, sync, keepers } = this.#port;
    const stores = keepers.connected.filter(({ keeper, isMemberHosted }) =>
      isMemberHosted ? keeper !== our : orKeeper && keepers.isReadable(keeper),
    );
    return [
      ...sync.neighbours.map((peer) => members.isIn(peer) && sync.summaryAt(peer, name)),
      ...stores.map((store) => intactChainIn(store, name)?.summary),
    ];
  }

  #confirm(claimed: number): void {
    const upTo = Math.min(claimed, this.#last);
    if (upTo <= this.#confirmed) return;
    this.#confirmed = upTo;
    this.#port.messageStore.prune();
  }

  /** Whether retention or an app's status waits for a confirmation, which is then worth a request. */
  get #isUrgent(): boolean {
    const { our, messageStore } = this.#port;
    return messageStore.isOverfull || (messageStore.apps.log.lines.get(our)?.at(-1)?.number ?? 0) > this.#confirmed;
  }

  get #last(): number {
    return this.#port.log.high(this.#port.our);
  }

  /** Whether another device would accept this one's data. */
  get hasRecipients(): boolean {
    const { our, members } = this.#port;
    if (!members.isIn(our) && !members.hasLeft) return false;
    for (const { device, isIn } of members.members.values())
      if (isIn && device !== our && !members.isSpare(device)) return true;
    return false;
  }
}
