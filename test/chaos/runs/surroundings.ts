/**
 * Lets two friends talk in surroundings that are unlike a developer's desk: wrong clocks, slow or picky networks, no
 * files left, sleep. All that they say must reach both of them, once and in one order.
 */
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FriendOptions, Seen, Verb } from './friend.ts';
import { startGateway, type Gateway, type GatewayOptions } from './gateway.ts';
import { NodeProcess } from './node-process.ts';
import { after } from './verdict.ts';

type Friend = NodeProcess<Verb>;

interface Surrounding {
  /** Stands before Ann's node. */
  readonly gateway?: GatewayOptions;
  /** Starts the process of each friend. */
  readonly commands?: readonly (readonly string[])[];
  /** Sets up a network for `commands`. */
  readonly network?: { create(): void; remove(): void };
  /** By how much Ann's clock is wrong after a restart, until she has said half of her messages. */
  readonly clockMs?: number;
  /** The clock is so wrong that the friends do not connect until it is right. */
  readonly isApart?: boolean;
  /** The length of one message in the middle. */
  readonly characters?: number;
  /** Happens to Ann in the middle. They say the last quarter of their messages when it is over. */
  readonly happen?: (ann: Friend) => Promise<void>;
}

export interface SurroundingsOptions {
  /** Runs those whose names contain it. */
  readonly only?: string;
  readonly progress?: (line: string) => void;
}

/** `skipped` says why this machine cannot make that surrounding. */
export type Result =
  { readonly ok: boolean; readonly seconds: number; readonly faults: readonly string[] } | { readonly skipped: string };

export interface SurroundingsVerdict {
  /** At least one surrounding was chosen, and none had a fault. */
  readonly ok: boolean;
  readonly surroundings: Readonly<Record<string, Result>>;
}

const MESSAGES = 20;
/** How long a message may take. Our choice: a lost link is redialled within seconds, but the machine may be busy. */
const PATIENCE_MS = 90_000;
const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;
const SLEEP_MS = 40_000;
const EXHAUSTED_MS = 5_000;
/** Enough for some dials in vain. */
const APART_MS = 5_000;
/** Enough for a node with a few links. */
const FEW_FILES = ['sh', '-c', 'ulimit -n 300; exec "$0" "$@"'];

const SPACES = ['a', 'b'].map((end) => `hs${process.pid}${end}`);

const SURROUNDINGS: Readonly<Record<string, Surrounding>> = {
  'a clock 5 hours ahead': { clockMs: 5 * HOUR_MS },
  'a clock 5 hours behind': { clockMs: -5 * HOUR_MS },
  'a clock a year ahead': { clockMs: YEAR_MS, isApart: true },
  'a clock a year behind': { clockMs: -YEAR_MS, isApart: true },
  'a delay of 300 ms': { gateway: { delayMs: 300 } },
  'IPv6 alone': {
    network: { create: createIpv6, remove: removeSpaces },
    commands: SPACES.map((space) => ['ip', 'netns', 'exec', space]),
  },
  'a proxy that cuts frames above 32 KiB': { gateway: { maxFrameBytes: 32 * 1024 }, characters: 100_000 },
  'no files left for 5 s': {
    commands: [FEW_FILES],
    happen: async (ann) => void (await ann.ask('exhaust', String(EXHAUSTED_MS))),
  },
  'a sleep of 40 s': {
    async happen(ann) {
      ann.sleep();
      await after(SLEEP_MS);
      ann.wake();
    },
  },
};

export async function runSurroundings({
  only = '',
  progress = () => undefined,
}: SurroundingsOptions): Promise<SurroundingsVerdict> {
  const surroundings: Record<string, Result> = {};
  for (const [name, surrounding] of Object.entries(SURROUNDINGS)) {
    if (!name.includes(only)) continue;
    const result = await tryOut(surrounding);
    surroundings[name] = result;
    progress(`${name}: ${'skipped' in result ? `skipped, ${result.skipped}` : result.ok ? 'ok' : 'FAILS'}`);
  }
  const results = Object.values(surroundings);
  return { ok: results.length > 0 && results.every((result) => 'skipped' in result || result.ok), surroundings };
}

async function tryOut(surrounding: Surrounding): Promise<Result> {
  const { network } = surrounding;
  try {
    network?.create();
  } catch (error) {
    network?.remove();
    return { skipped: `it takes Linux, root and iproute2. ${String(error).trim()}` };
  }
  const beganMs = Date.now();
  const dir = await mkdtemp(join(tmpdir(), 'hearsay-surroundings-'));
  const gateway = surrounding.gateway && (await startGateway(surrounding.gateway));
  const friends = new Friends(dir, surrounding, gateway);
  let faults: readonly string[];
  try {
    faults = await friends.talk();
  } catch (error) {
    faults = [String(error)];
  } finally {
    await friends.kill();
    gateway?.close();
    network?.remove();
    await rm(dir, { recursive: true, force: true });
  }
  return { ok: faults.length === 0, seconds: (Date.now() - beganMs) / 1000, faults };
}

class Friends {
  readonly #dir: string;
  readonly #surrounding: Surrounding;
  readonly #gateway: Gateway | undefined;
  readonly #friends: Friend[] = [];

