/**
 * Implements `node.group` and `node.accept`: opens, creates and joins end-to-end encrypted groups.
 * docs/protocol/groups.md specifies the protocol.
 */
import { Buffer, nextTurn } from '#platform';
import { firstValueFrom, map, merge } from 'rxjs';
import { flagsOf } from '../../base/argument-checks.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { facadeOf } from '../../base/util/public-api-facade.ts';
import type { PeerId } from '../../base/ids.ts';
import { maxChatBytes } from '../../base/limits.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { memberHash, type SavedInvite, type Verdict } from '../../pals/invite-table.ts';
import { parseInvite } from '../../pals/invite-link.ts';
import { credentialsOf } from './keys/group-credentials.ts';
import type { GroupWelcome } from './invites/group-registry-agent.ts';
import { GroupRegistry, type GroupRegistryHost } from './invites/group-registry.ts';
import { expectName, groupOptionsOf, retentionOf } from './api/group-options.ts';
import type { Group, GroupOptions } from './group-types.ts';
import type { InviteAdmission } from './invites/invite-admission.ts';
import type { Applicant } from './membership/refusal-to-admit.ts';
import { after } from './api/after.ts';
import { InviteRedemptionClient, type InviterPort, type JoinRoute } from './invites/invite-redemption-client.ts';
import type { AnyMemberLinks } from './invites/any-member/any-member-chunk.ts';
import type { PersonalLinksPort } from './invites/personal/personal-route.ts';
import { closedText, LEFT_TEXT } from './keepers/client/keeper-status-text.ts';
import { GroupJoiner } from './invites/group-joiner.ts';
import type { AnyHandle } from './lifecycle/open-group-registry.ts';
import { noGroupError, refusalOf } from './core/refusals.ts';
import { RunningGroups, type RunningPort } from './lifecycle/running-groups.ts';
import type { SchemaValidatingGroupViews } from './api/schema-validating-group-views.ts';

const loadLinks = /* @__PURE__ */ lazily(() => import('./invites/any-member/any-member-chunk.ts'));
const loadPersonal = /* @__PURE__ */ lazily(() => import('./invites/personal/personal-chunk.ts'));

export type GroupManagerPort = GroupRegistryHost &
  InviterPort &
  PersonalLinksPort &
  RunningPort & {
    waitFor(invite: { readonly link: string; readonly group: WaitingJoin }): Promise<unknown>;
  };

/** The arguments of `accept` that are saved while it waits for the inviter. */
export interface WaitingJoin {
  readonly options: AcceptOptions;
  readonly wasHere: boolean;
}

/** Options of `node.group`. @beta */
export interface OpenOptions<T = unknown> extends GroupOptions<T> {
  /**
   * With `false`, the call fails with `HEARSAY_NOT_A_MEMBER` if there is no such group. Use it when the user may just
   * have left the group, for example in another browser tab.
   * @defaultValue `true`
   */
  readonly create?: boolean;
}

/** Options of `node.accept`. @beta */
export interface AcceptOptions<T = unknown> extends GroupOptions<T> {
  /**
   * The group's local name. If this device has the group already, it keeps its name.
   * @defaultValue the inviter's name for the group
   */
  readonly as?: string;
  /**
   * With `true`, what you wrote alone in your group `as` comes along, and the members can read it. Of an edited message
   * only the last version does, and the files of earlier versions are deleted. It needs `as`, or the inviter would
   * choose the group.
   * @defaultValue `false`
   */
  readonly bring?: boolean;
  /**
   * With `true`, the call [waits for an inviter who is away](../../../docs/reference/node.md#waiting-for-an-inviter),
   * also across restarts.
   * @defaultValue `false`
   */
  readonly wait?: boolean;
  /** @internal Refuses a reader's personal link if the group `as` has content, which a reader could not send. */
  readonly mustSend?: boolean;
}

/**
 * How often one call reopens a group that earlier callers closed (our choice). It bounds the wait for a group that
 * always stops.
 */
const MAX_REOPENINGS = 100;

