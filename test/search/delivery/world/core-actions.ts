/** The core's own steps: a close amid work, a timer that runs into a close, a crash loop, and wrong calls. */
import type { PeerId } from '../../../../src/base/ids.ts';
import { machine } from '../../machine/machine.ts';
import { SECOND, type Step } from '../history.ts';
import { offers } from '../model/core-reach.ts';
import type { Message } from '../model/ledger.ts';
import { isAgent, isSlowAgent, mayWaitInInbox, setupOf } from '../tables/core.ts';
import { LABEL } from './app.ts';
import { Killed } from './computer.ts';
import { runInHandler, startLines } from './core-lines.ts';
import type { Device } from './device.ts';
import { STAY_MS, type World } from './world.ts';

/** A close goes on for this long while its queue shrinks, unless the user has set `closeTimeoutMs`. */
const PATIENCE_MS = 30 * SECOND;
const MAX_DEATHS = 5;
const TICKS = 6;

/** The user closes the node in the tick of a burst. */
export async function quit(device: Device, { atOnce = 1, turnMs = 0 }: Step): Promise<void> {
  const { world, phone, disk } = device;
  const setup = setupOf(world.settings, phone.person);
  const [tick, startMs] = [world.ledger.tick(), machine.time.nowMs];
  setTurnMs(world, turnMs);
  try {
    startLines(device, {}, atOnce);
    await device.stop();
  } finally {
    setTurnMs(world, 0);
  }
  const mayGiveUp = setup.closeTimeoutMs !== undefined || isSlowAgent(setup) || disk.mayFail;
  const hasGivenUp = phone.reported(['events-not-shared'], tick) > 0;
  if (hasGivenUp && !mayGiveUp && machine.time.nowMs - startMs < PATIENCE_MS)
    world.ledger.broke('no-needless-loss', `${phone.name} closes without its events, although its queue shrinks`);
}

function setTurnMs({ devices }: World, turnMs: number): void {
  machine.turnMs = turnMs;
  for (const device of devices) device.noteCalm();
}

/** The user closes the app right after a handler has returned, while further lines wait. */
export async function closeAtLine(device: Device): Promise<unknown> {
  let closing: Promise<void> | undefined;
  const close = (): void => void (closing = device.isOpen ? device.startClosingApp() : undefined);
  await runInHandler(device, () => void queueMicrotask(close));
  return closing !== undefined && device.call(closing);
}

/** Calls that could only be ignored, or taken for others, must be refused. */
export async function misuse(device: Device): Promise<unknown> {
  const { world, phone, node, app } = device;
  const { pals } = node;
  const [friend] = pals.targets(LABEL);
  const trust = (): string => JSON.stringify([pals.targets(), pals.targets(LABEL), pals.blocked()]);
  if (friend === undefined || device.disk.mayFail) return false;
  const calls = {
    'no label': () => pals.part(friend, []),
    'a label in another case': () => pals.part(friend, [LABEL.toUpperCase()]),
    'the unknown sender': () => pals.block('0'.repeat(64) as PeerId),
    'an unknown option of an invite': () => pals.invite({ ttl: 1 } as never),
    'an unknown option of the config': () => app.configure({ hop: 1 } as never),
  };
  for (const [what, call] of Object.entries(calls)) {
    const before = trust();
    const [end] = await device.call(Promise.allSettled([(async () => call())()]));
    const isRefused = end.status === 'rejected' && /^HEARSAY_BAD_/.test(end.reason?.code);
    if (!isRefused || trust() !== before) world.ledger.broke('refused-stays', `${phone.name} takes ${what}`);
  }
  return true;
}

/** An agent begins to publish by a timer. */
export function tick(device: Device, { unawaited }: Step): unknown {
  if (!isAgent(setupOf(device.world.settings, device.phone.person))) return false;
  const poked = device.app.poke('tick', TICKS);
  return unawaited ? void poked.catch(() => undefined) : device.call(poked);
}

/** The handler ends its process at two lines in a row, and a supervisor starts it again. */
export async function crashLoop(device: Device): Promise<void> {
  const { world, phone } = device;
  const { ledger } = world;
  const deaths = new Map<Message, number>();
  // The count begins once a start finds the line in the inbox, or once a proxy has it in its log.
  const isCountedLate = world.settings.pass !== undefined || mayWaitInInbox(setupOf(world.settings, phone.person));
  const maxDeaths = MAX_DEATHS + (isCountedLate ? 1 : 0);
  await device.stop();
  device.diesAt = (line) => {
    // The guard covers the messages in the reader's log, and so no answer of `onWatch`.
    const isLogged = device.isDurable && !ledger.phones.some((one) => offers(ledger, one, line));
    const isFatal = deaths.has(line) || (deaths.size < 2 && isLogged);
    if (isFatal) deaths.set(line, (deaths.get(line) ?? 0) + 1);
    if ((deaths.get(line) ?? 0) > maxDeaths) ledger.broke('no-crash', `${phone.name} dies of ${line.name} for ever`);
    return isFatal;
  };
  while (!device.isOn && ledger.violation === undefined) {
    await device.open().catch((error: unknown) => {
      if (!(error instanceof Killed)) throw error;
    });
    await machine.time.pass(STAY_MS);
  }
  device.diesAt = undefined;
}
