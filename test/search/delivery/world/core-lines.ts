/** How a user of the core's app writes: without waiting, and once more if the call rejects. */
import type { PeerId } from '../../../../src/base/ids.ts';
import { machine } from '../../machine/machine.ts';
import { SECOND, type Step } from '../history.ts';
import type { Message } from '../model/ledger.ts';
import { delaysOwn, isSlowAgent, isUntraced, setupOf } from '../tables/core.ts';
import { addressLine, isRightlyRefused, type Address } from './addressed-lines.ts';
import { hasMark, textOf } from './app.ts';
import { running } from './computer.ts';
import type { CoreApp, Reaction } from './core-app.ts';
import { keepsOdd } from './core-operators.ts';
import type { Line } from './core-schemas.ts';
import type { Device } from './device.ts';
import { isInjected, isRefusal, isUnreachable } from './expected-errors.ts';

/** An app restarts a second after a failed write. */
const REPEAT_AFTER_MS = 1.5 * SECOND;

interface Call {
  readonly message: Message;
  readonly line: Line;
  readonly result: Promise<unknown> | undefined;
}

/** Makes all calls in this tick. @returns the function that awaits them, and repeats those that the disk has failed */
export function startLines(device: Device, step: Partial<Step>, count: number): () => Promise<void> {
  const calls = Array.from({ length: count }, () => startLine(device, step, addressLine(device)));
  return async () => {
    if (step.unawaited) return;
    const failed: Call[] = [];
    for (const call of calls) if (await hasFailed(device, call)) failed.push(call);
    if (failed.length > 0) await machine.time.pass(REPEAT_AFTER_MS);
    for (const { message, line } of failed) {
      const core = running(device.core);
      message.holders.set(message.by, device.world.ledger.tick());
      // It is a new call, which follows the changes of trust since the first.
      Object.assign(message, { state: 'open', leftAt: undefined, fixedAt: undefined, behind: [...device.changing] });
      await hasFailed(device, send(device, core, message, line));
    }
  };
}

/** A broadcast that no app filters or refuses. */
export async function sayPlainly(device: Device): Promise<Message> {
  const call = startLine(device, {}, undefined, false);
  await hasFailed(device, call);
  return call.message;
}

/** The same, for a handler that returns it as an effect. */
export function draftPlainly(device: Device, draft?: Pick<Message, 'isTimed'>): Line {
  const { world, phone, changing } = device;
  const { number } = world.ledger.write(phone, { kind: 'line', mark: 'line', behind: [...changing], ...draft });
  return { text: textOf(number), note: 'p.s.' };
}

/** A friend writes three lines, and the handler of the first one that comes calls `reaction`. */
export async function runInHandler(device: Device, reaction: Reaction): Promise<void> {
  const { world, phone } = device;
  const core = running(device.core);
  const writer = world.devices.find((one) => one.isOpen && phone.policy.friends.includes(one.phone));
  if (writer === undefined) return;
  core.reaction = reaction;
  await startLines(writer, {}, 3)();
  await world.until(() => core.reaction === undefined, 5 * SECOND);
  core.reaction = undefined;
}

/** Under `durable: false` too, a friend whom the status lists must not be refused as offline. */
export function greet(device: Device, online: readonly { readonly id: PeerId }[]): void {
  const { world, phone, greeted } = device;
  for (const { id } of online) {
    const onlyFor = world.phoneOf(id)?.person;
    if (onlyFor === undefined || greeted.has(id) || !world.settings.addressed) continue;
    greeted.add(id);
    device.glance();
    const draft = { readers: [onlyFor], isForFriends: true, onlyFor };
    const { message, result } = startLine(device, {}, { data: { person: id }, draft }, false);
    // A friend whom `tell` does not admit yet is rightly listed for telling this node.
    const isAdmitted =
      phone.policy.tell !== 'mutuals' ||
      phone.reports.some(({ name, peer }) => name === 'pal-added' && peer?.person === onlyFor);
    const isPrompt = message.leftAt !== undefined;
    result?.catch((error: { readonly value?: unknown }) => {
      message.state = 'refused';
      if (
        isAdmitted &&
        isPrompt &&
        error.value === 'offline' &&
        device.isOpen &&
        device.app.status.online.some((one) => one.id === id)
      )
        world.ledger.broke('call-works', `${phone.name} lists ${onlyFor} as online, and cannot write to them`);
    });
  }
}

