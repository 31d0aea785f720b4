/**
 * The newcomer's side of a group invite that only the inviter can honour, unlike an any-member link. It redeems the
 * invite's token at the inviter, and then requests the group's credentials (docs/protocol/joining.md, "At the
 * inviter").
 */
import { filter, firstValueFrom, map, merge } from 'rxjs';
import type { Observable } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import { HearsayError } from '../../base/errors.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { isPeerId, readHex } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { isName } from '../../marks/name-validation.ts';
import { parseInvite } from '../../pals/invite-link.ts';
import type { Invite } from '../../pals/invite-link.ts';
import { memberHash } from '../../pals/invite-table.ts';
import { refusalError } from '../../pals/invites.ts';
import type { Invites } from '../../pals/invites.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';
import { after } from '../api/node-clock-rxjs-timer.ts';
import { isSpoken } from '../keys/group-credentials.ts';
import { groupPath, welcomePath } from './group-registry-agent.ts';
import type { DirectoryAnswer, InvitedTo, SavedGroup, GroupWelcome } from './group-registry-agent.ts';
import type { GroupRegistry } from './group-registry.ts';
import { siblingsOf, withSiblings } from './sibling-devices.ts';
import type { OwnDevices } from '../lifecycle/group-startup-and-upgrade.ts';
import { SECRET_BYTES } from '../keys/group-crypto.ts';

export interface InviterPort {
  readonly our: PeerId;
  /** The user's name. */
  readonly name: string;
  readonly clock: Clock;
  readonly pals: PalsHandle;
  readonly invites: Invites;
  /** Resolves once there is a link to the peer. */
  connect(addresses: readonly string[], peer: PeerId): Promise<void>;
}

/**
 * The steps by which this device joins a group with a given invite link. There is one implementation for links that
 * only the inviter can honour, and one for links with which any member can admit the newcomer.
 */
export interface JoinRoute {
  /** A hash that identifies the invite without revealing its token. */
  readonly hash: string;
  /** The id of the group to join, if the invite link contains that id. */
  readonly groupId?: string;
  /**
   * The facts from the admission that the newcomer saves with the group. The first two give the id and addresses of a
   * member, whom the newcomer can dial even if it has no friend in the group. `guestOf` is the
   * member who admitted this device, if the invite did not make the two friends. `invitedBy` is the member who created
   * the invite link, if a different member admitted this device. `reign` says whom the admitting member accepts as the
   * owner, on which members can disagree after a takeover. Read this property only after {@link welcome} has resolved.
   */
  readonly asHost: Pick<SavedGroup, 'guestOf' | 'invitedBy' | 'reign'>;
  /**
   * Finds out which group the invite link is for, without using up the link. Resolves with `undefined` if the inviter
   * does not say, as when it runs an earlier release. The newcomer then learns which group it is only from the reply
   * that admits it.
   */
  group(): Promise<InvitedTo | undefined>;
  /**
   * Presents the invite link's secret token to the inviter. If only the inviter can honour the link, this must happen
   * before the newcomer asks to be admitted to the group. If any member can honour the link, this does nothing. If the
   * admission then fails, the same device may try again with the same link.
   */
  redeem(): Promise<void>;
  /** Asks for this device's admission, and gets the group's credentials. */
  welcome(): Promise<GroupWelcome>;
}

/** How long a newcomer waits for the inviter's answer, in ms (our choice). It equals the timeout of a poke. */
const ANSWER_MS = 30_000;
/** How long to wait for an inviter who has accepted the token to add this node as a friend, in ms (our choice). */
const FRIEND_MS = 5_000;

export class InviteRedemptionClient implements JoinRoute {
  readonly hash: string;
  readonly #link: string;
  readonly #invite: Invite;
  readonly #token: string;
  readonly #port: InviterPort;
  readonly #directory: GroupRegistry;
  readonly #own: OwnDevices | undefined;

  /** @param invite the parsed link */
  constructor(link: string, invite: Invite, port: InviterPort, directory: GroupRegistry, own?: OwnDevices) {
    this.#link = link;
    this.#invite = invite;
    const { token } = this.#invite;
    this.#token = readHex(token, 0, token.length);
    this.hash = memberHash(token);
    this.#port = port;
    this.#directory = directory;
    this.#own = own;
  }

  get asHost(): JoinRoute['asHost'] {
    const { isGuest, inviter: id, addresses } = this.#invite;
    return isGuest === true ? { guestOf: { id, addresses } } : {};
  }

  async group(): Promise<InvitedTo | undefined> {
    const { inviter, addresses, name } = this.#invite;
    parseInvite(this.#link, this.#port.clock.now());
    if (inviter === this.#port.our) return undefined;
    await this.#port.connect(addresses, inviter).catch((error: unknown) => {
      throw explained(error, name);
    });
    const { said } = await this.#ask(groupPath(this.#token));
    return isInvitedTo(said) ? said : undefined;
  }

