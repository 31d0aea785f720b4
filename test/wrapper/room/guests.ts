/** Whole nodes with presence, private lines and requests, on a manual clock. */
import * as z from 'zod';
import { loadAll } from '../../../src/base/util/lazy-import.ts';
import { handlers, withGossip, type AgentEvent, type Member, type Sender } from '../../../src/gossip.ts';
import type { CoreEventsOptions } from '../../../src/wrapper/option-types.ts';
import { ManualClock } from '../../support/clock.ts';
import { TestNetwork, type Remains, type TestOptions } from '../../support/core-nodes.ts';
import { inTime } from '../../support/in-time.ts';
import { turn } from '../../support/until.ts';

await loadAll();

export const EVENTS = {
  line: { schema: z.string(), signed: true },
  whisper: {
    schema: z.object({ to: z.array(z.string()), text: z.string() }),
    audience: ({ to }: { to: string[] }) => ({ to: to.map((person) => ({ person })) }),
  },
  price: { schema: z.string(), reply: z.number() },
} as const;
export const WHO = z.object({ name: z.string(), x: z.number().optional() });
export const AMONG_FRIENDS = { hear: 'mutuals', tell: 'mutuals', hops: 2 } as const;

export type Guest = Awaited<ReturnType<Venue['enter']>>;
export interface GuestOptions {
  readonly node?: TestOptions;
  readonly remains?: Remains;
  readonly app?: Partial<CoreEventsOptions<typeof EVENTS>>;
}

export class Venue {
  /** It also runs the timers of dials, which it would otherwise outrun. */
  readonly clock = Object.assign(new ManualClock(Date.now()), { isVirtual: true });
  readonly network = new TestNetwork();
  #relay: ReturnType<TestNetwork['node']> | undefined;

  #startRelay(remains?: Remains): ReturnType<TestNetwork['node']> {
    // As under `hearsay relay`.
    const limits = { maxCalls: 1_000, maxCallsPerCallee: 64 };
    return this.network.node('relay', { clock: this.clock, relay: 'anybody', discover: false, limits }, remains);
  }

  /** @returns a function that starts the relay again */
  async stopRelay(): Promise<() => Promise<unknown>> {
    const relay = await this.#relay!;
    await inTime(this.clock, relay.close());
    return () => (this.#relay = this.#startRelay(relay.remains));
  }

  /** A member who, like a page, is reached only through the relay. */
  async enter(name: string, given: GuestOptions = {}) {
    const { clock } = this;
    const relay = await (this.#relay ??= this.#startRelay());
    const options: TestOptions = { clock, listen: false, direct: false, bootstrap: relay.addresses, ...given.node };
    const node = await this.network.node(name, options, given.remains);
    const guest = {
      node,
      id: node.id,
      lines: [] as string[],
      whispers: [] as string[],
      asked: [] as string[],
      senders: [] as Sender[],
      events: [] as AgentEvent[],
      changes: [] as string[],
      all: [] as readonly Member<z.infer<typeof WHO>>[],
      onLine: (_text: string, _sender: Sender): unknown => undefined,
      onWhisper: (): unknown => undefined,
      priceOf: (item: string): number | Promise<number> => item.length,
      names: (): string =>
        guest.all
          .map(({ value }) => value.name)
          .sort()
          .join(' '),
      told: (name: string): unknown[] =>
        guest.events.filter((event) => event.name === name).map(({ value, reason }) => value ?? reason),
      close: (): Promise<void> => inTime(clock, node.close()),
    };
    const object = {
      line: (text: string, sender: Sender) => (guest.lines.push(text), guest.onLine(text, sender)),
      whisper: ({ text }: { text: string }, sender: Sender) => (
        guest.whispers.push(text),
        guest.senders.push(sender),
        guest.onWhisper()
      ),
      price: (item: string, sender: Sender) => (
        guest.asked.push(item),
        guest.senders.push(sender),
        guest.priceOf(item)
      ),
    };
    const routes = { line: { receive: 'line' }, whisper: { receive: 'whisper' }, price: { receive: 'price' } } as const;
    const config = { events: EVENTS, hear: 'anybody', tell: 'anybody', ...given.app } as const;
    const app = await node.run('room', withGossip(handlers(object, routes), { ...config, presence: WHO }));
    app.events$.subscribe((event) => guest.events.push(event));
    app.members$.subscribe(({ all, joined, left }) => {
      guest.all = all;
      guest.changes.push(...joined.map(({ value }) => `+${value.name}`), ...left.map(({ value }) => `-${value.name}`));
    });
    await app.present({ name });
    const whisper = (to: { id: string } | readonly { id: string }[], text: string): Promise<unknown> =>
      app.publish('whisper', { to: [to].flat().map(({ id }) => id), text });
    return Object.assign(guest, { app, whisper });
  }

  /** A member without a relay, whom friends can dial. */
  friend(name: string, given: GuestOptions = {}): Promise<Guest> {
    const node = { listen: `memory://${name}`, bootstrap: [], ...given.node };
    return this.enter(name, { ...given, node, app: { ...AMONG_FRIENDS, ...given.app } });
  }

  /** Lets members enter one by one, and waits until the room is quiet. */
  async fill(count: number, given?: GuestOptions): Promise<Guest[]> {
    const guests: Guest[] = [];
    for (let number = 0; number < count; number += 1) {
      guests.push(await this.enter(`m${number}`, given));
      await this.pass(500);
    }
    await this.pass(11_000);
    return guests;
  }

  /** Lets the nodes finish their work before each step of the clock. */
  async pass(ms: number, stepMs = 250): Promise<void> {
    for (let left = ms; ; left -= stepMs) {
      do for (let count = 0; count < 5; count += 1) await turn();
      while (process.getActiveResourcesInfo().includes('Immediate'));
      if (left <= 0) return;
      this.clock.advance(Math.min(left, stepMs));
    }
  }

  /** @returns the promise's value, or its error's `value` or `code`, or `pending` */
  async outcomeAfter(ms: number, promise: Promise<unknown>): Promise<unknown> {
    let outcome: unknown = 'pending';
    promise.then(
      (value) => (outcome = value),
      (error: { code?: string; value?: unknown }) =>
        (outcome = error.code === 'HEARSAY_REFUSED' ? error.value : error.code),
    );
    await this.pass(ms);
    return outcome;
  }
}

/** A member to whom the first one has no link. */
export function farFrom(guest: Guest, others: readonly Guest[]): Guest {
  const far = others.find(({ id }) => id !== guest.id && !guest.app.status.online.some((one) => one.id === id));
  if (far === undefined) throw new Error('All members are neighbours.');
  return far;
}
