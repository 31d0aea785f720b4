/** Sees to it that the relays have the bodies which one app lists, and no longer those that are over. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import { confirmedNow } from '../../../base/confirmed-clock.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { untilOf, type BodyReference, type BodyReferences } from '../core/body-references.ts';
import { DAY_MS } from '../core/read-position.ts';
import { BODY_KEY_BYTES } from '../format/body.ts';
import { inParallel } from '../relays/in-parallel.ts';
import type { BodyState, KeeperSession } from '../relays/keeper-session.ts';

export interface BodyUploadsPort {
  readonly clock: Clock;
  /** @returns whether all records are on disk */
  save(): Promise<boolean>;
  /** Whether this is a version of the user's item, which this device has published or offers to chosen friends. */
  isOwnOffer(id: string): boolean;
}

/**
 * `stored`: a relay has the body. `full`: none has room, and the upload is tried again later. `over`: the rumor was
 * retracted, here or by its uploader. `failed`: no relay has answered.
 */
export type Listing =
  { readonly state: 'stored' | 'full'; readonly key: Uint8Array } | { readonly state: 'over' | 'failed' };

/** The app whose uploads are repeated. */
export interface BodySource {
  readonly isDetached: boolean;
  /** Gives `undefined` for a rumor that the app no longer has, and once it is detached. */
  bodyOf(id: string): Promise<Uint8Array | undefined>;
  reportUnsent(count: number): void;
}

/** The bodies that are uploaded at once (our choice). */
export const BODY_WIDTH = 8;
/** A question about a body and its answer are tiny. A relay allows 1,000 subscriptions (our choice). */
const CHECK_WIDTH = 256;

export class BodyUploads {
  readonly references: BodyReferences;
  /** The bodies of which this round has found that neither a relay nor the log has them. */
  readonly givenUp: Set<string> = new Set();
  readonly #port: BodyUploadsPort;
  /** The ids of the bodies that each relay is known to have. */
  readonly #present = new WeakMap<KeeperSession, Set<string>>();
  /** The relays for which the uploads, and the erasures, that they had missed were made due. */
  readonly #caughtUp = { stored: new WeakSet<KeeperSession>(), gone: new WeakSet<KeeperSession>() };
  /** The last upload to each relay, until its room was checked. */
  readonly #uploaded = new Map<KeeperSession, Uint8Array>();
  /** The rumors that were retracted during this round, which may have taken them before. */
  readonly #retracted = new Set<string>();

  constructor(references: BodyReferences, port: BodyUploadsPort) {
    this.references = references;
    this.#port = port;
  }

