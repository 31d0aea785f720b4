/**
 * The public handle of an app that runs inside a group. It has the same properties and methods as the handle of any app
 * under `withGossip`, but `poke` differs in two ways. It first waits until this device has been admitted to the group.
 * And if the app publishes a message while it handles the poke, the promise resolves only once the group has saved that
 * message on this device.
 */
import type { WrappedObject } from '../../base/agent.ts';
import type { GroupHandle } from '../groups/api/group-handle.ts';
import { GOSSIP_PUBLISH_MARK } from '../../marks/reserved-paths.ts';
import type { RunningApp } from '../../node/handles/running-app.ts';
import type { App } from '../../node/api/app-types.ts';
import { callsOf } from '../../node/handles/replicated-method-stubs.ts';
import { copyPlain } from '../../marks/deep-copy.ts';
import type { InGroup } from './in-group-types.ts';
import type { StatusSource } from '../status/app-status.ts';
import { noConfig } from './app-log-view.ts';
import { Poke, type InGroupAppHost } from './in-group-app-host.ts';

interface Parts {
  readonly name: string;
  readonly running: RunningApp;
  readonly wrapped: WrappedObject | undefined;
  readonly group: GroupHandle;
  readonly host: InGroupAppHost;
  readonly log: Pick<InGroup, 'isComplete' | 'storage'>;
  readonly status: StatusSource;
}

export function facadeInGroup({ name, running, wrapped, group, host, log, status }: Parts): App & InGroup {
  /** Pending while this device joins the group. All pokes await the same promise, which preserves their order. */
  let admission: Promise<void> | undefined;
  const poke = async (mark: string, data?: unknown): Promise<void> => {
    const command = new Poke(copyPlain(data));
    if (group.isJoining && !group.isClosed) admission ??= group.admitted().finally(() => (admission = undefined));
    if (admission !== undefined) await admission;
    const reply = await running.poke(mark, command);
    await (command.stored ?? host.flushOwn());
    return reply;
  };
  const publish = (mark: string, data: unknown, hops?: number): Promise<void> =>
    poke(GOSSIP_PUBLISH_MARK, running.publication(mark, data, hops));
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    running.refusePokes();
    return (closing ??= (running.flushOperators()?.then(() => host.flush()) ?? host.flush())
      .then(() => host.flush())
      .then(() => running.close()));
  };
  const { events$, changed$, published$, received$, relayed$, config$, trace$ } = running;
  const isInside = (): boolean => host.run?.isInside === true;
  const facade = {
    name,
    events$,
    ...{ changed$, published$, received$, relayed$, config$, trace$ },
    ...(wrapped === undefined
      ? { publish, ...itemMembersOf(running) }
      : { call: callsOf({ ...wrapped, isInside }, { poke, report: (report) => running.report(report) }) }),
    get isComplete() {
      return log.isComplete;
    },
    get storage() {
      return log.storage;
    },
    get status() {
      return status.status;
    },
    status$: status.status$,
    poke,
    peek: (path: string) => running.peek(path),
    watch: (path: string) => running.watch(path),
    configure: () => Promise.reject(noConfig()),
    explain: (...given: unknown[]) => (given.length === 0 ? running.explain() : undefined),
    close,
    [Symbol.asyncDispose]: close,
  };
  return facade;
}

/** Each of them fails, since a group refuses `key`. */
function itemMembersOf(running: RunningApp): object {
  const methods = ['items', 'items$', 'replies', 'withdraw', 'reply', 'remove'] as const;
  const { replies$, ended$ } = running;
  return { replies$, ended$, ...Object.fromEntries(methods.map((name) => [name, running[name].bind(running)])) };
}
