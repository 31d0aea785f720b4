/**
 * Opens a personal link: reads the link's mailbox and the group's store, and then signs a claim of this device with the
 * link's key. It asks no member, and dials only the keepers that this node names.
 */
import * as z from 'zod/mini';
import type { HearsayError } from '../../../../base/errors.ts';
import { isPeerId, type PeerId } from '../../../../base/ids.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { isName } from '../../../../marks/name-validation.ts';
import type { Invite } from '../../../../pals/invite-link.ts';
import { memberHash } from '../../../../pals/invite-table.ts';
import { parseAddress } from '../../../../transport/address/address.ts';
import { STALLED_MS, syncUntil } from '../../api/sync-until.ts';
import type { GroupCore } from '../../core/group-core.ts';
import type { GroupShell, GroupShellPort } from '../../core/group-shell.ts';
import { admitOffline, membersOf } from '../offline-device-admission.ts';
import { isFull, isReadOut } from '../../keepers/client/remote-store-state.ts';
import { UNUSED_STORE_MS, type MailboxItem } from '../../../keepers/wire.ts';
import { idOfGroup, topicOf } from '../../keys/group-credentials.ts';
import { SECRET_BYTES } from '../../keys/keyring.ts';
import type { RunningGroups } from '../../lifecycle/running-groups.ts';
import { isLink, openLinksIn } from '../../membership/personal-links.ts';
import type { GroupWelcome, InvitedTo } from '../group-registry-agent.ts';
import type { GroupRegistry } from '../group-registry.ts';
import type { JoinRoute } from '../invite-redemption-client.ts';
import { linkKeyOf, statementsOf, type LinkKey } from './link-key.ts';
import { linkError, reachKeeper, type NamedKeepersPort } from './named-keepers.ts';
import { readMailbox } from './read-mailbox.ts';

export interface PersonalLinksPort extends NamedKeepersPort, Pick<GroupShellPort, 'our' | 'sign' | 'erase'> {
  nameIfUnnamed(name: string): Promise<void>;
}

const groupPart = z.object({
  creator: z.custom<PeerId>(isPeerId),
  secret: z.custom<Uint8Array>((bytes) => isBytes(bytes) && bytes.length === SECRET_BYTES),
  rules: z.literal(3),
  began: z.optional(z.literal([1, 2])),
  name: z.string().check(z.refine(isName)),
});

const FAILURES = {
  revoked: ['HEARSAY_INVITE_USED', 'This link was revoked, or its person was removed. Ask a member for a new one.'],
  closed: ['HEARSAY_INVITE_USED', 'This link was revoked, or lacks the newest key. Ask a member to open the group.'],
  absent: ['HEARSAY_UNREACHABLE', 'The relay does not have this group now. Ask a member to open it, and try again.'],
  stalled: ['HEARSAY_UNREACHABLE', 'The relay has stopped sending the group. Try again. The link is still good.'],
  leaving: ['HEARSAY_UNREACHABLE', 'You left this group, and no member has heard of that yet. Try again later.'],
  full: ['HEARSAY_OVERLOADED', 'This link has no room for another device. Make a new one on a device that is in.'],
} as const;
type Failure = keyof typeof FAILURES;

export class PersonalRoute implements JoinRoute {
  readonly hash: string;
  readonly groupId: string;
  readonly asHost: JoinRoute['asHost'] = {};
  readonly isSelfAdmitting = true;
  isReader = false;
  #welcome: GroupWelcome;
  readonly #key: LinkKey;
  readonly #relays: readonly string[];
  readonly #port: PersonalLinksPort;
  readonly #registry: GroupRegistry;
  readonly #running: RunningGroups;

