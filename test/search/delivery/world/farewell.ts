/** A program that says goodbye to friends, bars each, and writes on, in one tick. A handler may then await all. */
import { machine } from '../../machine/machine.ts';
import { SECOND, type Step } from '../history.ts';
import type { Choice, Message } from '../model/ledger.ts';
import { LABEL } from './app.ts';
import { running } from './computer.ts';
import { whosOf, type Reaction } from './core-app.ts';
import { draftPlainly, runInHandler, startLines } from './core-lines.ts';
import type { Device } from './device.ts';

/** A line has reached a friend by then, also one who had to subscribe again. */
const ARRIVAL_MS = 25 * SECOND;

export async function farewell(device: Device, step: Step): Promise<unknown> {
  const { world, phone } = device;
  const { ledger } = world;
  const friends = friendsFor(device, step);
  const ends: (() => Promise<unknown>)[] = [];
  /** Each with the tick of the policy that decides its readers, unless that is the last one. */
  const promised: [line: Message, reader: Device, tick?: number][] = [];
  const program: Reaction = (canReturn) => {
    const firstCall = device.calls.length;
    const first = ledger.messages.length - (step.inHandler ? 0 : (step.burst ?? 0));
    for (const friend of friends) {
      ends.push(startLines(device, step, 2));
      for (const line of ledger.messages.slice(first)) promised.push([line, friend, line.tick]);
      ends.push(startChange(device, step, friend, true));
    }
    ends.push(startLines(device, step, 3));
    if (step.andBack) {
      for (const friend of friends) ends.push(startChange(device, step, friend, false));
      ends.push(startLines(device, step, 3));
      for (const line of device.isDurable ? ledger.messages.slice(-3) : [])
        for (const friend of friends) promised.push([line, friend]);
    }
    if (!canReturn || phone.policy.hops === 0) return undefined;
    if (step.awaited) running(device.core).awaited = Promise.allSettled(device.calls.slice(firstCall));
    return draftPlainly(device);
  };
  if (friends.length === 0) return false;
  if (step.inHandler) await runInHandler(device, program);
  else program(false);
  for (const end of ends) await end();
  await machine.time.pass(ARRIVAL_MS);
  const works = ({ isOpen, disk, uplink }: Device): boolean => isOpen && !disk.mayFail && uplink.isGood;
  for (const [line, reader, tick = ledger.tick()] of promised)
    if (works(device) && works(reader)) line.orderedFor = new Map(line.orderedFor).set(reader.phone, tick);
  return ends.length > 0;
}

/** It takes the first candidate if `whom` is none. */
function friendsFor(device: Device, { change, whom, toAll }: Step): readonly Device[] {
  device.lookAtPolicy();
  const { blocked, work = [], [change === 'family' ? change : 'friends']: listed } = device.phone.policy;
  const spared = change === 'tell' ? [...blocked, ...work] : blocked;
  const friends = device.world.devices.filter(({ phone }) => listed.includes(phone) && !spared.includes(phone));
  if (toAll && change !== 'tell') return friends;
  return [...friends.filter(({ phone }) => phone.person === whom), ...friends].slice(0, 1);
}

/** @returns the function that awaits it */
function startChange(device: Device, { change = 'blocked' }: Step, { id, phone }: Device, bars: boolean) {
  const { node, app, world, phone: by } = device;
  const isOn = bars === (change === 'blocked');
  // For the lines behind it, a narrower `tell` takes the friend off the list that it has named.
  const choice: Choice =
    change === 'tell'
      ? { by, list: by.policy.tell, whom: phone.person, isOn, tick: world.ledger.tick(), isSaved: false }
      : world.ledger.choose(by, change, phone.person, isOn);
  const call =
    change === 'tell'
      ? app.configure({ tell: whosOf(bars ? 'work' : 'targets') })
      : change === 'blocked'
        ? node.pals[bars ? 'block' : 'unblock'](id)
        : node.pals[bars ? 'part' : 'meet'](id, change === 'family' ? [LABEL] : undefined);
  device.changing.add(choice);
  device.calls.push(call);
  const changing = call
    .then(() => {
      choice.isSaved = true;
      device.glance();
    })
    .finally(() => device.changing.delete(choice));
  // It can fail while an earlier call is awaited.
  changing.catch(() => undefined);
  return () => device.call(changing);
}
