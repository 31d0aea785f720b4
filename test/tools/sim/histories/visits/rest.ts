/** Once all is delivered, further visits upload nothing, and people who stay online together fall silent. */
import { INTRODUCE, WRITE } from '../../../../../src/keepers/outbox-wire.ts';
import { PUT } from '../../../../../src/keepers/wire.ts';
import { decodeMessage } from '../../../../../src/network/peers/wire/messages.ts';
import { MINUTE } from '../world.ts';
import { STAY_MS, type Town } from './town.ts';
import type { Visitor } from './visitor.ts';

export async function expectRest(town: Town): Promise<void> {
  town.count('due.rest');
  for (const device of town.visitors) {
    await device.start();
    expectSilence(town, device);
    await town.pass(STAY_MS);
    await device.stop();
  }
  for (const device of town.visitors) await device.start();
  await town.pass(MINUTE);
  for (const device of town.visitors) expectSilence(town, device);
  await town.pass(MINUTE);
}

/** It holds until the device stops. */
function expectSilence(town: Town, device: Visitor): void {
  const uploads = [WRITE, PUT, INTRODUCE];
  const links = device.links!;
  const send = links.send.bind(links);
  device.app.trace$.subscribe(
    ({ type }) => type === 'came' && town.broke('rests', `${device.label} still gets rumors`),
  );
  links.send = (peer, head, rest = new Uint8Array(0)) => {
    const decoded = decodeMessage(Buffer.concat([head, rest]));
    const mark = decoded.ok && decoded.message.type === 'Poke' ? decoded.message.mark : '';
    if (uploads.includes(mark) || mark.startsWith('gossip-'))
      town.broke('rests', `${device.label} still sends ${mark}`);
    return send(peer, head, rest);
  };
}
