/**
 * The inviter's side of any-member links: makes and withdraws them, and tracks who has used them. The membership log is
 * the source of truth about a link. The node copies each use into its own table of invites, to tell the app how many
 * uses a link has left.
 */
import { filter, firstValueFrom, merge, skipWhile } from 'rxjs';
import { primitives } from '../../../../base/crypto/index.ts';
import { expect, HearsayError } from '../../../../base/errors.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { MAX_PEOPLE, tokenHash, type SavedInvite, type InviteFilter } from '../../../../pals/invite-table.ts';
import { INVITE_LIFE_MS } from '../../../../pals/invite-link.ts';
import { expectCount } from '../../../../pals/invites.ts';
import { TOKEN_BYTES } from '../../../../pals/messages.ts';
import { idOfGroup } from '../../keys/group-credentials.ts';
import type { PeerContact } from '../group-registry-agent.ts';
import type { GroupCore } from '../../core/group-core.ts';
import type { LinkOptions } from '../../api/group-handle-ports.ts';
import type { AnyHandle } from '../../lifecycle/open-group-registry.ts';
import { refusalOf } from '../../core/refusals.ts';
import { contactsAmong, keysFrom, writeGroupPart } from './link-format.ts';
import { expired, freeKeys, isOpen, keysIn, keysOf, keysUnder, withRemovedUser, type LinkKey } from './link-keys.ts';
import type { AnyMemberLinkPort } from './invite-link-interfaces.ts';
import { bytesOf, granting, withdrawal, type LinkTerms } from './link-statements.ts';

interface Maintenance {
  /** When {@link LinkIssuer.maintain} last failed for the group. */
  failedMs: number;
  /** The grants as the table of invites last mirrored them. Each change makes a new array, so identity is compared. */
  mirrored: unknown;
}

/** How long a call waits until the members who are online have its statements, in ms (our choice). */
const DELIVERY_MS = 2_000;
/** The pause after maintenance has failed, as on a full disk, in ms (our choice). */
const RETRY_MS = 60_000;

export class LinkIssuer {
  readonly #port: AnyMemberLinkPort;
  readonly #followed = new WeakMap<AnyHandle, Maintenance>();

  constructor(port: AnyMemberLinkPort) {
    this.#port = port;
  }

