/**
 * The newcomer's side of an any-member link (docs/protocol/joining.md, "The exchange"). It dials all members that the
 * link names, and asks them in the order in which they connect, until one admits it or refuses for good, as when the
 * link is used up.
 */
import { primitives } from '../../../../base/crypto/index.ts';
import { HearsayError, type ErrorCode } from '../../../../base/errors.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { memberHash, tokenHash } from '../../../../pals/invite-table.ts';
import { parseInvite, type Invite } from '../../../../pals/invite-link.ts';
import { refusalError } from '../../../../pals/invites.ts';
import type { Identity } from '../../../../transport/identity.ts';
import { idOfGroup, isBelow, PROTOCOL_V2, NEWEST_PROTOCOL } from '../../keys/group-credentials.ts';
import {
  LINK_PATH,
  type PeerContact,
  type InvitedTo,
  type SavedGroup,
  type GroupWelcome,
} from '../group-registry-agent.ts';
import { answerOf, blamesServer, isInvitedTo, isWelcome, type JoinRoute } from '../invite-redemption-client.ts';
import { withSiblings } from '../../membership/sibling-devices.ts';
import { hasValidSignature } from '../../keys/keyring.ts';
import { keysFrom, readGroupPart, type GroupPart } from './link-format.ts';
import type { Admitted, AnyMemberLinkPort, AdmissionTerms, LinkRequest } from './invite-link-interfaces.ts';
import { isCount, keyGrantIn, redemption, type KeyGrant } from './link-statements.ts';

/** The most links whose last attempt a node remembers (our choice: more than somebody tries at a time). */
const MAX_ATTEMPTS = 16;

/** A member's answer to this device's request to join. Only the group's `name` and `id` in it have been validated. */
type MemberAnswer = InvitedTo & Partial<Record<keyof AdmissionTerms | keyof Admitted, unknown>>;

/** A member's answer that admits this device, with that member. `reign` has not been validated. */
type Entered = Pick<Admitted, 'welcome'> & { readonly member: PeerContact; readonly reign: unknown };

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
/** After these refusals the newcomer asks nobody else. A member with a stale log would admit it in vain. */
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
  /** The hash by which the grants name the link. */
  readonly #link: string;
  readonly #port: AnyMemberLinkPort;

  /**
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

  /** Does nothing: an any-member link is used up by {@link welcome}. */
  redeem(): Promise<void> {
    return Promise.resolve();
  }

  async welcome(): Promise<GroupWelcome> {
    const { inviter } = this.#invite;
    const { welcome, member, reign } = await this.#atAnyMember((one) => this.#enterAt(one));
    const invitedBy = this.#part.members.find(({ id }) => id === inviter && id !== member.id);
    this.asHost = { guestOf: member, ...(invitedBy !== undefined && { invitedBy }), ...(isReign(reign) && { reign }) };
    return welcome;
  }

  async #enterAt(member: PeerContact): Promise<Entered> {
    const keys = keysFrom(this.#invite.token, this.#part.places);
    const tried = new Set<string>();
    let answer = await this.#ask(member, { grant: this.#part.grant });
    // Another newcomer may take the chosen key. If a tried key is offered again, the member could not admit this one.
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
    const { welcome, reign } = answer;
    const isOurs =
      isWelcome(welcome) && welcome.purpose === undefined && !isBelow(welcome, Math.max(this.#part.rules, PROTOCOL_V2));
    if (!isOurs || idOfGroup(welcome) !== this.groupId) throw refusalError('failed');
    return { welcome: { ...welcome, person: this.#port.node.our }, member, reign };
  }

  /**
   * The offered grants that the inviter signed. With a forged grant, a member could make this device sign two goodbyes
   * for one key, which would end its admission.
   */
  #verified(context: Uint8Array, grants: readonly unknown[]): readonly KeyGrant[] {
    return grants
      .slice(0, this.#part.places)
      .flatMap((bytes) => keyGrantIn(bytes) ?? [])
      .filter(({ inviter, signed }) => inviter === this.#invite.inviter && hasValidSignature([context], signed));
  }

  /**
   * Chooses a link key. Two newcomers who use one key at two members are both out, so each member that the link names
   * has keys that are preferred there. Key 0 is not among the inviter's, since other members may know no other. The key
   * of an earlier attempt comes before all, since that attempt may have worked.
   */
  #choose(offered: readonly KeyGrant[], keys: readonly Identity[], at: PeerContact): [KeyGrant, Identity] | undefined {
    const { members, places: maxUses } = this.#part;
    const lanes = Math.min(members.length, maxUses);
    const earlier = this.#port.registry.attempts[this.hash]?.key;
    const ranked = keys.flatMap((key, index) => {
      const grant = offered.find((one) => one.key === key.id);
      const lane = key.id === earlier ? 0 : (index + 1) % lanes === members.indexOf(at) % lanes ? 1 : 2;
      // Newcomers at one member spread over its keys, and so rarely have to choose again.
      const spread = primitives().sha256Hex(new TextEncoder().encode(this.#port.node.our + key.id));
      return grant === undefined ? [] : [{ grant, key, rank: `${lane}${spread}` }];
    });
    const [best] = ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1));
    return best && [best.grant, best.key];
  }

  /**
   * Saves the link key and the fields with which this device is about to sign its admission, so that an attempt after a
   * crash, after a rename or at another member signs the same bytes.
   * @param offered the field `after` of the member's offer
   * @returns the fields to sign
   */
  async #noteAttempt({ id: key }: Identity, offered: unknown): Promise<{ name: string; after?: number }> {
    const { registry, node } = this.#port;
    const { [this.hash]: earlier, ...others } = registry.attempts;
    const after = earlier?.key === key ? earlier.after : offered;
    const fields = { name: earlier?.name ?? node.name, ...(isCount(after) && { after }) };
    const newest = Object.entries(others).sort(([, a], [, b]) => b.atMs - a.atMs);
    const attempt = { key, ...fields, atMs: node.clock.now() };
    const attempts = { ...Object.fromEntries(newest.slice(0, MAX_ATTEMPTS - 1)), [this.hash]: attempt };
    await registry.command({ type: 'attempts', attempts });
    return fields;
  }

  async #ask({ id }: PeerContact, shown: Omit<LinkRequest, 'group' | 'link'>): Promise<MemberAnswer> {
    const { registry, node, running } = this.#port;
    const question = `${LINK_PATH}/${this.groupId}/${this.#link}/${this.#part.places}/${NEWEST_PROTOCOL}`;
    const path = withSiblings(question, node.our, running.own);
    const asked = registry.ask(id, path, { group: this.groupId, link: this.#link, ...shown } satisfies LinkRequest);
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

/** The error if no member has admitted this device. `errors` has one for each member, earliest first. */
function nobodyError(errors: readonly HearsayError[]): HearsayError {
  const refusal = errors.find(({ field, value }) => field === 'link' && value !== 'unreachable');
  const isSilent = (error: HearsayError): boolean => error.code === 'HEARSAY_UNREACHABLE' && !blamesServer(error);
  // Another network, another password or a wrong clock fails at all members alike, so the first error says it best.
  if (refusal === undefined && errors.length > 0 && !errors.some(isSilent)) return errors[0]!;
  const why =
    refusal === undefined
      ? 'No member of the group answers.'
      : 'The members who are online cannot let you in: they do not know this link, or have left.';
  return new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'link',
    message: `${why} Ask the inviter or another member to start the app, then try again with the same link.`,
    ...(refusal !== undefined && { value: refusal.value }),
    cause: refusal ?? errors.at(-1),
  });
}
