/**
 * Keeps an app's calls in the program's order while one of its handlers waits for a promise.
 *
 * That promise may wait for a call, so the calls that run no handler *pass* it: `publish`, `configure` and those for
 * items. They keep their order, with the barriers of trust and the operators' outputs between them. The handler's own
 * messages follow. A call passes an earlier poke only if the waiting handler has made it, or may have, as in a page.
 *
 * A change of trust waits for no handler either, and so can overtake a poke, or a message in `outgoing`. Such a message
 * has a `Moment`, which gets the readers of the time just before the change. A poke whose own handler has asked for a
 * change has none, since that handler's messages are meant to follow it.
 */
import { isRunningAs } from '#platform';
import type { Readership } from '../../../base/address-book.ts';
import type { CallOrder, Moment } from '../../../base/call-order.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isOwnCall, isPassingCall, mayPass, type AgentInput } from './event.ts';
import type { EventQueue } from './event-queue.ts';
import type { QueueBarriers } from './queue-barriers.ts';

export interface ProgramOrderPort {
  readonly our: PeerId;
  readonly queue: EventQueue;
  readonly barriers: QueueBarriers;
  /** The event whose handler runs, or ran last. */
  current(): AgentInput | undefined;
  /** The event whose handler runs or waits, if calls may pass it. */
  passable(): AgentInput | undefined;
  readership(): Readership;
}

type OpenMoment = { -readonly [Field in keyof Moment]: Moment[Field] };

export class ProgramOrder implements CallOrder {
  readonly #port: ProgramOrderPort;
  /** The moments that the next change ends. */
  #open: OpenMoment[] = [];
  /** The moment behind the newest barrier of trust. */
  #queued: { readonly moment: OpenMoment; readonly barriers: number } | undefined;
  /** The handler that the running event passes. */
  #passed: AgentInput | undefined;
  /** The messages of a handler that has returned wait until this call has been handled. */
  #release: { readonly last: AgentInput | undefined; readonly resolve: () => void } | undefined;

  constructor(port: ProgramOrderPort) {
    this.#port = port;
  }

  momentOfEvent(): Moment {
    return this.overtakenMoment() ?? this.#present();
  }

  momentOfCall(): Moment {
    const { barriers } = this.#port;
    if (!barriers.isPending) return this.#present();
    if (this.#queued?.barriers === barriers.count) return this.#queued.moment;
    const moment: OpenMoment = {};
    barriers.inTurn(() => this.#begin(moment));
    this.#queued = { moment, barriers: barriers.count };
    return moment;
  }

  overtakenMoment(): Moment | undefined {
    const event = this.#port.current();
    return event?.hasChangedTrust === true ? undefined : event?.moment;
  }

  endMoment(): void {
    const change = this.#port.current();
    this.#overtake(this.#passed === undefined ? [] : [this.#passed, ...(change?.overtaken ?? [])], change?.madeBy);
  }

  earlierCalls(): Promise<unknown> | undefined {
    const { barriers } = this.#port;
    const change = barriers.changeBeforeEffects;
    const handler = this.#port.passable();
    const last = handler && this.#lastToPass(handler);
    if (handler === undefined || (last === undefined && barriers.reached === undefined)) return change;
    return Promise.all([change, new Promise<void>((resolve) => (this.#release = { last, resolve }))]);
  }

  isPassing(): boolean {
    return this.#passed !== undefined;
  }

  /** Notes who makes a call. @param changesTrust the call is a `configure`, or stands for an invite */
  called(call: AgentInput, changesTrust: boolean): void {
    call.madeBy = this.#caller(changesTrust);
  }

  /**
   * Notes that a change of the friend graph is asked for.
   * @param isOfProgram `false` if a peer has caused it
   * @returns the function to call just before it applies
   */
  changeAsked(isOfProgram: boolean): () => void {
    const { queue } = this.#port;
    const madeBy = isOfProgram ? this.#caller(true) : undefined;
    const last = queue.lastOwnCall;
    // The change may share the barrier of the last one, so that the queue never reaches the moment between them.
    const earlier = this.#queued?.moment;
    this.#queued = undefined;
    return () => {
      if (earlier !== undefined) this.#begin(earlier);
      this.#overtake([this.#port.passable() ?? [], queue.ownCallsUpTo(last)].flat(), madeBy);
    };
  }

  /**
   * Handles the calls that may pass a waiting handler, and then lets that handler's messages follow.
   * @param handleNext handles the event at the front of the queue
   */
  pass(waiting: AgentInput | undefined, mayGoOn: () => boolean, handleNext: () => void): void {
    const { queue, barriers, our } = this.#port;
    const last = waiting && this.#lastToPass(waiting);
    for (let isLeft = last !== undefined; isLeft && barriers.reached === undefined && mayGoOn();) {
      const { event, overtaken } = queue.lift((one) => mayPass(one, our));
      event.overtaken = overtaken;
      isLeft = event !== last;
      this.#passed = waiting;
      handleNext();
      this.#passed = undefined;
    }
    const release = this.#release;
    if (release === undefined || barriers.reached !== undefined || (release.last && queue.has(release.last))) return;
    this.#release = undefined;
    release.resolve();
  }

  #begin(moment: OpenMoment): void {
    if (moment.past === undefined && !this.#open.includes(moment)) this.#open.push(moment);
  }

  #present(): Moment {
    return (this.#open[0] ??= {});
  }

  #caller(changesTrust: boolean): AgentInput['madeBy'] {
    const handler = this.#port.passable();
    const isInside = handler && isRunningAs(handler);
    if (handler === undefined || isInside === false) return undefined;
    handler.hasCalled = true;
    if (isInside === true && changesTrust) handler.hasChangedTrust = true;
    return { handler, isSure: isInside === true };
  }

  /** Ends the open moments, and gives one to each of the app's calls that the change leaves behind. */
  #overtake(events: readonly AgentInput[], madeBy: AgentInput['madeBy']): void {
    const calls = events.filter((event) => isOwnCall(event, this.#port.our) && event.moment === undefined);
    if (calls.length + this.#open.length === 0) return;
    const past = this.#port.readership();
    for (const moment of this.#open) moment.past = past;
    for (const call of calls) call.moment = { past, isDoubtful: madeBy?.handler === call && !madeBy.isSure };
    this.#open = [];
  }

  /** A handler that is still running has yet to wait, and is passed only by its own calls. */
  #lastToPass(handler: AgentInput): AgentInput | undefined {
    const { queue, our } = this.#port;
    if (handler.isWaiting !== true && handler.hasCalled !== true) return undefined;
    let isBehindPoke = handler.isWaiting !== true || isOwnCall(handler, our);
    let last: AgentInput | undefined;
    for (const event of queue.events) {
      if (!isPassingCall(event, our)) isBehindPoke ||= isOwnCall(event, our) && !mayPass(event, our);
      else if (!isBehindPoke || event.madeBy?.handler === handler) last = event;
    }
    return last;
  }
}
