/**
 * Runs circles of four pals as processes, and kills and restarts one of them at a time while all publish, in two apps
 * and in a group. In the end, every committed number must have reached the whole group, and must have changed each
 * state once. With `cutsPower`, each kill is a power cut.
 */
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seededRandom, type Random } from '../../../src/base/random.ts';
import type { Verb } from './child.ts';
import { NodeProcess } from './node-process.ts';
import type { NodeState } from './numbers.ts';
import { after, settled, verdictOf, type Groups, type RunOptions, type Verdict } from './verdict.ts';
import { VolatileDisk } from './volatile-disk.ts';

const NODES = 4;
/**
 * Our choice. A kill takes as long as the start of a process, for which one group alone would leave the other cores
 * idle.
 */
const GROUPS = 3;
/** The longest time between a start and the next kill. */
const MAX_LIFE_MS = 200;
/**
 * Numbers that each node publishes after a start. Our choice: that takes 320 ms, so the next kill comes in the middle.
 * Without a bound, a busy machine would spend its time on numbers instead of kills.
 */
const NUMBERS_PER_START = 8;

export interface KillOptions extends RunOptions {
  readonly cutsPower?: boolean;
  /** How many run at once. */
  readonly circles?: number;
}

export async function runKills(options: KillOptions): Promise<Verdict> {
  const { count, seed, progress, circles = GROUPS } = options;
  const beganMs = Date.now();
  const dir = await mkdtemp(join(tmpdir(), 'hearsay-chaos-'));
  const groups = Array.from(
    { length: Math.min(circles, count) },
    (_, index) => new Group(join(dir, String(index)), seededRandom(`${seed}/${index}`), options),
  );
  let done = 0;
  const killed = (): void => progress?.((done += 1));
  const run = async (group: Group, index: number): Promise<Groups> => {
    await group.begin();
    for (let kills = shareOf(count, groups.length, index); kills > 0; kills -= 1) {
      await group.killOne();
      killed();
    }
    return group.end();
  };
  try {
    return verdictOf(options, (await Promise.all(groups.map(run))).flat(), beganMs);
  } finally {
    await Promise.all(groups.map((group) => group.kill()));
    await rm(dir, { recursive: true, force: true });
  }
}

class Group {
  readonly #dir: string;
  readonly #random: Random;
  readonly #durability: RunOptions['durability'];
  readonly #disks: readonly VolatileDisk[];
  readonly #nodes: NodeProcess<Verb>[] = [];
  readonly #addresses: string[] = [];

  constructor(dir: string, random: Random, { durability, cutsPower }: KillOptions) {
    this.#dir = dir;
    this.#random = random;
    this.#durability = durability;
    this.#disks = Array.from({ length: cutsPower ? NODES : 0 }, (_, index) => new VolatileDisk(join(dir, `${index}`)));
  }

  async begin(): Promise<void> {
    await mkdir(this.#dir, { recursive: true });
    await Promise.all(Array.from({ length: NODES }, (_, index) => this.#start(index)));
    for (const [i, node] of this.#nodes.entries()) {
      for (const other of this.#nodes.slice(i + 1)) await other.ask('redeem', (await node.ask('invite')) as string);
    }
    for (const other of this.#nodes.slice(1)) await other.ask('join', (await this.#nodes[0]?.ask('let-in')) as string);
    await this.#publish();
  }

  /**
   * Kills a node and restarts it. Does not wait until it has found the others, so the next kill may come before that.
   */
  async killOne(): Promise<void> {
    await after(this.#random.below(MAX_LIFE_MS));
    const index = this.#random.below(NODES);
    await this.#nodes[index]?.kill();
    this.#disks[index]?.losePower(this.#random.below(2) === 0 ? this.#random : undefined);
    await this.#start(index);
    await this.#publish();
  }

  /** Stops publishing, and waits until everything is heard. */
  async end(): Promise<Groups> {
    await Promise.all(this.#nodes.map((node) => node.ask('stop')));
    return settled(async () => {
      const states = (await Promise.all(this.#nodes.map((node) => node.ask('states')))) as (readonly NodeState[])[];
      return states[0]!.map((_app, i) => states.map((ofNode) => ofNode[i]!));
    });
  }

  async kill(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.kill()));
  }

  async #publish(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.ask('publish', String(NUMBERS_PER_START))));
  }

  async #start(index: number): Promise<void> {
    const listen = this.#addresses[index] ?? 'ws://127.0.0.1:0';
    const args = [join(this.#dir, String(index)), String(index), listen, this.#durability ?? ''];
    const node = new NodeProcess<Verb>('child.js', args, this.#disks[index]?.command);
    this.#nodes[index] = node;
    // It keeps its port, if it can, so that the others find it again.
    this.#addresses[index] = (await node.ready).replace(/#.*/, '');
  }
}

/** The kills of one group. The first groups take the remainder. */
function shareOf(count: number, groups: number, index: number): number {
  return Math.floor(count / groups) + (index < count % groups ? 1 : 0);
}
