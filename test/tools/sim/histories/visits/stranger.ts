/** Another user of a relay, who takes up its room. */
import { outboxIdOf, WRITE } from '../../../../../src/keepers/outbox-wire.ts';
import { KEEPER } from '../../../../../src/keepers/wire.ts';
import { encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import { encodeMessage } from '../../../../../src/network/peers/wire/messages.ts';
import { nameOf } from '../../../../../src/network/peers/wire/topic-names.ts';
import { topicOf } from '../../../../../src/runtime/host/broadcast-registry.ts';
import { machine } from '../machine/machine.ts';
import { SECOND } from '../world.ts';
import { Computer } from './computer.ts';

const ITEM_BYTES = 10_000;

export class Stranger extends Computer {
  /** Writes to its outbox directly, which costs a fraction of publishing as much. */
  async store(address: string, bytes: number): Promise<void> {
    await this.boot({});
    const links = this.links!;
    const relay = await this.call(links.connect(address));
    const proof = new Uint8Array(32);
    const chain = { shelf: outboxIdOf(this.id, proof), proof, chain: '1'.repeat(16), mark: 'any' };
    const poke = { type: 'Poke', topic: nameOf(topicOf(this.networkId, KEEPER), this.id, relay), mark: WRITE } as const;
    for (let number = 1; number * ITEM_BYTES <= bytes; number += 1) {
      const write = { ...chain, after: number === 1 ? null : 'any', items: [[number, new Uint8Array(ITEM_BYTES)]] };
      links.send(relay, encodeMessage({ ...poke, number: 1_000 + number, payload: encodePayload(write) }));
      await machine.time.pass(20);
    }
    await machine.time.pass(SECOND);
    this.kill();
  }
}
