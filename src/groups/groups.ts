/** `node.group` and `node.accept`. */
import { isCodeLocal, nextTurn } from '#platform';
import { flagsOf } from '../base/argument-checks.ts';
import { HearsayError } from '../base/errors.ts';
import { facadeOf } from '../base/util/facade.ts';
import type { PeerId } from '../base/ids.ts';
import { lazily } from '../base/util/lazy-import.ts';
import type { SavedInvite } from '../pals/invite-table.ts';
import { parseInvite } from '../pals/invite-link.ts';
import { credentialsOf } from './keys/credentials.ts';
import type { GroupWelcome } from './invites/directory-agent.ts';
import { Directory } from './invites/directory.ts';
import type { DirectoryHost } from './invites/directory.ts';
import type { Retention } from './messages/message-store.ts';
import { expectName, groupOptionsOf, retentionOf } from './api/group-options.ts';
import type { Group, GroupOptions } from './group.ts';
import { InviterClient } from './invites/inviter-client.ts';
import type { InviterPort } from './invites/inviter-client.ts';
import type { AnyMemberLinks } from './invites/any-member/any-member-chunk.ts';
import { GroupJoiner } from './invites/group-joiner.ts';
import type { AnyHandle } from './lifecycle/open-groups.ts';
import { offlineText } from './keepers/client/offline-text.ts';
import { noGroupError } from './api/refusal-errors.ts';
import { RunningGroups } from './lifecycle/running-groups.ts';
import type { RunningPort } from './lifecycle/running-groups.ts';
import type { SchemaFacades } from './api/schema-facades.ts';
import { loadSchemaCode, schemaCode } from './api/schema-loader.ts';

const loadLinks = /* @__PURE__ */ lazily(() => import('./invites/any-member/any-member-chunk.ts'));

export type GroupsPort = DirectoryHost & InviterPort & RunningPort;

/** Options of `node.group`. */
export interface OpenOptions<T = unknown> extends GroupOptions<T> {
  /**
   * With `false`, only a group that is there opens: somebody may just have left it on another page.
   * @defaultValue true
   */
  readonly create?: boolean;
}

/** Options of `node.accept`. */
export interface AcceptOptions<T = unknown> extends GroupOptions<T> {
  /**
   * What to call the group here. What you wrote alone in a group of that name comes along, so your friends can read it.
   * @defaultValue the inviter's name for it
   */
  readonly as?: string;
}

/** Callers ahead of one that may each close the group (our choice). It ends the wait for a group that always stops. */
const MAX_REOPENINGS = 100;

/** What an app sees of a group. */
const PUBLIC_MEMBERS: Readonly<Record<keyof Group, true>> = {
  name: true,
  send: true,
  edit: true,
  takeBack: true,
  unread: true,
  markRead: true,
  messages$: true,
  history: true,
  history$: true,
  hasOlder: true,
  showOlder: true,
  people: true,
  people$: true,
  keepers: true,
  keepers$: true,
  attach: true,
  file: true,
  show: true,
  invite: true,
  placesLeft: true,
  uninvite: true,
  mute: true,
  remove: true,
  setRole: true,
  inviters: true,
  setInviters: true,
  handOver: true,
  takeOver: true,
  proposals: true,
  follow: true,
  renew: true,
  upgrade: true,
  protocolVersion: true,
  leave: true,
  close: true,
  share: true,
  events$: true,
  [Symbol.asyncDispose]: true,
};

export class Groups {
  readonly #port: GroupsPort;
  readonly directory: Directory = new Directory();
  readonly running: RunningGroups;
  readonly #newcomer: GroupJoiner;
  /** By the hash of the invite. */
  readonly #joining = new Map<string, Promise<AnyHandle>>();
  /** Resolves one turn after the latest caller got that handle. */
  readonly #turns = new WeakMap<AnyHandle, Promise<void>>();
  readonly #facades = new WeakMap<AnyHandle, SchemaFacades>();
  #links: AnyMemberLinks | undefined;

  constructor(port: GroupsPort) {
    this.#port = port;
    this.running = new RunningGroups(port, this.directory, async (...given) =>
      (await this.#loadLinks()).own.make(...given),
    );
    this.#newcomer = new GroupJoiner(port, this.directory, this.running);
    // The key of a link has a grant, and is no member.
    const hasLinks = ({ shell }: AnyHandle): boolean =>
      shell!.members.grants.some(({ device, isOpen }) => isOpen && !shell!.members.isIn(device));
    const isNoted = (): boolean => port.invites.all.some(({ link }) => link !== undefined);
    port.invites.beforeRevoke = (which) =>
      isNoted() || this.running.handles.some(hasLinks)
        ? this.#loadLinks().then(({ own }) => own.takeBack(which))
        : undefined;
    port.invites.isBarred = (group) =>
      this.running.handles.some(({ name, shell }) => name === group && shell?.members.roles?.mayInvite === false);
    // If the code cannot be loaded, the next change tries again.
    const follow = (handle: AnyHandle): unknown =>
      this.#loadLinks().then(
        ({ own }) => own.follow(handle),
        () => undefined,
      );
    this.running.opened$.subscribe((handle) => {
      if (isNoted()) follow(handle);
      handle.people$.subscribe(() => hasLinks(handle) && follow(handle));
    });
  }

  /** The code for links that any member can honour. */
  async #loadLinks(): Promise<AnyMemberLinks> {
    const { AnyMemberLinks } = await loadLinks();
    return (this.#links ??= new AnyMemberLinks({ node: this.#port, directory: this.directory, running: this.running }));
  }

