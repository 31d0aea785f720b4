/** The steps that write. */
import { filter, firstValueFrom, map, takeUntil, timer } from 'rxjs';
import type { AgentEvent } from '../../../../src/base/agent.ts';
import { SECOND, type Step } from '../history.ts';
import { judgeLapse } from '../model/lapses.ts';
import { itemOf, type Message } from '../model/ledger.ts';
import { addressLine, isRightlyRefused } from './addressed-lines.ts';
import { hasMark, numberOf, textOf, type ItemMark } from './app.ts';
import { running } from './computer.ts';
import { startLines } from './core-lines.ts';
import type { Device } from './device.ts';
import { isBadAddress, isRefusal, isUnreachable } from './expected-errors.ts';
import { EchoingPort } from './targets.ts';

async function write(device: Device, message: Message, call: Promise<unknown>): Promise<void> {
  try {
    message.state = (await device.call(call)) === false ? 'refused' : 'saved';
  } catch (error) {
    const { world, phone } = device;
    if (isBadAddress(error)) judgeLapse(world.ledger, { promise: 'call-works', text: String(error), phone, message });
    else if (isUnreachable(error) ? !isRightlyRefused(device, message) : !isRefusal(error)) throw error;
    world.log(device.name, 'is refused', error);
    message.state = 'refused';
  }
}

const isExtra = ({ version }: Device, { extra }: Step): boolean => extra === true && version === 'whole';

export async function say(device: Device, step: Step, at: number): Promise<void> {
  if (device.world.settings.core) return startLines(device, step, step.atOnce ?? 1)();
  const calls = Array.from({ length: step.atOnce ?? 1 }, () => publishLine(device, step, at));
  // A later call can be refused while an earlier one is awaited.
  for (const [, call] of calls) call.catch(() => undefined);
  for (const [message, call] of calls) await write(device, message, call);
}

/** Nothing has had time to settle. */
export async function sayAtOnce(device: Device): Promise<void> {
  const { world, phone } = device;
  if (world.settings.saysAtOnce && world.ledger.beganAt > 0) await say(device, { do: 'say', by: phone.person }, 0);
}

function publishLine(device: Device, step: Step, at: number): readonly [Message, Promise<unknown>] {
  const mark = isExtra(device, step) ? 'extra-line' : 'line';
  // Lines of different sizes take different ways, so a burst has both.
  const bytes = at % 4 === 3 ? Math.min(step.bytes ?? 0, 300) : step.bytes;
  const address = addressLine(device);
  const message = device.world.ledger.write(device.phone, { kind: 'line', mark, bytes, ...address?.draft });
  const data = { text: textOf(message.number, bytes), ...address?.data };
  const { target, app } = device;
  if (target) return [message, emitted(device, message, () => target.emit(mark, data))];
  return [message, app.publish(mark, data).then((id) => (device.lastLineId = id))];
}

/** The port hands back a changed line, which the app may take for a loop. */
export async function quote(device: Device): Promise<unknown> {
  const { target, world, phone } = device;
  if (!(target instanceof EchoingPort) || !target.canQuote) return false;
  const message = world.ledger.write(phone, { kind: 'line', mark: 'line' });
  const emit = () => target.quote({ text: textOf(message.number) });
  return write(device, message, emitted(device, message, emit));
}

/** An event has no promise, so `published$` or `events$` must tell its fate. @returns whether it is published */
async function emitted(device: Device, message: Message, emit: () => void): Promise<boolean> {
  const { app, world } = device;
  const reports: AgentEvent[] = [];
  const reporting = app.events$.subscribe((event) => reports.push(event));
  const id$ = app.published$.pipe(
    filter(({ data }) => numberOf(data.text) === message.number),
    map(({ id }) => id),
    takeUntil(timer(2 * SECOND)),
  );
  const publishing = firstValueFrom(id$, { defaultValue: undefined });
  emit();
  device.lastLineId = await publishing;
  reporting.unsubscribe();
  if (device.lastLineId !== undefined) return true;
  // An overflow takes the last events of a burst.
  const overflow = reports.reduce((sum, { value, count = 0 }) => sum + (value === 'queue-full' ? count : 0), 0);
  if (message.number + overflow >= world.ledger.messages.length) return false;
  if (world.settings.MAX_REPEATS !== undefined && reports.some(({ name }) => name === 'echo-loop')) return false;
  throw reports.find(({ error }) => error)?.error ?? new Error(`${message.name} is neither published nor reported`);
}

