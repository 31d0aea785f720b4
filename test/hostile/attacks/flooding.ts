/** Strangers that flood an app which hears anybody. */
import { randomBytes } from 'node:crypto';
import type { NodeLimits } from '../../../src/base/limits.ts';
import { message, rumor, u32 } from '../client/messages.ts';
import { encode } from '../client/payload.ts';
import { Peer } from '../client/peer.ts';
import { attack, PATIENCE_MS, type Attack, type Outcome, type Start, type Target } from './attack.ts';

const OPEN = { hops: 3, hear: 'anybody', tell: 'anybody' } as const;
const APPS = { open: OPEN, private: { hops: 1, hear: 'targets', tell: 'targets' } } as const;
const OWED = 20;
const MIB = 2 ** 20;
/** As much as fits a rumor, and is a round number. */
const BLOB_BYTES = 60_000;
/** Sent between two questions whether the victim keeps up. A careless attacker loses its link. */
const TURN_BYTES = MIB;

/** Sends rumors as a stranger, as fast as the victim takes them. */
export async function flood(victim: Target, app: string, count: number, make: (n: number) => Buffer): Promise<void> {
  const eve = await Peer.dial(await victim.address());
  await eve.hey();
  const sub = await eve.heardOn(app);
  let waiting: Buffer[] = [];
  let bytes = 0;
  const send = async (): Promise<void> => {
    await eve.send(message('Rumors', u32(sub), ...waiting));
    waiting = [];
  };
  for (let n = 0; n < count; n += 1) {
    const record = make(n);
    if (waiting.length > 0 && waiting.reduce((sum, { length }) => sum + length, record.length) > 30_000) await send();
    waiting.push(record);
    bytes += record.length;
    if (bytes < TURN_BYTES) continue;
    await send();
    await eve.settled();
    bytes = 0;
  }
  await send();
  await eve.settled();
  await eve.close();
}

function blob(app: string): Buffer {
  return rumor(app, 'blob', encode(randomBytes(BLOB_BYTES)), 2);
}

interface Owed {
  /** The app that owes messages to a friend who is away. */
  readonly app: 'open' | 'private';
  readonly rumors: number;
  readonly isLarge: boolean;
  readonly limits: Partial<NodeLimits>;
}

async function owe(start: Start, { app, rumors, isLarge, limits }: Owed): Promise<Outcome> {
  const victim = await start('victim', APPS, { limits });
  const friend = await start('friend', APPS);
  await friend.redeem(await victim.invite());
  await friend.close();
  for (let n = 0; n < OWED; n += 1) await victim.say(app, `owed ${n}`);
  await flood(victim, 'open', rumors, isLarge ? () => blob('open') : (n) => rumor('open', 'line', encode(`${n}`), 2));
  const came = await (await start('friend', APPS)).hears(app, 'owed', OWED, PATIENCE_MS);
  const load = isLarge ? `${Math.round((rumors * BLOB_BYTES) / 1e6)} MB` : `${rumors.toLocaleString('en')} rumors`;
  return { held: came === OWED, load, result: `${came} of ${OWED} messages arrive`, limit: `${OWED}` };
}

export const manyRumors: Attack = attack<Owed>(
  'Tiny rumors of a stranger, while a friend is away',
  // The log keeps the newest 16,384.
  {
    small: { app: 'open', rumors: 17_000, isLarge: false, limits: {} },
    full: { app: 'open', rumors: 20_000, isLarge: false, limits: {} },
  },
  owe,
);

export const largeRumors: Attack = attack<Owed>(
  'Large rumors through an open app, while a private one owes a friend messages',
  {
    small: { app: 'private', rumors: 60, isLarge: true, limits: { maxPayloadWindowBytes: MIB } },
    full: { app: 'private', rumors: 2_400, isLarge: true, limits: {} },
  },
  owe,
);

interface Filling {
  readonly rumors: number;
  readonly windowBytes: number;
}

export const fullDisk: Attack = attack<Filling>(
  'Data that do not compress, to fill the disk',
  // The journal drops only whole writes, of up to 16 MiB on a slow disk. With a smaller window, the result would vary.
  { small: { rumors: 1_500, windowBytes: 16 * MIB }, full: { rumors: 26_700, windowBytes: 64 * MIB } },
  async (start, { rumors, windowBytes }) => {
    const victim = await start('victim', { open: OPEN }, { limits: { maxPayloadWindowBytes: windowBytes } });
    await flood(victim, 'open', rumors, () => blob('open'));
    const bytes = await victim.diskBytes(3 * windowBytes, PATIENCE_MS);
    return {
      held: bytes < 3 * windowBytes,
      load: `${Math.round((rumors * BLOB_BYTES) / 1e6)} MB, a window of ${windowBytes / MIB} MiB`,
      result: `${(bytes / 1e6).toFixed(0)} MB on disk`,
      limit: `${Math.round((3 * windowBytes) / 1e6)} MB`,
    };
  },
);
