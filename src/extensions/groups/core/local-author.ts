/**
 * The part of a group's core that writes as this device: stored messages, ephemeral messages, heartbeats and receipts.
 * `membership-writer.ts` signs the membership statements.
 */
import { assert } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { EffectCollector } from './effect-collector.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import type { MembershipWriter } from '../membership/membership-writer.ts';
import { sendReceipts, type ReceiptsPort } from '../messages/direct-receipts.ts';
import type { MessageStore } from '../messages/message-store.ts';
import type { Entry, MessageLog, MessageFields } from '../messages/message-log.ts';
import type { MembershipLog, PastMembership } from '../membership/membership-log.ts';
import type { EphemeralMessages } from '../presence/ephemeral-messages.ts';
import { OwnSequence } from '../messages/own-sequence.ts';
import type { PacketBatcher } from '../sync/packet-batcher.ts';
import type { HeartbeatPlan } from '../presence/failure-detector.ts';
import type { GroupProtocol } from '../protocol-versions.ts';
import { NEXT_NUMBER } from './group-storage.ts';
import type { Keyring } from '../keys/keyring.ts';
import type { AppReplicas } from '../sync/app-replicas.ts';
import type { AntiEntropy } from '../sync/anti-entropy.ts';
import type { UnconfirmedData } from '../sync/unconfirmed-data.ts';

export interface LocalAuthorPort {
  readonly our: PeerId;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly protocol: GroupProtocol;
  readonly maxRumorBytes: number;
  readonly storesFiles: boolean;
  readonly unconfirmedData: Pick<UnconfirmedData, 'sharedFiles'>;
  readonly event: EffectCollector;
  readonly members: MembershipLog;
  readonly log: MessageLog;
  readonly ring: Pick<Keyring, 'seal'>;
  readonly messageStore: Pick<MessageStore, 'take' | 'apps'>;
  readonly sync: Pick<AntiEntropy, 'changed' | 'isNeighbour'>;
  readonly packets: Pick<PacketBatcher, 'add'>;
  readonly keepers: Pick<KeeperSelection, 'isAsking' | 'run' | 'askForSecrets'>;
  readonly membership: Pick<MembershipWriter, 'isIn' | 'rotateIfStale'>;
  readonly ephemeral: Pick<EphemeralMessages, 'send' | 'sendHeartbeat'>;
  readonly replicas: Pick<AppReplicas, 'sentEphemeral'>;
  readonly sign: (body: unknown) => Uint8Array;
}

export class LocalAuthor {
  /** Chooses the sequence number and the Lamport timestamp of this device's next message. */
  readonly numbers: OwnSequence;
  /** The user's status (the value of `group.show`) in this device's last heartbeat. */
  status: unknown = null;
  readonly #port: LocalAuthorPort;
  readonly #ordersByTime: boolean;

  /**
   * @param ordersByTime true if the group began under v1, whose wall-clock order the Lamport timestamps continue
   * @param past the record of an earlier membership, if this device has left the group before
   */
  constructor(port: LocalAuthorPort, ordersByTime: boolean, past: PastMembership | undefined) {
    this.#port = port;
    this.#ordersByTime = ordersByTime;
    this.numbers = new OwnSequence(port.our, port.log, port.saved.get(NEXT_NUMBER) as number | undefined, past);
  }

  /** The record that this device keeps after it has left. */
  get past(): PastMembership {
    const { number, order } = this.numbers.next(0);
    return { goodbyes: this.#port.members.goodbyes, number: number - 1, order: order - 1 };
  }

  /**
   * Appends a message to this device's log, and broadcasts it if it fits a rumor. Otherwise anti-entropy delivers it.
   */
  append(fields: MessageFields): void {
    const { our, protocol, maxRumorBytes, event, log, ring, messageStore, sync, keepers, membership, sign } =
      this.#port;
    const { nowMs } = event;
    if (!membership.isIn) return event.refuse('not-a-member');
    membership.rotateIfStale();
    const { number, order, before } = this.numbers.next(this.#ordersByTime ? nowMs : 0);
    const position = { author: our, number, order, at: nowMs, before };
    const entry = protocol.messages.signed(position, messageStore.apps.linked(fields), sign);
    const isStored = messageStore.take(entry, nowMs);
    assert(isStored, 'a device never uses a message number twice');
    if (this.#port.storesFiles) this.#port.unconfirmedData.sharedFiles.appended(number, fields);
    // A copy of a message that was taken back is erased as it is stored.
    const { signed: bytes } = log.get(our, entry.number) ?? entry;
    if (keepers.isAsking) keepers.run((keeperSync) => keeperSync.hurry(nowMs, 'log'));
    const sealed = bytes.length < maxRumorBytes ? ring.seal('said', bytes) : undefined;
    if (sealed !== undefined && sealed.length <= maxRumorBytes) event.outcome.published.push(['said', sealed]);
    else sync.changed();
  }

  /** Broadcasts an ephemeral message. @returns its number, unless it is refused */
  sendEphemeral(kind: string, data: unknown): number | undefined {
    const { event, keepers, membership, ephemeral, replicas } = this.#port;
    if (kind !== 'gone' && kind !== 'got') membership.rotateIfStale();
    replicas.sentEphemeral(kind);
    // `gone` means that the group closes, so the last changes must reach the keepers now.
    if (kind === 'gone') keepers.run((keeperSync) => keeperSync.hurry(event.nowMs));
    return ephemeral.send(kind, data, event.nowMs);
  }

  /** Broadcasts a heartbeat, with the number of this device's last message. */
  sendHeartbeat(status: unknown, plan?: HeartbeatPlan): void {
    const { event, membership, ephemeral } = this.#port;
    if (status !== null) membership.rotateIfStale();
    ephemeral.sendHeartbeat(status, plan, event.nowMs);
    this.status = status;
  }

  /** Sends delivery receipts to the given authors. Offline ones get none. */
  sendReceipts(authors: readonly PeerId[]): void {
    const { our, members, log, sync, packets } = this.#port;
    const port: ReceiptsPort = {
      our,
      members,
      log,
      sync,
      send: (to, message) => packets.add(to, message),
      broadcast: (numbers) => this.sendEphemeral('got', numbers),
    };
    sendReceipts(port, authors);
  }

  /** Call it after a restore from a backup. The next message gets a number that no lost message can have. */
  restored(): void {
    const { event, keepers } = this.#port;
    event.save(NEXT_NUMBER, this.numbers.skipTo(event.nowMs));
    keepers.askForSecrets();
  }

  /**
   * Call it with entries that stopped counting. This device's own count again after a new invite, so it must not reuse
   * their numbers.
   */
  dropped(entries: readonly Entry[]): void {
    const { our, event } = this.#port;
    const last = entries.reduce((most, { author, number }) => (author === our ? Math.max(most, number) : most), 0);
    if (last > 0) event.save(NEXT_NUMBER, this.numbers.skipTo(last + 1));
  }
}
