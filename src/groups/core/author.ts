/**
 * The part of a group's core that writes as this device: stored messages, ephemeral messages, heartbeats and receipts.
 * `group-members.ts` signs the statements about members.
 */
import { assert } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { CurrentEvent } from './current-event.ts';
import type { GroupKeepers } from '../keepers/client/group-keepers.ts';
import type { GroupMembers } from '../membership/group-members.ts';
import { sendReceipts } from '../messages/group-receipts.ts';
import type { ReceiptsPort } from '../messages/group-receipts.ts';
import type { KeptMessages } from '../messages/kept-messages.ts';
import type { Entry, MessageLog, Said } from '../messages/log.ts';
import type { MembershipLog, PastMembership } from '../membership/membership-log.ts';
import type { Now } from '../presence/now.ts';
import { OwnMessages } from '../messages/own-messages.ts';
import type { Packets } from '../sync/packets.ts';
import type { Plan } from '../presence/presence.ts';
import type { GroupProtocol } from '../protocol.ts';
import { NEXT_NUMBER } from './saved-group.ts';
import type { Keyring } from '../keys/group-crypto.ts';
import type { SharedData } from '../sync/shared-data.ts';
import type { Sync } from '../sync/sync.ts';

export interface AuthorPort {
  readonly our: PeerId;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly protocol: GroupProtocol;
  readonly maxRumorBytes: number;
  readonly event: CurrentEvent;
  readonly members: MembershipLog;
  readonly log: MessageLog;
  readonly ring: Pick<Keyring, 'seal'>;
  readonly kept: Pick<KeptMessages, 'take' | 'apps'>;
  readonly sync: Pick<Sync, 'changed' | 'versionOf'>;
  readonly packets: Pick<Packets, 'add'>;
  readonly keepers: Pick<GroupKeepers, 'isAsking' | 'run' | 'askForSecrets'>;
  readonly membership: Pick<GroupMembers, 'isIn' | 'rotateIfStale'>;
  readonly ephemeral: Pick<Now, 'send' | 'here'>;
  readonly shared: Pick<SharedData, 'passed'>;
  readonly sign: (body: unknown) => Uint8Array;
}

export class Author {
  /** Chooses the number and the Lamport timestamp of our next message. */
  readonly numbers: OwnMessages;
  /** The status in our last heartbeat. */
  status: unknown = null;
  readonly #port: AuthorPort;
  readonly #ordersByTime: boolean;

  /**
   * @param ordersByTime true if the group began with an order by wall-clock time, which later timestamps continue
   * @param past if this device has left the group before
   */
  constructor(port: AuthorPort, ordersByTime: boolean, past: PastMembership | undefined) {
    this.#port = port;
    this.#ordersByTime = ordersByTime;
    this.numbers = new OwnMessages(port.our, port.log, port.saved.get(NEXT_NUMBER) as number | undefined, past);
  }

  /** The record that this device keeps after it has left. */
  get past(): PastMembership {
    const { number, order } = this.numbers.next(0);
    return { goodbyes: this.#port.members.goodbyes, number: number - 1, order: order - 1 };
  }

  /** Appends a message to our log, and broadcasts it if it is small enough. Otherwise anti-entropy delivers it. */
  say(said: Said): void {
    const { our, protocol, maxRumorBytes, event, log, ring, kept, sync, keepers, membership, sign } = this.#port;
    const { nowMs } = event;
    if (!membership.isIn) return event.refuse('not-a-member');
    if (!protocol.hasEdits && said.changes !== undefined) return event.refuse('old-rules');
    membership.rotateIfStale();
    const { number, order, before } = this.numbers.next(this.#ordersByTime ? nowMs : 0);
    const position = { author: our, number, order, at: nowMs, before };
    const entry = protocol.messages.signed(position, kept.apps.linked(said), sign);
    const isStored = kept.take(entry, nowMs);
    assert(isStored, 'a device never uses a message number twice');
    // A copy of a message that was taken back is erased as it is stored.
    const { signed: bytes } = log.get(our, entry.number) ?? entry;
    if (keepers.isAsking) keepers.run((keeping) => keeping.hurry(nowMs, 'log'));
    const sealed = bytes.length < maxRumorBytes ? ring.seal('said', bytes) : undefined;
    if (sealed !== undefined && sealed.length <= maxRumorBytes) event.outcome.published.push(['said', sealed]);
    else sync.changed();
  }

  /** Broadcasts an ephemeral message. @returns its number, unless it is refused */
  pass(kind: string, data: unknown): number | undefined {
    const { event, keepers, membership, ephemeral, shared } = this.#port;
    if (kind !== 'gone' && kind !== 'got') membership.rotateIfStale();
    shared.passed(kind);
    // The app ends, and the last changes have to get there before.
    if (kind === 'gone') keepers.run((keeping) => keeping.hurry(event.nowMs));
    return ephemeral.send(kind, data, event.nowMs);
  }

  /** Broadcasts a heartbeat, with the number of our last message. */
  here(status: unknown, plan: Plan | undefined): void {
    const { event, membership, ephemeral } = this.#port;
    if (status !== null) membership.rotateIfStale();
    ephemeral.here(status, plan, event.nowMs);
    this.status = status;
  }

  /** Sends receipts to those of these authors who are online. */
  got(authors: readonly PeerId[]): void {
    const { our, protocol, members, log, sync, packets } = this.#port;
    const port: ReceiptsPort = {
      our,
      members,
      log,
      sync,
      tell: (to, message) => packets.add(to, message),
      broadcast: (numbers) => this.pass('got', numbers),
    };
    if (protocol.hasReceipts) sendReceipts(port, authors);
  }

  /** Call it after a restore from a backup. Our next message gets a number that no lost one can have. */
  restored(): void {
    const { event, keepers } = this.#port;
    event.save(NEXT_NUMBER, this.numbers.skipTo(event.nowMs));
    keepers.askForSecrets();
  }

  /** A removal deleted these. Ours count again after a new invite, so we must not use their numbers again. */
  dropped(entries: readonly Entry[]): void {
    const { our, event } = this.#port;
    const last = entries.reduce((most, { author, number }) => (author === our ? Math.max(most, number) : most), 0);
    if (last > 0) event.save(NEXT_NUMBER, this.numbers.skipTo(last + 1));
  }
}
