/** Ends all faults, and checks what is due. Then every author withdraws everything, and it checks again. */
import { INTRODUCE, WRITE } from '../../../../src/extensions/keepers/outbox-wire.ts';
import { PUT } from '../../../../src/extensions/keepers/wire.ts';
import { decodeMessage } from '../../../../src/network/peers/wire/messages.ts';
import { machine } from '../../machine/machine.ts';
import { DAY, HOUR, MINUTE, SECOND } from '../history.ts';
import { verdicts, type Verdict } from '../model/duties.ts';
import { judgeLapse } from '../model/lapses.ts';
import type { Message } from '../model/ledger.ts';
import { sayPlainly } from './core-lines.ts';
import { expectToAddUp } from './cut-visits.ts';
import type { Device } from './device.ts';
import { withdrawItem } from './message-actions.ts';
import { QUOTA_BYTES } from './relay.ts';
import { stay } from './visit.ts';
import { STAY_MS, type World } from './world.ts';

const MAX_ROUNDS = 8;

/** @returns each duty once, as it was last judged */
export async function end(world: World): Promise<readonly Verdict[]> {
  const { core, noOutbox } = world.settings;
  world.isEnding = true;
  // A link would bring what an outbox has lost.
  if (core && noOutbox) await expectFlow(world);
  await world.stopAll();
  if (world.settings.outboxLater || world.devices.some(({ phone }) => core && !noOutbox && !phone.hasApproved))
    world.ledger.relayChanged();
  world.hasOutboxes = !noOutbox;
  for (const { phone } of world.devices) phone.hasApproved = true;
  for (const relay of world.relays) await relay.mend();
  if (world.settings.quotaBytes) for (const relay of world.relays) await relay.start(QUOTA_BYTES);
  for (const device of world.devices) device.version = 'whole';
  const first = await settle(world);
  if (world.ledger.violation !== undefined) return first;
  if (world.settings.rests) await expectRest(world);
  const second = (await withdrawAll(world)) ? await settle(world) : [];
  if (world.settings.cutVisits) await expectToAddUp(world);
  return [...new Map([...second, ...first].map((verdict) => [verdict.text, verdict])).values()];
}

/** A restart mends a subscription that is stuck, so first everybody writes one more line without one. */
async function expectFlow(world: World): Promise<void> {
  const { ledger, devices } = world;
  for (const device of devices) if (device.core?.hasEndedIncoming) await device.stop();
  await world.gather(MINUTE);
  const lines: Message[] = [];
  for (const device of devices) lines.push(await sayPlainly(device));
  for (let round = 1; ledger.violation === undefined; round += 1) {
    await machine.time.pass(round * 5 * SECOND);
    for (const device of devices) device.look();
    const broken = verdicts(ledger, lines).find(({ result }) => result === 'broken');
    if (broken === undefined) return;
    if (round === MAX_ROUNDS) ledger.broke(broken.promise, `${broken.text}, although both are online`);
  }
}

/** Further rounds follow only while a duty is open, so nothing fails for being slow. */
async function settle(world: World): Promise<readonly Verdict[]> {
  const { settings, ledger } = world;
  for (let round = 1; ; round += 1) {
    // The long visits outlast an embargo, and the wait for an earlier message.
    const ms = round % 4 === 3 ? 2.5 * MINUTE : 1.5 * STAY_MS;
    world.log('ROUND', round);
    await (settings.apart ? takeTurns(world, ms) : world.meet(ms));
    const all = verdicts(ledger);
    const broken = all.find(({ result }) => result === 'broken');
    if (broken !== undefined && round === MAX_ROUNDS) ledger.broke(broken.promise, broken.text);
    // An excuse must not cover what is merely under way.
    const isOpen = broken !== undefined || (round === 1 && all.some(({ result }) => result !== 'kept'));
    if (!isOpen || ledger.violation !== undefined) return all;
    await world.wait(settings.pass ? 1.1 * DAY : 2 * HOUR);
  }
}

async function takeTurns(world: World, ms: number, opened?: (device: Device) => void): Promise<void> {
  await world.stopAll();
  for (const device of world.devices) {
    await device.open();
    opened?.(device);
    await stay(device, ms);
    await device.stop();
  }
}

/** @returns whether anybody showed an item */
async function withdrawAll(world: World): Promise<boolean> {
  const shown = new Map(world.devices.flatMap(({ phone }) => phone.screen.items).map((item) => [item.key, item]));
  for (const item of [...shown.values()].sort((a, b) => a.by.person.localeCompare(b.by.person))) {
    const author = world.devicesOf(item.by.person).at(-1);
    if (author === undefined) continue;
    if (!author.isOpen) {
      await world.stopAll();
      await author.open();
      await stay(author);
    }
    const withdrawal = await withdrawItem(author, item);
    withdrawal.isLast = true;
  }
  return shown.size > 0;
}

/** Once all is delivered, further visits upload nothing, and people who stay online together fall silent. */
async function expectRest(world: World): Promise<void> {
  const { ledger } = world;
  let noise: string | undefined;
  const introducers = new Set<Device>();
  const listen = (device: Device): void => {
    device.app.trace$.subscribe(({ type }) => type === 'came' && (noise = `${device.name} still gets rumors`));
    device.intercept((bytes) => {
      const decoded = decodeMessage(bytes);
      const mark = decoded.ok && decoded.message.type === 'Poke' ? decoded.message.mark : '';
      if (mark === INTRODUCE) introducers.add(device);
      if (mark === WRITE || mark === PUT || mark.startsWith('gossip-')) noise = `${device.name} still sends ${mark}`;
      return [bytes];
    });
  };
  async function fallsSilent(round: () => Promise<void>): Promise<void> {
    for (let made = 0; made < MAX_ROUNDS; made += 1) {
      noise = undefined;
      introducers.clear();
      await round();
      if (noise === undefined && introducers.size === 0) return;
    }
    if (noise !== undefined) ledger.broke('rests', noise);
    for (const { phone } of introducers)
      judgeLapse(ledger, { promise: 'rests', text: `${phone.name} still sends ${INTRODUCE}`, phone });
  }
  await fallsSilent(() => takeTurns(world, STAY_MS, listen));
  await world.meet();
  world.devices.forEach(listen);
  await fallsSilent(() => machine.time.pass(MINUTE));
}
