/**
 * Asks an agent for an absent pal's first answers, by running its `onWatch` and `onLeave` in the pal's name. The
 * question waits in the agent's queue, so it can outlast the round that has asked it. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import { RUMORS_PATH } from '../../../marks/reserved-paths.ts';
import { isUndone } from '../../../runtime/host/agent/errors.ts';
import type { Host } from '../../../runtime/host/host.ts';
import { Subscriber } from '../../../runtime/host/subscriptions/incoming-subscriptions.ts';
import { hexOf } from '../core/read-position.ts';
import type { RumorEntry } from '../format/entries.ts';

/** The agent's `onWatch` has not accepted a pal. */
export type TurnedAway = 'refused' | 'thrown';
type Verdict = 'accepted' | 'failed' | TurnedAway;

/** All apps share a round, so it waits only this long for an agent (our choice: a few writes of a slow disk). */
const PATIENCE_MS = 2_000;

export class WatchQuestion {
  readonly pal: PeerId;
  /** Resolves once there is a verdict. */
  readonly ended: Promise<void>;
  answers: RumorEntry[] = [];
  verdict: Verdict | undefined;
  /** The pal was barred or refused since the question, so the agent must be asked again. */
  isOutdated = false;

  constructor(host: Host, agent: string, pal: PeerId) {
    this.pal = pal;
    this.ended = this.#ask(host, agent);
  }

  get isOpen(): boolean {
    return this.verdict === undefined;
  }

  /** Resolves at the verdict, or once a round must go on without it. */
  wait(clock: Clock): Promise<void> {
    return new Promise((resolve) => {
      const cancel = clock.after(PATIENCE_MS, resolve);
      void this.ended.then(() => cancel()).then(resolve);
    });
  }

  outdate(pals: readonly PeerId[]): void {
    this.isOutdated ||= pals.includes(this.pal);
  }

  retract(id: string): void {
    this.answers = this.answers.filter((answer) => hexOf(answer.id) !== id);
  }

  async #ask(host: Host, agent: string): Promise<void> {
    const subscriber = new Subscriber(this.pal, RUMORS_PATH, { fact: () => undefined, kicked: () => undefined });
    const verdict = await new Promise<Verdict>((resolve) => {
      // An end ahead of the answer is a restart.
      subscriber.onEnd(() => resolve('failed'));
      host.watchLocal(agent, subscriber, (refused, error) => {
        if (isUndone(error)) resolve('failed');
        else if (refused === undefined) resolve('accepted');
        else resolve(error === undefined ? 'refused' : 'thrown');
      });
    });
    // The first values of an Observable are events of their own.
    await new Promise<void>((resolve) => host.afterOwn(agent, resolve));
    this.verdict = verdict;
    subscriber.end();
  }
}
