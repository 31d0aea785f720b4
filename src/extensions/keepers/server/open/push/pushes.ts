/** Runs the requests of Web Push at a keeper for anybody (docs/protocol/push.md). None waits for a push service. */
import type { PeerId } from '../../../../../base/ids.ts';
import { PUSH_RING, type PushRegistration, type PushTarget, type Ring } from '../../../push-wire.ts';
import type { PushRequest } from '../../requests.ts';
import { PushQueue, type PushQueuePort } from './push-queue.ts';
import { dueMsOf, registered, rung, withoutRoom } from './push-rules.ts';
import type { PushOutcome, PushResult, PushSender } from './push-sender.ts';
import { chargeOf, type Update } from './registrations.ts';

export interface PushesPort extends Omit<PushQueuePort, 'send'> {
  /** Whether the store has room for these further bytes of a peer. */
  fits(src: PeerId, bytes: number): boolean;
  refused(src: PeerId, reason: 'store-full' | 'unknown-push-service'): void;
}

export interface PushGauges {
  /** The open requests to the busiest service. */
  readonly sending: number;
  /** This instance's attempts since its start. */
  readonly outcomes: Readonly<Record<PushOutcome, number>>;
}

/** Hides the round trips to a remote database (our choice). */
const AT_ONCE = 8;

export class Pushes {
  readonly #sender: PushSender | undefined;
  readonly #port: PushesPort;
  readonly #queues = new Map<string, PushQueue>();
  readonly #outcomes = { sent: 0, gone: 0, busy: 0, refused: 0 };

  /** @param sender without one, registrations can only be deleted */
  constructor(sender: PushSender | undefined, port: PushesPort) {
    this.#sender = sender;
    this.#port = port;
    if (sender === undefined) return;
    const send = async (target: PushTarget): Promise<PushResult> => {
      const result = await sender.send(target, port.clock.now());
      this.#outcomes[result.outcome] += 1;
      return result;
    };
    for (const service of sender.services) this.#queues.set(service, new PushQueue(service, { ...port, send }));
  }

  get gauges(): PushGauges | undefined {
    const sending = Math.max(0, ...Array.from(this.#queues.values(), (queue) => queue.sending));
    return this.#sender && { sending, outcomes: { ...this.#outcomes } };
  }

  start(): void {
    for (const queue of this.#queues.values()) queue.wakeAt(this.#port.clock.now());
  }

  close(): void {
    for (const queue of this.#queues.values()) queue.close();
    this.#sender?.close();
  }

  /** @returns the reason for a refusal, or `undefined` once the change is committed */
  async run(src: PeerId, { mark, data }: PushRequest): Promise<string | undefined> {
    if (data === null) return void (await this.#port.registrations.delete(src));
    if (this.#sender === undefined) return 'forbidden';
    if (mark === PUSH_RING) return this.#ring(src, data);
    const service = this.#sender.serviceOf(data.target.endpoint);
    if (service !== undefined) return this.#register(src, data, service);
    this.#port.refused(src, 'unknown-push-service');
    return 'unknown-service';
  }

  async #register(src: PeerId, given: PushRegistration, service: string): Promise<string | undefined> {
    const update = await this.#port.registrations.update(src, (was) => {
      const next = registered(was, given, service, this.#port.clock.now());
      return this.#port.fits(src, chargeOf(next) - chargeOf(was)) ? next : withoutRoom(was, next);
    });
    this.#schedule(update);
    if (update.after !== undefined && update.after !== update.before) return update.after.isGone ? 'gone' : undefined;
    this.#port.refused(src, 'store-full');
    return 'full';
  }

  /** The answer does not say whether a device has push, or has muted the sender. */
  async #ring(src: PeerId, { to, isRumor }: Ring): Promise<undefined> {
    const { registrations, clock } = this.#port;
    const named = [...new Set(to)];
    const found = await registrations.of(named);
    const devices = named.filter((_, at) => rung(found[at], src, isRumor, 0) !== found[at]);
    const ring = async (device: PeerId): Promise<void> =>
      this.#schedule(await registrations.update(device, (was) => rung(was, src, isRumor, clock.now())));
    while (devices.length > 0) await Promise.all(devices.splice(0, AT_ONCE).map(ring));
  }

  #schedule({ after }: Update): void {
    if (after !== undefined) this.#queues.get(after.service)?.wakeAt(dueMsOf(after));
  }
}
