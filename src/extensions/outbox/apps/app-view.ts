/** The view of one app's share of the outbox, for the runtime, `app.status` and `app.explain`. */
import type { WhyNot } from '../../../base/delivery-trace-types.ts';
import { HALF_ID_BYTES, type PeerId } from '../../../base/ids.ts';
import type { AppOutbox, OutboxFlags } from '../../../runtime/host/rumors/app-outbox.ts';
import type { AppWriter } from '../writing/app-writer.ts';
import { halfOf, type AttachedApp } from './attached-app.ts';
import type { Audiences } from './audiences.ts';
import { serialIn } from './inheritances.ts';
import type { BackupWriter } from '../backups/backup-writer.ts';
import type { BodyUploads } from '../writing/body-uploads.ts';
import type { OwnEnvelope, OwnChain } from '../core/own-chain.ts';
import { hexOf, type ReadPosition } from '../core/read-position.ts';
import { entriesIn } from '../format/entries.ts';
import { contextOf } from '../format/outbox-keys.ts';
import type { KeeperLinks } from '../relays/keeper-links.ts';
import type { MailReader } from '../mailbox/mail-reader.ts';
import type { MailWriter } from '../mailbox/mail-writer.ts';
import { mailedStems } from '../mailbox/mailed-stems.ts';
import type { StemSurveyor } from '../mailbox/stem-surveyor.ts';
import type { OutboxReader } from '../reading/outbox-reader.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';
import type { OutboxWriter } from '../writing/outbox-writer.ts';
import type { Rings } from '../push/rings.ts';
import type { Redemptions } from '../mailbox/redemptions.ts';

export interface AppViewPort {
  readonly records: OutboxRecords;
  readonly audiences: Audiences;
  readonly redemptions: Redemptions;
  readonly rings: Rings;
  readonly links: KeeperLinks;
  readonly reader: OutboxReader;
  readonly rounds: OutboxWriter;
  readonly mailReader: MailReader;
  readonly mailWriter: MailWriter;
  readonly backupWriter: BackupWriter;
  readonly surveyor: StemSurveyor;
  readonly uploads: BodyUploads;
  /** `undefined` until the app has reported its config. */
  readonly writer: () => AppWriter | undefined;
  trustChanged(): void;
  detached(): void;
}

export class AppView implements AppOutbox {
  readonly #app: AttachedApp;
  readonly #port: AppViewPort;
  /** The friends whose first answers did not fit their outboxes, as of the last rest of reading. */
  #toMeet: readonly (readonly [PeerId, ReadPosition])[] = [];
  /** Likewise, those at whose outboxes an absent body holds up the reader. */
  #holding: readonly (readonly [PeerId, ReadPosition])[] = [];
  #wasTaking = true;

  constructor(app: AttachedApp, port: AppViewPort) {
    this.#app = app;
    this.#port = port;
  }

  get unconfirmed(): number {
    const writer = this.#port.writer();
    const written = writer === undefined ? 0 : writer.rumors.unconfirmed + writer.late.size;
    return written + this.#port.uploads.references.unconfirmed + this.#port.mailWriter.unconfirmed(this.#app);
  }

  get isAboutToTake(): boolean {
    return this.#mayUpload && this.#port.writer()?.isBehind === true;
  }

  get hasUnsentStems(): boolean {
    return this.#unsentStems.length > 0;
  }

  get served(): readonly PeerId[] {
    return this.#port.writer()?.served ?? [];
  }

