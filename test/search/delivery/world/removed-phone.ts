/** A user finds the phone that she has removed, once all her friends know of that, and writes on it. */
import { machine } from '../../machine/machine.ts';
import { textOf } from './app.ts';
import { Device } from './device.ts';
import { STAY_MS, type World } from './world.ts';

/** The call must fail. */
export async function writeOnRemovedPhone(world: World): Promise<void> {
  const { ledger } = world;
  const device = world.computers.filter((one) => one instanceof Device).find(({ phone }) => phone.removedAt);
  // Only a friend who knows the next device can tell this one of its removal.
  const isEstranged = ledger.choices.some(({ list, tick }) => list !== 'family' && tick > ledger.beganAt);
  if (device === undefined || isEstranged || ledger.living.some(({ screen }) => screen.status.unanswered)) return;
  const { phone } = device;
  world.used.add('removedPhone');
  await world.meet();
  await device.open();
  await machine.time.pass(STAY_MS);
  const line = ledger.write(phone, { kind: 'line', mark: 'line' });
  const publishing = device.call(device.app.publish('line', { text: textOf(line.number) }));
  const isRefused = (await publishing.catch(() => undefined)) === undefined;
  if (!isRefused) ledger.broke('accounted', `the removed ${phone.name} publishes ${line.name}`);
}
