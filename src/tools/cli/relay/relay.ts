/** `hearsay relay`: runs a circuit relay for all users of a web app until it is interrupted. */
import { existsSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { implementationOf } from '../../../base/util/public-api-facade.ts';
import { rm } from '../../../base/util/retry-while-held.ts';
import type { HearsayNode } from '../../../node/hearsay-node.ts';
import { startNode, type Node } from '../../../node/node.ts';
import { wsTransport } from '../../../transport/ws/ws.ts';
import { Shutdown } from '../shutdown.ts';
import type { Terminal } from '../terminal-output.ts';
import { verboseLogger } from '../up/verbose-logger.ts';
import { healthCheck } from './health-check.ts';
import { identityIn, relayConfig, type RelayOptions } from './options.ts';
import { RelayLog, type RelayCounts } from './relay-log.ts';

const REPORT_MS = 60_000;

/** @throws HearsayError as `createNode` does */
export async function relay(given: RelayOptions, terminal: Terminal): Promise<void> {
  const config = relayConfig(given);
  const seed = process.env['HEARSAY_SEED'];
  const identity = seed === undefined ? undefined : identityIn(seed);
  const log = new RelayLog(terminal, given.json);
  const dir = given.dir === undefined ? await mkdtemp(join(tmpdir(), 'hearsay-')) : resolve(given.dir);
  const isKeyNew = identity === undefined && !existsSync(join(dir, 'identity'));
  const shutdown = new Shutdown();
  let [node, reporting]: [HearsayNode?, NodeJS.Timeout?] = [];
  const page = healthCheck(config.ws.origins, () => node && countsOf(node), log);
  try {
    node = await startNode(
      {
        ...config.node,
        dir,
        transports: [wsTransport({ ...config.ws, page })],
        ...(identity !== undefined && { identity }),
        ...(given.verbose === true && { logger: verboseLogger(terminal) }),
      },
      config.limits,
    );
    node.events$.subscribe((event) => log.event(event));
    if (isKeyNew) log.newKey(given.dir === undefined ? undefined : dir);
    log.started(node, config);
    reporting = setInterval(() => log.counts(countsOf(node!)), REPORT_MS);
    await shutdown.requested;
    log.counts(countsOf(node));
  } finally {
    clearInterval(reporting);
    await node?.close();
    if (given.dir === undefined) await rm(dir, { recursive: true, force: true });
    shutdown.close();
  }
}

function countsOf(node: HearsayNode): RelayCounts {
  const { reservations = 0, circuits = 0, refused } = (implementationOf(node) as Node).dialling.relayed;
  return { users: reservations, circuits, refused };
}
