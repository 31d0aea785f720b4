/** `node.run`: starts a user's app in any of its forms, among friends or in a group. */
import { nextTurn } from '#platform';
import type { Agent } from '../../base/agent.ts';
import { traitsOf } from '../../base/traits.ts';
import type { Host } from '../../runtime/host/host.ts';
import type { LayeredWrappedObject } from '../../extensions/replicas/layer/layered-object.ts';
import { AppEvents } from '../handles/app-events.ts';
import type { App, GossipApp, RunningApp } from '../handles/running-app.ts';
import type { GroupsPart } from './extensions-part.ts';
import type { InGroupPort } from '../../extensions/in-group/run-in-group.ts';
import { LayeredApp, type LayeredPort } from '../../full/layered-app.ts';
import { checkRun, type RunOptions } from '../options/run-agent-options.ts';
import { FriendsStatus } from '../status/friends-status.ts';

type StatusPort = ConstructorParameters<typeof FriendsStatus>[3];

export type UserAppsPort = Omit<InGroupPort, 'run'> &
  StatusPort &
  Pick<LayeredPort, 'limits' | 'clock'> & {
    readonly host: Host;
    run(name: string, agent: Agent, events: AppEvents, isOfUser?: boolean): Promise<RunningApp>;
    /** For ids, which must not give their author away. */
    readonly secureRandom: LayeredPort['random'];
    readonly groups: Pick<GroupsPart, 'runInGroup'>;
    /** Lists an app among friends for backups. */
    mark(name: string): void;
  };

export class UserApps {
  readonly #port: UserAppsPort;
  readonly #finishers = new Set<() => Promise<void>>();

  constructor(port: UserAppsPort) {
    this.#port = port;
  }

  async run(name: string, agent: Agent, options?: RunOptions): Promise<App> {
    checkRun(agent, options);
    const [port, layered] = [this.#port, (traitsOf(agent).wrapped as LayeredWrappedObject | undefined)?.layered];
    const events = new AppEvents();
    const start = (): Promise<GossipApp> => this.#start(name, agent, events, options) as Promise<GossipApp>;
    const layeredPort = { ...port, random: port.secureRandom, finishers: this.#finishers, events };
    const app = await (layered === undefined ? start() : new LayeredApp(layered, layeredPort).run(name, start));
    const started = (): void => void nextTurn(() => events.started());
    // The events of the messages that have waited for this update belong to the start.
    const released = port.host.agent(name)?.released;
    if (released === undefined) started();
    else void released.then(started);
    return app;
  }

  /** Saves the pending changes of apps with `state` or `inPlace`. `undefined` if none runs. */
  finish(): Promise<unknown> | undefined {
    return this.#finishers.size === 0 ? undefined : Promise.all([...this.#finishers].map((finish) => finish()));
  }

  async #start(name: string, agent: Agent, events: AppEvents, options?: RunOptions): Promise<App> {
    const port = this.#port;
    if (options !== undefined && 'in' in options) return port.groups.runInGroup(port, name, agent, events, options.in);
    const app = await port.run(name, agent, events, true);
    const exchange = port.host.rumors(name)?.progress;
    app.friendsStatus = exchange && new FriendsStatus(name, traitsOf(agent).wrapped, exchange, port, events);
    port.mark(name);
    return app.facade;
  }
}
