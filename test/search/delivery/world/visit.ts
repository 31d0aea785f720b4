/** Takes one step in its manners: the user opens the app, waits for news, acts, waits again, and leaves. */
import { machine } from '../../machine/machine.ts';
import { DAY, type Step } from '../history.ts';
import { checkCaughtUp } from '../model/duties.ts';
import { checkHeldUp, checkMissed } from '../model/reader-counts.ts';
import { KINDS } from '../tables/steps.ts';
import { startLines } from './core-lines.ts';
import type { Device } from './device.ts';
import { isInjected } from './expected-errors.ts';
import { plantException, removeException } from './planted-exception.ts';
import { awaitClosing, checkExplanation, checkStreams } from './status-checks.ts';
import { STAY_MS, type World } from './world.ts';

export async function take(world: World, step: Step): Promise<void> {
  const own = world.devicesOf(step.by);
  const device = own[(step.device ?? 0) % own.length];
  if (device === undefined) return;
  world.log('STEP', device.name, step);
  try {
    await (KINDS[step.do].needs === 'nothing' ? act(device, step) : visit(device, step));
  } catch (error) {
    // A step can start the app of another device.
    const faulty = step.othersFailWrite === undefined ? [device] : world.devices;
    if (!faulty.some((one) => isInjected(one, error))) world.failed('call-works', error);
    device.kill();
  }
  removeException();
  for (const relay of world.relays) if (relay.hasCrashed) await relay.start();
  device.uplink.mend();
  device.clockErrorMs = 0;
  device.disk.crash = undefined;
  device.disk.isFull = false;
  for (const { disk } of world.computers) disk.writesToFailure = disk.readsToFailure = Infinity;
  device.noteCalm();
}

/** Tells whether the step has a manner, which then counts as used. */
const mannersOf =
  ({ used }: World, step: Step) =>
  (manner: keyof Step): boolean =>
    step[manner] !== undefined && Boolean(used.add(manner));

async function visit(device: Device, step: Step): Promise<void> {
  const uses = mannersOf(device.world, step);
  if (uses('clockDays')) await device.stop();
  device.clockErrorMs = (step.clockDays ?? 0) * DAY;
  if (uses('failRead')) device.disk.readsToFailure = step.failRead ?? Infinity;
  if (uses('offline')) device.uplink.goOffline();
  device.noteCalm();
  await (KINDS[step.do].needs === 'node' ? device.start() : device.open());
  if (!uses('hasty')) await stay(device, uses('soonMs') ? step.soonMs : STAY_MS);
  injectFaults(device, step);
  try {
    await act(device, step);
  } catch (error) {
    if (!isInjected(device, error) || KINDS[step.do].needs === 'node') throw error;
  }
  await leave(device, step);
}

async function leave(device: Device, step: Step): Promise<void> {
  const { world } = device;
  const uses = mannersOf(world, step);
  if (uses('blackoutMs')) await blackOut(device, step);
  if (device.isOpen && uses('closesTab')) await awaitClosing(device, step);
  else await machine.time.pass(uses('briefMs') ? (step.briefMs ?? 0) : STAY_MS);
  noteStatus(device);
  for (const other of world.devices)
    if (other !== device && !step.closesTab && step.briefMs === undefined) noteStatus(other);
  if (device.uplink.leftBytes < 0) uses('cutAfterBytes');
  if (uses('killed') || step.closesTab) device.kill();
  else if (!uses('stays') && !(world.settings.longOpen && step.by === 'Bob')) await device.stop();
}

/** A relay's supervisor starts it again at once. */
async function blackOut(device: Device, { blackoutMs = 0, blackoutAt }: Step): Promise<void> {
  const { world } = device;
  await machine.time.pass(blackoutMs);
  const devices = world.devices.filter(
    (one) => one !== device && one.phone.person === (blackoutAt ?? one.phone.person),
  );
  const relays = (blackoutAt ?? 'Relay') === 'Relay' ? world.relays.filter(({ isOn }) => isOn) : [];
  for (const computer of [...devices, ...relays]) {
    computer.kill();
    computer.losePower();
  }
  for (const relay of relays) await relay.start();
}

function injectFaults(device: Device, step: Step): void {
  const { used, devices } = device.world;
  const uses = mannersOf(device.world, step);
  for (const manner of ['crashBeforeWrite', 'crashAfterWrite'] as const) {
    const writesLeft = step[manner];
    const kill = (): void => {
      used.add(manner);
      device.crashAtWrite();
    };
    if (writesLeft !== undefined) device.disk.crash = { writesLeft, isWritten: manner === 'crashAfterWrite', kill };
  }
  if (step.throwOnce !== undefined) plantException(step.throwOnce, () => used.add('throwOnce'));
  if (step.fullDisk) used.add('fullDisk');
  device.disk.isFull = step.fullDisk === true;
  device.uplink.leftBytes = step.cutAfterBytes ?? Infinity;
  for (const { disk } of devices) {
    const manner = disk === device.disk ? 'failWrite' : 'othersFailWrite';
    if (uses(manner)) disk.writesToFailure = step[manner] ?? Infinity;
  }
  device.noteCalm();
}

async function act(device: Device, step: Step): Promise<void> {
  const { needs, run } = KINDS[step.do];
  const { used } = device.world;
  const awaitBurst = mannersOf(device.world, step)('burst') && startLines(device, step, step.burst ?? 0);
  const result = await run(device, step, 0);
  if (awaitBurst) await awaitBurst();
  if (result === false) return;
  used.add(step.do);
  if (needs !== 'write') return;
  for (const manner of ['bytes', 'count', 'extra']) if (manner in step) used.add(manner);
  for (let at = 1; at < (step.count ?? 1); at += 1) await run(device, step, at);
}

/** The user stays for the news. */
export async function stay(device: Device, ms: number = STAY_MS): Promise<void> {
  await machine.time.pass(ms);
  await checkStreams(device);
  const { world, phone, version } = device;
  if (!noteStatus(device)) return;
  if (version === 'whole') checkCaughtUp(world.ledger, phone);
  if (world.settings.core) for (const check of [checkMissed, checkHeldUp]) check(world.ledger, phone);
}

/** @returns whether the device says that it has nothing left to do at its relays */
function noteStatus(device: Device): boolean {
  const { relays, ledger } = device.world;
  device.look();
  if (!device.isOpen || relays.length === 0 || !relays.every(({ isGood }) => isGood)) return false;
  const isSynced = device.mayClose && device.isServed && !device.disk.isFull;
  if (!isSynced) return false;
  device.phone.syncs.push(ledger.tick());
  checkExplanation(device);
  return true;
}
