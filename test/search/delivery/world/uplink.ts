/** The network connection of one computer, which can be down or slow, or fall silent. */
import { unreachable, type Connection, type Listening, type Transport } from '../../../../src/transport/transport.ts';
import { machine } from '../../machine/machine.ts';

export class Uplink {
  /** Once this many more bytes have passed, in either direction, all further ones are lost. */
  leftBytes = Infinity;
  /** How much longer each sent message takes, on the connections from now on. */
  delayMs = 0;
  /** The length of the last time offline. */
  outageMs = 0;
  #isOffline = false;
  #offlineSinceMs = 0;
  #current: Transport | undefined;
  readonly #inner: Transport;
  readonly #connections: Connection[] = [];
  readonly #listenings: Listening[] = [];

  constructor(inner: Transport) {
    this.#inner = inner;
  }

  get isGood(): boolean {
    return !this.#isOffline && this.leftBytes === Infinity && this.delayMs === 0;
  }

  /** The transport of a new process. */
  open(): Transport {
    const isUp = (): boolean => this.#current === transport && !this.#isOffline;
    const adopt = (connection: Connection): Connection => {
      if (isUp()) this.#meter(connection);
      else connection.terminate();
      return connection;
    };
    const transport: Transport = {
      schemes: ['memory'],
      listen: async (address, take, visit) => {
        if (this.#current !== transport) throw unreachable(address);
        const listening = await this.#inner.listen(
          address,
          (connection) => take(adopt(connection)),
          visit &&
            ((visitor) => {
              const admit = (): Connection | undefined => {
                const connection = visitor.admit();
                return connection && adopt(connection);
              };
              visit({ ...visitor, admit });
            }),
        );
        this.#listenings.push(listening);
        if (this.#current !== transport) await listening.close();
        return listening;
      },
      dial: (address, signal) =>
        isUp() ? this.#inner.dial(address, signal).then(adopt) : Promise.reject(unreachable(address)),
    };
    this.#current = transport;
    return transport;
  }

  /** The process has ended, and the system resets its sockets. */
  close(): void {
    this.#current = undefined;
    for (const listening of this.#listenings.splice(0)) void listening.close();
    this.#reset();
  }

  goOffline(): void {
    this.#isOffline = true;
    this.#offlineSinceMs = machine.time.nowMs;
    this.#reset();
  }

  mend(): void {
    if (this.leftBytes < 0) this.#reset();
    if (this.#isOffline) this.outageMs = machine.time.nowMs - this.#offlineSinceMs;
    this.#isOffline = false;
    this.leftBytes = Infinity;
    this.delayMs = 0;
  }

  #reset(): void {
    for (const connection of this.#connections.splice(0)) connection.terminate();
  }

  #meter(connection: Connection): void {
    const { delayMs } = this;
    const owner = this.#current;
    const send = connection.send.bind(connection);
    const listen = connection.listen.bind(connection);
    const passes = ({ length }: Uint8Array): boolean => (this.leftBytes -= length) >= 0;
    this.#connections.push(connection);
    connection.send = (message) => {
      if (delayMs > 0) setTimeout(() => send(message), delayMs);
      else if (passes(message)) send(message);
    };
    connection.listen = (listener) =>
      listen({
        onMessage: (message) => void (passes(message) && listener.onMessage(message)),
        onClose: (reason) => void (this.#current === owner && listener.onClose(reason)),
        ...(listener.onSent && { onSent: () => listener.onSent?.() }),
      });
  }
}