  /**
   * Grants the link keys of a new any-member link, and saves the invite.
   * @returns the link
   */
  async make(handle: AnyHandle, { people: maxUses = 1, device = false, makesFriends }: LinkOptions): Promise<string> {
    const [{ node, registry }, { name }] = [this.#port, handle];
    expect(!device, 'device', 'to be left out with `anyMember`: only you can let in a device of your own', device);
    expectCount('people', maxUses, MAX_PEOPLE);
    const members = await this.#contacts(handle);
    const token = primitives().randomBytes(TOKEN_BYTES);
    const [link, expiresMs] = [tokenHash(token), node.clock.now() + INVITE_LIFE_MS];
    const keys = keysFrom(token, maxUses).map(({ id }) => id);
    const saved = registry.groups.get(name);
    if (saved === undefined) throw refusalOf('not-a-member', name);
    const id = idOfGroup(saved);
    const write = (grant: Uint8Array): Promise<string> => {
      const part = { id, rules: handle.protocol.version, places: maxUses, grant, isGuest: !makesFriends, members };
      return node.invites.write({ token, expiresMs, for: 'any-member', ...writeGroupPart(part) });
    };
    // Without an address this throws, before any key is granted.
    if (members.length === 0) await write(new Uint8Array(0));
    const grant = await this.#grant(handle, keys, { link: bytesOf(link), expiresMs });
    const invite: SavedInvite = { link, expiresMs, people: maxUses, by: [], group: name, makesFriends };
    await node.invites.add({ [link]: invite });
    this.follow(handle);
    return write(grant);
  }

  /** Names the makers of the links that are open after a removal. Any of them admits a person with a new identity. */
  reportOpen(handle: AnyHandle): void {
    const [{ members }, nowMs] = [handle.shell, this.#port.node.clock.now()];
    const links = new Set(keysIn(members).map(({ link }) => link));
    const open = [...links].flatMap((link) => freeKeys(members, link)).filter(({ expiresMs }) => expiresMs > nowMs);
    const reason = 'a removed person can return by an open link of this member, until that member calls `uninvite`';
    for (const person of new Set(open.map(({ inviter }) => members.members.get(inviter)!.person)))
      handle.warn({ name: 'open-link', person, reason });
  }

  /** The devices that the link names: this one first, then the members who are online, then the others. */
  async #contacts(handle: AnyHandle): Promise<readonly PeerContact[]> {
    const { our, invites } = this.#port.node;
    const own = await invites.port.addresses();
    const online = await firstValueFrom(handle.online$, { defaultValue: new Set<PeerId>() });
    const { members } = handle.shell;
    const others = [...members.members.keys()].filter((device) => device !== our && members.mayRead(device));
    others.sort((a, b) => Number(online.has(b)) - Number(online.has(a)));
    const known = others.map((id) => ({ id, addresses: invites.port.addressesOf(id) }));
    return contactsAmong([{ id: our, addresses: own }, ...known]);
  }

  /** Grants all keys or none. If expired keys take the room, they end first. @returns the grant of the first key */
  async #grant(handle: AnyHandle, keys: readonly PeerId[], terms: LinkTerms): Promise<Uint8Array> {
    const { our, clock } = this.#port.node;
    let first!: Uint8Array;
    const grantAll = ({ members, membership }: GroupCore): void => {
      if (!membership.isIn) throw refusalOf('not-a-member', handle.name);
      // The last removal is reserved for leaving, and a link that cannot be withdrawn must not be made.
      if (members.removalsLeft <= 1) throw handle.refusal('no-removals-left');
      for (const key of keys) {
        if (!members.mayAdd()) throw noRoomError(handle.name, keys.length);
        membership.publish(granting(members, key, terms));
      }
      const granted = keysIn(members).filter((one) => keys.includes(one.key) && isOpen(one));
      if (granted.length < keys.length) throw noRoomError(handle.name, keys.length);
      first = granted.find(({ key }) => key === keys[0])!.signed;
    };
    const stale = (): readonly LinkKey[] => expired(keysUnder(handle.shell.members, our, false), clock.now(), false);
    await this.#publish(handle, grantAll).catch(async (error: HearsayError) => {
      if (error.value !== 'full' || stale().length === 0) throw error;
      await this.#withdraw(handle, stale);
      await this.#publish(handle, grantAll);
    });
    return first;
  }

  /**
   * Revokes any-member links by ending the grants of their keys. `token` selects one link; without it, those of the
   * user's other devices are included. `group` selects by local name. `by`, set after a removal, selects the links that
   * any removed member has used, also other people's that this device may revoke.
   */
  async takeBack({ token, group, by }: InviteFilter): Promise<void> {
    const { node, registry, running } = this.#port;
    const link = token && tokenHash(token);
    const noted = node.invites.all.flatMap((one) => (one.link === undefined ? [] : (one.group ?? [])));
    const open = running.handles.flatMap(({ name, isEnding }) => (isEnding ? [] : name));
    for (const name of new Set([...noted, ...open])) {
      if ((group ?? name) !== name || !registry.groups.has(name)) continue;
      const handle = await running.openForFriends(name);
      const under = (): readonly LinkKey[] => keysUnder(handle.shell.members, node.our, by !== undefined);
      const own = (): readonly LinkKey[] => under().filter((key) => (link ?? key.link) === key.link);
      if (by === undefined) await this.#withdraw(handle, own);
      // The removal stands even if this fails. Members refuse such a link anyway, and `maintain` tries again.
      else await this.#end(handle, () => withRemovedUser(handle.shell.members, under())).catch(() => undefined);
      await this.#mirror(handle);
    }
  }

  /** Ends keys after catching up with members, since ending a key also ends an admission that has not arrived. */
  async #withdraw(handle: AnyHandle, keys: () => readonly LinkKey[]): Promise<void> {
    if (keys().length === 0) return;
    await handle.barrier.unheard(() => [], true);
    await this.#end(handle, keys);
  }

  async #end(handle: AnyHandle, keys: () => readonly LinkKey[]): Promise<void> {
    if (keys().length > 0) await this.#publish(handle, (core) => end(core, keys(), handle));
  }

  /** Runs a command that signs statements, and waits for their delivery: the app may end or freeze right after it. */
  async #publish(handle: AnyHandle, run: (core: GroupCore) => void): Promise<void> {
    const { our } = this.#port.node;
    const online = await firstValueFrom(handle.online$, { defaultValue: new Set<PeerId>() });
    await handle.command((core) => {
      run(core);
      core.keepers.run((keeperSync) => keeperSync.hurry(core.nowMs, 'roll'));
    });
    if (![...online].some((device) => device !== our)) return;
    // `isDelivered` is still true, since no neighbour has requested the statements yet. Wait for false, then true.
    const delivered$ = handle.updates$.pipe(
      filter((news) => news.type === 'sync'),
      skipWhile(({ isDelivered }) => isDelivered),
      filter(({ isDelivered }) => isDelivered),
    );
    await firstValueFrom(merge(delivered$, handle.after(DELIVERY_MS)));
  }

  /** Runs {@link maintain} now, and whenever the members or this node's neighbours in the group change. */
  follow(handle: AnyHandle): void {
    if (this.#followed.has(handle)) return;
    this.#followed.set(handle, { failedMs: -Infinity, mirrored: undefined });
    handle.updates$.subscribe(({ type }) => (type === 'people' || type === 'sync') && void this.maintain(handle));
    void this.maintain(handle);
  }

  /** Records who has used the links, and ends the user's link keys that nobody may use any more. Never rejects. */
  async maintain(handle: AnyHandle): Promise<void> {
    const { our, clock } = this.#port.node;
    const upkeep = this.#followed.get(handle);
    if (upkeep === undefined || handle.isClosed || Math.abs(clock.now() - upkeep.failedMs) < RETRY_MS) return;
    const due = (): readonly LinkKey[] => {
      const { members } = handle.shell;
      const keys = keysUnder(members, our, false);
      return [...new Set([...withRemovedUser(members, keys), ...expired(keys, clock.now(), members.mayAdd())])];
    };
    try {
      const { grants } = handle.shell.members;
      if (grants !== upkeep.mirrored) await this.#mirror(handle);
      upkeep.mirrored = grants;
      if (due().length > 0) await handle.command((core) => core.membership.isInStep && end(core, due(), handle));
    } catch {
      upkeep.failedMs = clock.now();
    }
  }

  /** Brings the table of invites up to date, and adds each user of a link with `makesFriends` once. */
  async #mirror(handle: AnyHandle): Promise<void> {
    const { invites, pals } = this.#port.node;
    const ours = (): readonly SavedInvite[] =>
      invites.all.filter(({ link, group }) => link !== undefined && group === handle.name);
    const newUsers = ({ link, by }: SavedInvite): readonly PeerId[] =>
      keysOf(handle.shell.members, link!).flatMap(({ users }) => users.filter((device) => !by.includes(device)));
    const seen = new Set(ours().flatMap(newUsers));
    const friends = ours().flatMap((invite) => (invite.makesFriends === true ? newUsers(invite) : []));
    for (const device of friends) if (handle.shell.members.isIn(device)) await pals.meet(device);
    const changed = ours().flatMap((invite) => {
      const by = [...new Set([...invite.by, ...newUsers(invite).filter((device) => seen.has(device))])];
      const people = by.length + freeKeys(handle.shell.members, invite.link!).length;
      const isSame = by.length === invite.by.length && people === invite.people;
      return isSame ? [] : [[invite.link!, { ...invite, by, people }] as const];
    });
    if (changed.length > 0) await invites.add(Object.fromEntries(changed));
  }
}

/** Signs the removal of these link keys, or throws and changes nothing. */
function end({ members, membership }: GroupCore, keys: readonly LinkKey[], handle: AnyHandle): void {
  if (keys.length === 0) return;
  if (members.removalsLeft <= 1) throw handle.refusal('no-removals-left');
  membership.publish(withdrawal(members, keys));
  if (keysIn(members).some((one) => isOpen(one) && keys.some(({ id }) => id === one.id)))
    throw handle.refusal('not-yours');
}

function noRoomError(name: string, maxUses: number): HearsayError {
  return new HearsayError('HEARSAY_OVERLOADED', {
    field: 'people',
    message: `There is no room in "${name}" for ${maxUses} more. Each open place of such a link counts as a device that you have let in. Free some with uninvite(), or invite without \`anyMember\`.`,
    value: 'full',
  });
}
