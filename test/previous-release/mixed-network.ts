/**
 * Nodes of today's release and of the previous one, on one network in memory and in virtual time. A test fails if any
 * of its nodes prints a line, or emits an event that points to a problem.
 */
import { randomBytes } from 'node:crypto';
import { afterEach, beforeEach, expect, jest } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { loadAll } from '../../src/base/util/lazy-import.ts';
import * as index from '../../src/index.ts';
import * as yjs from '../../src/integrations/yjs/index.ts';
import { kindOf } from '../../src/node/problems/event-kinds.ts';
import { VirtualTime } from '../../src/tools/sim/apps/virtual-time.ts';
import { newDir } from '../extensions/keepers/server/open/storage/embedded.ts';
import { preload, PREVIOUS, versionOf } from '../support/version.ts';
import { untilIdle } from './disk-work.ts';

export type Release = typeof index & Pick<typeof yjs, 'openDoc'>;

// A node that waits for an import would look idle, and time would run ahead of it.
await preload(PREVIOUS, /\.mjs$/);
await loadAll();
export const today: Release = { ...index, ...yjs };
const previous: Release = { ...(await versionOf(PREVIOUS)), ...(await versionOf(PREVIOUS, 'yjs')) };

/** For `describe.each`. Its title names the release of `one`. */
export const BOTH_ROLES: readonly (readonly [title: string, one: Release, other: Release])[] = [
  ["today's release", today, previous],
  ['the previous release', previous, today],
];

const RELAY = 'memory://relay';
/** Longer than a friend waits before it dials again, and than an outbox gathers. */
const SETTLE_MS = 60_000;
/** Events that `kindOf` calls routine, although two correct releases have no cause for them. */
const SUSPECT = /outdated|^(misbehaved|diverged|incomplete|invite-failed|label-lost|pals-refused|trust-not-shared)$/;

const realMs = performance.now.bind(performance);
const networks: MixedNetwork[] = [];
/** A test takes out the lines that it has caused on purpose. */
export const printed: unknown[][] = [];
beforeEach(() => {
  for (const level of ['warn', 'error'] as const)
    jest.spyOn(console, level).mockImplementation((...parts) => void printed.push(parts));
});
afterEach(async () => {
  const ended = networks.splice(0);
  for (const { devices } of ended) for (const device of devices.toReversed()) await device.stop();
  jest.restoreAllMocks();
  performance.now = realMs;
  expect([
    ...printed.splice(0),
    ...ended.flatMap(({ devices }) => devices.flatMap(({ problems }) => problems)),
  ]).toEqual([]);
});

export class MixedNetwork {
  readonly time = new VirtualTime(untilIdle);
  readonly memory = new index.MemoryNetwork({ schedule: (run) => void this.time.after(20, 0, run) });
  readonly devices: Device[] = [];

  readonly isOnDisk: boolean;

  /** @param isOnDisk files need that, and it takes longer */
  constructor({ isOnDisk = false } = {}) {
    this.isOnDisk = isOnDisk;
    networks.push(this);
    // The download of a file measures its waits by this.
    performance.now = () => realMs() + this.time.nowMs;
  }

  /** Starts a node that others can dial. */
  device(release: Release, name: string, options: Partial<index.NodeOptions> = {}): Promise<Device> {
    const device = new Device(this, release, name, options);
    this.devices.push(device);
    return device.start();
  }

  /** Starts the relay, which carries and stores for anybody. */
  relay(release: Release): Promise<Device> {
    const options = { listen: RELAY, relay: 'anybody', storeForAnybody: { maxBytes: 2 ** 28 } } as const;
    return this.device(release, 'relay', { ...options, storeForFriends: false });
  }

  /** Starts a node that nobody can dial, and whose keeper is the relay. */
  page(release: Release, name: string, options: Partial<index.NodeOptions> = {}): Promise<Device> {
    const asPage = { listen: false, direct: false, storeForFriends: false, keepers: [RELAY] } as const;
    return this.device(release, name, { ...asPage, ...options });
  }

  async befriend(inviter: Device, guest: Device): Promise<void> {
    await this.until(guest.node.pals.redeem(await this.until(inviter.node.pals.invite())));
    await this.settle();
  }

  until<T>(promise: Promise<T>): Promise<T> {
    return this.time.until(promise);
  }

  /** Waits for the work, and then until all that follows from it has happened. */
  async settle(...work: readonly Promise<unknown>[]): Promise<void> {
    await this.until(Promise.all(work));
    await this.time.pass(SETTLE_MS);
  }
}

export class Device {
  node!: index.HearsayNode;
  /** The release of the next start. */
  release: Release;
  /** A test takes out those that it has caused on purpose. */
  readonly problems: { readonly at: string; readonly name: string }[] = [];
  readonly #network: MixedNetwork;
  readonly #name: string;
  readonly #seed = randomBytes(32);
  readonly #storage: Pick<index.NodeOptions, 'dir' | 'store'>;
  #options: Partial<index.NodeOptions>;
  #isRunning = false;

  constructor(network: MixedNetwork, release: Release, name: string, options: Partial<index.NodeOptions>) {
    this.#network = network;
    this.release = release;
    this.#name = name;
    this.#options = (options.link ?? options.backup) === undefined ? { name, ...options } : options;
    this.#storage = network.isOnDisk ? { dir: newDir() } : { store: new MemoryLevel() };
  }

  get id(): index.PeerId {
    return this.node.id;
  }

  async start(): Promise<this> {
    const { time, memory } = this.#network;
    const { link: _link, backup: _backup, ...lasting } = this.#options;
    const starting = this.release.createNode({
      identity: this.release.identityFromSeed(this.#seed),
      ...this.#storage,
      clock: time.clockOf(0),
      transports: [memory.transport(this.#name)],
      listen: `memory://${this.#name}`,
      ...this.#options,
    });
    this.#options = lasting;
    this.node = await time.until(starting);
    this.#isRunning = true;
    this.node.events$.subscribe((event) => this.#note({ ...event, name: event.type } as index.AgentEvent));
    return this;
  }

  async stop(): Promise<void> {
    if (!this.#isRunning) return;
    this.#isRunning = false;
    await this.#network.until(this.node.close());
  }

  run<A extends index.Agent>(name: string, agent: A): Promise<index.AppOf<A>> {
    // At once, as a program does: `until` returns only when the nodes are idle.
    const watched = this.node.run(name, agent).then((app) => {
      (app as index.App).events$.subscribe((event) => this.#note(event));
      return app;
    });
    return this.#network.until(watched);
  }

  group<T = string>(name: string): Promise<index.Group<T>> {
    return this.#watch(this.node.group<T>(name));
  }

  accept<T = string>(link: string): Promise<index.Group<T>> {
    return this.#watch(this.node.accept<T>(link));
  }

  async #watch<T>(opening: Promise<index.Group<T>>): Promise<index.Group<T>> {
    const group = await this.#network.until(opening);
    group.events$.subscribe((event) => this.problems.push({ ...event, at: this.#name }));
    return group;
  }

  #note(event: index.AgentEvent): void {
    const kind = kindOf(event);
    // A dial fails whenever a friend is offline.
    const isProblem = kind !== undefined && event.name !== ('dial-failed' as string);
    if (isProblem || SUSPECT.test(event.name)) this.problems.push({ ...event, at: this.#name });
  }
}
