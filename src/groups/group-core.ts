/**
 * One member's copy of a group. It reads what others send, and decides what to save, to publish and to tell the app.
 * Synchronous. All of it comes from the saved values, so an event that fails loses only itself.
 */
import { concat } from '../concat.ts';
import { assert } from '../errors.ts';
import type { PeerId } from '../ids.ts';
import { encodePayload } from '../marks/payload.ts';
import { APP_HOLES } from './app-entries.ts';
import { Broadcasts } from './broadcasts.ts';
import { contextsOf } from './credentials.ts';
import type { Credentials } from './credentials.ts';
import { FirstMembers } from './first-members.ts';
import { FORK, Forks } from './forks.ts';
import { Goodbye } from './goodbye.ts';
import { GroupKeepers } from './group-keepers.ts';
import { GroupMap, MAP } from './group-map.ts';
import type { GroupMapPort } from './group-map.ts';
import { GroupMembers } from './group-members.ts';
import { receiptIn, sendReceipts } from './group-receipts.ts';
import type { ReceiptsPort } from './group-receipts.ts';
import { KeptMessages } from './kept-messages.ts';
import type { Keep } from './kept-messages.ts';
import { LaterMembers } from './later-members.ts';
import { MessageLog } from './log.ts';
import type { Entry, Said } from './log.ts';
import type { Membership, Past, Profile } from './membership.ts';
import type { News, SyncState } from './news.ts';
import { Now, SIGNS } from './now.ts';
import type { NowPort } from './now.ts';
import type { GossipMark, Outcome } from './outcome.ts';
import { MOVED } from './moved.ts';
import { Outsiders, ROLL } from './outsiders.ts';
import type { OwnDevice } from './own-device.ts';
import { OwnMessages } from './own-messages.ts';
import { Packets } from './packets.ts';
import { peopleIn } from './people.ts';
import type { Plan } from './presence.ts';
import { logReplica, rollReplicas, secretsReplica } from './replicas.ts';
import { RETRACTIONS } from './retractions.ts';
import { LAST_PASSING, NEXT_NUMBER, restore } from './saved-group.ts';
import { isGenuine, Keyring, shortHash, signed } from './seal.ts';
import { Sync } from './sync.ts';
import type { Replica, SyncMessage } from './sync.ts';
import { TOLD, ToldKeepers } from './told-keepers.ts';
import { entriesIn, entryOf, listOf, signedEntry, syncMessagesOf } from './wire.ts';

/** How often we look whether shared data have changed, in ms (our choice: a little less than between ticks). */
const LOOK_EVERY_MS = 4_000;
/** Room for everything around a sealed message in a rumor. */
const AROUND_BYTES = 64;
/** Where the values of the app begin. */
export const APP_VALUES = 'app/';
const FIRST = [ROLL, 'secrets'];
const SHARED = 'shared/';
const TOO_LARGE = ' has more than 4 MiB, so members who lack it do not get it';
/** Where our places at keepers begin, which each group has anew. */
const KEEPERS = 'keeper';

