/** Hosts a wrapped app in a group: turns the group's notifications into events of the app's agent. I/O adapter. */
import type { Agent, Bowl, Effects } from '../../base/agent.ts';
import type { GroupHandle } from '../groups/api/group-handle.ts';
import type { GroupUpdate } from '../groups/core/group-update-types.ts';
import type { Host } from '../../runtime/host/host.ts';
import type { PeerId } from '../../base/ids.ts';
import { traitsOf, type AgentWithTraits } from '../../base/traits.ts';
import { hostOf, type HostedBowl, type WrapperHost } from '../../base/wrapper-host.ts';
import { ruleOf, rulesOf } from '../../marks/define-marks.ts';
import { CLOSING_WIRE, SENDING_WIRE } from '../../marks/reserved-paths.ts';
import type { BeginRun, Wrapped } from '../../wrapper/wrapped-run.ts';
import { claim } from '../replicas/object/object-owners.ts';
import type { CheckedObject } from '../replicas/object/options.ts';
import { GroupAgentRunner } from './group-agent-runner.ts';
import { AppLogView, notInGroups, TASK_WIRE, type GroupRun, type Receipt, type Task } from './app-log-view.ts';
import { LoggedObjectRunner } from './logged-object-runner.ts';
import { unloggedRun } from './object-without-replay.ts';

/** The most tasks in the agent's queue at once, so that pokes are not starved (our choice: the events of one turn). */
const MAX_QUEUED_TASKS = 256;

/** Wraps the data of a poke in the agent's queue, so that the handler can attach the promise of its write. */
export class Poke implements Receipt {
  readonly data: unknown;
  stored?: Promise<void>;

  constructor(data: unknown) {
    this.data = data;
  }
}

export class InGroupAppHost {
  readonly #host: Pick<Host, 'after' | 'afterOwn' | 'agent' | 'deliver'>;
  readonly #view: AppLogView;
  run: GroupRun | undefined;
  /** The pending tasks: at most one for each entry of the log, and one for each message in the outbox. */
  readonly #tasks: { readonly run: GroupRun; readonly task: Task; done?: () => void }[] = [];
  #isPumping = false;
  /** If set, tasks queue one by one, so that a close waits for no handler but the running one. */
  #awaitsDeliveries = false;
  /** Such an agent is closing, or `incoming` has ended. The remaining tasks' messages come at its next start. */
  isSuspended = false;
  /** The person of each authoring device at the last check, to detect when one changes. */
  #people = new Map<PeerId, PeerId>();

  /** @param agent the name under which the agent of `app` runs */
  constructor(
    host: Pick<Host, 'after' | 'afterOwn' | 'agent' | 'deliver'>,
    group: GroupHandle,
    our: PeerId,
    app: string,
    agent: string,
  ) {
    this.#host = host;
    this.#view = new AppLogView(app, agent, group, our, (tasks) => this.#queue(tasks));
  }