  /**
   * Redeems the invite link's token at the inviter, which makes both nodes friends unless the link was made with
   * `befriend: false`.
   */
  async redeem(): Promise<void> {
    try {
      await this.#port.invites.redeem(this.#link, true, siblingsOf(this.#port.our, this.#own));
    } catch (error) {
      const { code, value } = error as HearsayError;
      if (code === 'HEARSAY_INVITE_USED' && (await this.#isFriend())) return;
      if (code === 'HEARSAY_REFUSED' && Object.hasOwn(REFUSALS, String(value)))
        throw refusalError(String(value), REFUSALS);
      throw explained(error, this.#invite.name);
    }
  }

  async welcome(): Promise<GroupWelcome> {
    const { our, name } = this.#port;
    const { refused, said } = await this.#ask(withSiblings(welcomePath(this.#token, name), our, this.#own));
    if (refused !== undefined) throw refusalError(refused, REFUSALS);
    if (isWelcome(said)) return said;
    throw refusalError('update-hearsay', REFUSALS);
  }

  /**
   * Whether the inviter and this node are mutual pals, which shows that it was this node that used up the invite, in an
   * earlier attempt. If the inviter's answer to that attempt was lost, this node may not know yet that the inviter has
   * added it. So if this node has added the inviter, it waits briefly for the inviter to confirm the friendship.
   */
  async #isFriend(): Promise<boolean> {
    const { pals, clock } = this.#port;
    const { inviter } = this.#invite;
    if (pals.mutuals().includes(inviter) || !pals.targets().includes(inviter)) return pals.mutuals().includes(inviter);
    const near = pals.changes$.pipe(
      filter(({ type, peer }) => type === 'near' && peer === inviter),
      map(() => true),
    );
    return firstValueFrom(merge(near, after(clock, FRIEND_MS).pipe(map(() => false))));
  }

  #ask(path: string): Promise<DirectoryAnswer> {
    const { inviter, name } = this.#invite;
    return answerOf(this.#directory.ask(inviter, path), this.#port.clock, () => unreachable(name));
  }
}

/**
 * Waits for a peer's first answer to a request about an invite, for at most {@link ANSWER_MS}.
 * @param late creates the error with which the promise rejects on a timeout
 */
export function answerOf(
  asked$: Observable<DirectoryAnswer>,
  clock: Clock,
  late: () => Error,
): Promise<DirectoryAnswer> {
  const late$ = after(clock, ANSWER_MS).pipe(
    map(() => {
      throw late();
    }),
  );
  return firstValueFrom(merge(asked$, late$));
}

export function isInvitedTo(data: unknown): data is InvitedTo {
  if (typeof data !== 'object' || data === null) return false;
  const { name, id } = data as Readonly<Record<string, unknown>>;
  return isName(name) && typeof id === 'string';
}

export function isWelcome(data: unknown): data is GroupWelcome {
  if (typeof data !== 'object' || data === null) return false;
  const { name, creator, secret, person, rules = 1 } = data as Readonly<Record<string, unknown>>;
  const isKnown = typeof rules === 'number' && isSpoken({ rules });
  const isFull = isName(name) && isPeerId(creator) && isPeerId(person);
  return isKnown && isFull && isBytes(secret) && secret.length === SECRET_BYTES;
}

/**
 * Rewords `HEARSAY_UNREACHABLE` for a newcomer, unless it blames a relay or a broker.
 * @param name the inviter's name
 */
function explained(error: unknown, name: string | undefined): unknown {
  return (error as HearsayError).code === 'HEARSAY_UNREACHABLE' && !blamesServer(error)
    ? unreachable(name, error)
    : error;
}

export function blamesServer(error: unknown): boolean {
  return ['relay', 'broker'].includes((error as HearsayError).field);
}

/**
 * The error for an inviter who does not answer.
 * @param name the inviter's name
 */
function unreachable(name: string | undefined, cause?: unknown): HearsayError {
  const [whose, whom] = name === undefined ? ['The node of your friend', 'your friend'] : [`${name}'s node`, name];
  return new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'link',
    message: `${whose} does not answer. Ask ${whom} to start the app, then try again. The link is still good.`,
    cause,
  });
}

/**
 * The error code and message for each reason with which an inviter may refuse to admit this device to a group. Refusals
 * that an invite for a friendship can get as well are not listed here.
 */
const REFUSALS: Readonly<Record<string, readonly [ErrorCode, string]>> = {
  'bad-invite': [
    'HEARSAY_BAD_INVITE',
    'You are friends now, but this invite is not for a group. Ask for one from `group.invite()`.',
  ],
  'not-a-member': ['HEARSAY_NOT_A_MEMBER', 'The inviter is no longer in the group. Ask somebody else for an invite.'],
  'update-hearsay': [
    'HEARSAY_BAD_INVITE',
    'This group needs a newer version than yours. Update hearsay, then use the same link again.',
  ],
  full: [
    'HEARSAY_OVERLOADED',
    'The group is full, or the inviter can admit no more people. Ask somebody else for an invite.',
  ],
  'may-not-invite': ['HEARSAY_REFUSED', 'The inviter may no longer invite people. Ask an admin for an invite.'],
  reader: [
    'HEARSAY_REFUSED',
    'You are a reader in this group on another device. Ask an admin to make you a member, or call invite({ device: true }) there.',
  ],
};
