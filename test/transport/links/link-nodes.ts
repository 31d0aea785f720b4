/** Nodes with links and nothing else, on a memory network, for tests. */
import { jest } from '@jest/globals';
import { processClock } from '../../../src/base/clock.ts';
import type { HearsayError } from '../../../src/base/errors.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import { nodeLimits, type NodeLimits } from '../../../src/base/limits.ts';
import { createIdentity, type Identity } from '../../../src/transport/identity.ts';
import { Links } from '../../../src/transport/links/links.ts';
import type { LinksOptions } from '../../../src/transport/links/options.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import type { Connection, Transport } from '../../../src/transport/transport.ts';

export const NOW_MS: number = Date.UTC(2026, 10, 20);
export const DAY_MS: number = 24 * 60 * 60 * 1000;

const opened: Links[] = [];

/** Call it after each test. Closes all links, and restores the real clock. */
export async function closeLinks(): Promise<void> {
  jest.restoreAllMocks();
  jest.useRealTimers();
  await Promise.all(opened.splice(0).map((links) => links.close()));
}

export interface Plan extends Partial<Pick<LinksOptions, 'networkId' | 'networkKey' | 'now' | 'probesOnSend' | 'vet'>> {
  readonly identity?: Identity;
  readonly limits?: Partial<NodeLimits>;
}

/** The links of one node, and a record of their events, in order. */
export class Node {
  readonly identity: Identity;
  readonly links: Links;
  readonly events: string[] = [];
  readonly messages: Uint8Array[] = [];
  readonly errors: HearsayError[] = [];
  readonly book = new Map<PeerId, string[]>();
  onMessage: (peer: PeerId, message: Uint8Array) => void = () => undefined;
  onUp: (peer: PeerId) => void = () => undefined;

  constructor(transport: Transport, { identity = createIdentity(), limits: given, ...rest }: Plan = {}) {
    this.identity = identity;
    this.links = new Links({
      identity,
      networkId: 'test',
      transports: [transport],
      limits: nodeLimits(given),
      now: () => NOW_MS,
      timers: processClock,
      addressesOf: (peer) => this.book.get(peer) ?? [],
      events: {
        onUp: (peer, { dialled, host }) => {
          this.events.push(`up ${dialled ?? `from ${host}`}`);
          this.onUp(peer);
        },
        onMoved: () => undefined,
        onDown: (_peer, reason) => this.events.push(`down ${reason}`),
        onMessage: (peer, message) => {
          this.messages.push(message);
          this.onMessage(peer, message);
        },
        onRefused: (reason, host) => this.events.push(`refused ${reason} from ${host}`),
        onDialFailed: (_peer, address, error) => {
          this.errors.push(error);
          this.events.push(`dial failed ${address}`);
        },
        onWoken: () => undefined,
        onBulkPiece: () => undefined,
        onDrained: () => this.events.push('drained'),
      },
      ...rest,
    });
    opened.push(this.links);
  }

  get id(): PeerId {
    return this.identity.id;
  }
}

/** Waits until no message is on its way in memory. */
export async function settle(turns = 20): Promise<void> {
  for (let i = 0; i < turns; i += 1) await new Promise((resolve) => setImmediate(resolve));
}

export async function errorOf(promise: Promise<unknown>): Promise<HearsayError> {
  return promise.then(
    () => {
      throw new Error('expected a rejection');
    },
    (error: HearsayError) => error,
  );
}

/** Ann and Bob on one network. Bob listens on memory://bob. */
export async function pair(ann: Plan = {}, bob: Plan = {}): Promise<{ network: MemoryNetwork; ann: Node; bob: Node }> {
  const network = new MemoryNetwork();
  const nodes = { network, ann: new Node(network.transport('ann'), ann), bob: new Node(network.transport('bob'), bob) };
  await nodes.bob.links.listen('memory://bob');
  return nodes;
}

/** A connection to Bob from a host that does not speak hearsay. */
export async function stranger(
  network: MemoryNetwork,
  host = 'mallory',
): Promise<{ connection: Connection; events: string[] }> {
  const connection = await network.transport(host).dial('memory://bob', new AbortController().signal);
  const events: string[] = [];
  connection.listen({
    onMessage: ({ length }) => events.push(`${length} bytes`),
    onClose: (reason) => events.push(reason),
  });
  return { connection, events };
}

/** A clock that the test moves. Messages in memory arrive between two steps. */
export class Time {
  nowMs = 0;

  constructor() {
    jest.useFakeTimers({
      doNotFake: ['setImmediate', 'clearImmediate', 'nextTick', 'queueMicrotask', 'performance', 'Date'],
    });
    jest.spyOn(performance, 'now').mockImplementation(() => this.nowMs);
  }

  async pass(ms: number, stepMs = 50): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= stepMs) {
      this.nowMs += Math.min(leftMs, stepMs);
      jest.advanceTimersByTime(Math.min(leftMs, stepMs));
      await settle(8);
    }
  }

  /** Simulates a blocked event loop. Timers that came due fire at its end, before any socket is read. */
  hang(ms: number): void {
    this.nowMs += ms;
    jest.advanceTimersByTime(ms);
  }
}

export const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);
