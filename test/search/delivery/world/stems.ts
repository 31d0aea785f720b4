/** Reads the links to see who publishes a line under `'stem'`. */
import { decodeMessage } from '../../../../src/network/peers/wire/messages.ts';
import type { Message } from '../model/ledger.ts';
import { setupOf } from '../tables/core.ts';
import { numbersIn } from './app.ts';
import type { Device } from './device.ts';

/** Call it for each process. */
export function followStems(device: Device): void {
  const { world, phone } = device;
  // An answer of `onWatch` is no publication.
  const answers = setupOf(world.settings, phone.person).form === 'offering';
  device.intercept((bytes, to) => {
    const lines = [...numbersIn(bytes)].map((number) => world.ledger.message(number));
    const decoded = lines.length > 0 ? decodeMessage(bytes) : undefined;
    for (const line of lines)
      if (decoded?.ok && decoded.message.type === 'Poke') (line.proxies ??= []).push(world.phoneOf(to));
      else if (line.publisher === undefined) {
        line.publisher = phone;
        if (line.by === phone && !answers) checkOwnPublication(device, line);
      }
    return [bytes];
  });
}

/** An author publishes her own line only as a proxy on its walk, or after a proxy has dropped it, and is then told. */
function checkOwnPublication({ world: { ledger }, phone }: Device, line: Message): void {
  const { tick, name, proxies = [] } = line;
  const [hadProxy, hasReturned] = [proxies.length > 0, proxies.includes(phone)];
  ledger.afterStep.push(() => {
    if (hasReturned || !phone.policies(tick).every(({ isStem }) => isStem)) return;
    // The hint comes once in a run, and a crash can come between it and the write.
    const isTold = phone.reported(['pass-hides-nothing'], phone.starts.findLast((at) => at < tick) ?? 0) > 0;
    if (!hadProxy || (!isTold && !phone.crashes.some((crash) => crash.tick > tick)))
      ledger.broke('hidden', `${phone.name} publishes ${name} herself${hadProxy ? ', and is not told' : ''}`);
  });
}
