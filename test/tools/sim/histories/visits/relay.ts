/** A keeper for anybody, which can lie about what it has. */
import { dataIn, encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import { decodeMessage, encodeMessage } from '../../../../../src/network/peers/wire/messages.ts';
import { MemoryNetwork } from '../../../../../src/transport/memory-transport.ts';
import { machine } from '../machine/machine.ts';
import { Computer } from './computer.ts';

/** `replay` also serves items that it has served before, from any chain and to anybody. */
export type Lie = 'replay' | 'withhold' | 'garble';

export const QUOTA_BYTES = 2 ** 26;

export const SMALLEST_STORE_BYTES = 1_000_000;

export class Relay extends Computer {
  quotaBytes = QUOTA_BYTES;
  lie: Lie | undefined;
  /** Other users have taken its room. */
  isFilled = false;
  delayMs = 0;
  urls: readonly string[] = [this.address];
  /** In everyday histories, the connections to its present process. */
  network = new MemoryNetwork();
  readonly #served: Uint8Array[] = [];

  get isHonest(): boolean {
    return this.node !== undefined && this.lie === undefined;
  }

  get isPrompt(): boolean {
    return this.isHonest && this.delayMs <= 150;
  }

  get isGood(): boolean {
    return this.isPrompt && !this.isFilled && this.quotaBytes === QUOTA_BYTES;
  }

  override kill(): void {
    super.kill();
    for (const { label } of this.town.computers) this.network.cut(label, this.label);
  }

  async start(): Promise<void> {
    const maxBytes = this.isFilled ? SMALLEST_STORE_BYTES : 2 ** 30;
    const storeForAnybody = { maxBytes, quotaBytes: Math.min(this.quotaBytes, maxBytes) };
    if (this.town.isEveryday) {
      const schedule = (run: () => void): void => void setTimeout(run, 20 + this.delayMs);
      this.network = new MemoryNetwork({ schedule });
      const transports = [this.network.transport(this.label)];
      return void (await this.boot({ storeForAnybody, relay: 'anybody', listen: this.address, transports }));
    }
    await this.boot({ storeForAnybody });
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
