/**
 * Store-and-forward among friends (docs/protocol/outboxes.md). A device writes what it would send to its absent pals
 * into one store at each relay, and follows the stores of its pals. This file connects the parts. I/O adapter.
 */
import { confirmedNow, onConfirmed } from '../../base/confirmed-clock.ts';
import { assert } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { OutboxMetrics } from '../../base/metrics-types.ts';
import { Alarm } from '../../base/util/alarm.ts';
import { evictedEvent, type EvictedCode } from './outbox-losses.ts';
import type { Invite } from '../../pals/invite-link.ts';
import type { HostOutbox } from '../../runtime/host/host-port.ts';
import type { AppOutbox } from '../../runtime/host/rumors/app-outbox.ts';
import { applyTrust } from './apps/app-trust.ts';
import { AppView } from './apps/app-view.ts';
import { AppWriter } from './writing/app-writer.ts';
import { AttachedApp } from './apps/attached-app.ts';
import { Audiences } from './apps/audiences.ts';
import { Inheritances } from './apps/inheritances.ts';
import { BackupReader } from './backups/backup-reader.ts';
import { BackupWriter } from './backups/backup-writer.ts';
import { BodyUploads } from './writing/body-uploads.ts';
import { hexOf } from './core/read-position.ts';
import { contextOf, OutboxKeys, storeIdOf } from './format/outbox-keys.ts';
import { FriendAddresses } from './mailbox/friend-addresses.ts';
import { Introductions } from './mailbox/introductions.ts';
import { KeeperLinks } from './relays/keeper-links.ts';
import type { KeeperSession } from './relays/keeper-session.ts';
import { MailReader } from './mailbox/mail-reader.ts';
import { MailWriter } from './mailbox/mail-writer.ts';
import { StemSurveyor } from './mailbox/stem-surveyor.ts';
import type { OutboxPort } from './outbox-port.ts';
import type { MailboxRedemption } from '../../base/mailbox-redemption.ts';
import { OutboxReader, type ReadingApp } from './reading/outbox-reader.ts';
import { OutboxRecords, type AppRecord } from './saved/outbox-records.ts';
import { OutboxWriter } from './writing/outbox-writer.ts';
import { UnheardTrims } from './writing/unheard-trims.ts';
import type { PushPort } from './push/push-port.ts';
import { Rings } from './push/rings.ts';
import { Redemptions } from './mailbox/redemptions.ts';
import { RumorIntake } from './reading/rumor-intake.ts';

interface Attached {
  readonly app: AttachedApp;
  readonly view: AppView;
  readonly surveyor: StemSurveyor;
  /** Set once the app has reported its config. */
  parts?: ReadingApp;
  /** The reasons of the evictions that the app was told of. */
  evictions?: Set<EvictedCode>;
}

export class Outbox implements HostOutbox {
  readonly push: PushPort;
  readonly #port: OutboxPort;
  readonly #records: OutboxRecords;
  readonly #audiences: Audiences;
  readonly #redemptions: Redemptions;
  readonly #rings: Rings;
  readonly #reader: OutboxReader;
  readonly #rounds: OutboxWriter;
  readonly #trims: UnheardTrims;
  readonly #mailReader: MailReader;
  readonly #mailWriter: MailWriter;
  readonly #backupWriter: BackupWriter;
  readonly #backupReader: BackupReader | undefined;
  readonly #links: KeeperLinks;
  readonly #addresses: FriendAddresses;
  readonly #inviteExpiry: Alarm;
  /** Both by topic. */
  readonly #attached = new Map<string, Attached>();
  readonly #uploads = new Map<string, BodyUploads>();
  /** The calls of `unblock` that wait for the reader. */
  readonly #unblocks = new Set<() => void>();
  #sessions: readonly KeeperSession[] = [];
  #isReviewDue = false;
  #onFlushed: (() => void) | undefined;
  #isClosed = false;

