/**
 * The web page's backend: publishes a node's state, and performs the page's commands. It runs in Node.js and in a
 * browser tab.
 */
import { filter, firstValueFrom, merge, Subject, type Subscription } from 'rxjs';
import { Buffer } from '#platform';
import { HearsayError } from '../../base/errors.ts';
import type { Attachment } from '../../extensions/groups/files/attachment.ts';
import type { GroupFile } from '../../extensions/groups/files/file-api-interfaces.ts';
import { shownGroupOf } from '../../extensions/groups/api/group-internals.ts';
import type { Group } from '../../extensions/groups/group-types.ts';
import { namesOthers } from '../../extensions/groups/invites/any-member/link-format.ts';
import type { FileSource } from '../../extensions/groups/files/storage/file-store.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Newcomer } from '../../extensions/devices/me-types.ts';
import { acceptChat, inviteToChat } from '../../extensions/control/chat-friendships.ts';
import { orAway, removeDevice, removeMember } from '../../extensions/control/remove-member.ts';
import { changeRole, leaveGroup } from '../../extensions/control/role-change-requests.ts';
import type { HearsayNode } from '../../full/hearsay-node.ts';
import { parseInvite } from '../../pals/invite-link.ts';
import type { Friend } from '../../pals/pals-handle.ts';
import type { SavedGossipMessages } from './saved-gossip-messages.ts';
import { GossipAppObserver, type ShownApp } from './gossip-app-observer.ts';
import { PAGE_GROUP_OPTIONS } from './group-observer.ts';
import { GroupListObserver } from './group-list-observer.ts';
import { observeNode } from './observe-node.ts';
import { leftOutText } from './group-event-wording.ts';
import type {
  PageCommand,
  Invitation,
  ProfileView,
  PageListener,
  BackupDownload,
  PageSource,
} from './page-protocol.ts';
import type { DisplayNames } from './display-names.ts';
import { personViewsOf, personIdsOf } from './person-views.ts';
import { ViewModel, type FixedFields } from './view-model.ts';
import { autoGroupName } from './default-gossip-app.ts';
import { isEditable } from './text-of.ts';

/** The interval at which metrics and the list of groups are polled. */
const REFRESH_MS = 2_000;
/** The debounce delay before the view model is refreshed, since changes of pals and links come in bursts. */
const DEBOUNCE_MS = 50;

export interface NodeBackendOptions {
  readonly node: HearsayNode;
  readonly app: ShownApp;
  /** The user's display name. @defaultValue the node's name */
  readonly name?: string;
  readonly names: Pick<DisplayNames, 'of' | 'setNickname' | 'renamed'>;
  readonly frame?: Pick<FixedFields, 'beyond' | 'canPractise'>;
  /** Returns the URL of the page that runs a node in an invited friend's browser, if this node serves that page. */
  friendPage(): Promise<string | undefined>;
}

export class NodeBackend implements PageSource {
  readonly model: ViewModel;
  readonly #given: NodeBackendOptions;
  readonly #app: GossipAppObserver;
  readonly #groups: GroupListObserver;
  readonly #subscription: Subscription;
  readonly #interval: ReturnType<typeof setInterval>;
  #persons: ReadonlyMap<string, string> = new Map();
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Devices that await the user's confirmation to be linked. Pages ask about the first one. */
  readonly #newcomers = new Set<Newcomer>();
  /** The friend whom the user removed last, retained for undo. */
  #parted: Friend | undefined;
  readonly #answers = new Subject<Extract<PageCommand, { readonly do: 'confirm' }>>();

  constructor(given: NodeBackendOptions) {
    const { node, app, frame } = given;
    this.#given = given;
    this.model = new ViewModel(
      { me: this.#me, app: app.name, canPractise: false, ...frame },
      (peer) => this.#persons.get(peer) ?? peer,
    );
    this.#app = new GossipAppObserver(node.id, app, this.model, frame?.beyond !== undefined);
    this.#groups = new GroupListObserver(node, this.model);
    this.#subscription = observeNode(node, this.model);
    // Close this backend when the node closes, since a closed node answers no queries.
    this.#subscription.add(
      merge(node.events$, node.pals.changes$, node.me.devices$, app.config$).subscribe({
        next: () => this.refreshSoon(),
        error: () => this.close(),
      }),
    );
    this.#interval = setInterval(() => void this.#refresh(), REFRESH_MS);
    // The parent subscription ends with the node's events, before its children see their own completion.
    this.#subscription.add(() => this.close());
    void this.#refresh();
  }

  /** Resolves once the view model has all groups. Sooner, a page would send the first message to the wrong one. */
  ready(): Promise<void> {
    return this.#refresh();
  }