/** The longest that the pals agent waits for a group's verdict, as while the group is being left (our choice). */
const VERDICT_MS = 5_000;

/** The properties and methods of a group's handle that apps can reach through the public `Group` object. */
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
  moveTo: true,
  proposals: true,
  follow: true,
  upgrade: true,
  protocolVersion: true,
  leave: true,
  close: true,
  share: true,
  events$: true,
  [Symbol.asyncDispose]: true,
};

export class GroupManager {
  readonly #port: GroupManagerPort;
  readonly registry: GroupRegistry = new GroupRegistry();
  readonly running: RunningGroups;
  readonly #joiner: GroupJoiner;
  /** The joins in progress, by the hash of the invite's token. */
  readonly #joining = new Map<string, Promise<AnyHandle>>();
  /** For each handle: resolves one event-loop turn after the latest caller got it. */
  readonly #turns = new WeakMap<AnyHandle, Promise<void>>();
  readonly #facades = new WeakMap<AnyHandle, SchemaValidatingGroupViews>();
  #links: AnyMemberLinks | undefined;

  constructor(port: GroupManagerPort) {
    this.#port = port;
    // An open grant whose device is no member is that of a link key.
    const hasLinks = ({ shellIfAny: shell }: AnyHandle): boolean =>
      shell?.members.grants.some(({ device, isOpen }) => isOpen && !shell.members.isIn(device)) === true;
    this.running = new RunningGroups(port, this.registry, {
      make: async (...given) => (await this.#loadLinks()).issuer.make(...given),
      makePersonal: async (handle, name) =>
        (await loadPersonal()).makeLink(port, handle, this.registry.groups.get(handle.name)!, name),
      reportOpen: async (handle) => {
        if (!hasLinks(handle)) return;
        await this.#loadLinks().then(
          ({ issuer }) => issuer.reportOpen(handle),
          () =>
            handle.warn({ name: 'open-link', reason: 'a link to this group may be open, and could not be checked' }),
        );
      },
    });
    this.#joiner = new GroupJoiner(port, this.registry, this.running);
    const isNoted = (): boolean => port.invites.all.some(({ link }) => link !== undefined);
    port.invites.beforeRevoke = (which) =>
      isNoted() || this.running.handles.some(hasLinks)
        ? this.#loadLinks().then(({ issuer }) => issuer.takeBack(which))
        : undefined;
    port.invites.isBarred = (invite) => {
      const members = this.running.handles.find(({ name }) => name === invite.group)?.shellIfAny?.members;
      return members !== undefined && this.running.code!.refusalToAdmit(port.our, members, invite) !== undefined;
    };
    // If the code cannot be loaded, the next change tries again.
    const follow = (handle: AnyHandle): unknown =>
      this.#loadLinks().then(
        ({ issuer }) => issuer.follow(handle),
        () => undefined,
      );
    this.running.opened$.subscribe((handle) => {
      if (isNoted()) follow(handle);
      handle.people$.subscribe(() => hasLinks(handle) && follow(handle));
    });
  }

  /** Loads the code for any-member links, which work while the inviter is offline. */
  async #loadLinks(): Promise<AnyMemberLinks> {
    const { AnyMemberLinks } = await loadLinks();
    return (this.#links ??= new AnyMemberLinks({ node: this.#port, registry: this.registry, running: this.running }));
  }

  /** @param folder the id of the node's directory, if it has one */
  async start(folder?: string): Promise<void> {
    const admission = async () => (await this.#loadLinks()).admission;
    await this.registry.start(this.#port, { admit: (...newcomer) => this.#admit(...newcomer), admission }, folder);
    // A page starts even if it cannot load this code. The next `leave`, `accept` or start tries again.
    this.running.resumePendingLeaves().catch(() => undefined);
    this.running.background.start();
  }

  get names(): readonly string[] {
    return [...this.registry.groups].flatMap(([name, { isHidden }]) => (isHidden === true ? [] : name)).sort();
  }

  /**
   * A sentence for the user that says whether friends can still get this node's group messages while it is offline,
   * which depends on the groups' keepers. It is part of the node's report on how peers can reach it. `undefined` if no
   * open group has another person in it, and no closed or left one has unsent data.
   */
  get offlineText(): string | undefined {
    const { handles, code } = this.running;
    const closed = [...this.registry.groups].flatMap(([name, { hasUnsent, isHidden }]) =>
      hasUnsent === true && isHidden !== true && !handles.some((handle) => handle.name === name) ? name : [],
    );
    return closedText(closed) ?? (this.running.hasLeftUnsent ? LEFT_TEXT : undefined) ?? code?.offlineText(...handles);
  }

  /** The name of the person who has this device, in the first open group that lists it. */
  nameOf(peer: PeerId): string | undefined {
    return this.running.people.find(({ devices }) => devices.includes(peer))?.name;
  }

  /** Whether an open group has both devices as members. */
  areInOneGroup(one: PeerId, other: PeerId): boolean {
    return this.running.handles.some(
      ({ shellIfAny: shell }) => shell?.members.mayRead(one) === true && shell.members.mayRead(other),
    );
  }

  /** Whether an open group lists this peer as a device of the local user. */
  isOurs(peer: PeerId): boolean {
    // The holder of a personal link is the user in that one group, and must gain no trust outside it.
    return this.running.handles.some(
      (handle) =>
        handle.people.some(({ me, devices }) => me && devices.includes(peer)) &&
        ![peer, this.#port.our].some((device) => handle.shellIfAny?.members.cameByLink?.(device) === true),
    );
  }

  async group<T>(name: string, given?: OpenOptions<T>): Promise<Group<T>> {
    expectName('name', name);
    const options = groupOptionsOf(given, ['create']);
    const { create } = flagsOf({ create: options.create }, { create: true });
    return this.#handOut(await this.#open(name, create, options), create, options);
  }

  async #open<T>(name: string, create: boolean, options: GroupOptions<T>): Promise<AnyHandle> {
    const keep = retentionOf(options, maxChatBytes(this.#port.limits));
    if (!create && !(await this.running.has(name))) throw noGroupError(name);
    return this.running.open(name, keep);
  }

  /**
   * Callers get a group one event-loop turn apart, and open it anew if an earlier one has closed it by then. React's
   * StrictMode opens, closes and opens within one turn, and the first caller can only close once it has the group.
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
        const saved = this.registry.groups.get(handle.name)?.files ?? {};
        handle.use(options.claim === false ? { files: saved, ...options } : options);
        const files = handle.files.limits;
        // If this write fails, the next opening repeats it.
        if (files.load !== saved.load || files.quota !== saved.quota)
          this.registry.change(handle.name, { files }).catch(() => undefined);
        const facade = facadeOf<Group>(handle, PUBLIC_MEMBERS);
        const facades = this.#facades.get(handle) ?? new this.running.code!.SchemaValidatingGroupViews();
        this.#facades.set(handle, facades);
        return facades.for(handle.sending, facade, options.schema) as Group<T>;
      }
      handle = await this.#open(handle.name, create, options);
    }
    throw new HearsayError('HEARSAY_CLOSED', {
      field: 'group',
      message: `The group "${handle.name}" closed ${MAX_REOPENINGS} times while this call waited for it.`,
    });
  }

  /** @param wasHere whether the group `as` existed when the app first called `node.accept` */
  async accept<T>(link: string, given?: AcceptOptions<T>, wasHere?: boolean): Promise<Group<T>> {
    const options = groupOptionsOf(given, ['as', 'bring', 'wait']);
    const { as } = options;
    if ((link as unknown) instanceof Promise)
      throw new HearsayError('HEARSAY_BAD_INVITE', {
        field: 'link',
        message: 'accept() got a promise. Did you forget "await" before invite()?',
      });
    if (as !== undefined) expectName('as', as);
    const { bring } = flagsOf({ bring: options.bring }, { bring: false });
    // Otherwise the inviter, who names the group, would choose which notes it gets.
    expect(!bring || as !== undefined, 'as', 'to name the group that `bring` takes along', as);
    const keep = retentionOf(options, maxChatBytes(this.#port.limits));
    if (flagsOf({ wait: options.wait }, { wait: false }).wait) return this.#acceptPatiently(link, options);
    const route = this.#routeOf(link);
    // An ordinary invite notes in this very turn whether the group `as` exists.
    const inviter = route instanceof Promise ? await route : route;
    const { hash } = inviter;
    // A device that has joined by this link already needs neither the inviter nor a link that is still valid.
    const joined = this.registry.nameOf(({ invite }) => invite === hash);
    if (joined !== undefined && !this.#joining.has(hash)) {
      const handle = await this.#open(joined, true, options);
      if (await this.#joiner.isStillJoined(handle)) return this.#handOut(handle, true, options);
    }
    const joining =
      this.#joining.get(hash) ??
      this.#joiner.join(inviter, { as, bring, keep, wasHere, mustSend: options.mustSend === true });
    this.#joining.set(hash, joining);
    try {
      return await this.#handOut(await joining, false, options);
    } finally {
      if (this.#joining.get(hash) === joining) this.#joining.delete(hash);
    }
  }

  /** A group remembers only the latest link that has led to it. */
  hasGroupFrom(link: string): boolean {
    const hash = memberHash(parseInvite(link, 0).token);
    return this.registry.nameOf(({ invite }) => invite === hash) !== undefined;
  }

  #routeOf(link: string): JoinRoute | Promise<JoinRoute> {
    // An expired link still opens the group of a member.
    const invite = parseInvite(link, 0);
    const [port, { registry, running }] = [this.#port, this];
    if (invite.group === undefined) return new InviteRedemptionClient(link, invite, port, registry, running.own);
    return invite.isPersonal
      ? loadPersonal().then(({ PersonalRoute }) => new PersonalRoute(invite, port, registry, running))
      : this.#loadLinks().then((links) => links.redeemerOf(link, invite));
  }

  async #acceptPatiently<T>(link: string, given: AcceptOptions<T>): Promise<Group<T>> {
    const { as, bring, retention, files, claim } = given;
    const options = { as, bring, retention, files, claim } as AcceptOptions;
    const wasHere = as !== undefined && this.registry.groups.has(as);
    await this.#port.waitFor({ link, group: { options, wasHere } });
    return this.accept(link, { ...given, wait: false });
  }

  /** The decision of an invite's group on a device that redeems the invite. Never rejects. */
  verdict(invite: SavedInvite, device: PeerId, siblings?: string): Promise<Verdict> {
    const { clock } = this.#port;
    const refusal = (refused: string): Verdict => ({ refused, isMember: false });
    const decide = async (name = invite.group): Promise<Verdict> =>
      typeof name === 'string' && this.registry.groups.has(name)
        ? (await this.#admission(name, invite, { device, siblings })).verdict()
        : refusal('not-a-member');
    const late$ = after(clock, VERDICT_MS).pipe(map(() => refusal('unreachable')));
    const verdict = decide().catch(() => refusal('failed'));
    return firstValueFrom(merge(verdict, late$));
  }

  async #admission(name: string, invite: SavedInvite, applicant: Applicant): Promise<InviteAdmission> {
    const handle = await this.running.openForFriends(name);
    return new this.running.code!.InviteAdmission(this.#port.our, handle, invite, applicant);
  }

  async #admit(name: string, token: string, device: PeerId, called: string, siblings?: string): Promise<GroupWelcome> {
    const { invites } = this.#port;
    const invite = invites.of(token)!;
    const admission = await this.#admission(name, invite, { device, siblings });
    const { refused, isMember } = await admission.verdict();
    if (refused !== undefined) throw refusalOf(refused, name);
    if (!isMember) {
      // Only a redemption that has made a friend has taken a slot.
      if (!invite.by.includes(device))
        await invites.command({ type: 'use', peer: device, token: Buffer.from(token, 'hex') });
      await admission.sign(called);
    }
    const group = this.registry.groups.get(name)!;
    return { name, ...credentialsOf(group), person: invite.isOwn === true ? (group.person ?? this.#port.our) : device };
  }
}