  /** @throws HearsayError `HEARSAY_BAD_INVITE` */
  constructor(invite: Invite, port: PersonalLinksPort, registry: GroupRegistry, running: RunningGroups) {
    [this.#relays, this.#port, this.#registry, this.#running] = [invite.addresses, port, registry, running];
    this.#key = linkKeyOf(invite.token);
    const group = groupPart.safeParse(invite.group).data;
    if (group === undefined || invite.inviter !== this.#key.identity.id)
      throw linkError('HEARSAY_BAD_INVITE', 'This personal link is malformed, or from a later version of hearsay.');
    this.#welcome = { ...group, person: invite.inviter };
    [this.hash, this.groupId] = [memberHash(invite.token), idOfGroup(group)];
  }

  async group(): Promise<InvitedTo> {
    return { name: this.#welcome.name, id: this.groupId };
  }

  async welcome(): Promise<GroupWelcome> {
    return this.#welcome;
  }

  /** A group that is new here gets its name only afterwards, so that a dead link replaces no private group. */
  async redeem(): Promise<void> {
    const running = this.#running;
    if (!(await running.pendingLeaveEnded(this.groupId, STALLED_MS))) throw errorOf('leaving');
    const known = this.#nameHere;
    const { members } = known === undefined ? {} : (await running.openForFriends(known)).shell;
    // A member who taps somebody's link stays who they are. An unknown link may follow this device's unheard removal.
    if (members?.isIn(this.#port.our) === true && isLink(members, this.#key.identity.id)) return;
    const boxes = await this.#boxes();
    if (known === undefined) return this.#visit(boxes);
    await running.upgrade(known, 3);
    await this.#open((await running.openForFriends(known)).shell, boxes);
  }

  get #nameHere(): string | undefined {
    return this.#registry.nameOf((group) => idOfGroup(group) === this.groupId);
  }

  async #boxes(): Promise<readonly MailboxItem[]> {
    const remedy = `If you trust ${this.#relays[0]}, name it in \`keepers\`.`;
    await reachKeeper(this.#port, remedy);
    const boxes = await readMailbox(this.#port, this.#key.identity);
    if (boxes.length > 0) return boxes;
    if (this.#port.keeperAddresses.some((one) => this.#relays.includes(parseAddress(one).url))) throw errorOf('absent');
    throw linkError('HEARSAY_BAD_INVITE', `This link is for a group at another relay. ${remedy}`);
  }

  /** Opens the link in a group without a name, and deletes all that it has read if that fails. */
  async #visit(boxes: readonly MailboxItem[]): Promise<void> {
    const erase = async (): Promise<void> => {
      if (this.#nameHere === undefined) await this.#port.erase(topicOf(this.#welcome));
    };
    await this.#running.visit(this.#welcome, (shell) => this.#open(shell, boxes), erase);
  }

  async #open(shell: GroupShell, boxes: readonly MailboxItem[]): Promise<void> {
    const { our } = this.#port;
    try {
      let verdict = await this.#read(shell, boxes);
      // A rotation may have come between the reading of the mailbox and that of the store.
      if (verdict === 'closed') verdict = await this.#read(shell, await this.#boxes());
      if (verdict !== 'read') throw errorOf(verdict);
      if (!shell.members.isIn(our)) await this.#claim(shell, boxes.at(-1)!);
      this.#welcome = { ...this.#welcome, person: shell.members.members.get(our)!.person };
      this.isReader = shell.members.roles?.roleOf(our) === 'reader';
    } finally {
      await shell.command((core) => setOpening(core, undefined)).catch(() => undefined);
    }
  }

  async #read(shell: GroupShell, boxes: readonly MailboxItem[]): Promise<Failure | 'read'> {
    await shell.command((core) => {
      setOpening(core, this.#key.identity.id);
      for (const { bytes } of boxes) core.membership.receiveSealedBox(bytes, this.#key.boxSecret);
    });
    return (await syncUntil(shell, (core) => this.#verdictOn(core))) ?? 'stalled';
  }

  #verdictOn(core: GroupCore): Failure | 'read' | undefined {
    const { keepers, members, ring } = core;
    const { id } = this.#key.identity;
    // A failed write rebuilds the core.
    setOpening(core, id);
    if (members.members.has(id) ? !members.isIn(id) : members.uncounted.includes(id)) return 'revoked';
    const answering = keepers.connected.flatMap(({ keeper }) => (keepers.named.includes(keeper) ? keeper : []));
    const stores = keepers.outside.filter(({ keeper }) => answering.includes(keeper));
    // Members close the store of the link's last key when they rotate without it.
    if (ring.current === undefined || stores.some(({ isOld, isClosed }) => isClosed && !isOld)) return 'closed';
    if (stores.length === 0 || stores.some((store) => store.isOld || !isReadOut(store))) return undefined;
    // A new owner's key excludes the former owner, and so seems to exclude everybody until the user follows.
    const isUndecided = (members.roles?.proposals.length ?? 0) > 0 && !members.suspended.includes(id);
    // No box has the link's profile, so it came from a store.
    if (members.hasProfile(id) && (members.mayRead(id) || isUndecided)) return 'read';
    return answering.length < this.#port.keeperAddresses.length ? undefined : 'absent';
  }

  async #claim(shell: GroupShell, newest: MailboxItem): Promise<void> {
    const [{ our, sign }, { identity }] = [this.#port, this.#key];
    const name = shell.members.nameOf(shell.members.members.get(identity.id)!.person);
    if (!membersOf(this.#welcome, identity.id, statementsOf(shell.members)).mayAdd(true)) throw errorOf('full');
    await this.#port.nameIfUnnamed(name);
    await shell.command(({ members, membership, keepers, sync, nowMs }) => {
      const [before, after] = [statementsOf(members), membership.excludedUpTo(our)];
      membership.merge(admitOffline(before, this.#welcome, identity, { id: our, sign }, name, after));
      sync.changed();
      // A box's number is the time of its posting. Storages that live for a week never rotate, so boxes would expire.
      if (newest.number < nowMs - UNUSED_STORE_MS)
        for (const { device } of openLinksIn(members)) keepers.writeSecrets(device);
      keepers.run((keeperSync) => keeperSync.hurry(nowMs, 'roll'));
    });
    if (!shell.members.isIn(our)) throw errorOf('revoked');
    // A revocation of the link ends a device whose claim it has not seen. If the keeper fails now, the group retries.
    await syncUntil(shell, ({ keepers }) =>
      keepers.connected.some((one) => one.isClosed || isFull(one) || one.chains.get('roll')?.isDone) ? true : undefined,
    );
  }
}

function setOpening({ keepers, members }: GroupCore, link: PeerId | undefined): void {
  keepers.setOpening(link !== undefined);
  members.roles?.followLink(link);
}

function errorOf(failure: Failure): HearsayError {
  return linkError(FAILURES[failure][0], FAILURES[failure][1]);
}
