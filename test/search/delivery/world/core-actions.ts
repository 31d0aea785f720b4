/** The steps at the ends of an app's life: a close amid work, a timer that runs into a close, and a crash loop. */
import { machine } from '../../machine/machine.ts';
import { SECOND, type Step } from '../history.ts';
import { offers } from '../model/core-reach.ts';
import type { Message } from '../model/ledger.ts';
import { isAgent, isSlowAgent, setupOf } from '../tables/core.ts';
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

/** An agent begins to publish by a timer. */
export function tick(device: Device): unknown {
  return isAgent(setupOf(device.world.settings, device.phone.person)) && device.call(device.app.poke('tick', TICKS));
}

/** The handler ends its process at two lines in a row, and a supervisor starts it again. */
export async function crashLoop(device: Device): Promise<void> {
  const { world, phone } = device;
  const { ledger } = world;
  const deaths = new Map<Message, number>();
  await device.stop();
  device.diesAt = (line) => {
    // The guard covers the messages in the reader's log, and so no answer of `onWatch`.
    const isLogged = device.isDurable && !ledger.phones.some((one) => offers(ledger, one, line));
    const isFatal = deaths.has(line) || (deaths.size < 2 && isLogged);
    if (isFatal) deaths.set(line, (deaths.get(line) ?? 0) + 1);
    if ((deaths.get(line) ?? 0) > MAX_DEATHS) ledger.broke('no-crash', `${phone.name} dies of ${line.name} for ever`);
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
