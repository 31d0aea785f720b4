/**
 * Key distribution through the mailboxes of keepers (docs/protocol/sealed-boxes.md). The id of a group's store at a
 * keeper derives from the group key. So a device that lacks an epoch secret cannot find the store that the other
 * members use, and only a sealed box can bring it that secret through a keeper. Three rules give all devices the same
 * secrets, and so the same store, however long they were offline:
 *
 *   - The device that creates an epoch secret sends it to every device, also to those that it finds in the old store.
 *   - A device that may have missed a sealed box asks every device for the secrets.
 *   - If a received box does not contain all current secrets, its receiver sends all of them back to the box's sender.
 *
 * A box holds a list of secrets and signed statements. The author of its last statement is the sender of the box.
 * This file queues the boxes, and `mailbox-poster.ts` posts them.
 */
import type { PeerId } from '../../../base/ids.ts';
import { MAX_MAILBOX_ITEM_BYTES } from '../../keepers/wire.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { BOX_OVERHEAD_BYTES } from './sealed-box.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { hadLinks, isLink, openLinksIn } from '../membership/personal-links.ts';
import { authorOf, SECRET_BYTES, shortHash, type Keyring } from './keyring.ts';

/** The sealed boxes of one rotation, request for secrets, answer or goodbye. `at` lists the keepers that have them. */
export interface QueuedBox {
  readonly atMs: number;
  /** The plaintext of each box. It is encrypted when it is posted, for the devices that are in the group then. */
  readonly parts?: readonly Uint8Array[];
  /** The only receiver of an answer. Absent if all devices get the boxes. */
  readonly to?: PeerId;
  /** Set if the boxes prove the receiver's removal: its public key for them. */
  readonly endedKey?: Uint8Array;
  /** Boxes that are encrypted already, which release 0.2 saved in place of `parts`. */
  readonly letters?: readonly (readonly [to: PeerId, sealed: Uint8Array])[];
  readonly at: readonly PeerId[];
  /** The group's previous store at each keeper. A sender who is no friend of the keeper must name an existing store. */
  readonly shelves?: readonly (readonly [keeper: PeerId, shelf: string])[];
}

export interface KeyDistributionPort {
  readonly our: PeerId;
  readonly members: MembershipLog;
  readonly ring: Keyring;
  now(): number;
  save(key: string, value: unknown): void;
  /** Called if a statement fits no sealed box, so that nothing was sent. */
  tooLarge(): void;
}

/** The storage key under which a device saves its queue: the sealed boxes that it posts to keepers. */
const QUEUE_KEY = 'keeper-mail';
/** The key of the current secrets' hashes, followed by the personal links to which this device has sent them. */
const SERVED_KEY = 'keeper-links';
/** The most queue entries that go to all devices: more than arise in a month (our choice). */
const MAX_BROADCASTS = 8;
/** The most answers in the queue, one for each device (our choice). A device whose answer was dropped asks again. */
const MAX_ANSWERS = 32;
export const DAY_MS: number = 24 * 60 * 60 * 1000;
/** How long this device counts on a keeper to retain a sealed box, in ms. */
export const MAILBOX_TTL_MS: number = 30 * DAY_MS;
/** Ends each box that another continues. It is as long as a secret, so the box is not taken for a request. */
const CONTINUED = new Uint8Array(SECRET_BYTES);
/** The most bytes that CBOR adds to a list of byte strings, and to each of its items. */
const HEAD_BYTES = 3;
/** The most bytes of removals that go with a secret (our choice: some twenty removals, in three boxes). */
const MAX_REMOVALS_BYTES = 12_000;

export class MailboxKeyDistribution {
  readonly #port: KeyDistributionPort;
  #queue: readonly QueuedBox[];
  /** The group's last store at each keeper, and whether this run has seen that it exists. */
  readonly #stores = new Map<PeerId, { readonly id: string; readonly isSeen: boolean }>();
  /** The devices that got this set of secrets unasked. Two devices that disagree would otherwise answer for ever. */
  #answered = { secrets: '', devices: new Set<PeerId>() };
  #served: readonly string[];
  /** The hashes of the secrets that this run has last written to all. */
  #written: string | undefined;
  /** The receivers at the last {@link serveLatecomers}. `undefined` if it had no reason to look for new ones. */
  #known: ReadonlySet<PeerId> | undefined;

