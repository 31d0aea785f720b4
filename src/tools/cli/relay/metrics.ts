/** Serves the relay's figures at `--metrics-port`, in Prometheus's text format 0.0.4. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { HearsayError } from '../../../base/errors.ts';

export interface Gauge {
  readonly name: string;
  readonly help: string;
  readonly value: number;
  /** The limit of the value, and the flag or other setting that sets it. */
  readonly limit?: { readonly max: number; readonly flag: string };
}

/** A count since the start, or one for each value of a label. The relay chooses those values, never a peer. */
export type Counter = Pick<Gauge, 'name' | 'help'> &
  ({ readonly value: number } | { readonly label: string; readonly counts: Readonly<Record<string, number>> });

export interface MetricsServer {
  readonly port: number;
  close(): void;
}

const PREFIX = 'hearsay_relay_';
const MAX_SCRAPERS = 32;
const IDLE_MS = 10_000;

export function exposition(version: string, gauges: readonly Gauge[], counters: readonly Counter[]): string {
  const families = gauges.flatMap(({ name, help, value, limit }) => [
    family(name, 'gauge', help, [` ${value}`]),
    limit === undefined ? '' : family(`max_${name}`, 'gauge', `The limit from ${limit.flag}`, [` ${limit.max}`]),
  ]);
  return [
    family('build_info', 'gauge', 'The release of hearsay', labelled('version', { [version]: 1 })),
    ...families,
    ...counters.map((one) =>
      family(one.name, 'counter', one.help, 'label' in one ? labelled(one.label, one.counts) : [` ${one.value}`]),
    ),
  ].join('');
}

function labelled(label: string, counts: Readonly<Record<string, number>>): readonly string[] {
  return Object.entries(counts).map(([value, count]) => `{${label}=${JSON.stringify(value)}} ${count}`);
}

function family(name: string, type: string, help: string, samples: readonly string[]): string {
  const lines = samples.map((sample) => `${PREFIX}${name}${sample}\n`);
  return `# HELP ${PREFIX}${name} ${help}\n# TYPE ${PREFIX}${name} ${type}\n${lines.join('')}`;
}

/** @throws HearsayError `HEARSAY_LISTEN_FAILED` */
export async function serveMetrics(host: string, port: number, text: () => string): Promise<MetricsServer> {
  const server = createServer(({ url = '' }, response) => {
    if (url.split('?')[0] !== '/metrics') response.writeHead(404).end('See /metrics.\n');
    else response.writeHead(200, { 'Content-Type': 'text/plain; version=0.0.4; charset=utf-8' }).end(text());
  });
  server.maxConnections = MAX_SCRAPERS;
  server.timeout = IDLE_MS;
  await once(server.listen(port, host), 'listening').catch((cause: NodeJS.ErrnoException) => {
    const message = `Cannot serve metrics on port ${port} of ${host} (${cause.code}). Check --metrics-port and --metrics-host.`;
    throw new HearsayError('HEARSAY_LISTEN_FAILED', { field: '--metrics-port', message, value: port, cause });
  });
  // From now on an error means that one socket could not be accepted.
  server.on('error', () => undefined);
  return {
    port: (server.address() as AddressInfo).port,
    close: () => server.close().closeAllConnections(),
  };
}
