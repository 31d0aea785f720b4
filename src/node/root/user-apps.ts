/** `node.run`: starts a user's app. */
import { nextTurn } from '#platform';
import type { Agent } from '../../base/agent.ts';
import { traitsOf } from '../../base/traits.ts';
import type { Host } from '../../runtime/host/host.ts';
import { AppEvents } from '../handles/app-events.ts';
import type { RunningApp } from '../handles/running-app.ts';
import type { App } from '../api/app-types.ts';
import type { ExtensionsPart, AppStart } from './extensions-part.ts';
import { checkRun } from '../options/run-agent-options.ts';
import { FriendsStatus } from '../status/friends-status.ts';

type StatusPort = ConstructorParameters<typeof FriendsStatus>[3];

export type UserAppsPort = StatusPort &
  Pick<AppStart, 'identity' | 'clock' | 'connectivity' | 'limits' | 'random' | 'secureRandom'> & {
    readonly host: Host;
    run(name: string, agent: Agent, events: AppEvents, isOfUser?: boolean): Promise<RunningApp>;
    readonly groups: Pick<ExtensionsPart, 'runApp' | 'finishApps'>;
    /** Lists an app among friends for backups. */
    mark(name: string): void;
  };

export class UserApps {
  readonly #port: UserAppsPort;

  constructor(port: UserAppsPort) {
    this.#port = port;
  }

  async run(name: string, agent: Agent, options?: object): Promise<App> {
    checkRun(agent, options);
    const [port, events] = [this.#port, new AppEvents()];
    const amongFriends = (): Promise<App> => this.#start(name, agent, events);
    const app = await port.groups.runApp({ ...port, name, agent, options, events, amongFriends });
    const started = (): void => void nextTurn(() => events.started());
    // The events of the messages that have waited for this update belong to the start.
    const released = port.host.agent(name)?.released;
    if (released === undefined) started();
    else void released.then(started);
    return app;
  }

  /** `undefined` if no app has changes to save. */
  finish(): Promise<unknown> | undefined {
    return this.#port.groups.finishApps();
  }

  async #start(name: string, agent: Agent, events: AppEvents): Promise<App> {
    const port = this.#port;
    const app = await port.run(name, agent, events, true);
    const exchange = port.host.rumors(name)?.progress;
    app.friendsStatus = exchange && new FriendsStatus(name, traitsOf(agent).wrapped, exchange, port, events);
    port.mark(name);
    return app.facade;
  }
}
