/**
 * The member's side of an any-member link: an invite that works while the inviter is offline (docs/protocol/joining.md,
 * "The exchange"). A newcomer pokes the agent `groups` with a request, and then subscribes for the answer: an offer of
 * free link keys, the group's credentials, or a refusal. Only the poke changes anything, so a newcomer can ask again
 * after a lost answer.
 */
import { fact, refuse } from '../../../base/agent.ts';
import type { Effect } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { isPersonName } from '../../../marks/name-validation.ts';
import { contextOf, contextsOf, credentialsOf, idOfGroup, isSpoken } from '../../keys/group-credentials.ts';
import type { SavedGroup } from '../group-registry-agent.ts';
import type { GroupCore } from '../../core/group-core.ts';
import type { AnyHandle } from '../../lifecycle/group-handle-registry.ts';
import { refusalOf } from '../../api/rejected-command-errors.ts';
import { hasValidSignature } from '../../keys/group-crypto.ts';
import { hasReaderSibling, siblingsIn } from '../sibling-devices.ts';
import { keysOf, offerOf } from './link-keys.ts';
import type { Admitted, AnyMemberLinkPort, Offer, LinkRequest } from './invite-link-interfaces.ts';
import { isCount, keyGrantIn, redemption } from './link-statements.ts';
import type { KeyGrant } from './link-statements.ts';

/**
 * How long a member syncs with the other members before it honours an invite link, in ms (our choice). They may know
 * that the link was revoked or used up.
 */
const CATCH_UP_MS = 1_000;
/**
 * Before a member admits a newcomer, it waits to sync with the group's other members, but at most once in this many ms.
 * The limit exists because newcomers are admitted one at a time, so a wait for one of them delays all the others.
 */
const CATCH_UP_EVERY_MS = 10_000;
const SIGNATURE_BYTES = 64;

interface Found {
  readonly saved: SavedGroup;
  readonly handle: AnyHandle;
}

export class Admission {
  readonly #port: AnyMemberLinkPort;
  readonly #changed: (handle: AnyHandle) => Promise<void>;
  /**
   * Before this node admits a newcomer to a group, it may wait to sync with the other members. This map has, for each
   * group, the time at which the last such wait began, in order to limit how often the node waits.
   */
  readonly #waitedMs = new WeakMap<AnyHandle, number>();

