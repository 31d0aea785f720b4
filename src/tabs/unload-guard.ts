/**
 * Lets a page's last messages outlive it. An unloading page gets no further turn in which its agent could write, so
 * each message in the agent's queue is also an action of the tab, and `outgoing` gives up what it holds.
 */
import type { Agent, AgentEvent, MarkedData } from '../base/agent.ts';
import type { WrapperHost } from '../base/wrapper-host.ts';
import { refusalOf } from '../wrapper/effects/chosen-audience.ts';
import { TASK_MARK, type Copies, type GuardedOperator, type Page } from '../wrapper/intercept/interception.ts';
import type { Message } from '../wrapper/intercept/operator-types.ts';
import type { Outcome } from '../wrapper/intercept/pipeline.ts';
import type { Task, TaskData } from '../wrapper/intercept/task.ts';
import type { ActionQueue } from './action-queue.ts';
import { INPUT_MARK } from './dropped-actions.ts';
import type { HeldCount } from './held-count.ts';
import type { Holder } from './roving-app.ts';

export class UnloadGuard implements Page {
  readonly copies: Copies | undefined;
  readonly #actions: ActionQueue;
  readonly #holder: Pick<Holder, 'isUnloading'>;
  /** `undefined` for an app without a stash. */
  readonly #count: HeldCount | undefined;
  /** That of the newest interception. An app has one at a time, its standby's or its run's. */
  #outgoing: GuardedOperator | undefined;

  constructor(actions: ActionQueue, holder: Pick<Holder, 'isUnloading'>, count?: HeldCount, copies?: Copies) {
    this.copies = copies;
    this.#actions = actions;
    this.#holder = holder;
    this.#count = count;
  }

  get isUnloading(): boolean {
    return this.#holder.isUnloading;
  }

  /** The number of the messages in `outgoing`. */
  get held(): number {
    return this.#outgoing?.held() ?? 0;
  }

  /** The agent whose runs are guarded. */
  around(agent: Agent): Agent {
    return {
      ...agent,
      onInit: (bowl) => agent.onInit?.(Object.assign(bowl, { page: this })),
      onLoad: (bowl) => agent.onLoad?.(Object.assign(bowl, { page: this })),
    };
  }

  guard(host: WrapperHost, outgoing: GuardedOperator): WrapperHost {
    this.#outgoing = outgoing;
    if (this.#count === undefined) return host;
    const pokeSelf: WrapperHost['pokeSelf'] = (command, src, answer) => {
      const task = (command.data as Task).data;
      if (this.#handsBackTask(task)) return answer?.();
      const event = eventOf(task);
      if (event === undefined || this.#mayBeWithdrawn(task)) return host.pokeSelf(command, src, answer);
      const poke = (data: unknown): Promise<void> =>
        new Promise((resolve, reject) =>
          host.pokeSelf({ ...command, data }, src, (refused, error) => {
            answer?.(refused, error);
            if (error === undefined) resolve();
            else reject(error);
          }),
        );
      this.#actions.follow(event, command.data, poke);
    };
    return { ...host, pokeSelf };
  }

  admit(input: Message, push: () => readonly Outcome[]): readonly Outcome[] {
    this.heldChanged();
    return this.isUnloading ? push() : this.#actions.intakes.admit(input, push);
  }

  heldChanged(): void {
    queueMicrotask(() => this.#count?.raise(this.held));
  }

  /** Brings the count of the messages in `outgoing` up to date. */
  recount(): void {
    this.#count?.renew(this.held);
  }

  flushIfUnloading(): void {
    if (!this.isUnloading) return;
    this.#outgoing?.flush();
    this.#actions.intakes.flushed();
    this.recount();
  }

  /** Moves a loss in `outgoing` to the next start, since nobody reads an unloading page. @returns whether it did */
  handsBack({ name, detail, value, count = 0 }: AgentEvent): boolean {
    const isLoss = name === 'operator-dropped' && detail === 'outgoing';
    return this.isUnloading && isLoss && this.#actions.handBack(value as readonly Message[], count);
  }

  #handsBackTask(task: TaskData): boolean {
    if (!this.isUnloading || task.type !== 'Perform') return false;
    const { effect } = task;
    if (effect.type === 'report') return effect.report.type === 'event' && this.handsBack(effect.report.event);
    if (effect.type !== 'fact' || !this.#actions.hasItemCommand || !this.#mayBeWithdrawn(task)) return false;
    return this.#actions.handBack([effect], 1);
  }

  /** The stash would replay an edit from `outgoing` after the withdrawal that beats it. */
  #mayBeWithdrawn(task: TaskData): boolean {
    if (task.type !== 'Perform' || task.withdrawals === undefined) return false;
    const { outcome } = task;
    if (outcome === undefined || 'lost' in outcome) return false;
    return this.#actions.hasItemCommand || task.withdrawals.beats(outcome);
  }
}

/** The message of a task, in the form of a tab's action. That form would not show a refusal. */
function eventOf(task: TaskData): MarkedData | undefined {
  if (task.type === 'Admit') return { mark: INPUT_MARK, data: task.input };
  const isMessage = task.type === 'Perform' && task.effect.type === 'fact' && refusalOf(task.effect) === undefined;
  return isMessage ? { mark: TASK_MARK, data: task.effect } : undefined;
}
