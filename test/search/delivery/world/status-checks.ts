/** The promises about what one device tells its user: its status, its streams and `explain`. */
import { machine } from '../../machine/machine.ts';
import { SECOND, type Step } from '../history.ts';
import { judgeLapse } from '../model/lapses.ts';
import type { Report } from '../model/phone.ts';
import { isSlowAgent, setupOf } from '../tables/core.ts';
import type { CoreApp } from './core-app.ts';
import type { Device } from './device.ts';
import { PROBES } from './probes.ts';

export const PATIENCE_MS = 20 * SECOND;
/** A round of the outbox takes less, also on the slowest disk. */
const ROUND_MS = 2 * SECOND;

/** The user waits until the status allows closing the tab. */
export async function awaitClosing(device: Device, step: Step): Promise<void> {
  const { world, uplink, phone } = device;
  const { relays, ledger } = world;
  const { handler, writeMs = 0 } = setupOf(world.settings, phone.person);
  // The status waits for the app's own handlers and disk.
  const patienceMs = handler === 'slow' || writeMs > 100 ? 3 * PATIENCE_MS : PATIENCE_MS;
  if (await world.until(() => !device.isOpen || device.mayClose, patienceMs)) return;
  if (!world.hasOutboxes || !uplink.isGood || step.fullDisk || step.clockDays) return;
  // Every 15 s, a round asks `onWatch` about a refused friend.
  if (await world.until(() => !device.isOpen || !device.app.status.isSyncing, ROUND_MS))
    if (!device.isOpen || device.mayClose) return;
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

/** An event of the core's app has a cause, and is printed unless a correct program can cause it. */
export function checkCoreReport(device: Device, core: CoreApp, report: Report): void {
  const { world, phone, disk, name } = device;
  const setup = setupOf(world.settings, phone.person);
  if (report.detail !== 'onAgent') return checkPrinted(device, report);
  const mayGiveUp = setup.closeTimeoutMs !== undefined || isSlowAgent(setup) || disk.mayFail || machine.turnMs > 0;
  if (report.count > core.openStreams && !mayGiveUp)
    world.ledger.broke('no-needless-loss', `${name} drops what its Observables have emitted`);
  world.ledger.afterStep.push(() => {
    if (PROBES.printed.some((line) => line.includes('`onAgent`')))
      world.ledger.broke('prints', `${name} prints a loss for an open Observable`);
  });
}

/** A node prints each kind of loss once, so only the first report of a history is sure to have a line. */
function checkPrinted({ world: { ledger }, name }: Device, report: Report): void {
  if (!/^(store-failed|bad-rumor|operator-dropped|events-not-shared|quarantine-full|lagged)$/.test(report.name)) return;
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