  /**
   * Adapts an agent from `withGossip` so that the agent host can run it in the group. The resulting agent floods no
   * rumors, and peers can neither poke nor watch it.
   * @param signAsApp signs under the app's name, which all members know. The agent's name differs on each device
   */
  around(agent: Agent, signAsApp: Bowl['sign']): AgentWithTraits {
    const view = this.#view;
    const group = { me: () => view.me };
    let started: Bowl | undefined;
    const beginRun: BeginRun<CheckedObject> = (wrapped) => this.#begin(wrapped, started!);
    let host: WrapperHost | undefined;
    const there = (bowl: Bowl): HostedBowl => {
      host ??= { ...hostOf(bowl), beginRun, suspendDeliveries: () => void (this.isSuspended = true) };
      // In place, since each event has its own bowl, and a copy takes as long as a small handler.
      return Object.assign(bowl, { agent: view.app, sign: signAsApp, group, host });
    };
    const start = (arm: 'onInit' | 'onLoad', bowl: Bowl): Effects => {
      started = bowl;
      return agent[arm]?.(there(bowl));
    };
    const traits = traitsOf(agent);
    this.#awaitsDeliveries = traits.awaitsDeliveries;
    return {
      // The group's handle makes an object's calls, and the group's log holds them.
      traits: { ...traits, wrapped: undefined },
      onInit: (bowl) => start('onInit', bowl),
      onLoad: (bowl) => start('onLoad', bowl),
      onPoke: ({ mark, data }, bowl) => {
        view.receipt = data instanceof Poke ? data : {};
        return agent.onPoke?.({ mark, data: data instanceof Poke ? data.data : data }, there(bowl));
      },
      onWatch: (path, bowl) => agent.onWatch?.(path, there(bowl)),
      onLeave: (path, bowl) => agent.onLeave?.(path, there(bowl)),
      onAgent: (wire, sign, bowl) => {
        if (wire === CLOSING_WIRE) this.isSuspended ||= this.#awaitsDeliveries;
        return (wire === TASK_WIRE || wire === SENDING_WIRE) && sign.type === 'fact' && typeof sign.data === 'function'
          ? (sign.data as Task)(there(bowl))
          : agent.onAgent?.(wire, sign, there(bowl));
      },
      onWake: (wire, bowl) => agent.onWake?.(wire, there(bowl)),
      // After a failed write, the agent has no state until it restarts, so peeks get no answer.
      onPeek: (path, bowl) => (started?.run === bowl.run ? agent.onPeek?.(path, there(bowl)) : undefined),
      onFail: (error, bowl) => agent.onFail?.(error, there(bowl)),
      onStop: (over) => {
        this.run?.stop();
        this.run = undefined;
        for (const { done } of this.#tasks.splice(0)) done?.();
        agent.onStop?.(over);
      },
    };
  }

  /** Further fields of the app's status. */
  get flags(): object | undefined {
    return this.run?.flags;
  }

  /** The number of this device's messages that have yet to enter the group's log. */
  get unlogged(): number {
    const queued = this.#host.agent(this.#view.agent)?.runner.ownTasks ?? 0;
    return queued + this.#view.waiting().length + (this.run instanceof GroupAgentRunner ? this.run.outbox.size : 0);
  }

  onUpdate(news: GroupUpdate): void {
    const { run } = this;
    if (run === undefined) return;
    if (news.type === 'apps' && news.revoked.length === 0) {
      for (const { author } of news.added)
        if (!this.#people.has(author)) this.#people.set(author, this.#view.personOf(author));
      void this.#queue(run.added(news.added));
    } else if (this.#hasOtherPeople() || news.type !== 'people')
      void this.#queue(news.type === 'apps' ? run.reset(news.revoked, news.added) : run.reset([]));
    else void run.flush();
  }

  /** Resolves once the agent has handled all messages that the group has now. */
  async caughtUp(): Promise<void> {
    // Wait twice: just after a start, the first wait may be ahead of the deliveries of the stored messages.
    await this.#queue([() => undefined]);
    await this.#queue([(bowl) => this.run?.caughtUp?.(bowl)]);
  }

  /** Resolves once the queued events are committed, and the group has the messages that they published. */
  async flush(): Promise<void> {
    await this.#after();
    await this.run?.flush();
  }

  /** Like {@link flush}, but does not wait for a target's handler. */
  async flushOwn(): Promise<void> {
    await new Promise<void>((resolve) => this.#host.afterOwn(this.#view.agent, resolve));
    await this.run?.flush();
  }

  #begin({ inner, code, target }: Wrapped<CheckedObject>, bowl: Bowl): GroupRun {
    const view = this.#view;
    if (code.keyed !== undefined) throw notInGroups('key', 'for data that change, use `state`');
    if ([...(rulesOf(code.marks)?.values() ?? [])].some(({ audience }) => audience !== undefined))
      throw notInGroups('audience', 'every member reads every message there');
    if (code.rooms?.options.presence) throw notInGroups('presence', 'the group itself says who is online');
    if (code.rooms?.options.requests) throw notInGroups('reply', 'every member reads every message there');
    if (code.given.pass !== false) throw notInGroups('pass', 'every message there proves its author');
    if (code.accept !== undefined) throw notInGroups('accept', 'every member stores and forwards every message there');
    if (target !== undefined) claim(target.object, bowl);
    const run =
      target === undefined
        ? new GroupAgentRunner(inner, code, (mark) => ruleOf(code.marks, mark), view, bowl)
        : target.replay
          ? new LoggedObjectRunner(target, view, bowl)
          : unloggedRun(target, code, view, bowl);
    this.run = run;
    this.#hasOtherPeople();
    // An agent catches up with the group's log in a separate, queued event. A logged object needs none, because it
    // replays that log in its first event.
    if (run instanceof GroupAgentRunner) void this.#queue(run.reset());
    return run;
  }

  /** Whether an author, or this device, belongs to another person than at the last call. */
  #hasOtherPeople(): boolean {
    const [view, before] = [this.#view, this.#people];
    this.#people = new Map([view.our, ...view.log.lines.keys()].map((one) => [one, view.personOf(one)]));
    return [...this.#people].some(([device, person]) => (before.get(device) ?? person) !== person);
  }

  /** Resolves once the events of these tasks are committed, or the run is over. Later tasks do not hold it up. */
  #queue(tasks: readonly Task[]): Promise<void> {
    const { run } = this;
    if (run === undefined || tasks.length === 0) return Promise.resolve();
    return new Promise((resolve) => {
      for (const task of tasks) this.#tasks.push({ run, task });
      this.#tasks.at(-1)!.done = resolve;
      if (!this.#isPumping) void this.#pump();
    });
  }

  async #pump(): Promise<void> {
    this.#isPumping = true;
    while (this.#tasks.length > 0) {
      const count = this.#awaitsDeliveries && !this.isSuspended ? 1 : MAX_QUEUED_TASKS;
      for (const { run, task, done = () => undefined } of this.#tasks.splice(0, count)) {
        // The agent's queue outlives a run, so the tasks of a previous run are skipped.
        const current: Task = (bowl) => (this.run === run && !this.isSuspended ? task(bowl) : undefined);
        this.#host.deliver(this.#view.agent, TASK_WIRE, 'task', current, done);
      }
      await this.#after();
    }
    this.#isPumping = false;
  }

  #after(): Promise<void> {
    return new Promise((resolve) => this.#host.after(this.#view.agent, resolve));
  }
}
