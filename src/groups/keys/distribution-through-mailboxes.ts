/**
 * Key distribution through the mailboxes of keepers (docs/protocol/sealed-boxes.md). The id of a group's store at a
 * keeper derives from the group key. So a device that lacks an epoch secret cannot find the store that the other
 * members use, and only a sealed box can bring it that secret through a keeper. Three rules give all devices the same
 * secrets, and so the same store, however long they were offline:
 *
 *   - The device that creates an epoch secret sends it to every device.
 *   - A device that may have missed a sealed box asks every device for the secrets.
 *   - If a received box does not contain all current secrets, its receiver sends all of them back to the box's sender.
 *
 * A box holds a list of secrets and signed statements. The author of its last statement is the sender of the box.
 * This file queues the boxes in an outbox, and `sealed-box-sender.ts` posts them.
 */
import type { PeerId } from '../../base/ids.ts';
import { MAX_MAILBOX_ITEM_BYTES } from '../keepers/server/wire.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { BOX_OVERHEAD_BYTES } from './sealed-box.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { authorOf, SECRET_BYTES, shortHash } from './group-crypto.ts';
import type { Keyring } from './group-crypto.ts';

/**
 * The sealed boxes of one key rotation, one request for epoch secrets, one answer to such a request, or one goodbye.
 * `at` lists the keepers that they were posted to.
 */
export interface OutboxEntry {
  readonly atMs: number;
  /**
   * The plaintext of each sealed box. A box is encrypted only when it is uploaded to a keeper's mailbox, for the
   * devices that are members of the group at that time.
   */
  readonly parts?: readonly Uint8Array[];
  /**
   * Set if this outbox entry answers one device's request for the secrets from which the group key is derived: it is
   * that device, which alone receives the answer. Absent if the entry is for all devices of the group.
   */
  readonly to?: PeerId;
  /**
   * Sealed boxes that are encrypted already, each with its receiver. Only release 9ff840f saved queued boxes in this
   * form. Later releases save the plaintext.
   */
  readonly letters?: readonly (readonly [to: PeerId, sealed: Uint8Array])[];
  readonly at: readonly PeerId[];
  /**
   * For each keeper, the id of the store that the group used there before the key rotation. A device that is not the
   * keeper's friend may post a sealed box only if it presents the id of an existing store, and the store for the new
   * group key may not exist yet.
   */
  readonly shelves?: readonly (readonly [keeper: PeerId, shelf: string])[];
}

export interface KeyDistributionPort {
  readonly our: PeerId;
  readonly members: MembershipLog;
  readonly ring: Keyring;
  now(): number;
  save(key: string, value: unknown): void;
  /**
   * Called if statements and epoch secrets could not be sent to other devices through keepers' mailboxes, because one
   * of the statements does not fit into a sealed box.
   */
  tooLarge(): void;
}

/** The storage key under which a device saves its outbox: the sealed boxes that it posts to keepers. */
const OUTBOX_KEY = 'keeper-mail';
/**
 * To distribute a new epoch secret, for example, a device queues one item for the whole group, and posts it as sealed
 * boxes to the other devices' mailboxes at keepers. This is the most such items in the queue, beyond which the oldest
 * is dropped (our choice). A keeper deletes an unused store after a month, and a group rarely produces this many items
 * in that time.
 */
const MAX_BROADCASTS = 8;
/**
 * The most answers to requests for epoch secrets that this device retains for posting to keepers, one for each
 * requesting device (our choice). A device whose answer was dropped asks again.
 */
const MAX_ANSWERS = 32;
export const DAY_MS: number = 24 * 60 * 60 * 1000;
/** How long keepers of release 9ff840f retain a sealed box, in ms. */
export const MAILBOX_TTL_MS: number = 30 * DAY_MS;
/**
 * The marker at the end of each sealed box whose content continues in another box. Receivers treat a box without any
 * epoch secret as a request for the secrets. The marker has the length of a secret, so that a box with it is not
 * mistaken for such a request.
 */
const CONTINUED = new Uint8Array(SECRET_BYTES);
/** The most bytes that CBOR adds to a list of byte strings, and to each of its items. */
const HEAD_BYTES = 3;
/**
 * The most bytes of removal statements that are sent along with a new epoch secret (our choice). About twenty removals
 * fit, and they fill three sealed boxes of 4 KiB.
 */
const MAX_REMOVALS_BYTES = 12_000;