  get hasRead(): boolean {
    if (this.#port.reader.isBusyFor(this.#app) || !this.#isServed || !this.#app.isTaking) return false;
    const positions = this.#heard().map(([, position]) => position);
    const isWhole = ({ wanted, again }: ReadPosition): boolean => wanted.length === 0 && again?.hasGap !== true;
    return positions.some((position) => position.serial > 0 && isWhole(position));
  }

  get heldUp(): readonly (readonly [writer: PeerId, count: number])[] {
    return this.#holding
      .map(([peer, { held }]) => [peer, held?.rumors.filter(({ id }) => this.#app.lacks(id)).length ?? 0] as const)
      .filter(([, count]) => count > 0);
  }

  get flags(): OutboxFlags {
    const { links, rounds } = this.#port;
    const heldUp = this.heldUp.reduce((sum, [, count]) => sum + count, 0);
    const isAway = !this.#isServed && !links.has('connecting');
    const isNearlyFull =
      !rounds.isFull &&
      links.sessions.some((one) => one.isNearlyFull) &&
      links.sessions.every((one) => one.isNearlyFull || one.isFull);
    return {
      ...(isAway && { isKeeperAway: true }),
      ...((this.#isBusy(isAway) || !this.#app.isAtRest || this.#port.surveyor.isBusy) && { isSyncing: true }),
      ...(rounds.isFull && { isKeeperFull: true }),
      ...(isNearlyFull && { isKeeperNearlyFull: true }),
      ...(this.#toMeet.length > 0 && { needsMeeting: true }),
      ...(heldUp > 0 && { heldUp }),
    };
  }

  reaches(pal: PeerId): boolean {
    return this.#port.records.contacts.relaysOf(pal).length > 0 && this.#mayUpload;
  }

  hasUnread(pal: PeerId, upTo?: Uint8Array): boolean {
    const { records, reader } = this.#port;
    const position = records.writers.get(pal)?.positions[contextOf('rumors', this.#app.topic)];
    if (upTo !== undefined) return (position?.serial ?? 0) < serialIn(upTo) || position?.held !== undefined;
    if (records.contacts.of(pal).secret === undefined) return false;
    return !this.#isServed || reader.isBusyFor(this.#app) || reader.hasFailed || position?.held !== undefined;
  }

  /** Reading has come to rest, or a relay has come or gone. */
  refresh(): void {
    const heard = this.#heard();
    this.#toMeet = heard.filter(([, { needsMeeting }]) => needsMeeting === true);
    this.#holding = heard.filter(([, { held }]) => held !== undefined);
    this.#app.scheduleTurn();
  }

  turn(): void {
    const { rounds, reader } = this.#port;
    const writer = this.#port.writer();
    this.#app.turned();
    writer?.turn();
    if (this.#isServed && (!rounds.isDue || rounds.isRunning) && this.#isDue) {
      this.#port.links.hurry();
      rounds.request();
    }
    if (this.#app.isTaking && !this.#wasTaking) reader.review();
    this.#wasTaking = this.#app.isTaking || writer === undefined;
    if (writer !== undefined) this.#port.surveyor.turn();
    if (this.#toMeet.length > 0) this.#noteMeetings();
  }

  trustChanged(): void {
    this.#port.trustChanged();
  }

  refused(pal: PeerId): void {
    this.#port.writer()?.refused(pal);
  }

  answer(to: PeerId, id: string, body: Uint8Array, hops: number, isTracked = false, names?: Uint8Array): boolean {
    if (this.#app.answered(to, id, body, hops, names)) return true;
    if (!isTracked && !this.#app.isSubscriber(to))
      this.#port.writer()?.answeredLate(to, { type: 'rumor', id: halfOf(id), body, hops, names });
    return false;
  }

  notify(id: string, insteadOf: string | undefined): void {
    const { records, rings } = this.#port;
    if (insteadOf !== undefined && !records.notices.delete(insteadOf.slice(0, 2 * HALF_ID_BYTES))) return;
    rings.notice(id.slice(0, 2 * HALF_ID_BYTES));
    records.write();
  }

  ring(peer: PeerId): void {
    if (this.#app.mayRing) this.#port.rings.now(peer);
  }

  retract(id: string): void {
    const { uploads, rounds, records } = this.#port;
    const half = id.slice(0, 2 * HALF_ID_BYTES);
    this.#port.writer()?.late.retract(half);
    this.#app.question?.retract(half);
    records.notices.delete(half);
    uploads.retract(half, rounds.isRunning);
    records.write();
    if (uploads.references.of(half)?.upload === 'erasing') rounds.request();
  }

  whereabouts(id: string): ReadonlyMap<PeerId, WhyNot> {
    const writer = this.#port.writer();
    const half = id.slice(0, 2 * HALF_ID_BYTES);
    const found = new Map<PeerId, WhyNot>();
    if (writer === undefined || !writer.app.isTelling) return found;
    const isGathered = writer.isGathering && this.#isServed && !this.#port.rounds.isFull;
    for (const pal of this.#app.cursor.readersToCome(halfOf(half), [...writer.accepted]))
      found.set(pal as PeerId, isGathered ? 'gathering' : this.#hindrance);
    for (const pal of this.#app.offers.readersToCome(half)) found.set(pal, this.#hindrance);
    for (const stem of this.#unsentStems) if (stem.id.startsWith(half)) found.set(stem.to, this.#hindrance);
    const { rumors } = writer;
    for (const envelope of rumors.envelopes) {
      if (!entriesIn(envelope.content).some((entry) => 'id' in entry && hexOf(entry.id) === half)) continue;
      for (const pal of rumors.readersOf(envelope)) found.set(pal, this.#placeFor(pal, rumors, envelope, half));
    }
    return found;
  }

  detach(): void {
    this.#app.detach();
    this.#port.detached();
  }

  get #isDue(): boolean {
    const writer = this.#port.writer();
    const { mailWriter, backupWriter } = this.#port;
    if (writer === undefined) return false;
    return writer.isDue || mailWriter.hasNews(this.#app) || backupWriter.isDue(this.#app.backupSource);
  }

  get #unsentStems(): ReturnType<typeof mailedStems> {
    const { stems, topic } = this.#app;
    return stems === undefined ? [] : mailedStems(stems).filter((stem) => !this.#port.mailWriter.hasLeft(topic, stem));
  }

  get #isServed(): boolean {
    return this.#port.links.has('ready');
  }

  get #mayUpload(): boolean {
    return !this.#port.rounds.isFull && (this.#isServed || this.#port.links.has('connecting'));
  }

  /** A message is `at-keeper` only at a relay where this pal reads. */
  #placeFor(pal: PeerId, chain: OwnChain, { added }: OwnEnvelope, id: string): WhyNot {
    const { records, uploads, links } = this.#port;
    const body = uploads.references.of(id);
    const has = (keeper: PeerId): boolean =>
      chain.isAt(keeper, added) && (body?.at?.includes(keeper) ?? body?.upload !== 'due');
    if (!records.relays.keepers.some(has)) return this.#hindrance;
    if (!records.contacts.isReader(pal)) return 'no-outbox';
    const theirs = records.contacts.relaysOf(pal);
    if (theirs.some(has)) return 'at-keeper';
    return links.sessions.some(({ keeper, isFull }) => isFull && theirs.includes(keeper))
      ? 'keeper-full'
      : 'keeper-away';
  }

  #isBusy(isAway: boolean): boolean {
    const { reader, rounds, links } = this.#port;
    if (links.areOutdated) return false;
    const isAboutTo = !isAway && (!this.#isServed || rounds.isDue || reader.hasFailed || links.isAwaiting);
    const isReading = reader.isBusyFor(this.#app) || this.#port.mailReader.isBusy;
    return isAboutTo || isReading || rounds.isRunning || this.#hasUnwritten;
  }

  /** Work that waits for an absent or full relay counts, such as taking back a barred friend's envelopes. */
  get #hasUnwritten(): boolean {
    const { records, redemptions } = this.#port;
    const { keepers } = records.relays;
    const isMirrored = (chain: OwnChain): boolean =>
      keepers.length === 0 ? chain.isConfirmed : keepers.some((keeper) => chain.isAt(keeper));
    if (![...records.chains.values()].every(isMirrored) || redemptions.hasUnposted) return true;
    const writer = this.#port.writer();
    if (writer !== undefined && (writer.hasCutShort || writer.awaitsVerdict)) return true;
    return this.#isDue || this.#app.question !== undefined || this.#app.isExtending || this.#app.isRecovering;
  }

  get #hindrance(): WhyNot {
    if (this.#isServed) return this.#port.rounds.isFull ? 'keeper-full' : 'keeper-away';
    return this.#port.links.areOutdated ? 'keeper-outdated' : 'keeper-away';
  }

  #heard(): readonly (readonly [PeerId, ReadPosition])[] {
    const { records, audiences } = this.#port;
    const { config, topic } = this.#app;
    return [...records.writers].flatMap(([peer, { positions }]) => {
      const position = positions[contextOf('rumors', topic)];
      return position && config && audiences.hears(config.hear, peer as PeerId)
        ? [[peer as PeerId, position] as const]
        : [];
    });
  }

  #noteMeetings(): void {
    for (const [peer, position] of this.#toMeet.filter(([one]) => this.#app.hasMet(one))) {
      position.needsMeeting = undefined;
      this.#port.records.writerChanged(peer);
      this.#port.records.write();
    }
    this.#toMeet = this.#toMeet.filter(([, { needsMeeting }]) => needsMeeting === true);
  }
}
