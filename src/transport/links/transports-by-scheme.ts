/** Picks the transport for an address, by its scheme. */
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { parseAddress } from '../address/address.ts';
import { isBrokerAddress } from '../address/url-paths.ts';
import { handshakeError } from '../channel/failure-reasons.ts';
import {
  unreachable,
  type Connection,
  type DialStep,
  type Listening,
  type Transport,
  type Visitor,
} from '../transport.ts';

export class TransportsByScheme {
  readonly #transports = new Map<string, Transport>();

  /** If two transports serve one scheme, the first wins. */
  constructor(transports: readonly Transport[]) {
    for (const transport of transports) {
      for (const scheme of transport.schemes)
        if (!this.#transports.has(scheme)) this.#transports.set(scheme, transport);
    }
  }

  /** @throws HearsayError `HEARSAY_BAD_ADDRESS`, or the transport's own error */
  async listen(
    address: string,
    onConnection: (connection: Connection) => void,
    onVisitor: ((visitor: Visitor) => void) | undefined,
    secret: Uint8Array,
    onRefused: (reason: string, host: string) => void,
    isOwnPort?: boolean,
  ): Promise<Listening> {
    const { url, scheme } = parseAddress(address);
    return this.#serving(scheme, address).listen(url, onConnection, onVisitor, secret, onRefused, isOwnPort);
  }

  /** Dials with the scheme's transport. Any error but a `HearsayError` is wrapped in `HEARSAY_UNREACHABLE`. */
  async dial(
    address: string,
    expected: PeerId | undefined,
    signal: AbortSignal,
    admits?: (ip: string) => boolean,
    onStep?: (step: DialStep) => void,
  ): Promise<Connection> {
    const { url, scheme, peer } = parseAddress(address);
    if (peer !== undefined && peer !== expected) throw handshakeError({ reason: 'wrong-peer' }, address);
    try {
      return await this.#serving(scheme, address).dial(url, signal, admits, onStep);
    } catch (cause) {
      throw cause instanceof HearsayError ? cause : unreachable(address, cause);
    }
  }

  #serving(scheme: string, address: string): Transport {
    const transport = this.#transports.get(scheme);
    if (transport !== undefined) return transport;
    if (isBrokerAddress(address)) {
      const message = `${address} is at an MQTT broker. To dial it, give this node \`mqttTransport\` from hearsay/mqtt.`;
      throw new HearsayError('HEARSAY_NOT_SUPPORTED', { field: 'address', message, value: address });
    }
    // URL schemes such as `door+ws` are internal to the relay client (network/relay/relay-client.ts).
    const schemes = [...this.#transports.keys()].filter((each) => !each.startsWith('door+'));
    const rule = `to begin with one of ${schemes.map((each) => `${each}://`).join(', ')}`;
    throw new HearsayError('HEARSAY_BAD_ADDRESS', { field: 'address', rule, value: address });
  }
}
