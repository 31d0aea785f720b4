/**
 * The newcomer's side of an any-member link (docs/protocol/joining.md, "The exchange"). It dials all members that the
 * link names, and asks them in the order in which they connect, until one admits it or refuses for good, as when the
 * link is used up.
 */
import { primitives } from '../../../base/crypto/index.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { ErrorCode } from '../../../base/errors.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { memberHash, tokenHash } from '../../../pals/invite-table.ts';
import { parseInvite } from '../../../pals/invite-link.ts';
import type { Invite } from '../../../pals/invite-link.ts';
import { refusalError } from '../../../pals/invites.ts';
import type { Identity } from '../../../transport/identity.ts';
import { idOfGroup, isBelow, NEWEST_PROTOCOL } from '../../keys/group-credentials.ts';
import { LINK_PATH } from '../group-registry-agent.ts';
import type { PeerContact, InvitedTo, SavedGroup, GroupWelcome } from '../group-registry-agent.ts';
import { answerOf, blamesServer, isInvitedTo, isWelcome } from '../invite-redemption-client.ts';
import type { JoinRoute } from '../invite-redemption-client.ts';
import { withSiblings } from '../sibling-devices.ts';
import { hasValidSignature } from '../../keys/group-crypto.ts';
import { keysFrom, readGroupPart } from './link-format.ts';
import type { GroupPart } from './link-format.ts';
import type { Admitted, AnyMemberLinkPort, Offer, LinkRequest } from './invite-link-interfaces.ts';
import { isCount, keyGrantIn, redemption } from './link-statements.ts';
import type { KeyGrant } from './link-statements.ts';

/**
 * The most invite links for which a node remembers its last attempt to join: the link key that it chose, and the user's
 * name that it signed (our choice). A user is unlikely to be joining more groups than this at one time.
 */
const MAX_ATTEMPTS = 16;

/** A member's answer to this device's request to join. Only the group's `name` and `id` in it have been validated. */
type MemberAnswer = InvitedTo & Partial<Record<keyof Offer | keyof Admitted, unknown>>;

/** A member's answer that admits this device, with that member. `reign` has not been validated. */
type Entered = Pick<Admitted, 'welcome' | 'isUser'> & { readonly member: PeerContact; readonly reign: unknown };

const REFUSALS: Readonly<Record<string, readonly [ErrorCode, string]>> = {
  withdrawn: ['HEARSAY_BAD_INVITE', 'This invite was taken back, or two people have used it. Ask for a new one.'],
  'inviter-gone': ['HEARSAY_NOT_A_MEMBER', 'The inviter is no longer in the group. Ask somebody else for an invite.'],
  'may-not-invite': ['HEARSAY_REFUSED', 'The inviter may no longer invite people. Ask an admin for an invite.'],
  reader: [
    'HEARSAY_REFUSED',
    'You are a reader in this group on another device. Ask an admin to make you a member, or call invite({ device: true }) there.',
  ],
  'invite-expired': ['HEARSAY_INVITE_EXPIRED', 'This invite has expired by the clock of a member. Ask for a new one.'],
  'update-hearsay': [
    'HEARSAY_BAD_INVITE',
    'This group needs a newer version than yours. Update hearsay, then use the same link again.',
  ],
};
/**
 * The refusals that show that the invite link cannot admit this device, so that it asks no further member. A member
 * with a stale membership log might still admit it, but that admission would stop counting once the logs are merged.
 */
const FINAL: ReadonlySet<unknown> = new Set([
  'invite-used',
  'withdrawn',
  'inviter-gone',
  'may-not-invite',
  'reader',
  'update-hearsay',
]);

export class LinkRedeemer implements JoinRoute {
  readonly hash: string;
  readonly groupId: string;
  asHost: Pick<SavedGroup, 'guestOf' | 'invitedBy' | 'reign'> = {};
  readonly #text: string;
  readonly #invite: Invite;
  readonly #part: GroupPart;
  /**
   * The hash of the secret token in the invite link. The membership statements that authorise the link's signing keys
   * contain this hash, to say which invite link those keys belong to.
   */
  readonly #link: string;
  readonly #port: AnyMemberLinkPort;

