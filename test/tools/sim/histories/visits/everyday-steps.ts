/** The steps of the everyday histories: closing a tab, meeting, new phones, short visits, and the life of relays. */
import { identityFromSeed } from '../../../../../src/transport/identity.ts';
import { machine } from '../machine/machine.ts';
import { nextTurn } from '../machine/platform.ts';
import { MINUTE, SECOND } from '../world.ts';
import { offersAt } from './offer-checker.ts';
import { SMALLEST_STORE_BYTES } from './relay.ts';
import { call, COMMON_STEPS, onRelay, onVisitor, type Run } from './steps.ts';
import { Stranger } from './stranger.ts';
import type { Town } from './town.ts';
import { Visitor } from './visitor.ts';

/** One good relay lets a tab close within this time, whatever the other does. */
const PATIENCE_MS = 20 * SECOND;

const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

/** Runs a function in each of the next turns of the event loop. */
function inTurns(count: number, run: () => void): void {
  nextTurn(() => {
    run();
    if (count > 1) inTurns(count - 1, run);
  });
}

/** The user waits until the status allows closing, and closes the tab at once. */
async function close(device: Visitor, town: Town): Promise<void> {
  const mayClose = await town.until(() => device.mayClose, PATIENCE_MS);
  const { status } = device.app;
  const says = `${device.label} says ${JSON.stringify({ ...status, online: status.online.length })}`;
  town.look(device);
  if (status.isKeeperFull === true) town.count('due.full');
  if (mayClose) town.lines.cleared(device);
  else if (device.relays.some(({ isGood }) => isGood)) town.broke('closes', `${says}, beside a good relay`);
  else if (status.unconfirmed > 0 && status.isKeeperFull !== true && device.isServed)
    town.broke('says-why', `${says} at a full relay`);
  device.kill();
}

/** Visits that each end after `bytes` must finish a transfer of `totalBytes`, and may waste half of what they move. */
async function visitBriefly(device: Visitor, bytes: number, totalBytes: number, town: Town): Promise<void> {
  const allowed = 2 + Math.ceil((2 * totalBytes * device.relays.length) / bytes);
  for (let made = 0; made < allowed; made += 1) {
    await device.start();
    const uplink = device.uplink!;
    uplink.leftBytes = bytes;
    await town.until(() => uplink.leftBytes < 0 || device.mayClose, PATIENCE_MS);
    await machine.time.pass(SECOND);
    town.look(device);
    device.kill();
    if (uplink.leftBytes >= 0) return;
    town.count('due.resumption');
  }
  town.broke('adds-up', `${allowed} visits of ${bytes} bytes by ${device.label} have not moved ${totalBytes} bytes`);
}

async function meet(one: Visitor, other: Visitor, town: Town): Promise<void> {
  for (const device of [one, other]) if (device.node === undefined) await device.start();
  const areFriends = town.trust.now(one, 'adds', other) && town.trust.now(other, 'adds', one);
  const haveRelay = one.relays.some((relay) => relay.isGood && other.relays.includes(relay));
  if (!areFriends || !haveRelay || town.trust.wasBlocked(one, other)) return;
  town.count('due.link');
  if (!(await town.until(() => one.node!.peers.includes(other.id), MINUTE)))
    town.broke('links', `${one.label} and ${other.label} are online at one relay, and get no link`);
}

const USERS = {
  close: onVisitor<object>((device, _, town) => device.node !== undefined && close(device, town)),
  visitBriefly: onVisitor<{ bytes: number; totalBytes: number }>(
    (device, { bytes, totalBytes }, town) => device.node === undefined && visitBriefly(device, bytes, totalBytes, town),
  ),
  meet: onVisitor<{ whom: string }>((device, { whom }, town) => {
    const other = town.find(whom);
    return other !== undefined && other !== device && meet(device, other, town);
  }),
  backUp: call<object>(async (device, _, town) => {
    device.backup = {
      file: await device.node!.me.backup(),
      mutuals: town.mutualsOf(device),
      ownLines: town.lines.writtenBy(device),
    };
  }),
  restore: onVisitor<{ device: string }>(({ backup, keepers }, { device }, town) => {
    if (backup === undefined || town.find(device) !== undefined) return false;
    const phone = new Visitor(town, device);
    phone.inherited = new Set(backup.mutuals);
    phone.ownLines = backup.ownLines;
    phone.keepers = keepers;
    town.visitors.push(phone);
    return phone.start({ backup: backup.file });
  }),
  /** From its next start on, the device's page names these relays. */
  setKeepers: onVisitor<{ hosts: readonly string[] }>((device, { hosts }, town) => {
    if (device.node !== undefined) return false;
    device.keepers = hosts.map((host) => `memory://${host}`);
    return town.relayFailed();
  }),
  /** Adds friends who never come. */
  addAbsent: call<{ count: number }>(({ node }, { count }) =>
    Promise.all(upTo(count).map(() => node!.pals.meet(identityFromSeed(machine.fill(new Uint8Array(32))).id))),
  ),
  /** Takes a step for `count` numbers from `n` on, without a pause. */
  repeat: (async (town, { step, count, n, ...args }) => {
    for (const at of upTo(count))
      if ((await COMMON_STEPS[step](town, { ...args, n: n + at, id: n + at })) === false) return false;
    return undefined;
  }) as Run<{ step: 'say' | 'offer' | 'withdraw' | 'addToList'; by: string; count: number; n: number; bytes?: number }>,
  /** The user keeps calling until the status allows closing. The device must then show this many offers. */
  keepBusy: onVisitor<{ offers: number }>(async (device, { offers }, town) => {
    const withdraw = (): void => void town.try(device, () => device.app.withdraw('offer', 'none'));
    // Work takes no simulated time, so a call meets a full queue only if it comes from within that work.
    device.uplink!.onReceived = () => inTurns(4, withdraw);
    await town.until(() => device.mayClose, PATIENCE_MS);
    device.uplink!.onReceived = undefined;
    const { length } = offersAt(device);
    if (length !== offers) town.broke('no-stale', `${device.label} may close, and shows ${length} offers`);
  }),
};

const RELAYS = {
  /** Another user leaves about this much of the relay's store to everybody else. */
  fillRelay: onRelay<{ leftBytes: number }>(async (relay, { leftBytes }, town) => {
    if (!relay.isGood) return;
    await new Stranger(town, `Stranger${town.step}`).store(relay.address, SMALLEST_STORE_BYTES - leftBytes);
    relay.kill();
    relay.isFilled = true;
    await relay.start();
  }),
  /** Each message to or from the relay takes this much longer. */
  slowRelay: onRelay<{ delayMs: number }>((relay, { delayMs }) => void (relay.delayMs = delayMs)),
  /** The names under which the relay answers from now on. */
  nameRelay: onRelay<{ hosts: readonly string[] }>((relay, { hosts }) => {
    relay.urls = hosts.map((host) => `memory://${host}`);
  }),
  /** The operator has lost the relay's seed and its store. */
  replaceRelay: onRelay<object>((relay, _, town) => {
    relay.renewIdentity();
    return COMMON_STEPS.resetRelay(town, { relay: relay.label, toBackup: false });
  }),
};

export const EVERYDAY_STEPS = { ...USERS, ...RELAYS };
