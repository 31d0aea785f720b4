/** Visits whose connections fall silent must add up to a whole transfer. They may waste half of what they move. */
import { machine } from '../../machine/machine.ts';
import { SECOND } from '../history.ts';
import type { Device } from './device.ts';
import { PATIENCE_MS } from './status-checks.ts';
import { take } from './visit.ts';
import type { World } from './world.ts';

const BURST = { do: 'say', by: 'Ann', count: 200, bytes: 900, offline: true } as const;
const BURST_BYTES = 220_000;
const VISIT_BYTES = 150_000;

export async function expectToAddUp(world: World): Promise<void> {
  const [writer] = world.devicesOf('Ann');
  const [reader] = world.devicesOf('Bob');
  if (writer === undefined || reader === undefined) return;
  await world.stopAll();
  await take(world, BURST);
  await transfer(writer, BURST_BYTES);
  // The reader also forwards.
  await transfer(reader, 2 * BURST_BYTES);
}

async function transfer(device: Device, bytes: number): Promise<void> {
  const { world, uplink } = device;
  const allowed = 2 + Math.ceil((2 * bytes * world.relays.length) / VISIT_BYTES);
  for (let made = 0; made < allowed; made += 1) {
    uplink.leftBytes = VISIT_BYTES;
    await device.open();
    await world.until(() => uplink.leftBytes < 0 || device.mayClose, PATIENCE_MS);
    await machine.time.pass(SECOND);
    const isDone = uplink.leftBytes >= 0;
    device.kill();
    uplink.mend();
    if (isDone) return;
  }
  world.ledger.broke('adds-up', `${allowed} cut visits of ${device.name} have not moved ${bytes} bytes`);
}
