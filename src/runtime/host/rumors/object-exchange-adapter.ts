/** Connects a logged object to its exchange, and turns the exchange's progress into events. I/O adapter. */
import type { ObjectExchange, ObjectTask } from '../../../base/agent.ts';
import { HALF_ID_BYTES, readHex, writeHex, type PeerId, type RumorId } from '../../../base/ids.ts';
import type { ObjectLog } from '../../../base/object-exchange.ts';
import { CATCH_UP_WIRE } from '../../../marks/reserved-paths.ts';
import type { Exchange, RelayTerms } from '../../exchange/exchange.ts';
import type { AgentRunner } from '../agent/agent-runner.ts';

export interface ObjectExchangePort {
  readonly our: PeerId;
  readonly runner: AgentRunner;
  scheduleTurn(): void;
  /** Asks a peer to acknowledge without the usual delay. */
  nudge(peer: PeerId): void;
}

interface AckWait {
  readonly bytes: number;
  /** The number of records that must be acknowledged. */
  readonly records: number;
  readonly task: ObjectTask;
  isNudged: boolean;
}

const half = new Uint8Array(HALF_ID_BYTES);

export class ObjectExchangeAdapter implements ObjectExchange {
  readonly #port: ObjectExchangePort;
  readonly #exchange: Exchange<RelayTerms>;
  readonly #delivery: { isStuck: boolean };
  #log: ObjectLog<ObjectTask> | undefined;
  readonly #acks = new Map<PeerId, AckWait>();
  readonly #deliveries = new Map<string, { readonly number: number; readonly task: ObjectTask }>();
  /** Collects copies until its event runs, so it is no larger than the log and the rumor table. */
  #raised: { readonly copies: Map<string, number>; areAnnounced: boolean } | undefined;
  /** Rumors that crashed the process, and must not be fetched again. */
  readonly #poison = new Set<string>();

  constructor(port: ObjectExchangePort, exchange: Exchange<RelayTerms>, delivery: { isStuck: boolean }) {
    this.#delivery = delivery;
    this.#port = port;
    this.#exchange = exchange;
  }

  /** `undefined` for an object without a log. */
  get log(): ObjectLog<ObjectTask> | undefined {
    return this.#log;
  }

  get newestSubscription(): number {
    const subscribers = this.#exchange.peers.devices().filter((peer) => peer.isSubscriber || peer.hasBacklog);
    return Math.max(-1, ...subscribers.map(({ since }) => since));
  }

  attach(log: ObjectLog<ObjectTask>): void {
    this.#log = log;
    this.#raised = undefined;
    this.#acks.clear();
    this.#deliveries.clear();
    this.#exchange.appLog = {
      hopsOf: (bytes, at) => {
        const id = readHex(bytes, at, HALF_ID_BYTES);
        return this.#poison.has(id) ? Infinity : log.hopsOf(id);
      },
      reachFor: (to, id, reach, number) =>
        log.reachFor(to.id as PeerId, readHex(id, 0, HALF_ID_BYTES), reach, number <= this.#exchange.handed),
      raise: (id, reach, isAnnounced) => this.#raise(log, readHex(id, 0, HALF_ID_BYTES), reach, isAnnounced),
    };
    this.readmit();
  }

  hears(peer: PeerId): boolean {
    return this.#exchange.known(peer)?.isSubscribedTo === true;
  }

  hasConfirmed(peer: PeerId, id: string, hops: number): boolean {
    const known = this.#exchange.known(peer);
    writeHex(id, half, 0, HALF_ID_BYTES);
    return known !== undefined && this.#exchange.hasConfirmed(known, half, hops);
  }

  readmit(): void {
    this.#exchange.readmit();
  }

  retryDelivery(): boolean {
    if (!this.#delivery.isStuck) return false;
    this.#delivery.isStuck = false;
    this.#exchange.rewind(this.#exchange.handed);
    this.#port.scheduleTurn();
    return true;
  }

  pauseAcks(): void {
    const resumeAcks = this.#exchange.pauses.pauseAcks();
    const answer = (): void => {
      resumeAcks();
      this.#port.scheduleTurn();
    };
    this.#port.runner.enqueue({ handler: 'barrier', src: this.#port.our, answer });
  }

  afterAcks(peer: PeerId, bytes: number, task: ObjectTask): void {
    const log = this.#log;
    const answer = (): void => {
      const records = bytes === 0 ? (this.#exchange.known(peer)?.sending.sent ?? 0) : 0;
      if (log === this.#log) this.#acks.set(peer, { bytes, records, task, isNudged: false });
      this.#port.scheduleTurn();
    };
    this.#port.runner.enqueue({ handler: 'barrier', src: this.#port.our, answer });
  }

  afterDelivery(name: string, task: ObjectTask): void {
    this.#deliveries.set(name, { number: this.#exchange.last, task });
    this.#port.scheduleTurn();
  }

  lost(peer?: PeerId): void {
    if (this.#log !== undefined) this.later(this.#log.lost(peer));
  }

  poisoned(id: RumorId): void {
    this.#poison.add(id.slice(0, 2 * HALF_ID_BYTES));
  }

  /** Queues the tasks that are due. Call it after the exchange has served its peers. */
  serve(): void {
    for (const [id, waiting] of this.#acks) {
      const peer = this.#exchange.known(id);
      if (peer?.isSubscriber !== true) this.#acks.delete(id);
      else if (peer.sending.answers.bytes <= waiting.bytes && peer.sending.acked >= waiting.records) {
        this.#acks.delete(id);
        this.later(waiting.task);
      } else if (!waiting.isNudged && peer.sending.answers.waiting.length === 0) {
        waiting.isNudged = true;
        this.#port.nudge(id);
      }
    }
    for (const [name, { number, task }] of this.#deliveries)
      if (this.#exchange.isHanded(number) && this.#deliveries.delete(name)) this.later(task);
  }

  #raise(log: ObjectLog<ObjectTask>, id: string, reach: number, isAnnounced: boolean): void {
    if (this.#raised === undefined) {
      const raised = (this.#raised = { copies: new Map<string, number>(), areAnnounced: true });
      this.later((bowl) => {
        this.#raised = undefined;
        return log.raised(raised.copies, raised.areAnnounced)(bowl);
      });
    }
    this.#raised.copies.set(id, Math.max(reach, this.#raised.copies.get(id) ?? 0));
    this.#raised.areAnnounced &&= isAnnounced;
  }

  later(task: ObjectTask): void {
    const log = this.#log;
    // A restart of the agent attaches another log.
    const data: ObjectTask = (bowl) => (log === this.#log ? task(bowl) : []);
    const sign = { type: 'fact', mark: 'task', data } as const;
    this.#port.runner.enqueue({ handler: 'onAgent', wire: CATCH_UP_WIRE, sign, src: this.#port.our, bytes: 0 });
  }
}