  read(listener: PageListener): () => void {
    return this.model.read(listener);
  }

  /** Shows the gossip messages saved in earlier runs, and saves new ones. */
  useArchive(archive: SavedGossipMessages): void {
    this.#app.useArchive(archive);
  }

  close(): void {
    clearInterval(this.#interval);
    clearTimeout(this.#timer);
    this.#answers.complete();
    this.#subscription.unsubscribe();
    this.#app.close();
    this.#groups.close();
  }

  /** Schedules a debounced refresh of the view model. */
  refreshSoon(): void {
    clearTimeout(this.#timer);
    if (this.#subscription.closed) return;
    this.#timer = setTimeout(() => void this.#refresh(), DEBOUNCE_MS);
  }

  get #me(): ProfileView {
    const { node, name = node.name } = this.#given;
    const { backedUpMs, isBackupStale, restored, devices, backups } = node.me;
    const [newcomer] = this.#newcomers;
    return {
      id: node.id,
      name,
      devices,
      ...(backedUpMs !== undefined && { backedUpMs }),
      ...(isBackupStale && { isBackupStale }),
      // A backup of this device shows that the user has looked at the friends, but ends no silence.
      ...(restored !== undefined && (backedUpMs === undefined || !restored.isConfirmed) && { restored }),
      ...(backups.length > 0 && { backups }),
      ...(newcomer !== undefined && { newcomer }),
    };
  }

  async #refresh(): Promise<void> {
    const { node, app, names } = this.#given;
    this.#persons = personIdsOf(node);
    this.model.me(this.#me);
    const friends = new Map(node.pals.people().map((friend) => [friend.id, friend]));
    const nameOf = (peer: PeerId): string =>
      names.of(peer, friends.get(peer)?.lists, this.#groups.nameOf(peer), friends.get(peer)?.name);
    this.model.people(personViewsOf(node, app.name, nameOf));
    this.#app.explainRecent();
    await this.#groups.refresh().catch((error: Error) => this.model.logActivity(error.message, undefined, true));
  }

  async perform(command: PageCommand): Promise<unknown> {
    const { node, app, names } = this.#given;
    switch (command.do) {
      case 'say':
        return this.#say(command);
      case 'invite':
        return this.#invite(command);
      case 'accept':
        return this.#accept(command.link.trim());
      case 'meet':
        return this.#meet(command.peer as PeerId);
      case 'part':
        this.#parted = node.pals.people().find(({ id }) => id === command.peer);
        return node.pals.part(command.peer as PeerId);
      case 'rename':
        await node.rename(command.name);
        await names.renamed();
        return this.refreshSoon();
      case 'revoke':
        return node.me.revoke(command.id).finally(() => this.refreshSoon());
      case 'backup':
        return this.#backup(command.force);
      case 'confirm-restore':
        return node.me.confirmRestore().finally(() => this.refreshSoon());
      case 'link':
        return this.#invitation(await node.me.link({ confirm: (one) => this.#confirm(one) }), 'device');
      case 'confirm':
        return this.#answers.next(command);
      case 'lose':
        return removeDevice(node.me, command.device as PeerId);
      case 'name':
        await names.setNickname(command.peer as PeerId, command.name);
        return this.refreshSoon();
      case 'config':
        return app.poke('gossip-config', command.change);
      case 'explain':
        return this.#app.explain(command.id);
      case 'practise':
        throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
          field: 'practise',
          message: 'There are no pretend friends here.',
        });
      default:
        return this.#inGroup(command);
    }
  }

  async #inGroup(command: Extract<PageCommand, { readonly group: string }>): Promise<unknown> {
    const group = await this.#group(command.group);
    switch (command.do) {
      case 'edit':
        return this.#edit(command);
      case 'take-back':
        return group.takeBack(command.id);
      case 'remove':
        return removeMember(
          group,
          command.peer as PeerId,
          command.now ?? true,
          command.unfriend ? this.#given.node.pals : undefined,
        );
      case 'may-remove':
        return this.#mayRemove(command.group, command.peer);
      case 'mute':
        return group.mute(command.peer as PeerId, command.on, { everywhere: true });
      case 'leave':
        // A device that was removed can only delete its own copy.
        return leaveGroup(
          group,
          group.people.some(({ me }) => me),
          command,
        );
      case 'roles':
        return changeRole(group, command.change);
    }
  }

  /** Adds a pal. If this undoes the last removal, it restores all of that friend's devices and labels. */
  async #meet(peer: PeerId): Promise<void> {
    const { devices, lists } = this.#parted?.id === peer ? this.#parted : { devices: [peer], lists: [] };
    await Promise.all(devices.map((device) => this.#given.node.pals.meet(device, lists)));
  }

  async #mayRemove(name: string, peer: string): Promise<boolean> {
    const group = shownGroupOf(await this.#group(name));
    const { devices = [] } = group.people.find(({ id }) => id === peer) ?? {};
    let isAllowed = false;
    await group.command((core) => void (isAllowed = core.membership.refusalToRemove(devices) === undefined));
    return isAllowed;
  }

  async attach(group: string, source: FileSource, about: Pick<Attachment, 'name' | 'type'>): Promise<Attachment> {
    return (await this.#group(group)).attach(source, about);
  }

  async file(group: string, attachment: Attachment): Promise<GroupFile> {
    return (await this.#group(group)).file(attachment);
  }

  /** Opens an existing group, and never creates one: a page may not know yet that the user left it. */
  #group(name: string): Promise<Group> {
    return this.#given.node.group(name, { create: false, ...PAGE_GROUP_OPTIONS });
  }

  async #say({ text, group, files = [] }: Extract<PageCommand, { readonly do: 'say' }>): Promise<void> {
    if (group === undefined) return this.#given.app.poke('say', text);
    await (await this.#group(group)).send(files.length === 0 ? text : { text, files });
  }

  /** Replaces a message's text, and retains its attachments. */
  async #edit({ group: name, id, text }: Extract<PageCommand, { readonly do: 'edit' }>): Promise<void> {
    const group = await this.#group(name);
    const { data } = group.history.find((one) => one.id === id) ?? {};
    if (data !== undefined && !isEditable(data))
      throw new HearsayError('HEARSAY_REFUSED', {
        field: 'id',
        message: 'The page shows only a part of this message, so it cannot change it.',
      });
    await group.edit(id, typeof data === 'object' && data !== null ? { ...data, text } : text);
  }

  /** Asks all open pages to confirm a new device. Several devices are asked about one at a time. */
  async #confirm(newcomer: Newcomer): Promise<boolean> {
    this.#newcomers.add(newcomer);
    this.refreshSoon();
    // Match by code, because another device may be waiting at the same time with another link.
    const answer$ = this.#answers.pipe(filter(({ code }) => code === newcomer.code));
    const answer = await firstValueFrom(answer$, { defaultValue: undefined });
    this.#newcomers.delete(newcomer);
    this.refreshSoon();
    return answer?.isOurs === true;
  }

  async #backup(force: boolean | undefined): Promise<BackupDownload | readonly string[]> {
    const making = this.#given.node.me.backup({ force });
    const lacking = await orAway(making);
    if (lacking.length > 0) return lacking;
    const { words, data, leftOut } = await making;
    this.refreshSoon();
    return { words, data: Buffer.from(data).toString('base64'), leftOut: leftOutText(leftOut) };
  }