  /**
   * Prepares to join by one any-member invite link.
   * @param invite the parsed link
   * @throws HearsayError `HEARSAY_BAD_INVITE`
   */
  constructor(text: string, invite: Invite, port: AnyMemberLinkPort) {
    [this.#text, this.#port] = [text, port];
    this.#invite = invite;
    this.#part = readGroupPart(this.#invite);
    this.#link = tokenHash(this.#invite.token);
    this.hash = memberHash(this.#invite.token);
    this.groupId = this.#part.id;
  }

  group(): Promise<InvitedTo> {
    return this.#atAnyMember((member) => this.#ask(member, { grant: this.#part.grant }));
  }

  /**
   * Does nothing. Unlike an ordinary invite, an any-member link has no separate step that redeems it: asking for the
   * group's credentials ({@link welcome}) uses it up.
   */
  redeem(): Promise<void> {
    return Promise.resolve();
  }

  async welcome(): Promise<GroupWelcome> {
    const { inviter } = this.#invite;
    const { welcome, isUser, member, reign } = await this.#atAnyMember((one) => this.#enterAt(one));
    const invitedBy = this.#part.members.find(({ id }) => id === inviter && id !== member.id);
    this.asHost = { guestOf: member, ...(invitedBy !== undefined && { invitedBy }), ...(isReign(reign) && { reign }) };
    // Add the inviter as a pal. The inviter may be offline now, and adds this node as a pal in return once it learns
    // that this node has joined the group by its invite link.
    if (isUser && !this.#part.isGuest) await this.#port.node.pals.meet(inviter);
    return welcome;
  }

  async #enterAt(member: PeerContact): Promise<Entered> {
    const keys = keysFrom(this.#invite.token, this.#part.places);
    const tried = new Set<string>();
    let answer = await this.#ask(member, { grant: this.#part.grant });
    // Choose one of the link keys that the member says it can accept, and ask for admission with it. Repeat on failure,
    // since each key admits one device, and another newcomer may have used the chosen key first. If the member still
    // lists a key that this device has tried, that key was not used up and the admission failed for another reason, so
    // give up.
    while (answer.welcome === undefined) {
      const { context, grants } = answer;
      const offered = isBytes(context) && Array.isArray(grants) ? this.#verified(context, grants) : [];
      const [grant, key] = this.#choose(offered, keys, member) ?? [];
      if (grant === undefined || offered.some((one) => tried.has(one.key))) throw refusalError('failed');
      tried.add(grant.key);
      const fields = await this.#noteAttempt(key!, answer.after);
      const signatures: Uint8Array[] = [];
      const sign = (message: Uint8Array): Uint8Array => signatures[signatures.push(key!.sign(message)) - 1]!;
      redemption(context as Uint8Array, grant, { device: this.#port.node.our, ...fields }, sign);
      answer = await this.#ask(member, { key: grant.key, ...fields, signatures });
    }
    const { welcome, isUser, reign } = answer;
    const isOurs = isWelcome(welcome) && welcome.purpose === undefined && !isBelow(welcome, this.#part.rules);
    if (!isOurs || idOfGroup(welcome) !== this.groupId) throw refusalError('failed');
    return { welcome: { ...welcome, person: this.#port.node.our }, isUser: isUser === true, member, reign };
  }

  /**
   * Filters the grants that a member has offered for the invite link's signing keys, and returns those that the inviter
   * really signed. Each key is for a single use: to join, this device signs with it both its own admission and a
   * statement that ends the key's grant. If a member offered a forged grant for a key that this device has already
   * used, the device would sign a second such statement. The key would then appear to have been used twice, which
   * invalidates the device's admission.
   */
  #verified(context: Uint8Array, grants: readonly unknown[]): readonly KeyGrant[] {
    return grants
      .slice(0, this.#part.places)
      .flatMap((bytes) => keyGrantIn(bytes) ?? [])
      .filter(({ inviter, signed }) => inviter === this.#invite.inviter && hasValidSignature([context], signed));
  }

  /**
   * Chooses the link key with which this device asks the member `at` for admission. An invite link has a list of link
   * keys, and each admits one device. If two newcomers use the same key with two different members, both admissions
   * become invalid. To avoid that, the keys are assigned round-robin to the members listed in the invite link. The
   * order of preference is:
   *
   * 1. The key that this device used in an earlier attempt, since that attempt may have succeeded.
   * 2. A key that is assigned to `at`.
   * 3. Any other key that `at` has offered.
   *
   * The first key in the list is assigned to a member other than the inviter, because it may be the only key that such
   * a member knows. The statement that authorises the first key is part of the invite link, so the newcomer can supply
   * it.
   */
  #choose(offered: readonly KeyGrant[], keys: readonly Identity[], at: PeerContact): [KeyGrant, Identity] | undefined {
    const { members, places: maxUses } = this.#part;
    const lanes = Math.min(members.length, maxUses);
    const earlier = this.#port.directory.attempts[this.hash]?.key;
    const ranked = keys.flatMap((key, index) => {
      const grant = offered.find((one) => one.key === key.id);
      const lane = key.id === earlier ? 0 : (index + 1) % lanes === members.indexOf(at) % lanes ? 1 : 2;
      // The link keys are sorted by preference: first the one that this device used in an earlier attempt to join, then
      // those that the invite link assigns to the member who is being asked for admission, then the rest. This hash of
      // the device's id and the key breaks ties. It gives each newcomer a different order, so two newcomers who ask the
      // same member rarely pick the same key, which can admit only one of them.
      const spread = primitives().sha256Hex(new TextEncoder().encode(this.#port.node.our + key.id));
      return grant === undefined ? [] : [{ grant, key, rank: `${lane}${spread}` }];
    });
    const [best] = ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1));
    return best && [best.grant, best.key];
  }

  /**
   * Records an attempt to join a group through an invite link, before this device signs the statement that admits it.
   * It saves the link key, the user's display name, and the sequence number, if any, up to which the new grant excludes
   * this device's earlier messages. A retry then signs the same bytes, even after a crash, after the user has changed
   * their name, or when it asks a different member for admission.
   * @param offered that sequence number, as sent by the member who is being asked. It is ignored if an earlier attempt
   *   used the same link key
   * @returns the display name and the sequence number to sign
   */
  async #noteAttempt({ id: key }: Identity, offered: unknown): Promise<{ name: string; after?: number }> {
    const { directory, node } = this.#port;
    const { [this.hash]: earlier, ...others } = directory.attempts;
    const after = earlier?.key === key ? earlier.after : offered;
    const fields = { name: earlier?.name ?? node.name, ...(isCount(after) && { after }) };
    const newest = Object.entries(others).sort(([, a], [, b]) => b.atMs - a.atMs);
    const attempt = { key, ...fields, atMs: node.clock.now() };
    const attempts = { ...Object.fromEntries(newest.slice(0, MAX_ATTEMPTS - 1)), [this.hash]: attempt };
    await directory.command({ type: 'attempts', attempts });
    return fields;
  }

  async #ask({ id }: PeerContact, shown: Omit<LinkRequest, 'group' | 'link'>): Promise<MemberAnswer> {
    const { directory, node, running } = this.#port;
    const question = `${LINK_PATH}/${this.groupId}/${this.#link}/${this.#part.places}/${NEWEST_PROTOCOL}`;
    const path = withSiblings(question, node.our, running.own);
    const asked = directory.ask(id, path, { group: this.groupId, link: this.#link, ...shown } satisfies LinkRequest);
    const { refused, said } = await answerOf(asked, node.clock, () => refusalError('unreachable'));
    if (refused === undefined && isInvitedTo(said) && said.id === this.groupId) return said;
    throw refusalError(refused ?? 'failed', REFUSALS);
  }

  async #atAnyMember<T>(work: (member: PeerContact) => Promise<T>): Promise<T> {
    const { node } = this.#port;
    parseInvite(this.#text, node.clock.now());
    if (this.#invite.inviter === node.our)
      throw new HearsayError('HEARSAY_BAD_INVITE', {
        field: 'link',
        message: 'This is your own invite. Send it to a friend, who can redeem it.',
      });
    const errors: HearsayError[] = [];
    const dial = (member: PeerContact): Promise<readonly [PeerContact, HearsayError?]> =>
      node.connect(member.addresses, member.id).then(
        () => [member],
        (error: HearsayError) => [member, error],
      );
    const dials = new Map(this.#part.members.filter(({ id }) => id !== node.our).map((one) => [one, dial(one)]));
    while (dials.size > 0) {
      const [member, failure] = await Promise.race(dials.values());
      dials.delete(member);
      try {
        if (failure !== undefined) throw failure;
        return await work(member);
      } catch (error) {
        if (!(error instanceof HearsayError) || FINAL.has(error.value) || isLocal(error)) throw error;
        errors.push(error);
      }
    }
    throw errors.find(({ code }) => code === 'HEARSAY_INVITE_EXPIRED') ?? nobodyError(errors);
  }
}

function isReign(value: unknown): value is string {
  return typeof value === 'string' && /^[0-9a-f]{64}$/.test(value);
}

/** Whether the error is this node's own, such as a failed disk, so that asking another member would not help. */
function isLocal({ code }: HearsayError): boolean {
  return code === 'HEARSAY_STORE_FAILED' || code === 'HEARSAY_CLOSED';
}

/**
 * The error to throw when this device has tried the members that an any-member link names, and none has admitted it.
 * @param errors the error from each member, earliest first
 */
function nobodyError(errors: readonly HearsayError[]): HearsayError {
  const refusal = errors.find(({ field, value }) => field === 'link' && value !== 'unreachable');
  const isSilent = (error: HearsayError): boolean => error.code === 'HEARSAY_UNREACHABLE' && !blamesServer(error);
  // Every attempt failed, but not because the member refused the invite or was unreachable. Other causes, such as a
  // wrong network id, password or clock, make the attempts at all members fail in the same way, so report the first
  // error.
  if (refusal === undefined && errors.length > 0 && !errors.some(isSilent)) return errors[0]!;
  const why =
    refusal === undefined
      ? 'No member of the group answers.'
      : 'The members who are online cannot let you in: they do not know this link, have left, or need to update hearsay.';
  return new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'link',
    message: `${why} Ask the inviter or another member to start the app, then try again with the same link.`,
    ...(refusal !== undefined && { value: refusal.value }),
    cause: refusal ?? errors.at(-1),
  });
}
