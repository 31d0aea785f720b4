/** Runs the rounds in which the outbox takes what is due, and uploads it. One round runs at a time. I/O adapter. */
import type { PeerId } from '../../../base/ids.ts';
import { watchPage } from '../../../base/platform/page-visibility.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import { backoff } from '../../../base/util/backoff.ts';
import { topicOf } from '../../../runtime/host/broadcast-registry.ts';
import type { AppWriter, Outcome } from './app-writer.ts';
import type { BackupWriter } from '../backups/backup-writer.ts';
import type { BodyUploads } from './body-uploads.ts';
import { ChainTrimmer } from './chain-trimmer.ts';
import { ChainUploads } from './chain-uploads.ts';
import { stand } from '../core/drafts.ts';
import type { Entry } from '../format/entries.ts';
import { contextOf, type OutboxKeys } from '../format/outbox-keys.ts';
import type { Introductions } from '../mailbox/introductions.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import type { MailWriter } from '../mailbox/mail-writer.ts';
import type { OutboxPort } from '../outbox-port.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';
import type { Rings } from '../push/rings.ts';
import type { Redemptions } from '../mailbox/redemptions.ts';

export interface OutboxWriterPort extends Pick<
  OutboxPort,
  'our' | 'network' | 'clock' | 'events' | 'builtIn' | 'standingPokes'
> {
  readonly records: OutboxRecords;
  readonly keys: OutboxKeys;
  readonly introductions: Introductions;
  readonly mailWriter: MailWriter;
  readonly backupWriter: BackupWriter;
  readonly redemptions: Redemptions;
  readonly rings: Rings;
  sessions(): readonly KeeperSession[];
  /** Whether no other relay may have a copy of the outbox. */
  areAll(sessions: readonly KeeperSession[]): boolean;
  apps(): readonly AppWriter[];
  uploadsOf(topic: string): BodyUploads;
  isReading(): boolean;
  /** A blocked peer is asked for nothing. */
  mayAsk(writer: PeerId): boolean;
  /** A round has ended. */
  rested(): void;
}

/** The pause before a round, in which messages gather for one envelope (our choice). */
export const PAUSE_MS = 100;
/** Rumors just read are forwarded in one envelope, so a round waits for them, at most this long (our choice). */
const READING_MS = 2_000;
/** The bounds of the back-off after a refusal (our choice). */
const FIRST_RETRY_MS = 1_000;
const MAX_RETRY_MS = 600_000;

export class OutboxWriter {
  /** Whether the last round, or the last attempt at the bodies that wait, found no room at any relay. */
  isFull = false;
  isRunning = false;
  readonly #port: OutboxWriterPort;
  readonly #chains: ChainUploads;
  readonly #trimmer: ChainTrimmer;
  readonly #alarm: Alarm;
  readonly #unwatchPage: () => void;
  /** When a round was first asked for that has not begun. */
  #dueSinceMs: number | undefined;
  #areStandingDue = true;
  #failures = 0;
  /** Bodies, first answers and introductions that found no room wait until then, and so burden no other round. */
  #retryMs = 0;
  #areBodiesWaiting = false;
  #lastSessions: readonly KeeperSession[] = [];
  #isClosing = false;
  /** A round has failed during the close. Without a pause, a full disk would fail one in each turn. */
  #hasLastFailed = false;

  constructor(port: OutboxWriterPort) {
    this.#port = port;
    this.#chains = new ChainUploads(port.our, port.records, port.keys, port.clock);
    this.#trimmer = new ChainTrimmer(port);
    this.#alarm = new Alarm(port.clock, () => void this.#begin());
    this.#unwatchPage = watchPage((isHidden) => this.#pageChanged(isHidden));
  }

  get isDue(): boolean {
    return this.#dueSinceMs !== undefined;
  }

  /** Whether a round will follow the verdict of a slow agent. */
  get awaitsAgent(): boolean {
    return this.#port.sessions().length > 0 && this.#port.apps().some(({ app }) => app.question !== undefined);
  }

