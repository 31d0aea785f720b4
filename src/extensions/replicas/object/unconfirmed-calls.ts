/**
 * Counts the own calls that no peer has acknowledged. A subscriber that is up to date has all calls that were meant for
 * it, so one number for each audience suffices, and the disk names no call.
 */
import { save, type Bowl, type Effect } from '../../../base/agent.ts';
import { UNCONFIRMED_PATH } from '../../../marks/reserved-paths.ts';

/** Numbers of calls, by audience. */
export type Tally = Readonly<Record<string, number>>;

/** Under `pass`, others' unsigned calls are counted here too, so that an own call writes nothing that theirs do not. */
export const UNSIGNED = 'unsigned';
/** The audience of the calls that no peer will get. */
export const NOBODY = 'nobody';
/** The unsigned calls that may be our own. This entry is never saved. */
const OWN_UNSIGNED = 'own-unsigned';

export class UnconfirmedCalls {
  readonly #saved: Bowl['saved'];
  /** The calls that were confirmed since the start. */
  readonly #confirmed = new Map<string, number>();
  #ownUnsigned = 0;

  constructor(saved: Bowl['saved']) {
    this.#saved = saved;
  }

  get isEmpty(): boolean {
    return Object.keys(this.#pending).length === 0;
  }

  get count(): number {
    const { [UNSIGNED]: unsigned = 0, ...signed } = this.#pending;
    return sumOf(signed) + Math.min(unsigned, this.#ownUnsigned);
  }

  /** @param logged the audience of each own call in the log, for a log that was adopted, restored or written by 0.3 */
  start(logged: Iterable<string>): readonly Effect[] {
    const [isCounted, pending] = [this.#saved.has(UNCONFIRMED_PATH), { ...this.#pending }];
    for (const audience of isCounted ? [] : logged) pending[audience] = (pending[audience] ?? 0) + 1;
    this.#ownUnsigned = pending[UNSIGNED] ?? 0;
    return isCounted ? [] : [save(UNCONFIRMED_PATH, pending)];
  }

  add(audience: string, isOwn: boolean): Effect {
    const pending = this.#pending;
    if (audience === UNSIGNED && isOwn) this.#ownUnsigned += 1;
    return save(UNCONFIRMED_PATH, { ...pending, [audience]: (pending[audience] ?? 0) + 1 });
  }

  /** The calls so far for some audiences, as running totals, so that two peers can confirm the same ones. */
  totals(includes: (audience: string) => boolean): Tally | undefined {
    const due = Object.entries(this.#pending).filter(([audience]) => includes(audience));
    if (due.length === 0) return undefined;
    if (includes(UNSIGNED)) due.push([OWN_UNSIGNED, this.#ownUnsigned]);
    return Object.fromEntries(due.map(([audience, count]) => [audience, count + (this.#confirmed.get(audience) ?? 0)]));
  }

  /** @param lostCount up to so many of these calls have not reached the peer, and stay unconfirmed for good */
  confirm(totals: Tally, lostCount: number): Effect {
    const left = (audience: string, count: number): number => {
      const before = this.#confirmed.get(audience) ?? 0;
      const news = Math.max(0, (totals[audience] ?? 0) - before);
      this.#confirmed.set(audience, before + news);
      return count - news;
    };
    this.#ownUnsigned = left(OWN_UNSIGNED, this.#ownUnsigned);
    const pending = Object.entries(this.#pending).map(
      ([audience, count]) => [audience, left(audience, count)] as const,
    );
    const tally = Object.fromEntries(pending.filter(([, count]) => count > 0));
    const lost = Math.min(lostCount, sumOf(this.#pending) - sumOf(tally));
    if (lost > 0) tally[NOBODY] = (tally[NOBODY] ?? 0) + lost;
    return save(UNCONFIRMED_PATH, tally);
  }

  get #pending(): Tally {
    return (this.#saved.get(UNCONFIRMED_PATH) ?? {}) as Tally;
  }
}

function sumOf(tally: Tally): number {
  return Object.values(tally).reduce((sum, count) => sum + count, 0);
}
