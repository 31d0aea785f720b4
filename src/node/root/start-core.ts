/** Starts a node of any class, from its options. */
import { isCodeLocal, nextTurn, prefetch } from '#platform';
import { processClock, systemClock, type Clock } from '../../base/clock.ts';
import { ConfirmedClock } from '../../base/confirmed-clock.ts';
import { lazily, loadAll } from '../../base/util/lazy-import.ts';
import { NodeEvents } from '../../network/peers/node-events.ts';
import { enterNetwork } from '../../store/network-record.ts';
import type { CheckedOptions } from '../options/check-options.ts';
import type { GossipNodeOptions } from '../api/option-types.ts';
import type { ExtensionsPart, NodeSetup } from './extensions-part.ts';
import type { InjectedDependencies } from './injected-dependencies.ts';
import type { Logger } from './logger.ts';
import type { NodeCore } from './node-core.ts';
import { openStorage, type Prepare } from './open-storage.ts';
import { planPrefetch } from './prefetch-plan.ts';

const loadLogging = /* @__PURE__ */ lazily(() => import('./logger.ts'));

/** Opens the storage, and starts a node of this class. A failure leaves nothing open. */
export async function startCore<Node extends NodeCore<ExtensionsPart>, Options extends CheckedOptions>(
  Class: new (setup: NodeSetup<Options>) => Node,
  given: GossipNodeOptions,
  options: Options,
  prepare: Prepare,
  surroundings?: InjectedDependencies,
): Promise<Node> {
  const clock = new ConfirmedClock(given.clock ?? systemClock);
  const events = new NodeEvents();
  events.stream.subscribe(({ type }) => type === 'link-up' && clock.confirm());
  const logApp = given.logger && (await startLogging(given.logger, clock, events));
  const { store, identity, name, dir, reportDamage } = await openStorage(given, options, clock, prepare);
  let node: Node | undefined;
  try {
    await enterNetwork(store, options.network, options.networkKey);
    node = new Class({
      given,
      options: { ...options, name },
      clock,
      identity,
      store,
      dir,
      events,
      surroundings,
      logApp,
    });
    await node.start();
    if (!isCodeLocal) prefetchLater(node, events);
    // Emit the start's warnings in the next turn, so that the caller of `createNode` can subscribe first.
    nextTurn(() => {
      reportDamage((error) => events.emit({ type: 'damaged', error }));
    });
    return node;
  } catch (error) {
    await (node ?? store).close();
    throw error;
  }
}

function prefetchLater(node: NodeCore<ExtensionsPart>, events: NodeEvents): void {
  const isReady = (): boolean =>
    events.total('link-up') + events.total('dial-failed') > 0 && node.metrics().apps.length > 0;
  planPrefetch(processClock, isReady, () => prefetch(loadAll));
}

async function startLogging(logger: Logger, clock: Clock, events: NodeEvents): Promise<NodeSetup['logApp']> {
  const { logNode, logApp } = await loadLogging();
  logNode(logger, clock, events.stream);
  return (app) => logApp(logger, clock, app);
}
