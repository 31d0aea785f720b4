/** A disk, and the process of a node on it. */
import { seededRandom } from '../../../../../src/base/random.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';
import type { HearsayNode } from '../../../../../src/node/hearsay-node.ts';
import { startNode } from '../../../../../src/node/node.ts';
import type { NodeOptions } from '../../../../../src/node/options.ts';
import { SimulatedLinks } from '../../../../../src/tools/sim/apps/simulated-links.ts';
import { identityFromSeed, type Identity } from '../../../../../src/transport/identity.ts';
import { Killed } from '../device.ts';
import { Disk } from '../machine/disk.ts';
import { machine } from '../machine/machine.ts';
import type { Town } from './town.ts';

interface Deferred {
  readonly promise: Promise<never>;
  reject(error: unknown): void;
}

export class Computer {
  readonly town: Town;
  readonly label: string;
  readonly id: PeerId;
  disk: Disk = new Disk();
  copy: Disk | undefined;
  node: HearsayNode | undefined;
  links: SimulatedLinks | undefined;
  readonly #index: number;
  readonly #identity: Identity;
  #process: { isAlive: boolean; readonly ended: Deferred } | undefined;
  #starts = 0;

  constructor(town: Town, label: string) {
    const random = seededRandom(`identity ${town.seed} ${label}`);
    this.town = town;
    this.label = label;
    this.#index = town.computers.push(this) - 1;
    this.#identity = identityFromSeed(Uint8Array.from({ length: 32 }, () => random.below(256)));
    this.id = this.#identity.id;
  }

  get address(): string {
    return `memory://${this.label.toLowerCase()}`;
  }

  /** Lets time pass until a call of this node ends. @throws Killed */
  call<T>(promise: Promise<T>): Promise<T> {
    return machine.time.until(Promise.race([promise, this.#process!.ended.promise]));
  }

  async boot(options: Partial<NodeOptions>): Promise<HearsayNode> {
    const process = (this.#process = { isAlive: true, ended: deferred() });
    const clock = machine.time.clockOf(this.#index);
    const after: typeof clock.after = (delayMs, run) =>
      clock.after(delayMs, () => process.isAlive && machine.guarded(run));
    const given = { dir: this.label, identity: this.#identity, listen: this.address, transports: [], direct: false };
    machine.disks.set(this.label, this.disk);
    const starting = startNode({ ...given, keep: false, clock: { now: clock.now, after }, ...options }, undefined, {
      random: seededRandom(`node ${this.town.seed} ${this.label} ${(this.#starts += 1)}`),
      newSecret: () => machine.fill(new Uint8Array(32)),
      makeLinks: (ofLinks) => (this.links = new SimulatedLinks(this.town.wires, this.#index, ofLinks)),
    });
    return (this.node = await this.call(starting));
  }

  async stop(): Promise<void> {
    if (this.node !== undefined) await this.call(this.node.close());
    this.kill();
  }

  /** Ends the process at once. Its peers only notice the silence. */
  kill(): void {
    const process = this.#process;
    this.node = undefined;
    if (process?.isAlive !== true) return;
    process.isAlive = false;
    this.disk.process += 1;
    this.disk.crash = undefined;
    this.links?.leave();
    process.ended.reject(new Killed());
  }
}

function deferred(): Deferred {
  let reject!: (error: unknown) => void;
  const promise = new Promise<never>((_, fail) => (reject = fail));
  promise.catch(() => undefined);
  return { promise, reject };
}