  async #invite({
    group,
    people,
    befriend,
    anyMember,
  }: Extract<PageCommand, { readonly do: 'invite' }>): Promise<Invitation> {
    const { node } = this.#given;
    if (group === undefined) return this.#invitation(await node.pals.invite({ people }));
    const talk = await (group === '' ? node.group(autoGroupName(Date.now()), PAGE_GROUP_OPTIONS) : this.#group(group));
    const link = await inviteToChat(talk, { people, befriend, anyMember });
    return { ...(await this.#invitation(link)), ...(namesOthers(link) && { namesOthers: true }) };
  }

  async #invitation(link: string, wanted?: 'device'): Promise<Invitation> {
    const page = await this.#given.friendPage();
    const isLocal = parseInvite(link, Date.now(), wanted).addresses.every((address) =>
      /^\w+:\/\/(127\.|localhost|\[::1\])/.test(address),
    );
    return { link, isLocal, ...(page !== undefined && { page: `${page}#${link}` }) };
  }

  /** Accepts an invite from a friend or to a group. A group's invite makes a friend only if its link offers that. */
  async #accept(link: string): Promise<void> {
    const { node } = this.#given;
    if (parseInvite(link, Date.now()).hasPurpose === undefined) return void (await node.pals.redeem(link));
    await acceptChat(node, link, PAGE_GROUP_OPTIONS).catch((error: HearsayError) => {
      if (error.code !== 'HEARSAY_GROUP_EXISTS') throw error;
      return acceptChat(node, link, { as: freeName(String(error.value), node.groups), ...PAGE_GROUP_OPTIONS });
    });
  }
}

/** Appends a number to a group's name to make it unique on this node. */
function freeName(name: string, taken: readonly string[]): string {
  for (let number = 2; ; number += 1) if (!taken.includes(`${name}-${number}`)) return `${name}-${number}`;
}
