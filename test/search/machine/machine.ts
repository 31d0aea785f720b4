/**
 * The computer on which simulated nodes run: one event loop, one clock, one source of random bytes, and the disks.
 * The other files of this folder take the place of `#platform`, `#database` and so on, and all of them work on this
 * state. So a process runs one history at a time.
 */
import { seededRandom, type Random } from '../../../src/base/random.ts';
import { VirtualTime } from '../../../src/tools/sim/apps/virtual-time.ts';
import type { Disk } from './disk.ts';

export interface Turn {
  run: (() => void) | undefined;
}

/** The owner of the timers that a node sets without its `clock`. */
const SYSTEM = -1;

class Machine {
  time = new VirtualTime();
  random: Random = seededRandom(0);
  /** By the `dir` of a node. */
  readonly disks = new Map<string, Disk>();
  turns: Turn[] = [];
  /** How long each turn of the event loop takes, as on a busy computer. */
  turnMs = 0;
  /** The IP addresses of the host whose node is running. */
  localHosts: readonly string[] = [];
  /** Gets the errors that would end a real process. */
  uncaught: (error: unknown) => void = () => undefined;

  /** Sees each encryption. The key is a hash of it. */
  /** The signature checks of all nodes. */
  signatureChecks = 0;
  onSeal: (key: number, plaintext: Uint8Array) => void = () => undefined;

  reset(seed: number, uncaught: (error: unknown) => void): void {
    this.time = new VirtualTime(() => this.#idle());
    this.random = seededRandom(`bytes ${seed}`);
    this.disks.clear();
    this.turns = [];
    this.turnMs = 0;
    this.uncaught = uncaught;
  }

  fill<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
    for (let i = 0; i < bytes.length; i += 1) bytes[i] = this.random.below(256);
    return bytes;
  }

  guarded(run: (() => void) | undefined): void {
    try {
      run?.();
    } catch (error) {
      this.uncaught(error);
    }
  }

  async #idle(): Promise<void> {
    await promisesSettled();
    while (this.turns.length > 0)
      for (const turn of this.turns.splice(0)) {
        this.guarded(turn.run);
        await promisesSettled();
      }
  }
}

export const machine = new Machine();

/** Called from a promise job, `nextTick` runs once no such job is left. That is cheaper than a real turn. */
async function promisesSettled(): Promise<void> {
  await undefined;
  return new Promise((resolve) => process.nextTick(resolve));
}

/** The same bytes as `TextEncoder` gives, but from a pool. Nodes encode a short text for each hash. */
function encodeText(text: string = ''): Uint8Array<ArrayBuffer> {
  const { buffer, byteOffset, length } = Buffer.from(text);
  return new Uint8Array(buffer, byteOffset, length);
}

/** Gives the timers, clocks and random bytes of this process to the machine, for good. */
export function takeOverGlobals(): void {
  const timer =
    (isRepeated: boolean) =>
    (run: () => void, delayMs: number = 0) => {
      const { time } = machine;
      const fire = (): void => {
        if (isRepeated) handle.cancel = time.after(delayMs, SYSTEM, fire);
        machine.guarded(run);
      };
      const handle = { cancel: time.after(delayMs, SYSTEM, fire), unref: () => handle };
      return handle;
    };
  const clear = (handle?: { cancel(): void }): void => handle?.cancel();
  Object.assign(globalThis, {
    setTimeout: timer(false),
    setInterval: timer(true),
    clearTimeout: clear,
    clearInterval: clear,
  });
  Object.defineProperty(globalThis, 'performance', { value: { now: () => machine.time.nowMs } });
  Object.defineProperty(crypto, 'getRandomValues', {
    value: (array: ArrayBufferView) => {
      machine.fill(new Uint8Array(array.buffer, array.byteOffset, array.byteLength));
      return array;
    },
  });
  TextEncoder.prototype.encode = encodeText;
  process.on('unhandledRejection', (error) => machine.uncaught(error));
}
