/** The nodes of one fixture, for the release that writes it and for the test that opens it. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HearsayNode, Logger, NodeOptions } from '../../src/index.ts';
import { MemoryNetwork } from '../../src/transport/memory-transport.ts';
import type { Modules } from './build-release.ts';

export type Library = Modules['index'];

const ignore = (): void => undefined;
export const SILENT: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** Each has the directory `<folder>/<host>` and the address `memory://<host>`, so saved addresses and links stay valid. */
export class Nodes {
  readonly library: Library;
  readonly folder: string;
  readonly #options: NodeOptions;
  readonly #network = new MemoryNetwork();
  readonly #running = new Map<string, HearsayNode>();

  /** @param options for all nodes */
  constructor(library: Library, folder: string, options: NodeOptions = {}) {
    this.library = library;
    this.folder = folder;
    this.#options = options;
  }

  /** The user of the host `ann` is called Ann. A host such as `ann-phone` gets no name, since its user has one. */
  async start(host: string, options: NodeOptions = {}, library: Library = this.library): Promise<HearsayNode> {
    const isOwnUser = !host.includes('-');
    const node = await library.createNode({
      dir: join(this.folder, host),
      listen: `memory://${host}`,
      transports: [this.#network.transport(host)],
      logger: SILENT,
      ...(isOwnUser && { name: host[0]!.toUpperCase() + host.slice(1) }),
      ...this.#options,
      ...options,
    });
    this.#running.set(host, node);
    return node;
  }

  async stop(...hosts: string[]): Promise<void> {
    await Promise.all(hosts.map((host) => this.#running.get(host)?.close()));
    for (const host of hosts) this.#running.delete(host);
  }

  stopAll(): Promise<void> {
    return this.stop(...this.#running.keys());
  }
}

/** For scenes, which poll because the releases differ in their streams. */
export async function until(holds: () => unknown): Promise<void> {
  const timeout = new Error(`This condition did not hold within a minute: ${String(holds)}`);
  for (const endMs = Date.now() + 60_000; !(await holds()); await sleep(20)) if (Date.now() > endMs) throw timeout;
}

export async function befriend(inviter: HearsayNode, other: HearsayNode): Promise<void> {
  await other.pals.redeem(await inviter.pals.invite());
}

/** For scenes: lets uploads and saves happen of which some release tells nobody. */
export const settle = (ms = 2_000): Promise<void> => sleep(ms);

/** The options of a relay that stores for anybody, from 0.4 on. */
export const RELAY: NodeOptions = { relay: 'anybody', storeForFriends: false, storeForAnybody: { maxBytes: 2 ** 26 } };

/** Keeps a fixture small: a keeper's encrypted copies do not compress. */
export const withoutKeeper = (minor: number): NodeOptions =>
  minor < 2 ? {} : ({ [minor === 2 ? 'keep' : 'storeForFriends']: false } as NodeOptions);