  /** @param folder the id of the node's directory, if it has one */
  async start(folder?: string): Promise<void> {
    const admission = async () => (await this.#loadLinks()).admission;
    await this.directory.start(this.#port, { admit: (...newcomer) => this.#admit(...newcomer), admission }, folder);
    // A page whose host is away starts all the same. The next `leave`, `accept` or start tries again.
    this.running.resumePendingLeaves().catch(() => undefined);
  }

  get names(): readonly string[] {
    return [...this.directory.groups].flatMap(([name, { isHidden }]) => (isHidden === true ? [] : name)).sort();
  }

  /** Whether friends get our messages while this node is offline, as in `Reach`. */
  get offlineText(): string | undefined {
    return offlineText(...this.running.handles);
  }

  /** What a peer is called in an open group. */
  nameOf(peer: PeerId): string | undefined {
    return this.running.people.find(({ devices }) => devices.includes(peer))?.name;
  }

  /** Whether a peer is another device of our user in an open group. */
  isOurs(peer: PeerId): boolean {
    return this.running.people.some(({ me, devices }) => me && devices.includes(peer));
  }

  async group<T>(name: string, given?: OpenOptions<T>): Promise<Group<T>> {
    expectName('name', name);
    const options = groupOptionsOf(given);
    const { create } = flagsOf(options, { create: true });
    if (lacksCodeFor(options)) await loadForSchema();
    return this.#handOut(await this.#open(name, create, options), create, options);
  }

  async #open<T>(name: string, create: boolean, options: GroupOptions<T>): Promise<AnyHandle> {
    const keep = this.#retentionOf(options);
    if (!create && !(await this.running.has(name))) throw noGroupError(name);
    return this.running.open(name, keep, (options.retention ?? options.keep) !== undefined);
  }

  /**
   * Callers get a group one turn apart, and open it anew if an earlier one has closed it by then. React's StrictMode
   * opens, closes and opens within one turn, and the first caller can only close once it has the group.
   */
  async #handOut<T>(opened: AnyHandle, create: boolean, options: GroupOptions<T>): Promise<Group<T>> {
    let handle = opened;
    for (let tries = 1; tries <= MAX_REOPENINGS; tries += 1) {
      const earlier = this.#turns.get(handle) ?? Promise.resolve();
      this.#turns.set(
        handle,
        earlier.then(() => new Promise((resolve) => nextTurn(resolve))),
      );
      await earlier;
      if (!this.running.isEnding(handle)) {
        handle.use(options);
        const facade = facadeOf<Group>(handle, PUBLIC_MEMBERS);
        if (schemaCode === undefined) return facade as Group<T>;
        const facades = this.#facades.get(handle) ?? new schemaCode.SchemaFacades();
        this.#facades.set(handle, facades);
        return facades.for(handle, facade, options.schema) as Group<T>;
      }
      handle = await this.#open(handle.name, create, options);
    }
    throw new HearsayError('HEARSAY_CLOSED', {
      field: 'group',
      message: `The group "${handle.name}" closed ${MAX_REOPENINGS} times while this call waited for it.`,
    });
  }

  async accept<T>(link: string, given?: AcceptOptions<T>): Promise<Group<T>> {
    const options = groupOptionsOf(given);
    const { as } = options;
    if ((link as unknown) instanceof Promise)
      throw new HearsayError('HEARSAY_BAD_INVITE', {
        field: 'link',
        message: 'accept() got a promise. Did you forget "await" before invite()?',
      });
    if (as !== undefined) expectName('as', as);
    const keep = this.#retentionOf(options);
    // An expired link still opens the group of a member.
    const invite = parseInvite(link, 0);
    if (lacksCodeFor(options)) await loadForSchema();
    const inviter =
      invite.group === undefined
        ? new InviterClient(link, invite, this.#port, this.directory)
        : (await this.#loadLinks()).redeemerOf(link, invite);
    const { hash } = inviter;
    // Whoever is in already needs neither the friend nor a link that is still valid.
    const joined = this.directory.nameOf(({ invite }) => invite === hash);
    if (joined !== undefined && !this.#joining.has(hash)) return this.group(joined, options);
    const joining = this.#joining.get(hash) ?? this.#newcomer.join(inviter, as, keep);
    this.#joining.set(hash, joining);
    try {
      return await this.#handOut(await joining, false, options);
    } finally {
      if (this.#joining.get(hash) === joining) this.#joining.delete(hash);
    }
  }

  async #admit(name: string, invite: SavedInvite, device: PeerId, called: string): Promise<GroupWelcome> {
    const handle = await this.running.openForFriends(name);
    const { isOwn = false, by, again = [] } = invite;
    const before = by.filter((one) => one !== device || again.includes(one));
    await handle.command((core) => core.letIn(device, isOwn, called, before));
    const group = this.directory.groups.get(name)!;
    return { name, ...credentialsOf(group), person: isOwn ? (group.person ?? this.#port.our) : device };
  }

  #retentionOf<T>(options: GroupOptions<T>): Retention {
    return retentionOf(options, Math.floor(this.#port.limits.maxSavedBytes / 2));
  }
}

/** Beside the code of groups, so that a schema costs no second round trip. */
const loadForSchema = (): Promise<unknown> => Promise.all([loadSchemaCode(), import('./group-chunk.ts')]);

/** Whether a page has yet to fetch the code for schemas. Node loads it with its first group. */
function lacksCodeFor({ schema }: Pick<GroupOptions, 'schema'>): boolean {
  return !isCodeLocal && schema !== undefined && schemaCode === undefined;
}
