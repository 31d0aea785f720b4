/** A topic of `node.join`, which tells anybody, beside the apps of the history. */
import type { Topic } from '../../../../src/node/topics/topic-types.ts';
import { machine } from '../../machine/machine.ts';
import { judgeLapse } from '../model/lapses.ts';
import type { Message } from '../model/ledger.ts';
import { mustLink } from '../model/reach.ts';
import { numbersIn, textOf } from './app.ts';
import type { Device } from './device.ts';
import { STAY_MS } from './world.ts';

const SIZES = [100, 100, 3_000, 100, 100];

/** One friend joins before a burst, and another after it. Both begin to read only then. */
export async function joinLate(author: Device): Promise<unknown> {
  const { world, phone } = author;
  const { ledger } = world;
  const [member, newcomer] = world.devices.filter((other) => mustLink(phone, other.phone));
  if (member === undefined || newcomer === undefined) return false;
  const name = `topic-${ledger.tick()}`;
  async function join(device: Device): Promise<Topic> {
    const topic = await device.call(device.node.join({ name }));
    await machine.time.pass(STAY_MS);
    return topic;
  }

  await world.meet();
  const atAuthor = await join(author);
  const atMember = await join(member);
  const burst = SIZES.map((bytes) => ledger.write(phone, { kind: 'public', mark: name, bytes }));
  for (const message of burst) {
    const { accepted } = await author.call(atAuthor.gossip(Buffer.from(textOf(message.number, message.bytes))));
    message.state = accepted ? 'saved' : 'refused';
  }
  await read(newcomer, await join(newcomer), burst, true);
  await read(member, atMember, burst, false);
  return world.stopAll();
}

async function read(device: Device, topic: Topic, burst: readonly Message[], isNewcomer: boolean): Promise<void> {
  const { phone } = device;
  const { ledger } = device.world;
  const got: number[] = [];
  let missed = 0;
  topic.events$.subscribe((event) => (missed += event.type === 'Missed' ? event.count : 0));
  topic.messages$.subscribe((bytes) => got.push(...numbersIn(bytes)));
  await machine.time.pass(STAY_MS);
  if (new Set(got).size < got.length) ledger.broke('once', `${phone.name} reads a message of a topic twice`);
  const lacking = burst.filter(({ number, state }) => state === 'saved' && !got.includes(number));
  for (const [at, message] of lacking.toReversed().entries()) {
    const text = `${phone.name} lacks ${message.name}`;
    judgeLapse(ledger, { promise: 'arrives', text, phone, message, isNewcomer, isCounted: at < missed });
  }
}
