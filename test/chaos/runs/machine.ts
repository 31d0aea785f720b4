/** A machine that runs visitor.ts on a `VolatileDisk`. */
import type { Random } from '../../../src/base/random.ts';
import { NodeProcess } from './node-process.ts';
import type { NodeState } from './numbers.ts';
import type { Verb, VisitorOptions } from './visitor.ts';
import { VolatileDisk } from './volatile-disk.ts';

export const ANY_PORT = 'ws://127.0.0.1:0';
export const RELAY = { listen: ANY_PORT, relay: 'anybody', storeForAnybody: { maxBytes: 100_000_000 } } as const;

export class Machine {
  readonly #options: VisitorOptions & { readonly dir: string };
  readonly #module: string;
  readonly #disk: VolatileDisk;
  #process: NodeProcess<Verb> | undefined;

  /** @param module where visitor.ts is built */
  constructor(options: VisitorOptions & { readonly dir: string }, module: string = 'visitor.js') {
    this.#options = options;
    this.#module = module;
    this.#disk = new VolatileDisk(options.dir);
  }

  /** Resolves with the node's address. @param changed options for this start alone */
  start(changed?: Partial<VisitorOptions>): Promise<string> {
    const options = JSON.stringify({ ...this.#options, ...changed });
    this.#process = new NodeProcess(this.#module, [options], this.#disk.command);
    return this.#process.ready;
  }

  ask(verb: Verb, value?: string): Promise<unknown> {
    return this.#process?.ask(verb, value) ?? Promise.reject(new Error('The machine has not started.'));
  }

  async state(): Promise<NodeState> {
    return (await this.ask('state')) as NodeState;
  }

  async befriend(guest: Machine): Promise<void> {
    await guest.ask('redeem', (await this.ask('invite')) as string);
  }

  async kill(): Promise<void> {
    await this.#process?.kill();
  }

  /** @param random see `VolatileDisk.losePower` */
  async losePower(random?: Random): Promise<void> {
    await this.kill();
    this.#disk.losePower(random);
  }
}