/** A change of trust can take effect before its call has resolved. */
export function noteLeft(device: Device, message: Message): void {
  if (message.leftAt === undefined) device.glance();
  device.world.ledger.left(message);
}

function startLine(device: Device, step: Partial<Step>, address: Address | undefined, mayBeOdd = true): Call {
  const { world, phone, version, disk } = device;
  const core = running(device.core);
  const setup = setupOf(world.settings, phone.person);
  const mark = step.extra && hasMark(version, 'extra-line') ? 'extra-line' : 'line';
  const isOdd = mayBeOdd && world.ledger.messages.length % 4 === 1;
  const behind = [...device.changing];
  const isFixed = !disk.mayFail && behind.length === 0 && !isUntraced(setup);
  // A label's members are those of the call, unless the line is repeated or offered, or the model does not know them.
  const isOpenEnded = address?.data.to !== undefined && (!isFixed || setup.form === 'offering');
  const draft = isOpenEnded ? { isForFriends: true, isForFamily: true } : address?.draft;
  const isLocal = isOdd && keepsOdd(setup);
  const message = world.ledger.write(phone, { kind: 'line', mark, bytes: step.bytes, isLocal, behind, ...draft });
  if (isFixed) message.fixedAt = message.tick;
  if (isFixed && !delaysOwn(setup) && !isSlowAgent(setup)) message.leftAt = message.tick;
  const text = textOf(message.number, step.bytes);
  return send(device, core, message, { text, note: 'p.s.', ...(isOdd && { odd: true }), ...address?.data });
}

function send(device: Device, core: CoreApp, message: Message, line: Line): Call {
  const { world, phone, node } = device;
  const setup = setupOf(world.settings, phone.person);
  core.impostor = undefined;
  const result = core.send(message.mark, line);
  device.calls.push(result);
  // The app's state changes in its next statement. For a handler's effect, `audience` rightly runs later.
  if (setup.form !== 'offering') core.impostor = node.pals.targets().find((id) => id !== line.person);
  result?.then(
    (id) => {
      if (!device.isOn || device.node !== node) return;
      message.isAccepted = true;
      if (id !== undefined || !delaysOwn(setup)) noteLeft(device, message);
      else if (setup.outgoing === 'overtakes' && setup.form !== 'offering' && !line.odd)
        world.ledger.broke('call-works', `${message.name} passes \`outgoing\` at once, and its call gives no id`);
    },
    () => (message.state = 'refused'),
  );
  return { message, line, result };
}

/** @returns whether the disk has failed the call */
async function hasFailed(device: Device, { message, line, result }: Call): Promise<boolean> {
  try {
    if (result !== undefined) await device.call(result);
    return false;
  } catch (error) {
    const isFailed = isInjected(device, error);
    if (!isFailed && !isExpected(device, message, line, error)) throw error;
    device.world.log(device.name, 'is refused', error);
    message.state = 'refused';
    return isFailed;
  }
}

function isExpected(device: Device, message: Message, line: Line, error: unknown): boolean {
  const { code, value } = error as Record<string, unknown>;
  const { schema, outgoing } = setupOf(device.world.settings, device.phone.person);
  if (code === 'HEARSAY_CLOSED') return !device.isOpen;
  if (String(error).includes('`hops` is 0')) return device.phone.policies(message.tick).some(({ hops }) => hops === 0);
  if (!isUnreachable(error))
    return isRefusal(error) || (line.odd === true && (device.version === 'strict' || message.isLocal === true));
  // A change of trust takes effect before its write has ended.
  device.glance();
  if (line.odd && device.version === 'strict') return true;
  if (value === 'readers-changed')
    return (outgoing === 'unaddresses' && (line.person ?? line.to) !== undefined) || isRightlyRefused(device, message);
  if (value === 'dropped-field') return schema === 'forgets';
  return (value === 'offline' && !device.isDurable) || isRightlyRefused(device, message);
}
