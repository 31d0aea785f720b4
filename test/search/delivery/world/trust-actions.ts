/** The steps that change whom a user trusts. Most undo themselves when they are taken again. */
import type { PeerId } from '../../../../src/base/ids.ts';
import { machine } from '../../machine/machine.ts';
import { DAY, type Step } from '../history.ts';
import type { List } from '../model/phone.ts';
import { checkChoice } from '../model/safety.ts';
import { LABEL } from './app.ts';
import { whosOf } from './core-app.ts';
import type { Device } from './device.ts';
import { isRefusal } from './expected-errors.ts';
import { sayAtOnce } from './message-actions.ts';
import { noteCells } from './places.ts';
import { STAY_MS } from './world.ts';

/** Puts a person on a list or takes them off it. It takes the first candidate if `whom` is none. */
async function toggle(
  device: Device,
  { whom }: Step,
  list: List,
  candidates: readonly PeerId[],
  call: (id: PeerId, isOn: boolean) => Promise<unknown>,
): Promise<unknown> {
  const { world, phone } = device;
  const others = candidates.filter((one) => world.phoneOf(one)?.person !== phone.person);
  const id = others.find((one) => world.phoneOf(one)?.person === whom) ?? others[0];
  const other = id && world.phoneOf(id);
  if (!other) return false;
  const isOn = !phone.policy[list]?.includes(other);
  const choice = world.ledger.choose(phone, list, other.person, isOn);
  try {
    await device.call(call(id, isOn));
    choice.isSaved = true;
    if (device.isOn) {
      device.lookAtPolicy();
      checkChoice(world.ledger, choice, other);
      await sayAtOnce(device);
    }
  } catch (error) {
    if (list !== 'blocked' || world.settings.MAX_BLOCKED === undefined || !isRefusal(error)) throw error;
  }
  return choice.isSaved;
}

export function label(device: Device, step: Step): Promise<unknown> {
  const { pals } = device.node;
  const list = step.label ?? LABEL;
  return toggle(device, step, list, pals.targets(), (id, isOn) => pals[isOn ? 'meet' : 'part'](id, [list]));
}

/** A user can also block a stranger who has signed a reply, and in the core any neighbour. */
export function block(device: Device, step: Step): Promise<unknown> {
  const { pals } = device.node;
  const signers = device.replies.flatMap(({ by, isMine }) => (by && !isMine ? by : []));
  const known = [...pals.blocked(), ...pals.targets(), ...signers, ...(device.core ? device.node.peers : [])];
  return toggle(device, step, 'blocked', known, (id, isOn) => {
    if (isOn) noteCells(device, 'a block');
    return pals[isOn ? 'block' : 'unblock'](id);
  });
}

export function part(device: Device, step: Step): Promise<unknown> {
  const { pals } = device.node;
  const known = [...pals.targets(), ...pals.leeches()];
  return toggle(device, step, 'friends', known, (id, isOn) => pals[isOn ? 'meet' : 'part'](id));
}

export async function invite(device: Device): Promise<unknown> {
  const { world, phone } = device;
  const isKnown = ({ phone: { person } }: Device): boolean =>
    person === phone.person ||
    world.ledger.choices.some(({ by, whom }) => by.person === phone.person && whom === person);
  const guest = world.devices.find((other) => !isKnown(other));
  if (guest !== undefined && world.settings.addsById) return addEachOther(device, guest);
  return guest !== undefined && device.node.addresses.length > 0 && befriend(device, guest);
}

async function addEachOther(device: Device, guest: Device): Promise<unknown> {
  const add = (by: Device, { id, phone }: Device): Promise<unknown> =>
    toggle(by, { do: 'part', by: by.phone.person, whom: phone.person }, 'friends', [id], () => by.node.pals.meet(id));
  if (guest.phone.policy.friends.includes(device.phone)) return false;
  await guest.open();
  await add(guest, device);
  await guest.stop();
  return add(device, guest);
}

export async function befriend(inviter: Device, guest: Device): Promise<void> {
  const { ledger, settings } = inviter.world;
  const link = await inviter.call(inviter.node.pals.invite({ ttlMs: 30 * DAY }));
  ledger.choose(inviter.phone, 'friends', guest.phone.person, true);
  ledger.choose(guest.phone, 'friends', inviter.phone.person, true);
  if (settings.neverMet) await inviter.stop();
  await guest.open();
  // The wait outlasts the process, whose end rejects the call.
  guest.node.pals.redeem(link, { wait: true }).catch(() => undefined);
  await machine.time.pass(STAY_MS / 2);
  if (settings.neverMet) await guest.stop();
}

export function narrow(device: Device, field: 'tell' | 'hear', { whos }: Step): Promise<void> {
  const name = whos ?? (device.phone.policy[field] === 'family' ? 'mutuals' : LABEL);
  return device.call(device.app.configure({ [field]: whosOf(name) }));
}

/** `pass` changes only in a history that has it. The step does not apply if the app refuses the two values. */
export async function setHops(device: Device, { hops = 1, pass }: Step): Promise<unknown> {
  const { core, pass: hasPass } = device.world.settings;
  device.hasChosenHops = true;
  try {
    return await device.call(device.app.configure({ hops, ...(hasPass && pass !== undefined && { pass }) }));
  } catch (error) {
    if (core && (error as { code?: string }).code === 'HEARSAY_BAD_CONFIG') return false;
    throw error;
  }
}
