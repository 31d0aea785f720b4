/**
 * Asks a relay who is there before dialling its circuits, so that absent peers cost no socket each. The queries use a
 * connection of their own, which is as anonymous as a dial: on the node's link, they would name its friends to the
 * relay. I/O adapter.
 */
import { pageHost } from '#platform';
import type { Clock } from '../../../base/clock.ts';
import { assertNever } from '../../../base/errors.ts';
import { isRelayAddress, pathSuffixIn, reservationIdIn, standbyAddress } from '../../../transport/address/url-paths.ts';
import { unlessAborted, unreachable, type Connection, type Transport } from '../../../transport/transport.ts';
import { PresenceBatcher, type PresenceEffect, type PresenceInput } from './presence-batcher.ts';

interface Dial {
  readonly call: string;
  decide(shouldDial: boolean): void;
}

export class PresenceClient {
  readonly #clock: Clock;
  readonly #mayAsk: (url: string) => boolean;
  readonly #relays = new Map<string, RelayQueries>();

  /** @param mayAsk whether to ask the relay at this URL. It must hold only for a bounded set that the user named */
  constructor(clock: Clock, mayAsk: (url: string) => boolean) {
    this.#clock = clock;
    this.#mayAsk = mayAsk;
  }

  /** Wraps a transport's `dial`. The dial of an absent peer fails as it would at the relay. */
  wrap(inner: Transport): Transport {
    return {
      schemes: inner.schemes,
      listen: (...all) => inner.listen(...all),
      dial: (address, signal, ...others) => {
        const dial = (): Promise<Connection> => inner.dial(address, signal, ...others);
        const path = pathSuffixIn(address);
        const url = address.slice(0, -path.length);
        const call = isRelayAddress(address) && this.#mayAsk(url) ? reservationIdIn(path) : undefined;
        if (call === undefined) return dial();
        const relay = this.#relays.get(url) ?? new RelayQueries(inner, url, this.#clock);
        this.#relays.set(url, relay);
        return relay.dial(call, address, signal, dial);
      },
    };
  }

  /** Ends all connections and timers. A later dial begins anew. */
  reset(): void {
    for (const relay of this.#relays.values()) relay.step({ type: 'Reset' });
  }
}

class RelayQueries {
  readonly #batcher = new PresenceBatcher<Dial>();
  readonly #transport: Transport;
  readonly #url: string;
  readonly #clock: Clock;
  #pendingDials = 0;
  /** A browser prints each failed dial in its console, so a page asks first once one has failed. */
  #mustAsk = false;
  #connection: Connection | undefined;
  #abort = new AbortController();
  #cancelTimer: () => void = () => undefined;

  constructor(transport: Transport, url: string, clock: Clock) {
    this.#transport = transport;
    this.#url = url;
    this.#clock = clock;
  }

  async dial(call: string, address: string, signal: AbortSignal, dial: () => Promise<Connection>): Promise<Connection> {
    // A connection for one query would cost as much as the dial.
    const isAlone = this.#pendingDials === 0 && this.#batcher.isClosed && !this.#mustAsk;
    this.#pendingDials += 1;
    try {
      if (isAlone || (await unlessAborted(this.#ask(call), address, signal))) return await dial();
      throw unreachable(address);
    } catch (error) {
      this.#mustAsk = pageHost() !== undefined;
      throw error;
    } finally {
      this.#pendingDials -= 1;
    }
  }

  step(input: PresenceInput<Dial>): void {
    for (const effect of this.#batcher.step(input)) this.#perform(effect);
  }

  #ask(call: string): Promise<boolean> {
    return new Promise((decide) => this.step({ type: 'Asked', dial: { call, decide } }));
  }

  #perform(effect: PresenceEffect<Dial>): void {
    switch (effect.type) {
      case 'Open':
        this.#abort = new AbortController();
        return void this.#open(this.#abort.signal);
      case 'Send':
        return this.#connection?.send(effect.message);
      case 'Close':
        this.#cancelTimer();
        this.#abort.abort();
        return this.#connection?.terminate();
      case 'Decide':
        return effect.dial.decide(effect.shouldDial);
      case 'SetTimer':
        this.#cancelTimer();
        this.#cancelTimer = this.#clock.after(effect.delayMs, () => this.step({ type: 'TimerFired' }));
        return undefined;
      default:
        return assertNever(effect);
    }
  }

  async #open(signal: AbortSignal): Promise<void> {
    const report = (input: PresenceInput<Dial>): void => (signal.aborted ? undefined : this.step(input));
    const connection = await this.#transport.dial(standbyAddress(this.#url), signal).catch(() => undefined);
    if (connection === undefined) return report({ type: 'Lost' });
    if (signal.aborted) return connection.terminate();
    this.#connection = connection;
    connection.listen({
      onMessage: (message) => report({ type: 'Received', message }),
      onClose: () => report({ type: 'Lost' }),
    });
    report({ type: 'Opened' });
  }
}
