/**
 * The tasks that run after each event in a group's synchronisation with its keepers: sending queued sealed boxes,
 * starting to erase taken-back messages at the keepers, and reporting the keepers' status to the app.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Keeper } from '../../group-types.ts';
import type { MailboxKeyDistribution } from '../../keys/distribution-through-mailboxes.ts';
import type { MailboxPoster } from '../../keys/sealed-box-sender.ts';
import type { Uploads } from '../redaction/uploaded-message-index.ts';
import type { GroupKeepersPort } from './keeper-ports.ts';
import type { KeeperSync } from './keeper-sync.ts';

interface ClientParts {
  readonly sync: KeeperSync;
  readonly mail: MailboxKeyDistribution;
  readonly poster: MailboxPoster;
  readonly uploads: Uploads | undefined;
  readonly isFriend: (keeper: PeerId) => boolean;
}

export class KeeperFollowUp {
  readonly #port: GroupKeepersPort;
  readonly #parts: ClientParts;
  /**
   * The keepers' ids and the epoch secrets' hashes, joined into one string to detect a change of either. After a
   * change, the id of the group's current store at each keeper is recorded anew for sending sealed boxes: a keeper
   * accepts a sealed box from a non-friend only with the id of an existing store.
   */
  #notedStores = '';
  /** The list of keepers that was last reported to the app, as JSON, so that only changes are reported. */
  #reported = '[]';

  constructor(port: GroupKeepersPort, parts: ClientParts) {
    this.#port = port;
    this.#parts = parts;
  }

  /**
   * Posts queued sealed boxes to the keepers' mailboxes, starts any pending erasure of taken-back messages at the
   * keepers, and tells the app if the list of keepers or their status has changed.
   */
  run(): void {
    const { sync, mail, poster, uploads, isFriend } = this.#parts;
    const ids = [...sync.keepers.keys()];
    const stores = `${ids.join()} ${this.#port.members.secrets.join()}`;
    if (stores !== this.#notedStores) for (const id of ids) mail.noteStore(id, true);
    this.#notedStores = stores;
    poster.flush({ keeping: ids, answering: sync.answering, isClosed: sync.isClosed });
    uploads?.startDue(sync.reachable, (keeper) => sync.isPutting(keeper, 'log'));
    const keepers = this.keepers.map((keeper) => this.#withUsers(keeper));
    const announced = JSON.stringify(keepers);
    if (announced !== this.#reported || sync.isReportDue)
      this.#port.outcome().updates.push({ type: 'keepers', keepers });
    this.#reported = announced;
    sync.isReportDue = false;
    if (this.#port.announced.hasPending) this.#port.announced.announce(ids.filter((id) => isFriend(id)));
    const { our, members } = this.#port;
    // After an upgrade, only the v3 core may write to the map.
    if (members.isIn(our) && members.isUpgraded !== true) for (const id of ids) this.#port.announced.noteUse(our, id);
  }

  #withUsers(keeper: Keeper): Keeper {
    const { our, members, announced } = this.#port;
    const users = announced.usersOf(keeper.id);
    if (users === undefined) return keeper;
    const people = new Set<PeerId>();
    for (const { isIn, person } of members.members.values()) if (isIn) people.add(person);
    for (const device of [our, ...users]) people.delete(members.members.get(device)?.person ?? device);
    return people.size === 0 ? keeper : { ...keeper, unusedBy: [...people] };
  }

  /** Whether at least one keeper has all of this device's data. */
  get hasAll(): boolean {
    return this.keepers.some(({ hasAll }) => hasAll);
  }

  /**
   * The list of keepers that is reported to the app. A keeper's `hasAll` flag means that it has all of this device's
   * data. The flag stays false while taken-back content is being erased at that keeper, and while this device has
   * sealed boxes left to upload to it. Those boxes matter after a key rotation: they carry the new secret, without
   * which members cannot find the group's new store at the keeper.
   */
  get keepers(): readonly Keeper[] {
    const { sync, poster, uploads } = this.#parts;
    return [...sync.keepers].map(([id, hasAll]) => ({
      id,
      hasAll: hasAll && !poster.isWaiting(id) && uploads?.isBusy(id) !== true,
    }));
  }
}