  constructor(port: OutboxPort, saved: ReadonlyMap<string, unknown>) {
    const keys = new OutboxKeys(port.seed, port.network);
    const records = new OutboxRecords(port.store, port.clock, saved);
    const audiences = new Audiences(port.our, port.trust, (peer): boolean => redemptions.isInviter(peer));
    const rings = new Rings({
      records,
      audiences,
      links: () => this.#links.all,
      requestRound: () => this.#rounds.request(),
      clock: port.clock,
      evicted: (code) => this.#evicted(code),
    });
    const shared = {
      ...port,
      records,
      keys,
      audiences,
      rings,
      changed: () => this.#reviewSoon(),
      sessions: () => this.#sessions,
      areAll: (sessions: readonly KeeperSession[]) => this.#links.areAll(sessions),
      uploadsOf: (topic: string) => this.#uploadsOf(topic),
      apps: () => this.#apps.map(({ writer }) => writer.app),
    };
    const mayBeServed = (): boolean => !this.#links.areOutdated;
    const redemptions = new Redemptions({ ...shared, contacts: records.contacts, mayBeServed });
    const mailWriter = new MailWriter(shared);
    const introductions = new Introductions({ ...shared, mailWriter, redemptions });
    this.#port = port;
    this.#records = records;
    this.#audiences = audiences;
    this.#redemptions = redemptions;
    this.#rings = rings;
    this.#trims = new UnheardTrims(port.events, records);
    this.#addresses = new FriendAddresses(records, port);
    this.#inviteExpiry = new Alarm(port.clock, () => this.#expireInvites());
    this.#reader = new OutboxReader({
      ...shared,
      apps: () => this.#apps,
      rested: (hasAsked) => this.#onRead(hasAsked),
    });
    this.#mailWriter = mailWriter;
    this.#mailReader = new MailReader({
      ...shared,
      isReadingOutboxes: (app) => this.#reader.isBusyFor(app),
      rested: () => this.#onRead(true),
    });
    this.#backupWriter = new BackupWriter({ ...shared, evicted: (code) => this.#evicted(code) });
    this.#rounds = new OutboxWriter({
      ...shared,
      backupWriter: this.#backupWriter,
      introductions,
      redemptions,
      apps: () => this.#apps.map(({ writer }) => writer),
      mailWriter,
      isReading: () => this.#reader.isBusy || this.#mailReader.isBusy,
      mayAsk: (writer) => !audiences.isShutOut(writer),
      rested: () => this.#onRested(),
    });
    this.#links = new KeeperLinks(storeIdOf(port.our, keys.secret), port, {
      changed: () => this.#onLinkChanged(),
      isNeeded: (address, others) => this.#isNeeded(address, others),
      hasServed: (keeper) => records.relays.keepers.includes(keeper),
      receivedOutbox: (session, state) => this.#reader.receivedState(session, state),
      receivedIntroduction: (session, item) => void introductions.receive(session, item),
    });
    this.#backupReader = this.#readerOfBackup();
    this.push = this.#pushPort();
    onConfirmed(port.clock, () => this.#reviewSoon());
    this.#reviewRelays();
    this.#review();
  }

  get metrics(): OutboxMetrics {
    const chains = [...this.#records.chains.values()];
    const envelopes = chains.flatMap((chain) => [...chain.envelopes]);
    const bodies = [...this.#records.allBodies.values()].flatMap(({ own }) => [...own.values()]);
    const { targets } = this.#audiences;
    return {
      keepers: this.#links.all.map(({ address, state }) => ({ address, state })),
      envelopes: envelopes.filter(({ slots }) => slots.length > 0).length,
      bytes: chains.reduce((sum, { bytes }) => sum + bytes, 0),
      bodies: bodies.filter(({ upload }) => upload === 'stored').length,
      pals: targets.length,
      readers: targets.filter((pal) => this.#records.contacts.isReader(pal)).length,
      isFull: this.#rounds.isFull,
    };
  }

  attach(name: string): AppOutbox {
    const agent = this.#port.host.agent(name);
    assert(agent !== undefined, 'an agent that has started is running');
    const app = new AttachedApp(agent, this.#port);
    app.cursor.restoreBypassed(this.#records.apps.get(app.topic)?.bypassed ?? {});
    app.readsOutbox = (peer) => this.#records.contacts.isReader(peer);
    app.inheritances = new Inheritances(this.#records, app.topic);
    const shared = {
      records: this.#records,
      audiences: this.#audiences,
      redemptions: this.#redemptions,
      rings: this.#rings,
      links: this.#links,
      reader: this.#reader,
      rounds: this.#rounds,
      mailReader: this.#mailReader,
      mailWriter: this.#mailWriter,
      backupWriter: this.#backupWriter,
      writer: (): AppWriter | undefined => attached.parts?.writer,
    };
    const surveyor = new StemSurveyor(app, { ...shared, clock: this.#port.clock });
    const view = new AppView(app, {
      ...shared,
      surveyor,
      uploads: this.#uploadsOf(app.topic),
      trustChanged: () => this.trustChanged(),
      detached: () => this.#attached.delete(app.topic),
    });
    const attached: Attached = { app, view, surveyor };
    this.#attached.set(app.topic, attached);
    // Not at once: a subscriber may use the node, whose agent is in the middle of its start.
    queueMicrotask(() => this.#trims.repeat());
    return view;
  }

  awaitsUpload(topic: string, id: Uint8Array): boolean {
    return this.#records.allBodies.get(topic)?.of(hexOf(id))?.isUnconfirmed === true;
  }

  trustChanged(): void {
    this.#audiences.changed();
    this.#reviewSoon();
  }

  /** A gesture, the user's name, a list of devices or the user's backups may have changed. */
  standingChanged(): void {
    if (this.#isClosed) return;
    this.#backupWriter.review();
    this.#rounds.request(true);
  }

  /** Resolves once a restored device has the trust that is newer than its backup, if a relay answers. */
  recoveredTrust(): Promise<void> | undefined {
    return this.#port.backups?.hasFriends() === false ? this.#backupReader?.settled() : undefined;
  }

  /** Resolves once this app of a restored device has the items that are newer than its backup, if a relay answers. */
  recovered(name: string): Promise<void> | undefined {
    const isRecovering = [...this.#attached.values()].some(({ app }) => app.name === name && app.isRecovering);
    return isRecovering ? this.#backupReader?.settled() : undefined;
  }

  /**
   * Calls back once the reader has skipped what unblocked devices wrote during the block, or no relay can be reached.
   * @returns a function that ends the wait
   */
  afterSkipping(done: () => void): () => void {
    this.#unblocks.add(done);
    this.#reviewSoon();
    return () => this.#unblocks.delete(done);
  }

  redeem(invite: Invite, settle: (error?: Error) => void): MailboxRedemption | undefined {
    return this.#redemptions.begin(invite, settle);
  }

  emptied(): void {
    this.#records.emptied();
  }

  /** Stops reading, and calls back once the relays have all that is due, or cannot take it. */
  flush(done: () => void): void {
    this.push.follower?.leave();
    this.#reader.close();
    this.#mailReader.close();
    const upload = (): void => {
      if (this.#isClosed) return;
      this.#onFlushed = done;
      this.#rounds.hurry();
      this.#onRested();
    };
    const surveys = [...this.#attached.values()].flatMap(({ surveyor }) => surveyor.close() ?? []);
    if (surveys.length === 0) upload();
    else void Promise.all(surveys).then(upload);
  }

  close(): void {
    this.#isClosed = true;
    this.#sessions = [];
    this.#reader.close();
    this.#mailReader.close();
    this.#backupReader?.close();
    this.#rounds.close();
    this.#inviteExpiry.stop();
    this.#links.close();
    this.#records.close();
  }

  get #apps(): readonly ReadingApp[] {
    return [...this.#attached.values()].flatMap(({ parts }) => parts ?? []);
  }

  #readerOfBackup(): BackupReader | undefined {
    const { backups } = this.#port;
    const key = backups?.recoveryKey();
    if (backups === undefined || key === undefined) return undefined;
    const apps = (): readonly AttachedApp[] => Array.from(this.#attached.values(), ({ app }) => app);
    return new BackupReader(key, {
      ...this.#port,
      backups,
      links: this.#links,
      apps,
      rested: () => this.#reader.review(),
    });
  }

  #pushPort(): PushPort {
    return {
      ...this.#port,
      audiences: this.#audiences,
      records: this.#records,
      links: this.#links,
      evicted: (code) => this.#evicted(code),
      hears: () => [...this.#attached.values()].flatMap(({ app }) => app.config?.hear ?? []),
      isReading: () => this.#reader.isBusy || this.#mailReader.isBusy,
    };
  }

  /** Tells each running app, once, that a bound which they all share was reached. */
  #evicted(code: EvictedCode): void {
    for (const attached of this.#attached.values()) {
      attached.evictions ??= new Set();
      if (!attached.evictions.has(code)) attached.app.report(evictedEvent(code));
      attached.evictions.add(code);
    }
  }

  #uploadsOf(topic: string): BodyUploads {
    const isOwnOffer = (id: string): boolean => this.#attached.get(topic)?.app.offers.view?.isOwn(id) === true;
    const port = { clock: this.#port.clock, save: () => this.#records.save(), isOwnOffer };
    const uploads = this.#uploads.get(topic) ?? new BodyUploads(this.#records.bodies(topic), port);
    this.#uploads.set(topic, uploads);
    return uploads;
  }

  #reviewSoon(): void {
    if (this.#isReviewDue) return;
    this.#isReviewDue = true;
    queueMicrotask(() => this.#review());
  }

  #review(): void {
    this.#isReviewDue = false;
    if (this.#isClosed) return;
    const records = this.#records;
    records.contacts.review(new Set(this.#audiences.pals), this.#port.clock.now(), confirmedNow(this.#port.clock));
    if (records.contacts.hasUnfollowed) this.#evicted('outboxes');
    if (records.contacts.hasForgottenStranger) this.#evicted('stranger-secrets');
    records.mail.trim(confirmedNow(this.#port.clock), (peer) => records.contacts.of(peer).pal === 'now');
    for (const peer of [...records.writers.keys()] as PeerId[])
      if (!records.contacts.all.has(peer)) records.forgetWriter(peer);
    for (const attached of this.#attached.values()) this.#takeConfig(attached);
    for (const [topic, record] of records.apps) this.#applyTrust(topic, record);
    this.#backupWriter.review();
    records.write();
    this.#backupReader?.review();
    this.#redemptions.review();
    this.#expireInvites();
    this.#addresses.review(this.#audiences.targets);
    this.#reader.review();
    this.#rounds.request(true);
    for (const { surveyor } of this.#attached.values()) surveyor.contactsChanged();
    this.push.follower?.trustChanged();
    // A turn brings `isSyncing` to the status.
    for (const { app } of this.#attached.values()) app.scheduleTurn();
    this.#endUnblocks();
  }

  #endUnblocks(): void {
    const isReading = this.#sessions.length > 0 ? this.#reader.isBusy : this.#links.has('connecting');
    if (!isReading && !this.#isReviewDue) for (const done of this.#unblocks) done();
  }

  #takeConfig(attached: Attached): void {
    const { app } = attached;
    const { config, topic } = app;
    // Without its parts, an app neither writes nor reads.
    if (config === undefined || this.#port.trust.isUnconfirmed?.() === true) return;
    const before = this.#records.apps.get(topic);
    // An object's earlier subscribers have its log, and the outbox begins with their backlogs.
    const greeted = (): readonly PeerId[] =>
      app.log === undefined || !app.cursor.isNew ? [] : this.#audiences.pals.filter((pal) => app.hasBacklog(pal));
    const record: AppRecord = before ?? {
      tell: config.tell,
      greeted: greeted(),
      partly: [],
      asked: {},
      unblock: this.#audiences.unblockOf(),
    };
    if (before?.hasItems !== app.hasItems || JSON.stringify(before.tell) !== JSON.stringify(config.tell))
      this.#records.appChanged(topic);
    if (app.hasItems && before !== undefined && before.hasItems !== true) {
      // An app without items has refused their pokes, and an outbox takes no refusal back to the sender.
      this.#records.rewind(contextOf('pokes', topic));
      // Its first answers have lacked the items in its quarantine.
      if (before.hasItems === false) Object.assign(record, { greeted: [], partly: [] });
    }
    if (app.answersWatches !== (record.answersWatches === true)) {
      Object.assign(record, { answersWatches: app.answersWatches }, app.answersWatches && { greeted: [], partly: [] });
      this.#records.appChanged(topic);
    }
    this.#records.apps.set(topic, Object.assign(record, { name: app.name, hasItems: app.hasItems, tell: config.tell }));
    const uploads = this.#uploadsOf(topic);
    attached.parts ??= {
      writer: new AppWriter(app, uploads, record, this.#records, this.#port.clock, this.#rings),
      intake: new RumorIntake(app, uploads, this.#port.clock),
    };
  }

  #applyTrust(topic: string, record: AppRecord): void {
    const admitted = applyTrust(
      { topic, record, records: this.#records, audiences: this.#audiences },
      this.#port.clock.now(),
    );
    this.#attached.get(topic)?.parts?.writer.review(admitted, this.#audiences);
  }

  #reviewRelays(): void {
    const links = this.#links.all.map(
      ({ address, state, keeper }) => [address, state === 'ready' ? keeper : undefined] as const,
    );
    if (!this.#records.relays.review(links, this.#port.clock.now())) return;
    this.#records.contacts.moved();
    this.#reviewSoon();
  }

  #isNeeded(address: string, others: readonly PeerId[]): boolean {
    const { contacts, relays } = this.#records;
    const keeper = relays.saved.byAddress[address];
    return this.#audiences.targets.some((pal) => {
      const theirs = Object.keys(contacts.of(pal).at ?? {});
      // A relay that has never answered may be any of them.
      const mayBeTheirs = keeper === undefined ? theirs.length > 0 : theirs.includes(keeper);
      return mayBeTheirs && !others.some((other) => theirs.includes(other));
    });
  }

  #expireInvites(): void {
    if (this.#sessions.length > 0 && !this.#links.has('connecting'))
      this.#inviteExpiry.set(this.#redemptions.expire(this.#links.areAll(this.#sessions)));
  }

  #onLinkChanged(): void {
    const { sessions } = this.#links;
    const isSame = sessions.length === this.#sessions.length && sessions.every((one) => this.#sessions.includes(one));
    this.#sessions = sessions;
    this.#reviewRelays();
    this.#expireInvites();
    this.#backupReader?.review();
    if (!isSame) this.#reader.review();
    this.#endUnblocks();
    this.push.follower?.review();
    // A round's own writes change the state, too.
    if (isSame && this.#rounds.isRunning) return;
    this.#rounds.request();
    this.#onRested();
  }

  #onRead(hasAsked: boolean): void {
    this.#endUnblocks();
    void this.#mailReader.read();
    for (const { view } of this.#attached.values()) view.refresh();
    this.push.follower?.review();
    if (hasAsked) this.#rounds.request(true);
  }

  #onRested(): void {
    for (const { app } of this.#attached.values()) app.scheduleTurn();
    const isConnecting = this.#links.has('connecting') && (this.#sessions.length === 0 || this.#links.isAwaiting);
    if (this.#onFlushed === undefined || this.#rounds.isRunning || this.#rounds.isDue || isConnecting) return;
    if (this.#rounds.awaitsAgent) return;
    const done = this.#onFlushed;
    this.#onFlushed = undefined;
    done();
  }
}