  /** @param areStandingDue gestures, names, device lists, requests or introductions may have changed */
  request(areStandingDue = false): void {
    this.#areStandingDue ||= areStandingDue;
    if (this.#dueSinceMs !== undefined || this.#port.sessions().length === 0) return;
    this.#dueSinceMs = this.#port.clock.now();
    if (this.#isClosing && !this.#hasLastFailed) queueMicrotask(() => void this.#begin());
    else this.#alarm.set(this.#dueSinceMs + PAUSE_MS);
  }

  /** From now on no round waits for a pause, for reading or for Acks. */
  hurry(): void {
    this.#isClosing = true;
    this.#dueSinceMs = undefined;
    this.request();
  }

  close(): void {
    this.#alarm.stop();
    this.#unwatchPage();
  }

  /** A hidden page may be suspended before any timer fires, so its round begins without a pause. */
  #pageChanged(isHidden: boolean): void {
    const apps = this.#port.apps();
    const wasGathering = apps.some(({ isGathering }) => isGathering);
    for (const { gathering } of apps) gathering.setHidden(isHidden, this.#port.clock.now());
    if (isHidden && wasGathering) void this.#begin();
  }

  async #begin(): Promise<void> {
    const { clock } = this.#port;
    const sinceMs = (this.#dueSinceMs ??= clock.now());
    if (this.isRunning) return;
    if (!this.#isClosing && this.#port.isReading() && Math.abs(clock.now() - sinceMs) < READING_MS)
      return this.#alarm.set(clock.now() + PAUSE_MS);
    this.#dueSinceMs = undefined;
    const sessions = this.#port.sessions();
    this.isRunning = true;
    const isRetry = this.#isRetryDue(sessions);
    this.#lastSessions = sessions;
    const outcomes = sessions.length === 0 ? [] : await this.#round(sessions, isRetry);
    this.isRunning = false;
    this.#hasLastFailed = this.#isClosing && outcomes.includes('failed');
    if (sessions.length > 0) this.#planRetry(outcomes, sessions, isRetry);
    this.#plan(outcomes, sessions);
    this.#port.rested();
  }

  #isRetryDue(sessions: readonly KeeperSession[]): boolean {
    const waitMs = this.#retryMs - this.#port.clock.now();
    return waitMs <= 0 || waitMs > MAX_RETRY_MS || sessions.some((one) => !this.#lastSessions.includes(one));
  }

  #planRetry(outcomes: readonly Outcome[], sessions: readonly KeeperSession[], wasRetry: boolean): void {
    this.isFull = outcomes.includes('full');
    if (this.isFull || outcomes.includes('failed')) {
      if (wasRetry) this.#retryMs = this.#port.clock.now() + backoff(FIRST_RETRY_MS, this.#failures++, MAX_RETRY_MS);
      return this.#alarm.set(this.#retryMs);
    }
    this.#failures = 0;
    this.#retryMs = 0;
    if (!outcomes.includes('more')) for (const session of sessions) session.isFull = false;
  }

  #plan(outcomes: readonly Outcome[], sessions: readonly KeeperSession[]): void {
    const { clock } = this.#port;
    for (const { nextAnswerMs, gathering } of sessions.length > 0 ? this.#port.apps() : [])
      for (const atMs of [nextAnswerMs, gathering.untilMs]) if (atMs > clock.now()) this.#alarm.set(atMs);
    for (const { app } of this.#port.apps()) void app.question?.ended.then(() => this.request());
    const isDue = this.#dueSinceMs !== undefined || outcomes.includes('more');
    this.#dueSinceMs = undefined;
    if (isDue) this.request();
  }

  /** Withdrawals and drops leave first, and first answers last, since they can be long. */
  async #round(sessions: readonly KeeperSession[], isRetry: boolean): Promise<readonly Outcome[]> {
    const { backupWriter } = this.#port;
    const apps = this.#port.apps();
    const outcomes: Outcome[] = [];
    const areStandingDue = this.#areStandingDue;
    this.#areStandingDue = false;
    this.#prepare(sessions, apps, areStandingDue);
    for (const app of apps) outcomes.push(await app.writePokes());
    const beside = Promise.all([
      this.#chains.upload(sessions),
      this.#eraseBodies(sessions),
      this.#postBoxes(sessions, isRetry),
    ]);
    for (const app of apps) await app.askFirst(sessions);
    for (const app of apps)
      outcomes.push(await app.writeRumors(sessions, this.#isClosing), await app.writeLateAnswers(sessions));
    for (const app of apps) outcomes.push(await app.writeOffers(sessions), await backupWriter.write(app, sessions));
    await beside.then(([, ...others]) => outcomes.push(...others.flat()));
    await this.#upload(sessions, apps);
    backupWriter.uploaded();
    await this.#port.rings.send();
    for (const app of apps)
      outcomes.push(await app.answerRequests(sessions), await app.greet(sessions, isRetry && !this.#areBodiesWaiting));
    const uploaded = await this.#upload(sessions, apps);
    outcomes.push(uploaded === 'full' && this.#makeRoom(sessions) ? 'more' : uploaded, await this.#port.rings.send());
    outcomes.push(await this.#repeatBodies(sessions, apps, isRetry));
    for (const app of apps) outcomes.push(app.listWithheld(), app.listGivenUp());
    this.#chains.forgetDeletions(this.#port.areAll(sessions) ? sessions : undefined);
    for (const { uploads } of apps) await uploads.endRound();
    for (const session of sessions) await this.#chains.deleteUnknown(session);
    this.#port.records.write();
    return outcomes;
  }

  #prepare(sessions: readonly KeeperSession[], apps: readonly AppWriter[], areStandingDue: boolean): void {
    const { records, network, builtIn } = this.#port;
    for (const agent of builtIn) records.chain(contextOf('pokes', topicOf(network, agent)));
    for (const app of apps) app.beginRound(this.#isClosing);
    const forgotten = this.#chains.reconcile(sessions);
    for (const app of apps) if (forgotten.has(app.rumors)) app.reportLoss(1);
    for (const session of sessions.filter((one) => this.#chains.hasLostData(one))) {
      this.#port.mailWriter.doubt(session);
      records.contacts.endPauses();
      for (const topic of records.allBodies.keys()) this.#port.uploadsOf(topic).doubtAll(session);
    }
    this.#port.mailWriter.beginRound();
    this.#alarm.set(this.#trimmer.trim());
    if (areStandingDue) this.#standAll();
  }

  /** All relays mirror a deletion, so each of them must have refused for the user's own quota. */
  #makeRoom(sessions: readonly KeeperSession[]): boolean {
    return this.#port.areAll(sessions) && this.#trimmer.makeRoom(Math.min(...sessions.map((one) => one.excessBytes)));
  }

  #standAll(): void {
    const { records, network, clock, redemptions, backupWriter } = this.#port;
    backupWriter.writeFriends();
    for (const { agent, mark, payloads } of this.#port.standingPokes(redemptions.inviters)) {
      const entries = payloads && [...payloads].map(([to, payload]) => [to, { type: 'poke', mark, payload }] as const);
      if (entries !== undefined)
        stand(records.chain(contextOf('pokes', topicOf(network, agent))), mark, new Map(entries), clock.now());
    }
    for (const topic of records.apps.keys()) {
      const requests = new Map<PeerId, Entry>();
      for (const [writer, { positions }] of records.writers) {
        const again = positions[contextOf('rumors', topic)]?.again;
        if (again !== undefined && this.#port.mayAsk(writer as PeerId)) requests.set(writer as PeerId, again);
      }
      stand(records.chain(contextOf('pokes', topic)), 'again', requests, clock.now());
    }
  }

  async #upload(sessions: readonly KeeperSession[], apps: readonly AppWriter[]): Promise<Outcome> {
    const outcome = await this.#chains.upload(sessions);
    for (const app of apps) app.uploaded();
    return outcome;
  }

  /** A box lists only bodies that a relay has. */
  async #postBoxes(sessions: readonly KeeperSession[], isRetry: boolean): Promise<readonly Outcome[]> {
    const { mailWriter, introductions } = this.#port;
    const outcomes = [await mailWriter.storeBodies(sessions, isRetry), await introductions.post(sessions, isRetry)];
    mailWriter.report();
    return outcomes;
  }

  async #eraseBodies(sessions: readonly KeeperSession[]): Promise<Outcome> {
    const topics = [...this.#port.records.allBodies.keys()];
    const results = await Promise.all(topics.map((topic) => this.#port.uploadsOf(topic).erase(sessions)));
    return results.includes(false) ? 'failed' : 'done';
  }

  async #repeatBodies(
    sessions: readonly KeeperSession[],
    apps: readonly AppWriter[],
    isRetry: boolean,
  ): Promise<Outcome> {
    if (this.#areBodiesWaiting && !isRetry) return 'full';
    const states: string[] = [];
    for (const { app, uploads } of apps) states.push(await uploads.repeat(sessions, app));
    this.#areBodiesWaiting = states.includes('full');
    if (this.#areBodiesWaiting) return 'full';
    return states.includes('failed') ? 'failed' : 'done';
  }
}
