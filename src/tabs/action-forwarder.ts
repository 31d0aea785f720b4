/**
 * Forwards an app's actions to the tab with the node, so that sending breaks no link. The sender offers the head of
 * its queue, the holder accepts it, and answers each action at its commit. One offer is open at a time, so no action
 * overtakes another. The sender keeps each until its answer, and its receipt makes it harmless if both perform it.
 */
import type { AgentEvent, MarkedData } from '../base/agent.ts';
import { keepNewest } from '../base/util/fifo-eviction.ts';
import { entryOf, readEntry, textOf, type Command, type Entry } from './action-entries.ts';
import { isPublication, type Action, type ActionQueue } from './action-queue.ts';
import { MAX_RECEIPTS } from './action-receipts.ts';
import { errorFrom, isPassing, sentError, type SentError } from './setback.ts';

/** After more ticks without an answer, the sender fetches the node (our choice: longer than a hand-over). */
export const PATIENCE_TICKS = 3;
/** A paused holder must not perform a call whose caller has since got `HEARSAY_LOCKED`, which takes twice as long. */
const OFFER_MS = 10_000;
/** Far fewer than there are receipts, so that the offers of several tabs push out none that is still needed. */
const MAX_UNANSWERED = 256;

interface Answer {
  readonly id: string;
  readonly result?: unknown;
  readonly error?: SentError;
}

export interface ForwardNews {
  readonly offer?: {
    readonly untilMs: number;
    readonly actions: readonly (readonly [entry: Entry, reading: string | undefined])[];
  };
  readonly accepted?: readonly string[];
  /** The id of an action that only its own tab can perform. */
  readonly declined?: string | undefined;
  readonly answers?: readonly Answer[];
  /** A tab has started the app on the node, and knows of no earlier offer. */
  readonly isServing?: true;
}

export interface ForwarderPort {
  /** Whether another tab may perform this one's actions. */
  mayForward(): boolean;
  /** Whether this tab can perform those of others. */
  isServing(): boolean;
  /** Whether this tab's own `outgoing` holds a message, which one in the holder's could overtake. */
  isDelaying(): boolean;
  readingOf(command: MarkedData): string | undefined;
  post(news: ForwardNews): void;
  /** Precedes answers, so that a caller sees the effects of its call. */
  tellState(): void;
  changed(): void;
  report(event: AgentEvent): void;
}

/** The reply of a holder that does not run the app. */
export function declineOf({ offer }: ForwardNews): ForwardNews | undefined {
  return offer && { declined: offer.actions[0]?.[0][0] };
}

export class ActionForwarder {
  /** Whether the holder's `outgoing` may hold a message of this tab. Later events must then pass the same one. */
  mayBeDelayed = false;
  readonly #actions: ActionQueue;
  readonly #port: ForwarderPort;
  /** This tab's unanswered actions, by their ids. */
  readonly #sent = new Map<string, Action>();
  /** Those of them that the present holder has yet to accept. */
  readonly #offered = new Set<string>();
  readonly #accepted = new WeakSet<Action>();
  #silentTicks = 0;
  /** Lasts until this tab has had the node, or has no action left. */
  #hasGivenUp = false;
  /** The ids of the others' actions that this run has. An offer can cross the news of its start. */
  readonly #adopted = new Set<string>();
  readonly #answers: Answer[] = [];

  constructor(actions: ActionQueue, port: ForwarderPort) {
    this.#actions = actions;
    this.#port = port;
  }

  /** Whether the waiting actions can do without the node. */
  get suffices(): boolean {
    return !this.#hasGivenUp && this.#port.mayForward() && !this.#actions.isInDoubt;
  }

  isAccepted(action: Action): boolean {
    return this.#accepted.has(action);
  }