export class MailboxKeyDistribution {
  readonly #port: KeyDistributionPort;
  #outbox: readonly OutboxEntry[];
  /**
   * For each keeper, the id of the store that the group was last known to use there; the id changes with the group key.
   * `isSeen` is true if the keeper has confirmed that this store exists, at some time since this device opened the
   * group.
   */
  readonly #stores = new Map<PeerId, { readonly id: string; readonly isSeen: boolean }>();
  /**
   * The devices to which this device has sent its current epoch secrets, in reply to a sealed box whose list of secrets
   * was incomplete. `secrets` has the hashes of the secrets that were sent. Each device gets only one such reply until
   * the secrets change. Otherwise two devices with different secrets would reply to each other for ever.
   */
  #answered = { secrets: '', devices: new Set<PeerId>() };

  constructor(port: KeyDistributionPort, saved: ReadonlyMap<string, unknown>) {
    this.#port = port;
    this.#outbox = (saved.get(OUTBOX_KEY) as readonly OutboxEntry[] | undefined) ?? [];
  }

  get outbox(): readonly OutboxEntry[] {
    return this.#outbox;
  }

  /**
   * Returns the id of the group's store at a keeper, or `undefined` unless the keeper has confirmed that this store
   * exists, at some time since this device opened the group.
   */
  confirmedStoreAt(keeper: PeerId): string | undefined {
    const known = this.#stores.get(keeper);
    return known?.isSeen === true ? known.id : undefined;
  }

