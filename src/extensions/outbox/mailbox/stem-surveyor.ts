/** Tells an app with `passWaitMs` when the outboxes are read, and which absent pals can be proxies. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { AttachedApp } from '../apps/attached-app.ts';
import type { Audiences } from '../apps/audiences.ts';
import { contextOf } from '../format/outbox-keys.ts';
import type { KeeperLinks } from '../relays/keeper-links.ts';
import type { OutboxReader } from '../reading/outbox-reader.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';
import type { AppWriter } from '../writing/app-writer.ts';
import type { MailReader } from './mail-reader.ts';

export interface StemSurveyorPort {
  readonly clock: Clock;
  readonly records: OutboxRecords;
  readonly audiences: Audiences;
  readonly links: KeeperLinks;
  readonly reader: OutboxReader;
  readonly mailReader: MailReader;
  writer(): AppWriter | undefined;
}

/** For so long after their answers, the relays' sessions count as alive (our choice). */
const ALIVE_MS = 10_000;

export class StemSurveyor {
  readonly #app: AttachedApp;
  readonly #port: StemSurveyorPort;
  #surveying: Promise<void> | undefined;
  #isProbing = false;
  #probedMs = -Infinity;
  #hasNews = false;
  /** How many pals `onWatch` had accepted at the last survey. */
  #acceptedCount = 0;
  #isClosed = false;

  constructor(app: AttachedApp, port: StemSurveyorPort) {
    this.#app = app;
    this.#port = port;
  }

  /** Whether a rumor is about to move on. */
  get isBusy(): boolean {
    const needs = this.#app.stems?.needs();
    return needs !== undefined && (this.#surveying !== undefined || needs.has('survey') || needs.has('read'));
  }

  contactsChanged(): void {
    this.#hasNews = true;
  }

  turn(): void {
    const { stems } = this.#app;
    if (stems === undefined || this.#isClosed || this.#surveying !== undefined || this.#isReading) return;
    // Until `onWatch` has been asked in this run, no pal would count as a proxy.
    if (this.#port.links.has('ready') && this.#port.writer()?.isAsking === true) return;
    const needs = stems.needs();
    if (needs.has('read') && this.#isRead) {
      if (Math.abs(this.#port.clock.now() - this.#probedMs) < ALIVE_MS) return this.#survey(true);
      void this.#probe();
    }
    const hasNews = (): boolean => this.#hasNews || (this.#accepted?.size ?? 0) > this.#acceptedCount;
    if (needs.has('survey') || (needs.has('proxy') && hasNews())) this.#survey(false);
  }

  /** New rumors get their proxies before the last uploads. @returns `undefined` if there is nothing to wait for */
  close(): Promise<void> | undefined {
    this.#isClosed = true;
    if (this.#app.stems?.needs().has('survey') === true) this.#survey(false);
    return this.#surveying;
  }

  /** As on a link, only a pal whom `onWatch` has accepted can be a proxy. `undefined` without that handler. */
  get #accepted(): ReadonlySet<PeerId> | undefined {
    return this.#app.answersWatches ? (this.#port.writer()?.accepted ?? new Set()) : undefined;
  }

  get #isReading(): boolean {
    const { reader, mailReader, links } = this.#port;
    return reader.isBusyFor(this.#app) || mailReader.isBusy || (links.has('connecting') && !links.has('ready'));
  }

  get #isRead(): boolean {
    const { reader, links } = this.#port;
    return links.has('ready') && !links.isAwaiting && !reader.hasFailed && this.#app.hasHadAll;
  }

  /** A phone that wakes has sessions that look alive, and have missed hours of news. */
  async #probe(): Promise<void> {
    if (this.#isProbing) return;
    this.#isProbing = true;
    const refusals = await Promise.all(this.#port.links.sessions.map((session) => session.follow(new Map())));
    this.#isProbing = false;
    if (!refusals.includes(undefined)) return;
    this.#probedMs = this.#port.clock.now();
    this.#app.scheduleTurn();
  }

  #survey(isRead: boolean): void {
    const { audiences, records } = this.#port;
    const accepted = this.#accepted;
    const pals = audiences.targets.filter((pal) => records.contacts.isReader(pal) && accepted?.has(pal) !== false);
    this.#acceptedCount = accepted?.size ?? 0;
    const uploads = new Map(pals.map((pal) => [pal, this.#lastUploadMs(pal)]));
    this.#hasNews = false;
    this.#surveying = this.#app.surveyed({ isRead, uploads }).then((isHandled) => {
      this.#surveying = undefined;
      if (isHandled) this.#app.scheduleTurn();
    });
  }

  /** An envelope's serial is the time of its sealing. */
  #lastUploadMs(pal: PeerId): number {
    const { positions = {} } = this.#port.records.writers.get(pal) ?? {};
    const { topic } = this.#app;
    return Math.max(
      positions[contextOf('rumors', topic)]?.serial ?? 0,
      positions[contextOf('pokes', topic)]?.serial ?? 0,
    );
  }
}
