/** A disk, and the process of a node on it. */
import { seededRandom } from '../../../../../src/base/random.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';
import type { HearsayNode } from '../../../../../src/node/hearsay-node.ts';
import { startNode } from '../../../../../src/node/node.ts';
import type { NodeOptions } from '../../../../../src/node/options.ts';
import { SimulatedLinks } from '../../../../../src/tools/sim/apps/simulated-links.ts';
import { identityFromSeed, type Identity } from '../../../../../src/transport/identity.ts';
import { Links, type AnyLinks } from '../../../../../src/transport/links/links.ts';
import { Killed } from '../device.ts';
import { Disk } from '../machine/disk.ts';
import { machine } from '../machine/machine.ts';
import type { Town } from './town.ts';
import { Uplink } from './uplink.ts';

interface Deferred {
  readonly promise: Promise<never>;
  reject(error: unknown): void;
}

export class Computer {
  readonly town: Town;
  readonly label: string;
  disk: Disk = new Disk();
  copy: Disk | undefined;
  node: HearsayNode | undefined;
  links: AnyLinks | undefined;
  uplink: Uplink | undefined;
  protected networkId = '';
  readonly #index: number;
  #identity: Identity;
  #process: { isAlive: boolean; readonly ended: Deferred } | undefined;
  #starts = 0;

  constructor(town: Town, label: string) {
    const random = seededRandom(`identity ${town.seed} ${label}`);
    this.town = town;
    this.label = label;
    this.#index = town.computers.push(this) - 1;
    this.#identity = identityFromSeed(Uint8Array.from({ length: 32 }, () => random.below(256)));
  }

  get id(): PeerId {
    return this.#identity.id;
  }

  renewIdentity(): void {
    this.#identity = identityFromSeed(machine.fill(new Uint8Array(32)));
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
    this.uplink = this.town.isEveryday ? new Uplink(this.town, this.label) : undefined;
    const asPage = this.uplink && { listen: false as const, transports: [this.uplink] };
    const starting = startNode(
      { ...given, ...asPage, keep: false, clock: { now: clock.now, after }, ...options },
      undefined,
      {
        random: seededRandom(`node ${this.town.seed} ${this.label} ${(this.#starts += 1)}`),
        newSecret: () => machine.fill(new Uint8Array(32)),
        makeLinks: (ofLinks) => {
          this.networkId = ofLinks.networkId;
          // Simulated links are cheaper, but find each peer without an address.
          this.links = this.town.isEveryday
            ? new Links({ ...ofLinks, timers: { now: () => machine.time.nowMs, after } })
            : new SimulatedLinks(this.town.wires, this.#index, ofLinks);
          return this.links;
        },
      },
    );
    return (this.node = await this.call(starting));
  }

  async stop(): Promise<void> {
    if (this.node !== undefined) await this.call(this.node.close());
    this.kill();
  }

  /** Ends the process at once. Over simulated links, its peers only notice the silence. */
  kill(): void {
    const process = this.#process;
    this.node = undefined;
    if (process?.isAlive !== true) return;
    process.isAlive = false;
    this.disk.process += 1;
    this.disk.crash = undefined;
    if (this.links instanceof SimulatedLinks) this.links.leave();
    this.uplink?.end();
    process.ended.reject(new Killed());
  }
}

function deferred(): Deferred {
  let reject!: (error: unknown) => void;
  const promise = new Promise<never>((_, fail) => (reject = fail));
  promise.catch(() => undefined);
  return { promise, reject };
}