export class GroupCore {
  /** What stands before everything that members sign, now and perhaps before. */
  readonly #contexts: readonly Uint8Array[];
  readonly #our: PeerId;
  readonly #saved: OwnDevice['saved'];
  /** Signs with the key of the device, for this group. */
  readonly #sign: (body: unknown) => Uint8Array;
  readonly #maxRumorBytes: number;
  readonly #rules: number;
  /** The order of messages began with times. */
  readonly #isTimed: boolean;
  readonly #members: Membership;
  readonly #log: MessageLog;
  readonly #ring: Keyring;
  readonly #sync: Sync;
  readonly #outsiders: Outsiders;
  readonly #messages: Replica;
  readonly keepers: GroupKeepers;
  readonly map: GroupMap;
  readonly apps: KeptMessages['apps'];
  readonly membership: GroupMembers;
  readonly #goodbye: Goodbye;
  readonly #forks: Forks;
  readonly #kept: KeptMessages;
  readonly #now: Now;
  readonly #shared = new Set<string>();
  #lookedAtMs = 0;
  readonly broadcasts: Broadcasts;
  /** We know other members, or another key, than before. */
  #canReadMore = false;
  /** The neighbours who were in, if the members have changed in this event. */
  #wereIn: readonly PeerId[] | undefined;
  readonly #own: OwnMessages;
  /** Wall clock of the current event. */
  nowMs = 0;
  #status: unknown = null;
  /** Of the current event. */
  #outcome!: Outcome;
  /** What neighbours get after this event. */
  readonly #packets: Packets = new Packets({
    isFirst: (peer) => this.#sync.versionOf(peer) === 1,
    tell: (to, content, isGift) => {
      const sealed = this.#ring.seal('sync', content);
      return sealed !== undefined && this.#outcome.told.push({ to, sealed, isGift }) > 0;
    },
  });
  #syncState: SyncState = { hasNeighbours: false, isCaughtUp: false, isDelivered: true };
  /** Neighbours have other data open than before, so others may keep ours. */
  #hasOthers = false;
  /** Members may have told us of a friend who keeps for the group. */
  #hasKeepers = false;

  constructor(
    { our, saved, limits, sign }: OwnDevice,
    nowMs: number,
    credentials: Credentials,
    profile: Profile,
    keep: Keep,
    newSecret: () => Uint8Array,
  ) {
    const { creator, secret, rules = 1, began = rules } = credentials;
    this.#contexts = contextsOf(credentials);
    this.#our = our;
    this.#saved = saved;
    this.#sign = (body) => signed(our, (message) => sign(concat([this.#contexts[0]!, message])), body);
    this.nowMs = nowMs;
    this.#maxRumorBytes = limits.maxPayloadBytes - AROUND_BYTES;
    [this.#rules, this.#isTimed] = [rules, began === 1];
    this.#members = rules === 1 ? new FirstMembers(our, creator) : new LaterMembers(our, creator);
    this.#log = new MessageLog((author) => this.#members.members.get(author)?.upTo ?? 0);
    const stored = { ...limits, saved, contexts: this.#contexts, retracted: () => this.#sync.changed([RETRACTIONS]) };
    this.#kept = new KeptMessages(our, this.#log, this.#members, rules, keep, () => this.#outcome, stored);
    [this.apps, this.#ring] = [this.#kept.apps, new Keyring(secret, rules)];
    this.#goodbye = new Goodbye(our, this.#members);
    this.#outsiders = this.#makeOutsiders();
    this.#sync = this.#makeSync();
    const hasMap = rules > 1 && credentials.purpose === undefined;
    this.keepers = new GroupKeepers(
      {
        told: new ToldKeepers(() => (hasMap ? this.map : undefined)),
        our,
        members: this.#members,
        ring: this.#ring,
        sync: this.#sync,
        shared: this.#shared,
        now: () => this.nowMs,
        outcome: () => this.#outcome,
        merged: () => this.#sync.changed(),
      },
      saved,
    );
    const { roll, more } = rollReplicas(this.#members, this.#contexts, (signed) => this.membership.merge(signed));
    this.#sync.add('roll', roll);
    this.#sync.add(
      'secrets',
      secretsReplica(this.#members, this.#ring, () => this.membership.useSecrets()),
    );
    this.#messages = logReplica(this.#log, this.#contexts, rules, (entry) => {
      const isNew = this.#kept.take(entry, this.nowMs);
      if (isNew) this.#forks.returned(entry);
      return isNew;
    });
    if (keep.isFull !== true) this.#sync.add('log', this.#messages);
    this.#sync.add('more', more);
    this.#forks = this.#makeForks();
    const take = (entry: Entry): boolean => this.#kept.take(entry, this.nowMs);
    this.broadcasts = new Broadcasts({
      contexts: this.#contexts,
      rules,
      ring: this.#ring,
      members: this.#members,
      take,
      ephemeral: (bytes) => this.#now.heard(bytes, this.nowMs),
    });
    if (rules > 1) this.#sync.add(FORK, this.#forks);
    if (rules > 1) this.#sync.add(APP_HOLES, this.apps.replica(take));
    this.keepers.add('roll', roll);
    this.keepers.add('more', more);
    if (keep.isFull !== true) this.keepers.add('log', this.#messages);
    const entries = restore(saved, rules, this.#members, this.#ring, this.#log, this.#kept.blocks);
    this.map = this.#makeMap(credentials, entries);
    for (const sync of rules > 1 ? [this.#sync, this.keepers] : []) {
      sync.add(MAP, this.map.replica);
      sync.add(RETRACTIONS, this.#kept.retractions);
    }
    this.#own = new OwnMessages(our, this.#log, saved.get(NEXT_NUMBER) as number | undefined, profile.past);
    this.#now = this.#makeNow(saved.get(LAST_PASSING) as number | undefined);
    // From now on, neighbours only have to learn of changes.
    this.#sync.changed();
    this.membership = this.#makeMembership(profile, newSecret);
  }

  /** The membership log, for questions. Change it through {@link membership}. */
  get members(): Membership {
    return this.#members;
  }

  /** For a device that has left: what it has to remember. */
  get past(): Past {
    const { number, order } = this.#own.next(0);
    return { goodbyes: this.#members.goodbyes, number: number - 1, order: order - 1 };
  }

  get isCaughtUp(): boolean {
    return this.#syncState.isCaughtUp;
  }

  /** Everything that the app has to know at its start. */
  get all(): News {
    return {
      type: 'all',
      entries: this.#kept.entries,
      people: peopleIn(this.#members),
      map: this.map.values,
      hasMoved: this.#rules === 1 && this.#log.last.some(({ data }) => data === MOVED),
      ...this.#syncState,
    };
  }

  /** Everything that this group had on disk before it moved here. */
  adopt(saved: ReadonlyMap<string, unknown>): void {
    for (const [key, value] of saved) if (!key.startsWith(KEEPERS)) this.#save(key, value);
  }

  /** What members said meanwhile where the group was before. */
  bring(statements: readonly Uint8Array[], messages: readonly Entry[]): void {
    const isChanged = this.membership.merge(statements);
    const lacking = messages.filter(({ author, number }) => this.#log.get(author, number) === undefined);
    const news = lacking.filter(({ signed: bytes }) => this.#kept.take(entryOf(bytes, this.#rules)!, this.nowMs));
    if (isChanged || news.length > 0) this.#sync.changed();
  }

  /** Whether the last event changed anything that has to be on disk. */
  get hasChanged(): boolean {
    return this.#outcome.saves.length > 0;
  }

  isMember(peer: PeerId): boolean {
    return this.#members.mayRead(peer);
  }

  /** Runs one event. */
  during(nowMs: number, run: () => void): Outcome {
    this.nowMs = nowMs;
    this.#outcome = { refused: undefined, saves: [], news: [], published: [], told: [], wishes: [] };
    run();
    if (this.membership.isIn) this.#forks.act();
    if (this.#wereIn !== undefined) this.#turn(this.#wereIn);
    this.#wereIn = undefined;
    // Nothing of a refused event leaves.
    if (this.#outcome.refused === undefined) this.#synced();
    this.#kept.tell();
    for (const news of this.#outcome.news) if (news.type === 'keepers') this.#goodbye.keepers = news.keepers;
    for (const peer of this.#packets.waiting.keys()) this.#packets.send(peer);
    return this.#outcome;
  }

  /** Says whether the neighbours, or the differences, have moved on. */
  #synced(): void {
    if (this.#hasKeepers || (this.#hasOthers && this.#shared.size > 0)) {
      this.#hasOthers = this.#hasKeepers = false;
      this.keepers.review();
    }
    const { neighbours, isDelivered } = this.#sync;
    const isCaughtUp = this.#sync.isCaughtUp && !this.keepers.isReading;
    if (isDelivered) this.#goodbye.delivered();
    const before = this.#syncState;
    const hasNeighbours = neighbours.length > 0;
    const isSame = isCaughtUp === before.isCaughtUp && isDelivered === before.isDelivered;
    if (isSame && hasNeighbours === before.hasNeighbours) return;
    this.#syncState = { hasNeighbours, isCaughtUp, isDelivered };
    this.#tell({ type: 'sync', ...this.#syncState });
  }

  // Neighbours.

  met(peer: PeerId): void {
    this.#sync.met(peer);
  }

  left(peer: PeerId): void {
    this.#packets.left(peer);
    this.#goodbye.lost(peer);
    this.#outsiders.left(peer);
    this.#sync.left(peer, this.nowMs);
    this.#tell({ type: 'lost', device: peer });
  }

  refused(peer: PeerId): void {
    this.#goodbye.lost(peer);
    this.#sync.refused(peer);
  }

  delivered(peer: PeerId): void {
    const gifts = this.#packets.delivered(peer);
    for (let i = 0; i < gifts; i += 1) this.#sync.delivered(peer);
  }

  received(from: PeerId, sealed: Uint8Array): void {
    const bytes = this.#ring.open('sync', sealed);
    if (bytes === undefined) return this.#refuse('forbidden');
    // Of a later version, there may be none. Members do not break a rule with it.
    for (const message of syncMessagesOf(bytes)) this.#hear(from, message);
  }

  #hear(from: PeerId, message: SyncMessage): void {
    // Others saw no status of ours. They get it as the answer to their first `here`. A newcomer does not know the
    // members yet.
    if (message.type === 'hello' && (this.#members.isIn(from) || !this.membership.isIn))
      this.#tell({
        type: 'now',
        passing: { author: from, kind: 'hello', number: 0, data: { status: message.status } },
      });
    if (message.type === 'give' && message.name === SIGNS) return this.#now.told(listOf(message.bytes), this.nowMs);
    if (message.type === 'have') this.#own.recall(message.summaries['log']);
    this.#canReadMore = false;
    const heard = this.#outsiders.hear(from, message);
    if (heard !== undefined) this.#sync.received(from, heard, this.nowMs);
    if (this.#canReadMore) this.#catchUp();
    if (message.type === 'hello') this.#forks.compare(message.tips);
  }

  #makeSync(): Sync {
    return new Sync(
      {
        send: (to, message) => {
          if (this.#outsiders.mayGet(to, message)) this.#packets.add(to, message);
        },
        hashOf: (summaries) => shortHash(encodePayload(summaries, Infinity)),
        statusFor: (peer) => (this.#members.mayRead(peer) ? this.#status : null),
        mayHave: (peer, name) => {
          if (name === ROLL) this.#goodbye.sending(peer);
          return name === ROLL || this.#members.mayRead(peer);
        },
        tipsFor: (peer) => (this.#rules > 1 && this.#members.mayRead(peer) ? this.#forks.tipsOf(peer) : []),
        learned: (peer, summaries) => this.#learned(peer, summaries),
        reviewed: () => void (this.#hasOthers = true),
        tooLarge: (name) =>
          this.#tell({ type: 'event', event: { name: 'too-large', reason: name.replace(SHARED, '') + TOO_LARGE } }),
      },
      // What was said before the group moved comes ahead of what builds on it.
      this.#rules === 1 ? FIRST : ['more', ...FIRST],
    );
  }

  #makeForks(): Forks {
    return new Forks({
      our: this.#our,
      log: this.#log,
      saved: this.#saved,
      read: (list) => (this.membership.isIn ? entriesIn(list, this.#contexts, this.#rules) : []),
      forked: () => {
        this.restored();
        const reason = 'this node ran on an old copy of its data, and has sent the messages that clashed again';
        this.#tell({ type: 'event', event: { name: 'restored', reason } });
      },
      say: (said) => this.say(said),
      ask: () => this.#sync.missed([FORK], this.nowMs),
    });
  }

  #makeOutsiders(): Outsiders {
    return new Outsiders({
      members: this.#members,
      tell: (to, message) => this.#packets.add(to, message, false),
      forget: (peer) => this.#sync.left(peer, this.nowMs),
    });
  }

  /** The members changed. @param inside the neighbours who were in */
  #turn(inside: readonly PeerId[]): void {
    this.#outsiders.turn(inside);
    for (const [peer, message] of this.#outsiders.admitted()) this.#sync.received(peer, message, this.nowMs);
  }

  /** A neighbour's version vector is a receipt for the messages of all devices of our user. */
  #learned(from: PeerId, { [ROLL]: roll, log }: Readonly<Record<string, unknown>>): void {
    const wasPending = this.#goodbye.isPending;
    this.#goodbye.heard(from, roll);
    if (wasPending && !this.#goodbye.isPending) this.#tell({ type: 'sync', ...this.#syncState });
    const data =
      log !== undefined && this.#members.isIn(from) ? receiptIn(log, this.#our, this.#members, this.#log) : undefined;
    if (data !== undefined) this.#tell({ type: 'now', passing: { author: from, kind: 'got', number: 0, data } });
  }

  /** Asks for messages that came before we could read them, or that got lost. */
  #catchUp(isMissing: boolean = false): void {
    if (isMissing || this.broadcasts.isBehind) this.#sync.missed(['log'], this.nowMs);
    this.broadcasts.isBehind = false;
  }

  /** Call it after a restore from a backup. Our next message gets a number that no lost one can have. */
  restored(): void {
    this.#save(NEXT_NUMBER, this.#own.skipTo(this.nowMs));
    this.keepers.askForSecrets();
  }

  /** Call it every few seconds. */
  tick(): void {
    // Ahead of the keepers' tick, which encrypts.
    this.membership.rotateIfStale();
    this.#catchUp(this.#now.signs.tick());
    if (this.#ring.current === undefined) this.#sync.missed(['secrets'], this.nowMs);
    if (this.apps.isRepairDue(this.#sync)) this.#sync.missed([APP_HOLES], this.nowMs);
    this.#outsiders.tick();
    this.#sync.tick(this.nowMs);
    // Changes of shared data that went to those who were online may have missed somebody. Whoever opens a hundred
    // documents calls this as often, and each look costs as much as all of them.
    if (Math.abs(this.nowMs - this.#lookedAtMs) >= LOOK_EVERY_MS) {
      this.#lookedAtMs = this.nowMs;
      if (this.#shared.size > 0) this.#sync.changed();
      this.keepers.run((keeping) => keeping.tick(this.nowMs));
      this.#kept.blocks.join();
    }
    this.membership.tick();
  }

  // Our own.

  /** Those who are online get it at once, if it is small enough. The others get it by differences. */
  say(said: Said): void {
    if (!this.membership.isIn) return this.#refuse('not-a-member');
    const isFirst = this.#rules === 1;
    if (isFirst && said.changes !== undefined) return this.#refuse('old-rules');
    this.membership.rotateIfStale();
    const next = this.#own.next(this.#isTimed ? this.nowMs : 0);
    const position = { ...next, author: this.#our, at: isFirst ? undefined : this.nowMs };
    const entry = signedEntry(position, this.apps.linked(said), this.#sign);
    const { signed: bytes } = entry;
    const isStored = this.#kept.take(entry, this.nowMs);
    assert(isStored, 'a device never uses a message number twice');
    if (this.keepers.isAsking) this.keepers.run((keeping) => keeping.hurry(this.nowMs, 'log'));
    const sealed = bytes.length < this.#maxRumorBytes ? this.#ring.seal('said', bytes) : undefined;
    if (sealed !== undefined && sealed.length <= this.#maxRumorBytes) this.#outcome.published.push(['said', sealed]);
    else this.#sync.changed();
  }

  /** Tells these authors, if they are online, that we have their messages. Group protocol v1 has no receipts. */
  got(authors: readonly PeerId[]): void {
    const port: ReceiptsPort = {
      our: this.#our,
      members: this.#members,
      sync: this.#sync,
      tell: (to, message) => this.#packets.add(to, message),
      broadcast: (numbers) => this.pass('got', numbers),
    };
    if (this.#rules > 1) sendReceipts(port, authors, () => this.#log.summary());
  }

  /** Something that only matters now. @returns its number, unless it is refused */
  pass(kind: string, data: unknown): number | undefined {
    if (kind !== 'gone' && kind !== 'got') this.membership.rotateIfStale();
    // Members who are online get a change of shared data like this.
    if (this.#shared.has(SHARED + kind)) this.keepers.run((keeping) => keeping.changed(SHARED + kind));
    // The app ends, and the last changes have to get there before.
    if (kind === 'gone') this.keepers.run((keeping) => keeping.hurry(this.nowMs));
    return this.#now.send(kind, data, this.nowMs);
  }

  /** A sign of life, with the number of our last message. */
  here(status: unknown, plan?: Plan): void {
    if (status !== null) this.membership.rotateIfStale();
    this.#now.here(status, plan, this.nowMs);
    this.#status = status;
  }

  /** See {@link GroupMembers.letIn}. */
  letIn(device: PeerId, isOwn: boolean, name: string, before: readonly PeerId[] = []): void {
    this.membership.letIn(device, isOwn, name, before);
  }

  readonly mayRemove = (devices: readonly PeerId[]): boolean => this.membership.refusalToRemove(devices) === undefined;

  /** See {@link GroupMembers.remove}. */
  remove(devices: readonly PeerId[], unseen: readonly string[] = []): void {
    this.membership.remove(devices, unseen);
  }

  /** See {@link GroupMembers.opens}. */
  opens(letter: Uint8Array): boolean {
    return this.membership.opens(letter);
  }

  /** For a device that is out: who has all that it sent. A member may also have shown that no grant waits. */
  get goodbye(): 'member' | 'keeper' | undefined {
    if (this.membership.isIn) return undefined;
    const isHeard = this.#members.hasLeft ? !this.#goodbye.isPending : this.#sync.isCaughtUp;
    return isHeard && this.#sync.isSettled ? 'member' : this.#goodbye.isKept ? 'keeper' : undefined;
  }

  /** Saves values for the app. `undefined` deletes one. */
  save(values: Readonly<Record<string, unknown>>): void {
    for (const [key, value] of Object.entries(values)) this.#save(APP_VALUES + key, value);
  }

  /** Deletes all saved values, or those whose keys begin like this, and what others keep here for the group. */
  wipe(prefix: string = ''): void {
    for (const key of this.#saved.keys()) if (key.startsWith(prefix)) this.#save(key, undefined);
    this.keepers.wipe();
  }

  /** How much it stores now. */
  get kept(): Keep {
    return this.#kept.keep;
  }

  keep(keep: Keep): void {
    const wasFull = this.#kept.keep.isFull === true;
    this.#kept.keep = keep;
    if (keep.isFull === true) for (const sync of [this.#sync, this.keepers]) sync.remove('log');
    else if (wasFull) {
      for (const sync of [this.#sync, this.keepers]) sync.add('log', this.#messages);
      this.#sync.missed(['log'], this.nowMs);
    }
    this.#synced();
  }

  /**
   * This device has no room for the messages of others. So it stores fewer from now on, and the newest stay. If there
   * is nearly nothing to drop, it only shows what comes while it runs.
   */
  makeRoom(): void {
    this.keep(this.#kept.shrink());
  }

  share(replicas: ReadonlyMap<string, Replica>): void {
    this.membership.rotateIfStale();
    const names = [...replicas.keys()].map((name) => SHARED + name);
    for (const [name, replica] of replicas) {
      this.#sync.add(SHARED + name, replica);
      this.#shared.add(SHARED + name);
      this.keepers.add(SHARED + name, replica);
    }
    this.#sync.changed(names);
    // The neighbours may have told us about it before we shared it.
    this.#sync.missed(names, this.nowMs);
    this.keepers.run((keeping) => names.forEach((name) => keeping.hurry(this.nowMs, name)));
  }

  unshare(name: string): void {
    this.#sync.remove(SHARED + name);
    this.keepers.remove(SHARED + name);
    this.#shared.delete(SHARED + name);
  }

  /** @param name of the shared data that changed. By default, we look at all. */
  changed(name?: string): void {
    this.membership.rotateIfStale();
    this.#sync.changed(name === undefined ? undefined : [SHARED + name]);
    if (name !== undefined) this.keepers.run((keeping) => keeping.changed(SHARED + name));
  }

  /** See {@link Broadcasts.heard}. */
  heard(mark: GossipMark, sealed: Uint8Array): boolean {
    return this.broadcasts.heard(mark, sealed);
  }

  #makeMembership(profile: Profile, newSecret: () => Uint8Array): GroupMembers {
    return new GroupMembers({
      our: this.#our,
      profile,
      saved: this.#saved,
      members: this.#members,
      ring: this.#ring,
      sync: this.#sync,
      keepers: this.keepers,
      now: () => this.nowMs,
      outcome: () => this.#outcome,
      sign: this.#sign,
      isGenuine: (bytes) => isGenuine(this.#contexts, bytes),
      newSecret,
      lastMessageOf: (device) => this.#log.high(device),
      changed: (inside) => {
        this.#wereIn ??= inside;
        this.map.replica.recount();
        const dropped = this.#kept.recount();
        // Our messages that a removal deleted count again after a new invite, wherever somebody still has them.
        const last = dropped.findLast(({ author }) => author === this.#our);
        if (last !== undefined) this.#save(NEXT_NUMBER, this.#own.skipTo(last.number + 1));
        return dropped;
      },
      keyChanged: () => void (this.#canReadMore = true),
      introduced: () => this.#now.signs.hasNews(),
    });
  }

  #makeNow(lastNumber: number | undefined): Now {
    const port: NowPort = {
      our: this.#our,
      maxRumorBytes: this.#maxRumorBytes,
      members: this.#members,
      log: this.#log,
      ring: this.#ring,
      sync: this.#sync,
      sign: this.#sign,
      isGenuine: (bytes) => isGenuine(this.#contexts, bytes),
      outcome: () => this.#outcome,
      give: (to, message) => this.#packets.add(to, message, false),
      learn: (statements) => {
        if (this.membership.merge(statements)) this.#sync.changed();
      },
    };
    return new Now(port, lastNumber, this.nowMs);
  }

  #makeMap(credentials: Credentials, saved: readonly Uint8Array[]): GroupMap {
    const port: GroupMapPort = {
      our: this.#our,
      credentials,
      members: this.#members,
      sign: this.#sign,
      isGenuine: (bytes) => isGenuine(this.#contexts, bytes),
      restored: () => this.#saved.get(NEXT_NUMBER) as number | undefined,
      outcome: () => this.#outcome,
      wrote: () => {
        this.membership.rotateIfStale();
        this.#sync.changed([MAP]);
        this.keepers.run((keeping) => keeping.hurry(this.nowMs, MAP));
      },
      changed: (keys) => (this.#hasKeepers ||= keys.some((key) => key.startsWith(TOLD))),
    };
    return new GroupMap(port, saved);
  }

  #save(key: string, value: unknown): void {
    this.#outcome.saves.push([key, value]);
  }

  #refuse(reason: string): void {
    this.#outcome.refused ??= reason;
  }

  #tell(news: News): void {
    this.#outcome.news.push(news);
  }
}