  /**
   * Records the id of the group's store at a keeper, which is derived from the current epoch secret. The id is sent
   * with each sealed box, because a keeper accepts a box from a peer that is not its friend only if the peer names a
   * store that exists there.
   * @param isSeen whether the keeper has confirmed that it has this store. If not, an id that was recorded earlier
   *   stays
   */
  noteStore(keeper: PeerId, isSeen: boolean): void {
    if (isSeen || !this.#stores.has(keeper))
      this.#stores.set(keeper, { id: this.#port.ring.storeAtKeeper(keeper)?.id ?? '', isSeen });
  }

  /**
   * Queues sealed boxes with the current epoch secrets, and with the statements that name them.
   * @param to by default, every device that has access
   */
  writeSecrets(to?: PeerId): void {
    const { ring, members } = this.#port;
    const secrets = ring.secrets(members.secrets);
    if (secrets.length === 0) return;
    const statements = [...newestOf(members.removalProofs), ...members.keyProof, ...members.profileProof];
    this.#write([...new Set(statements)], secrets, to);
  }

  /**
   * Queues sealed boxes that carry this device's goodbye, its removal of itself, to the members' mailboxes at the
   * keepers. Mailboxes are used because a keeper does not let their items expire, whereas it may delete the group's
   * stored data before an absent member returns.
   */
  writeGoodbye(): void {
    const { our, members } = this.#port;
    const ours = members.removalProofs.filter((proof) => authorOf(proof.at(-1)!) === our);
    // In group protocol v3, the sealed boxes that announce this device's departure also carry the statements that a
    // recipient needs in order to verify the current epoch secrets (`members.keyProof`). If the owner is leaving, these
    // include the statement that names the next owner. This device's removal of itself comes last in the list, because
    // the recipient takes the author of a box's last statement to be its sender.
    this.#write([...new Set([...(members.roles === undefined ? [] : members.keyProof), ...newestOf(ours)])], []);
  }

  askForSecrets(): void {
    const { profileProof } = this.#port.members;
    if (profileProof.length > 0) this.#write(profileProof, []);
  }

  /**
   * Replies to a sealed box from another member by queueing a box with this device's epoch secrets for that member. It
   * does so if the received box has no secrets, which makes it a request for them, or if it lacks one of the current
   * secrets. Call it after the statements and secrets in the received box have been applied to this device's state.
   */
  answer(content: readonly Uint8Array[]): void {
    const { ring, members } = this.#port;
    const given = content.filter(({ length }) => length === SECRET_BYTES).flatMap((one) => ring.namesOf(one));
    const last = content.findLast(({ length }) => length > SECRET_BYTES);
    if (last === undefined || given.includes(ring.hashOf(CONTINUED))) return;
    const writer = authorOf(last);
    if (!members.mayRead(writer)) return;
    if (given.length > 0) {
      const ours = members.secrets.filter((hash) => ring.has(hash));
      if (this.#answered.secrets !== ours.join()) this.#answered = { secrets: ours.join(), devices: new Set() };
      if (ours.every((hash) => given.includes(hash)) || this.#answered.devices.has(writer)) return;
      this.#answered.devices.add(writer);
    }
    this.writeSecrets(writer);
  }

  #write(statements: readonly Uint8Array[], secrets: readonly Uint8Array[], to?: PeerId): void {
    if (this.receivers(to).length === 0) return;
    const parts = partsOf(statements, secrets);
    if (parts === undefined) return this.#port.tooLarge();
    const nowMs = this.#port.now();
    const isRecent = ({ atMs }: OutboxEntry): boolean => atMs + MAILBOX_TTL_MS > nowMs;
    // Record the id of the group's existing store at each keeper, to send along with the sealed boxes. A keeper accepts
    // a sealed box from a non-friend only if it names an existing store. Each group key has its own store, so after a
    // key rotation only the previous key's store exists, until a member uploads data under the new key.
    const stores = new Map(this.#outbox.filter(isRecent).flatMap((entry) => entry.shelves ?? []));
    for (const [keeper, { id, isSeen }] of this.#stores) if (isSeen || !stores.has(keeper)) stores.set(keeper, id);
    const isReplaced = (entry: OutboxEntry): boolean =>
      to === undefined ? secrets.length > 0 && (entry.to !== undefined || !isRecent(entry)) : entry.to === to;
    const next: OutboxEntry = { atMs: nowMs, parts, ...(to !== undefined && { to }), at: [], shelves: [...stores] };
    // A new entry replaces an identical one in the bounded queue of sealed boxes to post. Otherwise repeated requests
    // for secrets, which are all alike, would evict the boxes that carry secrets.
    const isSame = (entry: OutboxEntry): boolean => entry.to === to && hashOf(entry.parts ?? []) === hashOf(parts);
    const all = [...this.#outbox.filter((entry) => !isReplaced(entry) && !isSame(entry)), next];
    const kept = new Set([
      ...all.filter((entry) => entry.to === undefined).slice(-MAX_BROADCASTS),
      ...all.filter((entry) => entry.to !== undefined).slice(-MAX_ANSWERS),
    ]);
    this.saveOutbox(all.filter((entry) => kept.has(entry)));
  }

  /** The other devices that may get secrets, each with its public key for sealed boxes. */
  receivers(only: PeerId | undefined): readonly (readonly [PeerId, Uint8Array])[] {
    const { our, members } = this.#port;
    return [...members.members.keys()].flatMap((device) => {
      const isFor = device !== our && (only === undefined || device === only) && members.mayRead(device);
      const key = isFor ? members.sealedBoxKey(device) : undefined;
      return key === undefined ? [] : [[device, key] as const];
    });
  }

  saveOutbox(outbox: readonly OutboxEntry[]): void {
    this.#outbox = outbox;
    this.#port.save(OUTBOX_KEY, outbox);
  }
}

/**
 * Splits content into boxes that fit a mailbox. A receiver merges each separately, so the statements stay in their
 * order, and the secrets come in the last box: after everything that they depend on.
 * @returns `undefined` if a statement fits no box
 */
function partsOf(statements: readonly Uint8Array[], secrets: readonly Uint8Array[]): readonly Uint8Array[] | undefined {
  const lists = [[...secrets]];
  for (const statement of statements.toReversed()) {
    if (!fits([statement, ...lists[0]!])) lists.unshift([CONTINUED]);
    lists[0]!.unshift(statement);
  }
  return lists.every(fits) ? lists.map((list) => encodePayload(list)) : undefined;
}

function fits(content: readonly Uint8Array[]): boolean {
  const bytes = content.reduce((sum, { length }) => sum + HEAD_BYTES + length, HEAD_BYTES + BOX_OVERHEAD_BYTES);
  return bytes <= MAX_MAILBOX_ITEM_BYTES;
}

/**
 * Selects the newest removals to send along with an epoch secret, each with the statements that it depends on. A
 * receiver that runs release 9ff840f would otherwise hand the new secret to a removed member.
 */
function newestOf(removals: MembershipLog['removalProofs']): readonly Uint8Array[] {
  const found = new Set<Uint8Array>();
  let room = MAX_REMOVALS_BYTES;
  for (const proof of removals.filter((all) => all.every((one) => fits([one, CONTINUED])))) {
    for (const one of proof) if (!found.has(one)) room -= one.length;
    if (room < 0) break;
    for (const one of proof) found.add(one);
  }
  return [...found];
}

function hashOf(parts: readonly Uint8Array[]): string {
  return parts.map(shortHash).join();
}