  constructor(port: KeyDistributionPort, saved: ReadonlyMap<string, unknown>) {
    this.#port = port;
    this.#queue = (saved.get(QUEUE_KEY) as readonly QueuedBox[] | undefined) ?? [];
    this.#served = (saved.get(SERVED_KEY) as readonly string[] | undefined) ?? [];
  }

  get queue(): readonly QueuedBox[] {
    return this.#queue;
  }

  /** The id of the group's store at a keeper, if the keeper has confirmed since the group opened that it exists. */
  confirmedStoreAt(keeper: PeerId): string | undefined {
    const known = this.#stores.get(keeper);
    return known?.isSeen === true ? known.id : undefined;
  }

  /**
   * Records the current store at a keeper.
   * @param isSeen whether the keeper has shown that the store exists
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
    if (to === undefined) this.#written = members.secrets.join();
    const links = this.receivers(to).flatMap(([device]) => (isLink(members, device) ? device : []));
    if (links.length > 0 && secrets.length === members.secrets.length)
      this.#port.save(
        SERVED_KEY,
        (this.#served = [...new Set([members.secrets.join(), ...this.#servedNow, ...links])]),
      );
  }

  /**
   * Writes the secrets to all, for a keeper that lacks the current store's data, and so may lack its boxes, too.
   * @param isLoss false if the store may merely be new. The device that has just rotated then repeats nothing
   */
  refill(isLoss: boolean): void {
    const { our, members } = this.#port;
    if (members.mayRead(our) && (isLoss || this.#written !== members.secrets.join())) this.writeSecrets();
  }

  get #servedNow(): readonly string[] {
    return this.#served[0] === this.#port.members.secrets.join() ? this.#served.slice(1) : [];
  }

  get #mayHaveRotated(): boolean {
    const nowMs = this.#port.now();
    return this.#queue.some(({ to, atMs }) => to === undefined && atMs + MAILBOX_TTL_MS > nowMs);
  }

