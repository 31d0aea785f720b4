/** Runs the audit of an agent's own rumors, and turns its counts into `stranded` and `undelivered`. I/O adapter. */
import type { Fate, Stranded } from '../../exchange/own-fates.ts';
import type { PeerId } from '../../../base/ids.ts';
import { stemsOf } from '../../../base/stems.ts';
import { strandedEvent, type StrandedCode } from '../../../base/stranded-event.ts';
import type { AgentRumorsPort, ExchangeIoAdapter } from './exchange-io-adapter.ts';

/** These describe a state of the app, so a run has one event for each. `explain` still counts all. */
const STATES: ReadonlySet<StrandedCode> = new Set(['alone', 'not-durable', 'on-watch']);
/** Neither `durable: false` nor `onWatch` is the cause of these. */
const UNCONDITIONAL: ReadonlySet<Fate> = new Set(['unacknowledged', 'unexplained', 'overdue', 'not-mutual']);
/** These say that a peer lacks a rumor, and go by the log alone. */
const KNOWN_BY_LOG: ReadonlySet<Fate> = new Set(['no-reader', 'parted', 'excluded', 'evicted']);

export class StrandedReports {
  readonly #port: AgentRumorsPort;
  readonly #io: ExchangeIoAdapter;
  readonly #reportedStates = new Set<StrandedCode>();

  constructor(port: AgentRumorsPort, io: ExchangeIoAdapter) {
    this.#port = port;
    this.#io = io;
  }

  /** Reports the counts since the last call. @returns whether the audit had any */
  flush(): boolean {
    const { fates, losses } = this.#io.exchange;
    // The log has lost the ids of these rumors, and some may have been versions of items.
    if (losses.stranded > 0 && !this.#io.catchesUpAll) {
      const fate = this.#io.offers.view === undefined ? 'evicted' : 'unacknowledged';
      this.#report({ fate, peer: undefined, count: losses.stranded });
    }
    losses.stranded = 0;
    for (const [peer, count] of fates.cutRumors.take()) {
      const reason = 'its link broke, and no other peer has acknowledged them';
      const event = { name: 'undelivered', value: 'link-broke', peer: peer as PeerId, count, reason } as const;
      this.#port.report({ type: 'event', event });
    }
    const counts = fates.take();
    for (const stranded of counts) this.#report(stranded);
    return counts.length > 0;
  }

  /** Reports the rumors that no friend, no proxy and no relay has at the app's close. */
  closing(): void {
    const { exchange, outbox, catchesUpAll } = this.#io;
    const { keepsRumors, friends, runner } = this.#port;
    const stems = stemsOf(runner);
    const { fates } = exchange;
    const count = catchesUpAll
      ? 0
      : fates.unconfirmedCount + (outbox?.unconfirmed ?? 0) + (stems?.unhandedCount() ?? 0);
    if (count === 0) return;
    // A rumor that has left may lack only its acknowledgement.
    const unsent = (fates.isRunUnsent ? fates.unsentCount : 0) + (stems?.unsentCount() ?? 0);
    const isHasty = keepsRumors && !friends.isAlone() && !friends.hasBackedOff();
    const isUntaken = outbox?.isAboutToTake === true && count > outbox.unconfirmed;
    const unheard = isUntaken ? count : isHasty ? unsent : 0;
    if (count > unheard) this.#port.report({ type: 'event', event: strandedEvent('closed', count - unheard) });
    if (unheard > 0) this.#port.report({ type: 'event', event: strandedEvent('closed-unheard', unheard) });
  }

  #report(stranded: Stranded): void {
    const peer = stranded.peer as PeerId | undefined;
    const code = this.#codeOf(stranded.fate, peer);
    const isRepeated = peer === undefined && this.#reportedStates.has(code);
    if (peer === undefined && STATES.has(code)) this.#reportedStates.add(code);
    const event = strandedEvent(code, stranded.count, peer);
    this.#port.report({ type: 'event', event, ...(isRepeated && { only: 'problems' }) });
  }

  #codeOf(fate: Fate, peer: PeerId | undefined): StrandedCode {
    const { friends, keepsRumors, runner } = this.#port;
    if (peer !== undefined && friends.isBlocked(peer)) return 'blocked';
    const unlessOffered = (code: StrandedCode): StrandedCode => (runner.traits.answersWatches ? 'on-watch' : code);
    if (fate === 'no-member') return friends.isAlone() ? 'alone' : unlessOffered('no-reader');
    if (UNCONDITIONAL.has(fate)) return fate;
    if (!keepsRumors) return 'not-durable';
    if (fate === 'no-reader' && !this.#io.exchange.parts.log.isPublic && friends.isAlone()) return 'alone';
    // Under `pass`, a proxy may have had the rumor before it entered the log.
    return unlessOffered(this.#io.exchange.isDiscreet && KNOWN_BY_LOG.has(fate) ? 'unacknowledged' : fate);
  }
}