  offer(): void {
    if (this.#actions.isClear) this.#reset();
    if (!this.suffices || this.#offered.size > 0) return;
    const actions: [Entry, string | undefined][] = [];
    for (const action of this.#actions.waiting) {
      const { what } = action;
      const mayOvertake = isPublication(action) && this.#port.isDelaying();
      if (typeof what === 'function' || mayOvertake || textOf(what) === undefined) this.#hasGivenUp = true;
      if (typeof what === 'function' || this.#hasGivenUp || this.#sent.size === MAX_UNANSWERED) break;
      const entry = this.#sent.has(what.id) ? undefined : entryOf(what);
      if (entry === undefined) continue;
      actions.push([entry, this.#port.readingOf(what)]);
      this.#sent.set(what.id, action);
      this.#offered.add(what.id);
    }
    if (actions.length > 0) this.#port.post({ offer: { untilMs: Date.now() + OFFER_MS, actions } });
  }

  tick(): void {
    if (this.#actions.isClear) return this.#reset();
    this.#silentTicks += 1;
    this.#hasGivenUp ||= this.#silentTicks > PATIENCE_TICKS;
    this.#port.changed();
  }

  /** This tab has started the app on the node. */
  started(): void {
    this.#reset();
    this.mayBeDelayed = false;
    this.#adopted.clear();
    this.#port.post({ isServing: true });
  }

  hear({ offer, accepted = [], declined, answers = [], isServing }: ForwardNews): void {
    if (offer !== undefined) return this.#adopt(offer);
    if (isServing) this.mayBeDelayed = false;
    if (this.#sent.size === 0) return;
    for (const id of accepted) {
      const action = this.#sent.get(id);
      if (action !== undefined && this.#offered.delete(id)) this.#accepted.add(action);
    }
    if (declined !== undefined && this.#sent.has(declined)) this.#hasGivenUp = true;
    for (const answer of answers) this.#answered(answer);
    if (isServing) this.#forgetOffers();
    this.#port.changed();
  }

  #reset(): void {
    this.#forgetOffers();
    this.#hasGivenUp = false;
  }

  #forgetOffers(): void {
    this.#sent.clear();
    this.#offered.clear();
    this.#silentTicks = 0;
  }

  #answered({ id, result, error: sent }: Answer): void {
    const action = this.#sent.get(id);
    if (action === undefined) return;
    const error = sent && errorFrom(sent);
    // The fault is that of the other page.
    if (isPassing(error)) return void (this.#hasGivenUp = true);
    this.#sent.delete(id);
    this.#offered.delete(id);
    this.#silentTicks = 0;
    this.mayBeDelayed ||= isPublication(action) && result === undefined && error === undefined;
    if (!this.#actions.remove(action)) return;
    if (error === undefined) action.caller?.resolve(result);
    else if (action.caller === undefined) this.#port.report({ name: 'failed', error });
    else action.caller.reject(error);
  }

  #adopt({ untilMs, actions }: NonNullable<ForwardNews['offer']>): void {
    if (!this.#port.isServing()) return;
    const accepted: string[] = [];
    for (const [entry, reading] of actions) {
      const command = readEntry(entry, () => undefined);
      if (command === undefined || 'method' in command || Date.now() > untilMs) break;
      if (this.#port.readingOf(command) !== reading) break;
      accepted.push(command.id);
      if (!this.#adopted.has(command.id)) this.#perform(command);
    }
    this.#port.post({ accepted, declined: actions[accepted.length]?.[0][0] });
    this.#port.changed();
  }

  #perform(command: Command): void {
    const { id } = command;
    keepNewest(this.#adopted.add(id), MAX_RECEIPTS);
    this.#actions.adopt(command, {
      resolve: (result) => this.#answer({ id, result: cloneOf(result) }),
      reject: (error) => this.#answer({ id, error: sentError(error) }),
    });
  }

  #answer(answer: Answer): void {
    if (this.#answers.push(answer) > 1) return;
    queueMicrotask(() => {
      this.#port.tellState();
      this.#port.post({ answers: this.#answers.splice(0) });
    });
  }
}

/** One result that the browser cannot copy must not keep the other answers back. */
function cloneOf(result: unknown): unknown {
  try {
    return typeof result === 'string' ? result : structuredClone(result);
  } catch {
    return undefined;
  }
}
