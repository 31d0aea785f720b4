/** A keeper for anybody, which can lie about what it has. */
import { dataIn, encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import { decodeMessage, encodeMessage } from '../../../../../src/network/peers/wire/messages.ts';
import { machine } from '../machine/machine.ts';
import { Computer } from './computer.ts';

/** `replay` also serves items that it has served before, from any chain and to anybody. */
export type Lie = 'replay' | 'withhold' | 'garble';

export const QUOTA_BYTES = 2 ** 26;

export class Relay extends Computer {
  quotaBytes = QUOTA_BYTES;
  lie: Lie | undefined;
  readonly #served: Uint8Array[] = [];

  get isHonest(): boolean {
    return this.node !== undefined && this.lie === undefined;
  }

  async start(): Promise<void> {
    await this.boot({ storeForAnybody: { maxBytes: 2 ** 30, quotaBytes: this.quotaBytes } });
    const links = this.links!;
    const send = links.send.bind(links);
    links.send = (peer, head, rest = new Uint8Array(0)) =>
      this.#inPlaceOf(Buffer.concat([head, rest])).every((message) => send(peer, message));
  }

  #inPlaceOf(bytes: Uint8Array): readonly Uint8Array[] {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok || decoded.message.type !== 'Fact' || decoded.message.mark !== 'item') return [bytes];
    const { message } = decoded;
    const { random } = machine;
    const item = Uint8Array.from(dataIn(message.payload) as Uint8Array);
    const asFact = (one: Uint8Array): Uint8Array => encodeMessage({ ...message, payload: encodePayload(one) });
    this.#served.push(item);
    if (this.lie === undefined || random.below(2) === 0) return [bytes];
    if (this.lie === 'withhold') return [];
    if (this.lie === 'replay')
      return [...this.#served.filter(() => random.below(4) === 0).slice(-40), item].map(asFact);
    const at = random.below(item.length);
    return [asFact(item.with(at, item[at]! ^ 1))];
  }
}
