/** A relay that stores for anybody. It can be slow, fill up, lose its disk, and lie about what it has. */
import { outboxIdOf, WRITE } from '../../../../src/extensions/keepers/outbox-wire.ts';
import { KEEPER } from '../../../../src/extensions/keepers/wire.ts';
import { dataIn, encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { decodeMessage, encodeMessage } from '../../../../src/network/peers/wire/messages.ts';
import { nameOf } from '../../../../src/network/peers/wire/topic-names.ts';
import { topicOf } from '../../../../src/runtime/host/broadcast-registry.ts';
import { Disk } from '../../machine/disk.ts';
import { machine } from '../../machine/machine.ts';
import { SECOND } from '../history.ts';
import { Computer } from './computer.ts';

/** `replay` also serves earlier items, from any chain and to anybody. `bodies` withholds all large ones. */
export type Lie = 'replay' | 'withhold' | 'garble' | 'bodies';

export const QUOTA_BYTES = 2 ** 26;
const SMALLEST_STORE_BYTES = 1_000_000;
const LARGE_BYTES = 2_000;
const FILLING_BYTES = 10_000;

export class Relay extends Computer {
  copy: Disk | undefined;
  hasCrashed = false;
  #lie: Lie | undefined;
  #isFilled = false;
  readonly #served: Uint8Array[] = [];

  /** It answers at once and truly, though it may be full. */
  get isPrompt(): boolean {
    return this.isOn && this.uplink.isGood && this.#lie === undefined;
  }

  get isGood(): boolean {
    return this.isPrompt && !this.#isFilled;
  }

  async start(quotaBytes: number = this.world.settings.quotaBytes ?? QUOTA_BYTES): Promise<void> {
    const maxBytes = this.#isFilled ? SMALLEST_STORE_BYTES : 2 ** 30;
    const storeForAnybody = { maxBytes, quotaBytes: Math.min(quotaBytes, maxBytes) };
    this.kill();
    this.hasCrashed = false;
    await this.boot({ storeForAnybody, relay: 'anybody', listen: this.address });
    if (this.#lie !== undefined) this.intercept((message, to) => this.#inPlaceOf(message, to));
  }

  async mend(): Promise<void> {
    if (this.isGood) return;
    this.#lie = undefined;
    this.#isFilled = false;
    this.uplink.mend();
    this.world.ledger.relayChanged();
    await this.start();
  }

  /** Its supervisor starts it again, once the step is over. */
  crashAtWrite(): void {
    this.hasCrashed = true;
    this.kill();
  }

  wipe(): Promise<void> {
    this.kill();
    this.disk = new Disk();
    return this.start();
  }

  /** The operator has lost the relay's seed and its store. */
  replace(): Promise<void> {
    this.renewIdentity();
    this.copy = undefined;
    return this.wipe();
  }

  /** An update of the app names another relay in its place. */
  async move(): Promise<void> {
    const { world } = this;
    const next = new Relay(world, `Relay${world.computers.length + 1}`);
    await world.stopAll();
    this.kill();
    world.relays[world.relays.indexOf(this)] = next;
    await next.start();
  }

  /** The disk that it leaves is the next copy. */
  returnToCopy(): Promise<void> {
    const { disk } = this;
    this.kill();
    this.disk = new Disk(this.copy);
    this.copy = disk;
    this.world.ledger.relayRollbacks.push(this.world.ledger.tick());
    return this.start();
  }

  slowDown(): Promise<void> {
    this.uplink.delayMs = 700;
    return this.start();
  }

  tell(lie: Lie): Promise<void> {
    this.#lie = lie;
    return this.start();
  }

  /** Another user takes all the room. Writing to an outbox directly costs a fraction of publishing as much. */
  async fill(): Promise<void> {
    if (!this.isGood) return this.mend();
    const stranger = new Computer(this.world, `Stranger${this.world.computers.length}`);
    await this.start(2 * SMALLEST_STORE_BYTES);
    await stranger.boot({});
    await stranger.call(stranger.links.connect(this.address));
    const proof = new Uint8Array(32);
    const chain = { shelf: outboxIdOf(stranger.id, proof), proof, chain: '1'.repeat(16), mark: 'any' };
    const topic = nameOf(topicOf(this.networkId, KEEPER), stranger.id, this.id);
    for (let number = 1; number * FILLING_BYTES <= SMALLEST_STORE_BYTES; number += 1) {
      const items = [[number, new Uint8Array(FILLING_BYTES)]];
      const payload = encodePayload({ ...chain, after: number === 1 ? null : 'any', items });
      stranger.links.send(
        this.id,
        encodeMessage({ type: 'Poke', topic, mark: WRITE, number: 1_000 + number, payload }),
      );
      await machine.time.pass(20);
    }
    await machine.time.pass(SECOND);
    stranger.kill();
    this.#isFilled = true;
    return this.start();
  }

  #inPlaceOf(bytes: Uint8Array, to: string): readonly Uint8Array[] {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok || decoded.message.type !== 'Fact' || decoded.message.mark !== 'item') return [bytes];
    const { message } = decoded;
    const { random } = machine;
    const item = Uint8Array.from(dataIn(message.payload) as Uint8Array);
    const asFact = (one: Uint8Array): Uint8Array => encodeMessage({ ...message, payload: encodePayload(one) });
    this.#served.push(item);
    if (this.#lie === 'bodies' ? item.length < LARGE_BYTES : random.below(2) === 0) return [bytes];
    const phone = this.world.phoneOf(to);
    if (this.#lie === 'replay') {
      if (phone) phone.replayedAt = this.world.ledger.tick();
      return [...this.#served.filter(() => random.below(4) === 0).slice(-10), item].map(asFact);
    }
    phone?.cheatedAt.push(this.world.ledger.tick());
    const garbled = random.below(item.length);
    return this.#lie !== 'garble' ? [] : [asFact(item.map((byte, at) => (at === garbled ? byte ^ 1 : byte)))];
  }
}
