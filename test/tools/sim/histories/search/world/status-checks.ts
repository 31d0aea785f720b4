/** The promises about what one device tells its user: its status, its streams and `explain`. */
import { machine } from '../../machine/machine.ts';
import { SECOND, type Step } from '../history.ts';
import { judgeLapse } from '../model/lapses.ts';
import type { Report } from '../model/phone.ts';
import type { Device } from './device.ts';
import { PROBES } from './probes.ts';

export const PATIENCE_MS = 20 * SECOND;

/** The user waits until the status allows closing the tab. */
export async function awaitClosing(device: Device, step: Step): Promise<void> {
  const { world, uplink, phone } = device;
  const { relays, ledger } = world;
  if (await world.until(() => !device.isOpen || device.mayClose, PATIENCE_MS)) return;
  if (!uplink.isGood || step.fullDisk || step.clockDays) return;
  device.look();
  const { status } = device.app;
  const says = `${device.name} says ${JSON.stringify({ ...status, online: undefined })}`;
  if (relays.some(({ isGood }) => isGood))
    judgeLapse(ledger, { promise: 'closes', text: `${says} beside a good relay`, phone });
  else if (
    status.unconfirmed > 0 &&
    !status.isKeeperFull &&
    device.isServed &&
    relays.every(({ isPrompt }) => isPrompt)
  )
    judgeLapse(ledger, { promise: 'says-why', text: `${says} at a full relay`, phone });
}

export async function checkStreams(device: Device): Promise<void> {
  // A stream emits after the change is on disk.
  if (!device.hasStaleStream) return;
  await machine.time.pass(SECOND);
  if (device.hasStaleStream)
    device.world.ledger.broke('streams', `the streams of ${device.name} differ from its lists`);
}

/** A node prints each kind of loss once, so only the first report of a history is sure to have a line. */
export function checkPrinted({ world: { ledger }, name }: Device, report: Report): void {
  if (!/^(store-failed|bad-rumor|operator-dropped|quarantine-full|lagged)$/.test(report.name)) return;
  // `failed` has the exception of `accept`.
  if (report.reason === 'failed') return;
  if (ledger.phones.some(({ reports }) => reports.some((one) => one !== report && one.name === report.name))) return;
  setTimeout(() => {
    // The app gets the events of a start only once that has ended.
    if (PROBES.printedAtMs < (report.atMs ?? 0) - SECOND)
      ledger.broke('prints', `${name} prints nothing for ${report.name}`);
  }, SECOND / 10);
}

export function checkExplanation({ world, app, name, lastLineId }: Device): void {
  const explanation = lastLineId === undefined ? undefined : app.explain(lastLineId);
  for (const { peer, reason } of explanation?.peers ?? []) {
    const reader = world.devices.find(({ id }) => id === peer);
    if (reason === 'at-keeper' && reader && !world.relays.some((relay) => reader.usedRelays.has(relay.name)))
      world.ledger.broke('explains', `${name} says at-keeper of ${reader.name}, who reads elsewhere`);
  }
}
