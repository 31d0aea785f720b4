/** Collects the figures of `node.metrics`. */
import type { NodeMetrics } from '../base/metrics-types.ts';
import type { NodeEvent, NodeEvents } from '../network/peers/node-events.ts';
import type { NetworkLayer } from '../network/peers/network-layer.ts';
import type { RunningApp } from './running-app.ts';

export function metricsOf(
  peers: NetworkLayer,
  events: NodeEvents,
  seen: number,
  apps: Iterable<RunningApp>,
): NodeMetrics {
  const total = (type: NodeEvent['type']): number => events.total(type);
  return {
    links: peers.peers.length,
    ...peers.links.traffic,
    failedDials: total('dial-failed'),
    refused: total('refused'),
    lost: total('dropped'),
    seen,
    apps: [...apps].flatMap((app) => app.metrics ?? []),
  };
}
