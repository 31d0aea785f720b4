/** `node.run(name, app, { in: group })`: checks the arguments, starts the app, and ties its life to the group's. */
import { filter, firstValueFrom } from 'rxjs';
import type { Agent } from '../../base/agent.ts';
import { signAs } from '../../base/agent-ed25519-signatures.ts';
import type { Clock } from '../../base/clock.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { implementationOf } from '../../base/util/public-api-facade.ts';
import { GroupHandle } from '../groups/api/group-handle.ts';
import { companionOfApp } from '../groups/api/group-handle-ports.ts';
import { APP_AGENTS } from '../groups/core/group-shell.ts';
import { closedError } from '../groups/core/refusals.ts';
import { notRunning } from '../../runtime/host/agent/errors.ts';
import type { Host } from '../../runtime/host/host.ts';
import { isName } from '../../marks/name-validation.ts';
import type { Random } from '../../base/random.ts';
import { traitsOf } from '../../base/traits.ts';
import type { Identity } from '../../transport/identity.ts';
import type { LayeredWrappedObject } from '../replicas/layer/layered-object.ts';
import type { Session } from '../replicas/layer/session.ts';
import type { Connectivity } from '../../network/peers/connectivity.ts';
import type { AppEvents } from '../../node/handles/app-events.ts';
import type { RunningApp } from '../../node/handles/running-app.ts';
import type { App } from '../../node/api/app-types.ts';
import type { InGroup } from './in-group-types.ts';
import { notInGroups } from './app-log-view.ts';
import { facadeInGroup } from './group-app-handle.ts';
import { GroupStatus } from './group-status.ts';
import { InGroupAppHost } from './in-group-app-host.ts';
import { AppLogStatus } from './app-log-status.ts';
import { newSession } from './app-message-codec.ts';

export interface InGroupPort {
  readonly identity: Pick<Identity, 'id' | 'sign'>;
  readonly host: Pick<Host, 'after' | 'afterOwn' | 'agent' | 'deliver'>;
  readonly random: Random;
  readonly clock: Clock;
  readonly connectivity: Connectivity;
  run(name: string, agent: Agent, events: AppEvents): Promise<RunningApp>;
}

/** Starts an app in a group. Resolves once it has handled all messages that this device stores. */
export async function runInGroup(
  port: InGroupPort,
  name: string,
  agent: Agent,
  events: AppEvents,
  given: unknown,
): Promise<App & InGroup> {
  const group = checkedGroup(name, agent, given);
  const key = companionOfApp(name);
  if (group.companions.has(key))
    throw new HearsayError('HEARSAY_ALREADY_RUNNING', {
      field: 'name',
      message: `An app named \`${name}\` already runs in "${group.name}".`,
      value: name,
    });
  const starting = start(port, name, agent, events, group, () => {
    group.companions.delete(key);
    group.reviewKeepers();
  });
  const finish = async (): Promise<void> => (await starting.catch(() => undefined))?.close();
  group.companions.set(key, { finish, restored: () => undefined, held: sessionOf(agent) });
  return starting.catch((error: unknown) => {
    group.companions.delete(key);
    throw error;
  });
}

function sessionOf(agent: Agent): Session | undefined {
  return (traitsOf(agent).wrapped as LayeredWrappedObject | undefined)?.layered?.session;
}

function checkedGroup(name: string, agent: Agent, given: unknown): GroupHandle {
  const group = Object(given) === given ? implementationOf(given as object) : given;
  const rule = 'to be a group, from `await node.group()` or `await node.accept()`';
  expect(group instanceof GroupHandle, 'in', rule, given instanceof Promise ? 'a promise' : typeof given);
  expect(isName(name), 'name', 'to be a string of 1 to 64 bytes', name);
  expect(agent.onRumor !== undefined, 'agent', 'to come from `withGossip`, to run in a group', 'a plain agent');
  if (traitsOf(agent).passWaitMs !== undefined)
    throw notInGroups('passWaitMs', 'every message there proves its author');
  if (agent.keepsRumors === false) throw notInGroups('durable: false', 'use `group.send` or `group.show` for that');
  if (group.isEnding) throw closedError(group.name, notRunning(name));
  return group as GroupHandle;
}

/** @param closed called once the app has stopped */
async function start(
  port: InGroupPort,
  name: string,
  agent: Agent,
  events: AppEvents,
  group: GroupHandle,
  closed: () => void,
): Promise<App & InGroup> {
  const { identity } = port;
  expect(group.shell.our === identity.id, 'in', 'to be a group of this node', 'one of another node');
  const here = await agentName(port, name, group);
  // The start replays the group's log, and takes each own message in it for saved.
  await group.shell.reconciled();
  const host = new InGroupAppHost(port.host, group, identity.id, name, here);
  const news$ = group.updates$.pipe(filter(({ type }) => type === 'all' || type === 'people' || type === 'apps'));
  const news = news$.subscribe((one) => host.onUpdate(one));
  const hosted = host.around(agent, (message) => signAs(identity, name, message));
  const running = await port.run(here, hosted, events).catch((error: unknown) => {
    news.unsubscribe();
    throw error;
  });
  const log = new AppLogStatus(group);
  const status = new GroupStatus(group, name, host, port, events);
  const session = sessionOf(agent);
  if (session !== undefined) {
    session.watchers = status.watchers;
    session.onUpdated = () => group.reviewKeepers();
  }
  const warn = (): void => {
    const changes = log.changes();
    for (const event of changes) events.emit(event, true);
    if (changes.length > 0) running.changed();
  };
  events.standing = () => log.warnings;
  warn();
  news.add(news$.subscribe(warn));
  events.stream.subscribe({
    next(event) {
      log.onEvent(event);
      status.stream.review();
    },
    complete() {
      news.unsubscribe();
      status.end();
      closed();
    },
  });
  const { awaitsDeliveries, wrapped } = traitsOf(agent);
  const failures = awaitsDeliveries ? [firstFailure(events)] : [];
  await Promise.race([host.caughtUp(), ...failures]);
  await Promise.race([status.start(), ...failures]);
  return facadeInGroup({ name, running, wrapped, group, host, log, status: status.stream });
}

/** Each failure hands an event back, and `events$` replays only a few of them to an app that is still starting. */
function firstFailure({ stream }: AppEvents): Promise<unknown> {
  return firstValueFrom(stream.pipe(filter(({ name }) => name === 'failed')), { defaultValue: undefined });
}

/** The agent name of an app in this group. The group saves it, so that `leave()` can delete the agent's state. */
async function agentName(port: InGroupPort, name: string, group: GroupHandle): Promise<string> {
  const saved = group.shell.savedValue(APP_AGENTS + name) as string | undefined;
  if (saved !== undefined) return saved;
  const suffix = `@${newSession(port.random)}`;
  const here = isName(name + suffix) ? name + suffix : `app${suffix}`;
  await group.command((core) => core.save({ [APP_AGENTS + name]: here }));
  return here;
}