  /**
   * The boxes of a rotation are posted before the earlier store is read, which may name further devices. This sends
   * those the secrets, too. Call it when the members may have changed.
   */
  serveLatecomers(isReadingEarlierStore: boolean): void {
    const { our, members } = this.#port;
    const known = this.#known;
    const isDue = isReadingEarlierStore && this.#mayHaveRotated && members.mayRead(our);
    this.#known = isDue ? new Set(this.receivers(undefined).map(([device]) => device)) : undefined;
    if (known !== undefined) for (const device of this.#known ?? []) if (!known.has(device)) this.writeSecrets(device);
  }

  /**
   * A personal link cannot ask for secrets, and a rotation may not have known of it. So its maker sends it each key, as
   * does a device that has lately written to all. Call it after each event.
   */
  serveLinks(): void {
    const { our, members, ring } = this.#port;
    const links = openLinksIn(members);
    if (links.length === 0 || ring.current === undefined || !members.mayRead(our)) return;
    const mayHaveRotated = this.#mayHaveRotated;
    const served = this.#servedNow;
    for (const { device, under } of links)
      if ((mayHaveRotated || under!.device === our) && !served.includes(device) && members.sealedBoxKey(device))
        this.writeSecrets(device);
  }

  /** In a group with personal links, queues each device the proof of its removal, since it may never meet a member. */
  tellRemoved(devices: readonly PeerId[]): void {
    const { our, members } = this.#port;
    if (!hadLinks(members)) return;
    // The queue keeps its newest entries, and only a link has no other way to hear.
    const sorted = devices.toSorted((a, b) => Number(isLink(members, a)) - Number(isLink(members, b)));
    for (const device of sorted.filter((one) => one !== our)) {
      const key = members.sealedBoxKey(device);
      if (key !== undefined) this.#write([...members.proofFor(device).values()], [], device, key);
    }
  }

  /** Queues the removals by which this device has left. An encrypted store can expire, and a sealed box does not. */
  writeGoodbye(): void {
    const { our, members } = this.#port;
    const ours = members.removalProofs.filter((proof) => authorOf(proof.at(-1)!) === our);
    // An owner's handover goes along. The goodbye comes last, since the last statement names the sender.
    this.#write([...new Set([...(members.roles === undefined ? [] : members.keyProof), ...newestOf(ours)])], []);
  }

  askForSecrets(): void {
    const { profileProof } = this.#port.members;
    if (profileProof.length > 0) this.#write(profileProof, []);
  }

  /** Queues the secrets for the sender of a box, if it asks for them or lacks one. Call it after the merge. */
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

  #write(statements: readonly Uint8Array[], secrets: readonly Uint8Array[], to?: PeerId, endedKey?: Uint8Array): void {
    if (endedKey === undefined && this.receivers(to).length === 0) return;
    const parts = partsOf(statements, secrets);
    if (parts === undefined) return endedKey === undefined ? this.#port.tooLarge() : undefined;
    const nowMs = this.#port.now();
    const isRecent = ({ atMs }: QueuedBox): boolean => atMs + MAILBOX_TTL_MS > nowMs;
    // Until a member begins the new store, a previous one is all that the keeper knows of the group.
    const stores = new Map(this.#queue.filter(isRecent).flatMap((entry) => entry.shelves ?? []));
    for (const [keeper, { id, isSeen }] of this.#stores) if (isSeen || !stores.has(keeper)) stores.set(keeper, id);
    const isReplaced = (entry: QueuedBox): boolean =>
      to === undefined ? secrets.length > 0 && (isAnswer(entry) || !isRecent(entry)) : entry.to === to;
    const receiver = { ...(to !== undefined && { to }), ...(endedKey !== undefined && { endedKey }) };
    const next: QueuedBox = { atMs: nowMs, parts, ...receiver, at: [], shelves: [...stores] };
    // A request has the same content each time, and its repetitions must not push the secrets out of the queue.
    const isSame = (entry: QueuedBox): boolean => entry.to === to && hashOf(entry.parts ?? []) === hashOf(parts);
    const all = [...this.#queue.filter((entry) => !isReplaced(entry) && !isSame(entry)), next];
    const kept = new Set([
      ...all.filter((entry) => entry.to === undefined).slice(-MAX_BROADCASTS),
      ...all.filter((entry) => entry.to !== undefined).slice(-MAX_ANSWERS),
    ]);
    this.saveQueue(all.filter((entry) => kept.has(entry)));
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

  saveQueue(queue: readonly QueuedBox[]): void {
    this.#queue = queue;
    this.#port.save(QUEUE_KEY, queue);
  }
}

/**
 * Splits content into boxes that fit a mailbox. Each is merged separately, so the secrets come last, after all that
 * they depend on. `undefined` if a statement fits no box.
 */
function partsOf(statements: readonly Uint8Array[], secrets: readonly Uint8Array[]): readonly Uint8Array[] | undefined {
  const lists = [[...secrets]];
  for (const statement of statements.toReversed()) {
    if (!fits([statement, ...lists[0]!])) lists.unshift([CONTINUED]);
    lists[0]!.unshift(statement);
  }
  return lists.every(fits) ? lists.map((list) => encodePayload(list)) : undefined;
}

function isAnswer({ to, endedKey }: QueuedBox): boolean {
  return to !== undefined && endedKey === undefined;
}

function fits(content: readonly Uint8Array[]): boolean {
  const bytes = content.reduce((sum, { length }) => sum + HEAD_BYTES + length, HEAD_BYTES + BOX_OVERHEAD_BYTES);
  return bytes <= MAX_MAILBOX_ITEM_BYTES;
}

/**
 * The newest removals with their proofs. The receiver reads the old store first, where a removed member may have
 * written since, and the new store with the removal may have expired.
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
