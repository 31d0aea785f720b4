/** Gathers `node.metrics()` from the layers of a node. */
import type { NodeMetrics } from '../../base/metrics-types.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import type { NodeEvent, NodeEvents } from '../../network/peers/node-events.ts';
import type { RunningApp } from '../handles/running-app.ts';

export function metricsOf(
  networkLayer: NetworkLayer,
  events: NodeEvents,
  seen: number,
  apps: Iterable<RunningApp>,
): NodeMetrics {
  const total = (type: NodeEvent['type']): number => events.total(type);
  return {
    links: networkLayer.peers.length,
    ...networkLayer.links.traffic,
    failedDials: total('dial-failed'),
    refused: total('refused'),
    lost: total('dropped'),
    seen,
    apps: [...apps].flatMap((app) => app.metrics ?? []),
  };
}
