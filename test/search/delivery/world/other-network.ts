/** A user starts her node in another network, where a stranger runs the same app. */
import { defineMarks } from '../../../../src/marks/define-marks.ts';
import { withGossip } from '../../../../src/wrapper/with-gossip.ts';
import { machine } from '../../machine/machine.ts';
import { setupOf } from '../tables/core.ts';
import { numbersIn } from './app.ts';
import { Computer } from './computer.ts';
import { lineSchemas } from './core-schemas.ts';
import type { Device } from './device.ts';
import { STAY_MS } from './world.ts';

const network = 'elsewhere';

/** No line from before reaches the stranger's disk, be it a recent one, or one that waits for a proxy. */
export async function visitOtherNetwork(device: Device): Promise<unknown> {
  const { world, phone } = device;
  const { ledger, settings } = world;
  const setup = setupOf(settings, phone.person);
  // The answers of `onWatch` are the app's own state, which it offers in any network.
  if (!settings.noOutbox || setup.form === 'offering') return false;
  await device.stop();
  phone.movedAt = ledger.tick();
  await device.open({ network, bootstrap: [] });
  const stranger = new Computer(world, `Stranger${world.computers.length}`);
  stranger.disk.onWrite = (value) => {
    for (const number of numbersIn(value))
      ledger.broke('audience', `A stranger in another network has ${ledger.message(number).name}`);
  };
  await stranger.boot({ network, bootstrap: [device.address] });
  const marks = defineMarks(lineSchemas(settings, setup, 'whole', { impostor: () => undefined, refused: () => {} }));
  await stranger.call(stranger.node.run('app', withGossip({}, { marks, hear: 'anybody', tell: 'anybody' })));
  await machine.time.pass(2 * STAY_MS);
  await stranger.stop();
  return device.stop();
}
