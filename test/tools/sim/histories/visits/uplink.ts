/** The transport of one process that can dial only relays, as a page does. Links to friends are circuits there. */
import { unreachable, type Connection, type Transport } from '../../../../../src/transport/transport.ts';
import type { Town } from './town.ts';

export class Uplink implements Transport {
  readonly schemes = ['memory'];
  /** Once this many more bytes have passed, in either direction, all further ones are lost. */
  leftBytes = Infinity;
  onReceived: (() => void) | undefined;
  readonly #town: Town;
  readonly #host: string;
  readonly #connections: Connection[] = [];
  #isOver = false;

  constructor(town: Town, host: string) {
    this.#town = town;
    this.#host = host;
  }

  readonly listen = (address: string): Promise<never> => Promise.reject(unreachable(address));

  readonly dial = async (address: string, signal: AbortSignal): Promise<Connection> => {
    const url = address.split('/', 3).join('/');
    const relay = this.#town.relayAt(url);
    if (relay?.node === undefined || this.#isOver) throw unreachable(address);
    const connection = await relay.network.transport(this.#host).dial(address.replace(url, relay.address), signal);
    this.#connections.push(connection);
    if (this.#isOver) connection.terminate();
    return this.#metered(connection);
  };

  /** The process has ended, and the system resets its sockets. */
  end(): void {
    this.#isOver = true;
    for (const connection of this.#connections.splice(0)) connection.terminate();
  }

  #metered(connection: Connection): Connection {
    const send = connection.send.bind(connection);
    const listen = connection.listen.bind(connection);
    const passes = ({ length }: Uint8Array): boolean => (this.leftBytes -= length) >= 0;
    connection.send = (message) => void (passes(message) && send(message));
    connection.listen = (listener) =>
      listen({
        onMessage: (message) => {
          if (passes(message)) listener.onMessage(message);
          this.onReceived?.();
        },
        onClose: (reason) => void (this.#isOver || listener.onClose(reason)),
        ...(listener.onSent && { onSent: () => listener.onSent?.() }),
      });
    return connection;
  }
}
