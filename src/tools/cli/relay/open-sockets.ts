/** The inbound WebSockets of a relay, for its gauges and its shutdown. The transport bounds their number. */
import { randomUUID } from 'node:crypto';
import { hostPrefix } from '../../../transport/address/address.ts';
import type { InboundSocket, RelayInstance } from '../../../transport/ws/ws.ts';

export class OpenSockets implements RelayInstance {
  readonly token: string = randomUUID();
  /** Since the start. */
  acceptedCount = 0;
  readonly #prefixes = new Map<InboundSocket, string>();

  get size(): number {
    return this.#prefixes.size;
  }

  get ofBusiestAddress(): number {
    const counts = new Map<string, number>();
    for (const prefix of this.#prefixes.values()) counts.set(prefix, (counts.get(prefix) ?? 0) + 1);
    return [...counts.values()].reduce((most, count) => Math.max(most, count), 0);
  }

  accepted(socket: InboundSocket, host: string): void {
    this.acceptedCount += 1;
    this.#prefixes.set(socket, hostPrefix(host));
    socket.once('close', () => this.#prefixes.delete(socket));
  }

  destroy(): void {
    for (const socket of this.#prefixes.keys()) socket.destroy();
  }
}
