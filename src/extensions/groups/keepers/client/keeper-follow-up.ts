/**
 * The tasks that run after each event in a group's synchronisation with its keepers: sending queued sealed boxes,
 * starting to erase taken-back messages at the keepers, and reporting the keepers' status to the app.
 */
import type { PeerId } from '../../../../base/ids.ts';
import type { Keeper } from '../../group-types.ts';
import type { MailboxKeyDistribution } from '../../keys/mailbox-key-distribution.ts';
import type { MailboxPoster } from '../../keys/mailbox-poster.ts';
import { hadLinks, openLinksIn } from '../../membership/personal-links.ts';
import type { Uploads } from '../redaction/uploads.ts';
import type { HeldStores } from './earlier-stores/held-stores.ts';
import type { GroupKeepersPort } from './keeper-ports.ts';
import { roomIn } from './store-room.ts';
import type { KeeperSync } from './keeper-sync.ts';

interface ClientParts {
  readonly sync: KeeperSync;
  readonly keyDistribution: MailboxKeyDistribution;
  readonly poster: MailboxPoster;
  readonly uploads: Uploads | undefined;
  readonly held: HeldStores;
  readonly isFriend: (keeper: PeerId) => boolean;
}

export class KeeperFollowUp {
  readonly #port: GroupKeepersPort;
  readonly #parts: ClientParts;
  /** The keepers and secrets for which the store ids were last noted. A non-friend needs such an id to post a box. */
  #notedStores = '';
  /** The keepers as last reported to the app. Only changes are reported. */
  reported: readonly Keeper[] = [];

  constructor(port: GroupKeepersPort, parts: ClientParts) {
    this.#port = port;
    this.#parts = parts;
  }

  /** Posts queued boxes, starts due redactions, and reports changes of the keepers. */
  run(): void {
    const { sync, keyDistribution, uploads, isFriend } = this.#parts;
    const ids = [...sync.keepers.keys()];
    const stores = `${ids.join()} ${this.#port.members.secrets.join()}`;
    if (stores !== this.#notedStores) for (const id of ids) keyDistribution.noteStore(id, true);
    this.#notedStores = stores;
    keyDistribution.serveLinks();
    this.#postBoxes(ids);
    this.#supersede();
    uploads?.startDue(sync.reachable, (keeper) => sync.isPutting(keeper, 'log'));
    const keepers = this.keepers.map((keeper) => this.#withUsers(keeper));
    if (JSON.stringify(keepers) !== JSON.stringify(this.reported))
      this.#port.outcome().updates.push({ type: 'keepers', keepers });
    this.reported = keepers;
    if (this.#port.announced.hasPending) this.#port.announced.announce(ids.filter((id) => isFriend(id)));
    const { our, members } = this.#port;
    // After an upgrade, only the v3 core may write to the map.
    if (members.isIn(our) && members.isUpgraded !== true) for (const id of ids) this.#port.announced.noteUse(our, id);
  }

  /** Boxes go ahead of the closing of the old store and the start of the new one: this device may vanish in between. */
  #postBoxes(keeping: readonly PeerId[]): void {
    const { sync, poster, keyDistribution } = this.#parts;
    const requests = this.#port.outcome().keeperRequests;
    const closings = requests.filter(
      ({ type }) => type === 'hold' || (type === 'close' && hadLinks(this.#port.members)),
    );
    const answering = [...new Set([...sync.answering, ...closings.map(({ keeper }) => keeper)])];
    // A box names a store, and a device that has rotated offline has noted none.
    for (const { type, keeper } of closings)
      if (type === 'hold' && keyDistribution.confirmedStoreAt(keeper) === undefined)
        keyDistribution.noteStore(keeper, true);
    const count = requests.length;
    poster.flush({ keeping, answering, isClosed: sync.isClosed });
    if (requests.length > count) requests.sort((a, b) => Number(b.type === 'post') - Number(a.type === 'post'));
  }

  #supersede(): void {
    const { sync, held } = this.#parts;
    if (held.isEmpty) return;
    const hasHistory = openLinksIn(this.#port.members).length > 0 && !this.#port.isIncomplete();
    for (const { id, hasAll } of this.keepers) {
      const isRead = sync.logCopies.some((copy) => copy.keeper === id && copy.isRead);
      if (hasAll && isRead) held.supersedeAt(id, hasHistory, this.#port.now());
    }
  }

  #withUsers(keeper: Keeper): Keeper {
    const { our, members, announced } = this.#port;
    const users = announced.usersOf(keeper.id);
    if (users === undefined) return keeper;
    const people = new Set<PeerId>();
    for (const { isIn, person } of members.members.values()) if (isIn) people.add(person);
    // A personal link reads the keepers of its maker.
    const links = openLinksIn(members).filter(({ under }) => [our, ...users].includes(under!.device));
    for (const device of [our, ...users, ...links.map(({ device: link }) => link)])
      people.delete(members.members.get(device)?.person ?? device);
    return people.size === 0 ? keeper : { ...keeper, unusedBy: [...people] };
  }

  /** Whether at least one keeper has all of this device's data. */
  get hasAll(): boolean {
    return this.keepers.some(({ hasAll }) => hasAll);
  }

  /**
   * The keepers as the app sees them. `hasAll` stays false during a redaction, and while sealed boxes are due: without
   * the new secret, members cannot find the new store.
   */
  get keepers(): readonly Keeper[] {
    const { sync, poster, uploads } = this.#parts;
    return [...sync.keepers].map(([id, hasAll]) => ({
      id,
      hasAll: hasAll && poster.hasDelivered(id) && uploads?.isBusy(id) !== true,
      ...roomIn(sync.connected.find(({ keeper }) => keeper === id)),
    }));
  }
}