export function post(device: Device, step: Step, at: number): Promise<unknown> {
  const mark = isExtra(device, step) ? 'extra-post' : 'post';
  // `pass` refuses a choice of readers, and one hop.
  return publishItem(device, mark, device.world.settings.pass ? { ...step, to: 'all' } : step, at);
}

/** An item without an `audience`, to which a label in `tell` sticks. */
export const note = (device: Device, step: Step, at: number): Promise<unknown> => publishItem(device, 'note', step, at);

async function publishItem(device: Device, mark: ItemMark, step: Step, at: number): Promise<unknown> {
  if (!device.hasItems) return false;
  const { phone, world } = device;
  const { to = 'all', bytes } = step;
  const key = `${phone.person}/${mark}/${step.key === 'each' ? at : (step.key ?? 0)}`;
  const hadLabel = device.items.some(({ data, labels }) => data.key === key && labels !== undefined);
  const isForFamily = mark === 'note' ? hadLabel || phone.policy.tell === 'family' : to === 'family';
  const { pals } = device.node;
  const friends = pals
    .targets()
    .filter((id) => !pals.blocked().includes(id) && world.phoneOf(id)?.person !== phone.person);
  const person = world.settings.byPerson && to === 'friends' ? friends[at % friends.length] : undefined;
  device.look();
  const message = world.ledger.write(phone, {
    kind: 'item',
    mark,
    key,
    isForFamily,
    isForFriends: to !== 'all',
    onlyFor: person && world.phoneOf(person)?.person,
    isMisdated: device.clockErrorMs !== 0,
    isUnsigned: device.version === 'unsigned',
  });
  return write(
    device,
    message,
    device.app.publish(mark, { text: textOf(message.number, bytes), key, to, ...(person && { person }) }),
  );
}

export async function withdraw(device: Device, { which = 0 }: Step): Promise<unknown> {
  device.look();
  const own = device.phone.screen.items.filter(({ by }) => by.person === device.phone.person);
  const item = own[which % own.length];
  return item !== undefined && withdrawItem(device, item);
}

export async function withdrawItem(device: Device, { mark, key = '' }: Message): Promise<Message> {
  const message = device.world.ledger.write(device.phone, { kind: 'withdrawal', mark, key });
  await write(device, message, device.app.withdraw(mark as ItemMark, key));
  return message;
}

export async function reply(device: Device, { which = 0, whom, key, bytes }: Step): Promise<unknown> {
  const { app, phone, world } = device;
  const ofOthers = (all: readonly { address: string; data: { text: string } }[]) =>
    all
      .map(({ address, data }) => ({ address, about: world.ledger.message(numberOf(data.text)) }))
      .filter(({ about }) => about.by.person !== phone.person && (whom ?? about.by.person) === about.by.person)
      .filter(({ about }) => key === undefined || itemOf(about).key?.endsWith(`/${key}`));
  const choices = [...ofOthers(device.replies).slice(-3), ...ofOthers(device.items)];
  const chosen = choices[which % choices.length];
  if (chosen === undefined || device.version === 'no-answers' || !hasMark(device.version, 'answer')) return false;
  const message = world.ledger.write(phone, { kind: 'reply', mark: 'answer', about: chosen.about });
  return write(device, message, app.reply(chosen.address, 'answer', { text: textOf(message.number, bytes) }));
}

export function addToList(device: Device, { bytes }: Step): Promise<void> {
  const message = device.world.ledger.write(device.phone, { kind: 'entry', mark: 'add', isForFriends: true, bytes });
  return write(device, message, running(device.list).add(textOf(message.number, bytes)));
}