  constructor(dir: string, surrounding: Surrounding, gateway: Gateway | undefined) {
    this.#dir = dir;
    this.#surrounding = surrounding;
    this.#gateway = gateway;
  }

  /** @returns what went wrong */
  async talk(): Promise<readonly string[]> {
    const { clockMs, isApart = false, characters = 0, happen } = this.#surrounding;
    const bob = await this.#start(1);
    let ann = await this.#start(0);
    await bob.ask('join', (await ann.ask('invite')) as string);
    if (clockMs !== undefined) {
      await ann.kill();
      // It keeps its port, as a node does that chooses one itself.
      ann = await this.#start(0, clockMs, (await ann.ready).replace(/#.*/, ''));
    }
    const said: string[] = [];
    let isLate = false;
    let isOver: Promise<void> | undefined;
    for (let n = 0; n < MESSAGES && !isLate; n += 1) {
      const isMiddle = n === MESSAGES / 2;
      if (isMiddle && isApart) await after(APART_MS);
      if (isMiddle && clockMs !== undefined) await ann.ask('clock', '0');
      if (n === (MESSAGES * 3) / 4) await isOver;
      said.push(isMiddle ? String(n).padEnd(characters, '.') : String(n));
      await (n % 2 === 0 ? ann : bob).ask('send', said[n]);
      if (isMiddle) {
        isOver = happen?.(ann);
        // It fails if Ann's process ends. Then so does the next command.
        isOver?.catch(() => undefined);
      }
      // The next one is an answer, so it comes later for both.
      if (!isApart || n === MESSAGES - 1) isLate = !(await inTime([ann.hears(n + 1), bob.hears(n + 1)]));
    }
    const seen = (await Promise.all([ann.ask('seen'), bob.ask('seen')])) as [Seen, Seen];
    return faultsOf(said, seen, isApart);
  }

  async kill(): Promise<void> {
    await Promise.all(this.#friends.map((friend) => friend.kill()));
  }

  async #start(index: number, clockMs: number = 0, place: string = 'ws://127.0.0.1:0'): Promise<Friend> {
    const { commands, network } = this.#surrounding;
    const options: FriendOptions = {
      dir: join(this.#dir, String(index)),
      clockMs,
      ...(!network && this.#place(index, place)),
    };
    const friend = new NodeProcess<Verb>('friend.js', [JSON.stringify(options)], commands?.[index]);
    this.#friends.push(friend);
    await friend.ready;
    return friend;
  }

  /** With a gateway, it is the only way between the friends. */
  #place(index: number, listen: string): Pick<FriendOptions, 'listen' | 'announce'> {
    if (this.#gateway === undefined) return { listen };
    if (index === 1) return { listen: false };
    // A node tells its friends where it listens, unless that is everywhere.
    return { listen: `ws://0.0.0.0:${this.#gateway.port}`, announce: this.#gateway.address };
  }
}

/** Resolves with false if that takes too long. */
async function inTime(all: readonly Promise<void>[]): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<boolean>((resolve) => (timer = setTimeout(() => resolve(false), PATIENCE_MS)));
  const result = await Promise.race([Promise.all(all).then(() => true), late]);
  clearTimeout(timer);
  return result;
}

/** @param isApart the friends did not wait for each other, so any order will do if both have the same */
export function faultsOf(said: readonly string[], seen: readonly [Seen, Seen], isApart: boolean): readonly string[] {
  const numbersOf = (texts: readonly string[]): readonly number[] => texts.map((text) => said.indexOf(text));
  const [ann, bob] = seen;
  const lists = { 'Ann heard': ann.heard, 'Bob heard': bob.heard, 'Ann has': ann.history, 'Bob has': bob.history };
  const faults = Object.entries(lists).flatMap(([who, texts]) => {
    const isEachOnce = texts.length === said.length && said.every((text) => texts.includes(text));
    return isEachOnce ? [] : [`${who} ${numbersOf(texts).join(' ')}, and not each of ${said.length} messages once`];
  });
  const [annsOrder, bobsOrder] = [ann, bob].map(({ history }) => numbersOf(history).join(' '));
  if (annsOrder !== bobsOrder || (!isApart && annsOrder !== numbersOf(said).join(' ')))
    faults.push(`Ann has the order ${annsOrder}, and Bob ${bobsOrder}`);
  return faults;
}

/** Two computers and a cable. */
function createIpv6(): void {
  const [a = '', b = ''] = SPACES;
  for (const space of SPACES) ip('netns', 'add', space);
  ip('link', 'add', 'eth0', 'netns', a, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', b);
  for (const [i, space] of SPACES.entries()) {
    ip('-n', space, 'link', 'set', 'lo', 'up');
    ip('-n', space, 'addr', 'del', '127.0.0.1/8', 'dev', 'lo');
    ip('-n', space, 'addr', 'add', `fd77::${i + 1}/64`, 'dev', 'eth0', 'nodad');
    ip('-n', space, 'link', 'set', 'eth0', 'up');
  }
}

function removeSpaces(): void {
  for (const space of SPACES) {
    try {
      ip('netns', 'del', space);
    } catch {
      // It did not exist.
    }
  }
}

function ip(...args: readonly string[]): void {
  execFileSync('ip', args, { stdio: ['ignore', 'ignore', 'pipe'] });
}
