/**
 * The member's side of an any-member link: an invite that works while the inviter is offline (docs/protocol/joining.md,
 * "The exchange"). A newcomer pokes the agent `groups` with a request, and then subscribes for the answer: an offer of
 * free link keys, the group's credentials, or a refusal. Only the poke changes anything, so a newcomer can ask again
 * after a lost answer.
 */
import { fact, refuse, type Effect } from '../../../../base/agent.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { isPersonName } from '../../../../marks/name-validation.ts';
import { contextOf, contextsOf, credentialsOf, idOfGroup, isSpoken } from '../../keys/group-credentials.ts';
import type { SavedGroup } from '../group-registry-agent.ts';
import type { GroupCore } from '../../core/group-core.ts';
import type { AnyHandle } from '../../lifecycle/open-group-registry.ts';
import { refusalOf } from '../../core/refusals.ts';
import { hasValidSignature } from '../../keys/keyring.ts';
import { hasReaderSibling, siblingsIn } from '../../membership/sibling-devices.ts';
import { keysOf, offerOf } from './link-keys.ts';
import type { Admitted, AnyMemberLinkPort, AdmissionTerms, LinkRequest } from './invite-link-interfaces.ts';
import { isCount, keyGrantIn, redemption, type KeyGrant } from './link-statements.ts';

const SIGNATURE_BYTES = 64;

interface Found {
  readonly saved: SavedGroup;
  readonly handle: AnyHandle;
}

export class Admission {
  readonly #port: AnyMemberLinkPort;
  readonly #changed: (handle: AnyHandle) => Promise<void>;

  /** @param changed called before a device gets the welcome. It never rejects */
  constructor(port: AnyMemberLinkPort, changed: (handle: AnyHandle) => Promise<void>) {
    [this.#port, this.#changed] = [port, changed];
  }

  /** Handles a newcomer's poke: merges what is valid, and ignores the rest. The next answer gives the reason. */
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
   * Answers a newcomer with the credentials if it is admitted, and otherwise with the usable link keys or a refusal.
   * @param path `/link/<group id>/<token hash>/<uses>/<newest protocol version>`, optionally followed by `/<siblings>`
   */
  async answer(from: PeerId, path: string): Promise<Effect> {
    const [, , id = '', link = '', maxUses, version, siblings] = path.split('/');
    const found = await this.#open(id);
    if (found === undefined) return refuse('unknown-link');
    const { saved, handle } = found;
    // `command` resolves once all is on disk: the newcomer must get no credentials while a crash could lose its grant.
    let after: number | undefined;
    await handle.command((core) => void (after = core.membership.excludedUpTo(from)));
    const { members } = handle.shell;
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
    const { arrivals } = handle.shell.core.membership;
    const offer = offerOf(members, arrivals, link, [from, ...others], Number(maxUses), this.#port.node.clock.now());
    if (typeof offer === 'string') return refuse(offer);
    const grants = offer.map(({ signed }) => signed);
    const context = contextFor(saved, offer[0]!);
    return fact([], 'link', {
      name,
      id,
      context,
      grants,
      ...(after !== undefined && { after }),
    } satisfies AdmissionTerms);
  }

  /** Opens the group with this id. Only its members and those who have an invite link to it know the id. */
  async #open(id: unknown): Promise<Found | undefined> {
    const { registry, running } = this.#port;
    const name = registry.nameOf((group) => idOfGroup(group) === id);
    if (name === undefined) return undefined;
    const handle = await running.openForFriends(name);
    const saved = registry.groups.get(name);
    return saved !== undefined && idOfGroup(saved) === id && !handle.isEnding ? { saved, handle } : undefined;
  }

  async #takeGrant({ saved, handle }: Found, link: string, bytes: unknown): Promise<void> {
    const grant = keyGrantIn(bytes);
    const nowMs = this.#port.node.clock.now();
    if (grant?.link !== link || grant.expiresMs <= nowMs || !hasValidSignature(contextsOf(saved), grant.signed)) return;
    await handle.barrier.beforeLink();
    await handle.command((core) => core.members.has(grant.id) || core.bring([grant.signed], []));
  }

  /** Admits a newcomer. The member rebuilds both statements, so they can only admit the device that sent the poke. */
  #admit(
    core: GroupCore,
    found: Found,
    device: PeerId,
    link: string,
    request: Partial<Record<keyof LinkRequest, unknown>>,
  ): void {
    const { members, nowMs } = core;
    const { name, signatures, after } = request;
    const offer = offerOf(members, core.membership.arrivals, link, [device], 1, nowMs);
    const key = typeof offer === 'string' ? undefined : offer.find((one) => one.key === request.key);
    if (key === undefined || members.mayRead(device) || !members.mayRead(this.#port.node.our)) return;
    if (!isPersonName(name) || !Array.isArray(signatures)) return;
    if ((isCount(after) ? after : 0) < (core.membership.excludedUpTo(device) ?? 0)) return;
    const left = signatures.filter((one): one is Uint8Array => isBytes(one) && one.length === SIGNATURE_BYTES);
    const context = contextFor(found.saved, key);
    const statements = redemption(context, key, { device, name, after }, () => left.shift() ?? new Uint8Array(0));
    if (!statements.every((one) => hasValidSignature([context], one))) return;
    core.bring(statements, []);
    // An event that throws saves nothing, so the key stays free.
    if (!members.mayRead(device)) throw refusalOf('full', found.handle.name);
  }
}

/** The signing context of a link key: that of its grant's protocol version, which may be from before an upgrade. */
function contextFor(group: SavedGroup, { signed }: KeyGrant): Uint8Array {
  return contextsOf(group).find((context) => hasValidSignature([context], signed)) ?? contextOf(group);
}
