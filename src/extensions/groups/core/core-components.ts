/**
 * Builds the components of a group's core from its saved values, and connects them. Some receive this whole object as
 * their port, and declare an interface for the part that they use. `group-core.ts` runs events on them.
 */
import { concat } from '../../../base/util/concat.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import { APP_HOLES, type AppEntryManager } from '../messages/app-entry-manager.ts';
import { LocalAuthor } from './local-author.ts';
import { BroadcastReceiver } from './broadcast-receiver.ts';
import { contextsOf, type GroupCredentials, type SignedKind } from '../keys/group-credentials.ts';
import { EffectCollector } from './effect-collector.ts';
import { FORK, ForkRepair } from '../messages/fork-repair.ts';
import { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import { SharedMapWiring, MAP, type GroupMapPort } from '../sync/shared-map-wiring.ts';
import { MembershipWriter } from '../membership/membership-writer.ts';
import { MessageStore } from '../messages/message-store.ts';
import type { Retention } from '../messages/retention.ts';
import { MessageLog, type Entry } from '../messages/message-log.ts';
import type { MembershipLog, OwnProfile } from '../membership/membership-log.ts';
import { NeighbourSync } from '../sync/neighbour-sync.ts';
import { EphemeralMessages, type EphemeralMessagesPort } from '../presence/ephemeral-messages.ts';
import type { EventOutcome } from './event-outcome.ts';
import type { PacketBatcher } from '../sync/packet-batcher.ts';
import { protocolOf, type GroupProtocol } from '../protocol-versions.ts';
import { keptLogReplica, logReplica, membershipReplicas, secretsReplica } from '../sync/built-in-replicas.ts';
import { TOMBSTONES } from '../messages/tombstones.ts';
import { LAST_EPHEMERAL, NEXT_NUMBER, restore, type SavedValues } from './group-storage.ts';
import { hasValidSignature, Keyring, signed } from '../keys/keyring.ts';
import { DocumentIndex } from '../sync/document-index.ts';
import { LogProgress } from '../sync/log-progress.ts';
import { UnconfirmedData } from '../sync/unconfirmed-data.ts';
import { AppReplicas } from '../sync/app-replicas.ts';
import type { PartialReplica, Replica, AntiEntropy } from '../sync/anti-entropy.ts';
import { ANNOUNCED_KEEPERS, AnnouncedKeepers } from '../keepers/client/announced-keepers.ts';

/** Bytes of a rumor that are reserved for the framing around an encrypted message. */
const OVERHEAD_BYTES = 64;

/** The identity, storage and limits of the device on which a core runs. */
export interface OwnDevice {
  readonly our: PeerId;
  /** A live view of the group's saved values. */
  readonly saved: SavedValues;
  readonly limits: Pick<NodeLimits, 'maxPayloadBytes' | 'maxSavedBytes' | 'maxLogBytes'>;
  /** Whether the device has a folder for files. Only then do they enter the unconfirmed data. */
  readonly storesFiles?: boolean;
  /** Whether new data must stay on this device, because a removal waits for keepers. */
  readonly isEmbargoed?: () => boolean;
  /** Signs with this device's identity key. */
  readonly sign: (message: Uint8Array) => Uint8Array;
}

/** The properties that several components of a group's core all need in their ports. */
interface Common extends Pick<CoreComponents, 'our' | 'saved' | 'members' | 'log' | 'ring' | 'sync' | 'isEmbargoed'> {
  now(): number;
  outcome(): EventOutcome;
}

/** Signs and verifies one kind of payload. */
interface Signer {
  /** The signature contexts: that of this protocol version first, and then those from before an upgrade. */
  readonly contexts: readonly Uint8Array[];
  readonly sign: (body: unknown) => Uint8Array;
  readonly isGenuine: (bytes: Uint8Array) => boolean;
}

export class CoreComponents {
  readonly our: PeerId;
  readonly saved: SavedValues;
  readonly protocol: GroupProtocol;
  readonly maxRumorBytes: number;
  readonly storesFiles: boolean;
  readonly isEmbargoed: () => boolean;
  /** Signs the body of a message with this device's identity key, in this group's signature context. */
  readonly sign: (body: unknown) => Uint8Array;
  readonly event: EffectCollector;
  /** The membership log, for queries. Change it through {@link membership}. */
  readonly members: MembershipLog;
  readonly log: MessageLog;
  readonly ring: Keyring;
  readonly messageStore: MessageStore;
  readonly apps: AppEntryManager;
  readonly replicas: AppReplicas = new AppReplicas(this);
  readonly logProgress: LogProgress = new LogProgress(this);
  readonly documents: DocumentIndex = new DocumentIndex(this);
  readonly unconfirmedData: UnconfirmedData;
  readonly neighbours: NeighbourSync;
  readonly sync: AntiEntropy;
  readonly packets: PacketBatcher;
  readonly keepers: KeeperSelection;
  /** The message log as a replica. A device that is too full for messages registers it with no neighbour or keeper. */
  readonly messageReplica: Replica;
  readonly keptLog: PartialReplica;
  readonly forks: ForkRepair;
  readonly broadcasts: BroadcastReceiver;
  readonly map: SharedMapWiring;
  readonly author: LocalAuthor;
  readonly ephemeral: EphemeralMessages;
  readonly membership: MembershipWriter;
  readonly #signer: (kind: SignedKind) => Signer;

  constructor(
    { our, saved, limits, sign, storesFiles = false, isEmbargoed = () => false }: OwnDevice,
    nowMs: number,
    credentials: GroupCredentials,
    profile: OwnProfile,
    retention: Retention,
    newSecret: () => Uint8Array,
  ) {
    this.#signer = (kind) => {
      const all = contextsOf(credentials, kind);
      return {
        contexts: all,
        sign: (body) => signed(our, (message) => sign(concat([all[0]!, message])), body),
        isGenuine: (bytes) => hasValidSignature(all, bytes),
      };
    };
    const { contexts, sign: signMessage } = this.#signer('message');
    const protocol = (this.protocol = protocolOf(credentials));
    this.our = our;
    this.saved = saved;
    this.maxRumorBytes = limits.maxPayloadBytes - OVERHEAD_BYTES;
    this.storesFiles = storesFiles;
    this.isEmbargoed = isEmbargoed;
    this.sign = signMessage;
    const event = (this.event = new EffectCollector(nowMs));
    const outcome = (): EventOutcome => event.outcome;
    const members = (this.members = protocol.membership(our, credentials.creator));
    members.roles?.followAdmitter(profile.reign);
    const log = (this.log = new MessageLog((author) => members.members.get(author)?.upTo ?? 0));
    const erased = (author: PeerId, number: number): void => this.keepers.erased(author, number);
    const unconfirmedData = (this.unconfirmedData = new UnconfirmedData(this));
    const isUnsent = ({ author, number }: Entry): boolean => unconfirmedData.holds(author, number);
    const tombstonesChanged = (): void => sync.changed([TOMBSTONES]);
    const stored = { ...limits, saved, contexts, tombstonesChanged, erased, isUnsent };
    this.messageStore = new MessageStore(our, log, members, protocol, retention, outcome, stored);
    const { messageStore } = this;
    this.apps = messageStore.apps;
    const ring = (this.ring = new Keyring(credentials.secret, protocol.version));
    this.neighbours = new NeighbourSync(this);
    const sync: AntiEntropy = (this.sync = this.neighbours.sync);
    this.packets = this.neighbours.packets;
    const common: Common = { our, saved, members, log, ring, sync, outcome, isEmbargoed, now: () => event.nowMs };
    this.keepers = this.#makeKeepers(common, credentials);
    const take = (entry: Entry): boolean => messageStore.take(entry, event.nowMs);
    const read = (list: readonly Uint8Array[]): readonly Entry[] => protocol.messages.entriesIn(list, contexts);
    this.messageReplica = logReplica(log, read, (entry) => {
      const isNew = take(entry);
      if (isNew) this.forks.returned(entry);
      return isNew;
    });
    this.keptLog = keptLogReplica(this, this.messageReplica, read);
    this.forks = this.#makeForks(common, read);
    const ephemeral = (bytes: Uint8Array, from?: PeerId): boolean => this.ephemeral.receive(bytes, event.nowMs, from);
    this.broadcasts = new BroadcastReceiver({
      contexts,
      ephemeralContexts: this.#signer('ephemeral').contexts,
      read,
      ring,
      members,
      take,
      ephemeral,
    });
    const entries = restore(saved, protocol.messages, members, ring, log, messageStore.blocks);
    messageStore.quota.restored(log.bytes);
    this.map = this.#makeMap(common, credentials, entries);
    this.#addReplicas(take);
    this.author = new LocalAuthor(this, credentials.began === 1, profile.past);
    this.ephemeral = this.#makeEphemeral(common);
    // Let anti-entropy note the current summary of each replica, so that it tells neighbours only of later changes.
    sync.changed();
    this.membership = this.#makeMembership(common, profile, newSecret);
  }

  #makeKeepers(common: Common, credentials: GroupCredentials): KeeperSelection {
    const { protocol, sync } = this;
    const announced = new AnnouncedKeepers(() => (credentials.purpose === undefined ? this.map : undefined));
    const isErasing = protocol.eraser !== undefined;
    return new KeeperSelection({
      ...common,
      credentials,
      announced,
      isErasing,
      shared: this.replicas.names,
      merged: () => sync.changed(),
      isIncomplete: () => this.logProgress.isIncomplete,
      lostData: () => this.membership.keeperLostData(),
    });
  }

  /** Offers the group's own data to neighbours and keepers. Keepers never get the secrets. */
  #addReplicas(take: (entry: Entry) => boolean): void {
    const { members, ring, messageStore, sync, keepers } = this;
    const { membership, more } = membershipReplicas(members, this.#signer('statement').contexts, (signed) =>
      this.membership.merge(signed),
    );
    const secrets = secretsReplica(members, ring, () => this.membership.useSecrets());
    const hasRoom = messageStore.retention.isFull !== true;
    sync.add('roll', membership);
    sync.add('secrets', secrets);
    if (hasRoom) sync.add('log', this.messageReplica);
    sync.add('more', more);
    sync.add(FORK, this.forks);
    sync.add(APP_HOLES, messageStore.apps.replica(take));
    keepers.add('roll', membership);
    keepers.add('more', more);
    if (hasRoom) keepers.add('log', this.keptLog);
    for (const each of [sync, keepers]) {
      each.add(MAP, this.map.replica);
      each.add(TOMBSTONES, messageStore.tombstones);
    }
  }

  #makeForks(common: Common, read: (list: readonly Uint8Array[]) => readonly Entry[]): ForkRepair {
    return new ForkRepair({
      ...common,
      codec: this.protocol.messages,
      read: (list) => (this.membership.isIn ? read(list).filter((entry) => this.messageStore.accepts(entry)) : []),
      forked: () => {
        this.author.restored();
        const reason = 'this node ran on an old copy of its data, and has sent the messages that clashed again';
        this.event.notify({ type: 'event', event: { name: 'restored', reason } });
      },
      append: (fields) => this.author.append(fields),
      ask: () => this.sync.missed([FORK], this.event.nowMs),
    });
  }

  #makeMap(common: Common, credentials: GroupCredentials, saved: readonly Uint8Array[]): SharedMapWiring {
    const port: GroupMapPort = {
      ...common,
      ...this.#signer('map'),
      credentials,
      restored: () => this.saved.get(NEXT_NUMBER) as number | undefined,
      wrote: () => {
        this.membership.rotateIfStale();
        this.sync.changed([MAP]);
        this.keepers.run((keeperSync) => keeperSync.hurry(this.event.nowMs, MAP));
      },
      changed: (keys) => {
        if (keys.some((key) => key.startsWith(ANNOUNCED_KEEPERS))) this.keepers.reviewSoon('told');
      },
    };
    return new SharedMapWiring(port, saved);
  }

  #makeEphemeral(common: Common): EphemeralMessages {
    const port: EphemeralMessagesPort = {
      ...common,
      ...this.#signer('ephemeral'),
      maxRumorBytes: this.maxRumorBytes,
      give: (to, message) => this.packets.add(to, message, false),
    };
    return new EphemeralMessages(port, this.saved.get(LAST_EPHEMERAL) as number | undefined, this.event.nowMs);
  }

  #makeMembership(common: Common, profile: OwnProfile, newSecret: () => Uint8Array): MembershipWriter {
    return new MembershipWriter({
      ...common,
      ...this.#signer('statement'),
      profile,
      keepers: this.keepers,
      newSecret,
      lastMessageOf: (device) => this.log.high(device),
      hasAppEntries: (device) => this.log.apps.lines.has(device),
      changed: (inside) => {
        this.neighbours.membersChanged(inside);
        this.documents.adoptOrphans();
        this.map.recount();
        const dropped = this.messageStore.recount();
        this.author.dropped(dropped);
        return dropped.filter(({ takeBack }) => takeBack === undefined);
      },
    });
  }
}