  /** A friend has listed a body. @param at the relay from which this device has fetched and checked it */
  learn(id: string, key: Uint8Array, at?: KeeperSession): void {
    this.references.learn(id, key, at !== undefined, this.#port.clock.now());
    if (at !== undefined && this.references.of(id)?.key === key) this.#presentAt(at).add(id);
  }

  retract(id: string, isRoundRunning: boolean): void {
    this.references.retract(id);
    if (isRoundRunning) this.#retracted.add(id);
  }

  /** A reader could not get the body by the reference that it was given. */
  doubt(id: string, sessions: readonly KeeperSession[]): void {
    const known = this.references.of(id);
    for (const session of sessions) this.#presentAt(session).delete(id);
    if (known !== undefined && known.upload === undefined && known.isChecked !== true)
      this.references.set(id, undefined);
  }

  /** This relay has less than it once had. */
  doubtAll(session: KeeperSession): void {
    this.#present.delete(session);
    this.references.doubt(session.keeper);
    for (const known of Object.values(this.#caughtUp)) known.delete(session);
  }

  /** Asks for the state of many bodies at once, so that {@link list} need not. */
  async check(ids: readonly string[], sessions: readonly KeeperSession[]): Promise<void> {
    await inParallel(ids, CHECK_WIDTH, async (id) => {
      const known = this.#reusable(id);
      if (known !== undefined && !this.#isOver(id)) await this.#statesOf(id, known.key, sessions);
    });
  }

  /** Finds a reference that works, and uploads the body only if there is none. @param hops those left at the reader */
  async list(
    id: string,
    body: Uint8Array,
    hops: number,
    sessions: readonly KeeperSession[],
    lifeMs?: number,
  ): Promise<Listing> {
    const known = this.#reusable(id);
    if (this.#isOver(id)) return { state: 'over' };
    const states = known === undefined ? [] : await this.#statesOf(id, known.key, sessions);
    if (states.includes(undefined)) return { state: 'failed' };
    if (this.#isOver(id) || (known?.isChecked === true && states.includes('gone'))) return { state: 'over' };
    const kept = known?.upload !== undefined || states.every((state) => state === 'whole') ? known : undefined;
    const key = kept?.key ?? primitives().randomBytes(BODY_KEY_BYTES);
    const lacking = sessions.filter((_, at) => kept === undefined || states[at] !== 'whole');
    const untilMs = untilOf(hops, this.#port.clock.now(), lifeMs);
    if (lacking.length === 0) {
      if (known !== undefined && known.untilMs < untilMs - DAY_MS) this.references.update(id, { untilMs });
      return { state: 'stored', key };
    }
    this.references.set(id, { ...kept, key, upload: 'due', untilMs: Math.max(untilMs, kept?.untilMs ?? 0) });
    return this.#listUpload(id, key, () => this.#upload(id, key, body, lacking, sessions));
  }

  /** Only its uploader can erase a body, so an offer that names another device's could not be taken back. */
  #reusable(id: string): BodyReference | undefined {
    const known = this.references.of(id);
    return known?.upload === undefined && this.#port.isOwnOffer(id) ? undefined : known;
  }

  async #listUpload(
    id: string,
    key: Uint8Array,
    upload: () => Promise<'stored' | 'full' | 'failed'>,
  ): Promise<Listing> {
    // Only a body with a record is ever erased.
    if (!(await this.#port.save())) return { state: 'failed' };
    const state = await upload();
    return this.#isOver(id) ? { state: 'over' } : state === 'failed' ? { state } : { state, key };
  }

  /** Erases and releases own bodies. @returns whether all relays have done so */
  async erase(sessions: readonly KeeperSession[]): Promise<boolean> {
    const { references } = this;
    this.#catchUp(sessions, 'gone');
    const old = new Set(references.expire(confirmedNow(this.#port.clock)));
    const erasing = references.unsettled.filter((id) => references.of(id)?.upload === 'erasing');
    const results = await inParallel([...new Set([...erasing, ...old])], BODY_WIDTH, async (id) => {
      const key = references.of(id)?.key;
      if (key === undefined) return true;
      const erase = (session: KeeperSession) => (old.has(id) ? session.releaseBody(key) : session.eraseBody(key));
      const refusals = await Promise.all(sessions.map(erase));
      // A relay without room for the marker has no body either.
      if (!refusals.every((refused) => refused === undefined || refused === 'full' || refused === 'not-yours'))
        return false;
      for (const session of sessions) this.#presentAt(session).delete(id);
      // Readers wait for a body that has no marker, so a full relay is asked again in its next session.
      const marked = sessions.filter((_, at) => refusals[at] !== 'full').map(({ keeper }) => keeper);
      if (old.has(id)) references.set(id, undefined);
      else references.settle(id, 'gone', marked);
      return true;
    });
    return !results.includes(false);
  }

  /** Uploads the own bodies that a relay has refused, or may have lost. */
  async repeat(sessions: readonly KeeperSession[], app: BodySource): Promise<'stored' | 'full' | 'failed'> {
    const outcome: { state: 'stored' | 'full' | 'failed' } = { state: 'stored' };
    this.#catchUp(
      sessions.filter(({ isFull }) => !isFull),
      'stored',
    );
    const due = this.references.unsettled.filter((id) => this.references.of(id)?.upload === 'due');
    await inParallel(due, BODY_WIDTH, async (id) => {
      const known = this.references.of(id);
      const state = outcome.state === 'stored' && known ? await this.#repeat(id, known, sessions, app) : undefined;
      if (state !== undefined && state !== 'stored') outcome.state = state;
    });
    return outcome.state;
  }

  async endRound(): Promise<void> {
    this.#retracted.clear();
    this.givenUp.clear();
    const uploaded = [...this.#uploaded];
    this.#uploaded.clear();
    await Promise.all(uploaded.map(([session, key]) => session.checkRoom(key)));
  }

  async #repeat(
    id: string,
    { key, isUnconfirmed }: BodyReference,
    sessions: readonly KeeperSession[],
    app: BodySource,
  ): Promise<'stored' | 'full' | 'failed'> {
    const states = await this.#statesOf(id, key, sessions);
    if (states.includes(undefined)) return 'failed';
    const lacking = sessions.filter((_, at) => states[at] !== 'whole');
    const body = lacking.length === 0 ? undefined : await app.bodyOf(id);
    if (this.#isOver(id)) return 'stored';
    if (body !== undefined) return this.#upload(id, key, body, lacking, sessions);
    if (app.isDetached) return 'failed';
    if (lacking.length === sessions.length) this.givenUp.add(id);
    if (isUnconfirmed === true && lacking.length === sessions.length) app.reportUnsent(1);
    // If the log has lost it, a reader asks for it, and first answers may bring it again.
    this.#settle(id, sessions);
    return 'stored';
  }

  async #upload(
    id: string,
    key: Uint8Array,
    body: Uint8Array,
    lacking: readonly KeeperSession[],
    sessions: readonly KeeperSession[],
  ): Promise<'stored' | 'full' | 'failed'> {
    const holders = sessions.filter((session) => !lacking.includes(session));
    const asked = holders.length > 0 ? lacking.filter(({ isFull }) => !isFull) : lacking;
    const refusals = await Promise.all(asked.map((session) => session.storeBody(key, body)));
    for (const session of asked.filter((_, at) => refusals[at] === undefined)) {
      holders.push(session);
      this.#presentAt(session).add(id);
      this.#uploaded.set(session, key);
    }
    if (holders.length === 0) return refusals.includes('full') ? 'full' : 'failed';
    this.#settle(id, holders);
    return 'stored';
  }

  #settle(id: string, sessions: readonly KeeperSession[]): void {
    const keepers = sessions.map(({ keeper }) => keeper);
    if (this.references.of(id)?.upload === 'due') this.references.settle(id, 'stored', keepers);
  }

  #catchUp(sessions: readonly KeeperSession[], state: 'stored' | 'gone'): void {
    for (const session of sessions.filter((one) => !this.#caughtUp[state].has(one))) {
      this.#caughtUp[state].add(session);
      this.references.catchUp(session.keeper, state);
    }
  }

  #statesOf(id: string, key: Uint8Array, sessions: readonly KeeperSession[]): Promise<(BodyState | undefined)[]> {
    const stateAt = async (session: KeeperSession): Promise<BodyState | undefined> => {
      const state = this.#presentAt(session).has(id) ? 'whole' : await session.bodyState(key);
      if (state === 'whole') this.#presentAt(session).add(id);
      return state;
    };
    return Promise.all(sessions.map(stateAt));
  }

  #isOver(id: string): boolean {
    const upload = this.references.of(id)?.upload;
    return this.#retracted.has(id) || upload === 'erasing' || upload === 'gone';
  }

  #presentAt(session: KeeperSession): Set<string> {
    const present = this.#present.get(session) ?? new Set<string>();
    this.#present.set(session, present);
    return present;
  }
}