  /**
   * Creates the handler with which this node, as a member of a group, admits newcomers who present an any-member invite
   * link.
   * @param changed is called and awaited just before an admitted newcomer is sent the group's credentials, so that this
   *   node can record who has used the invite links that it created. It never rejects
   */
  constructor(port: AnyMemberLinkPort, changed: (handle: AnyHandle) => Promise<void>) {
    [this.#port, this.#changed] = [port, changed];
  }

  /**
   * Handles a poke from a newcomer who is redeeming an any-member invite link. The poke carries either the statement
   * that authorises the link's signing key, or that key's signatures on the statements that admit the newcomer. Valid
   * statements are merged into the membership log, and invalid ones are ignored. To learn the result, or the reason for
   * a refusal, the newcomer then opens a subscription to this node.
   */
  async receive(from: PeerId, data: unknown): Promise<void> {
    const request = (data ?? {}) as { readonly [Field in keyof LinkRequest]?: unknown };
    const { group, link } = request;
    if (typeof link !== 'string') return;
    const found = await this.#open(group);
    if (found === undefined) return;
    if (request.signatures === undefined) return this.#takeGrant(found, link, request.grant);
    await found.handle.command((core) => this.#admit(core, found, from, link, request));
  }

  /**
   * Answers a newcomer that subscribes to ask for admission through an any-member invite link. If it is already
   * admitted, it gets the group's credentials. Otherwise it gets the grants of the link keys that it may still use, or
   * a refusal.
   * @param path `/link/<group id>/<hash of the invite token>/<how many uses the invite link allows>/<newest group
   *   protocol version that the newcomer supports>`, optionally followed by `/<the other devices of its user>`
   */
  async answer(from: PeerId, path: string): Promise<Effect> {
    const [, , id = '', link = '', maxUses, version, siblings] = path.split('/');
    const found = await this.#open(id);
    if (found === undefined) return refuse('unknown-link');
    const { saved, handle } = found;
    // Wait until the group's pending changes are on disk, which `handle.command` does after running its callback. The
    // statement that admits the newcomer may still be unsaved, and the newcomer must not get the group's credentials
    // while a crash could lose that statement. The callback sets `after` only for a former member that wrote messages
    // while it had the read-only role. The value is the sequence number of its last message, and its new grant must
    // cover only later ones.
    let after: number | undefined;
    await handle.command((core) => void (after = core.membership.excludedUpTo(from)));
    const { members } = handle.shell!;
    const keys = keysOf(members, link);
    if (keys.length === 0) return refuse('unknown-link');
    if (!members.mayRead(this.#port.node.our)) return refuse('not-a-member');
    if (!isSpoken(saved, Number(version))) return refuse('update-hearsay');
    const { name } = handle;
    if (members.mayRead(from)) {
      await this.#changed(handle);
      const welcome = { name, ...credentialsOf(saved), person: from };
      const isUser = keys.some(({ users }) => users.includes(from));
      const reign = members.roles?.reignFor(from);
      return fact([], 'link', { name, id, welcome, isUser, ...(reign !== undefined && { reign }) } satisfies Admitted);
    }
    const others = siblingsIn(members, siblings);
    if (hasReaderSibling(members, from, others)) return refuse('reader');
    const offer = offerOf(members, link, [from, ...others], Number(maxUses), this.#port.node.clock.now());
    if (typeof offer === 'string') return refuse(offer);
    const grants = offer.map(({ signed }) => signed);
    const context = contextFor(saved, offer[0]!);
    return fact([], 'link', { name, id, context, grants, ...(after !== undefined && { after }) } satisfies Offer);
  }

  /** Opens the group with this id. Only its members and those who have an invite link to it know the id. */
  async #open(id: unknown): Promise<Found | undefined> {
    const { directory, running } = this.#port;
    const name = directory.nameOf((group) => idOfGroup(group) === id);
    if (name === undefined) return undefined;
    const handle = await running.openForFriends(name);
    const saved = directory.groups.get(name);
    return saved !== undefined && idOfGroup(saved) === id && !handle.isEnding ? { saved, handle } : undefined;
  }

  async #takeGrant({ saved, handle }: Found, link: string, bytes: unknown): Promise<void> {
    const grant = keyGrantIn(bytes);
    const nowMs = this.#port.node.clock.now();
    if (grant?.link !== link || grant.expiresMs <= nowMs || !hasValidSignature(contextsOf(saved), grant.signed)) return;
    if (Math.abs(nowMs - (this.#waitedMs.get(handle) ?? -Infinity)) >= CATCH_UP_EVERY_MS) {
      this.#waitedMs.set(handle, nowMs);
      await handle.caughtUp(CATCH_UP_MS);
    }
    await handle.command((core) => core.members.has(grant.id) || core.bring([grant.signed], []));
  }

  /**
   * Admits a newcomer through an invite link. That takes two statements, both signed with a link key: an `add` of the
   * newcomer's device, and the link key's removal of itself, which uses the key up. The newcomer sends only the two
   * signatures. This node builds the statements itself, with the id of the requesting device, so the signatures cannot
   * admit any other device.
   */
  #admit(
    core: GroupCore,
    found: Found,
    device: PeerId,
    link: string,
    request: Partial<Record<keyof LinkRequest, unknown>>,
  ): void {
    const { members, nowMs } = core;
    const { name, signatures, after } = request;
    const offer = offerOf(members, link, [device], 1, nowMs);
    const key = typeof offer === 'string' ? undefined : offer.find((one) => one.key === request.key);
    if (key === undefined || members.mayRead(device) || !members.mayRead(this.#port.node.our)) return;
    if (!isPersonName(name) || !Array.isArray(signatures)) return;
    if ((isCount(after) ? after : 0) < (core.membership.excludedUpTo(device) ?? 0)) return;
    const left = signatures.filter((one): one is Uint8Array => isBytes(one) && one.length === SIGNATURE_BYTES);
    const context = contextFor(found.saved, key);
    const statements = redemption(context, key, { device, name, after }, () => left.shift() ?? new Uint8Array(0));
    if (!statements.every((one) => hasValidSignature([context], one))) return;
    core.bring(statements, []);
    // Throw if the statements that were just added have not made the newcomer a member. The exception aborts the
    // group's current event, so none of those statements is saved, and the invite's single-use signing key (its link
    // key) can still admit a device later.
    if (!members.mayRead(device)) throw refusalOf('full', found.handle.name);
  }
}

/**
 * The signing context of a link key. It belongs to the protocol version of the statement that authorised the key, which
 * may be from before an upgrade.
 */
function contextFor(group: SavedGroup, { signed }: KeyGrant): Uint8Array {
  return contextsOf(group).find((context) => hasValidSignature([context], signed)) ?? contextOf(group);
}
