/** The process of one friend in the run `surroundings`. Its argument is {@link FriendOptions} as JSON. */
import { closeSync, openSync } from 'node:fs';
import { createNode, type NodeOptions } from '../../../src/index.ts';
import { say, serveCommands } from './commands.ts';
import { after } from './verdict.ts';

export interface FriendOptions extends Pick<NodeOptions, 'dir' | 'listen' | 'announce'> {
  /** By how many ms the clock is wrong. */
  readonly clockMs: number;
}

/**
 * `clock` sets by how many ms the clock is wrong. `exhaust` opens all files that the process may have, and closes them
 * after that many ms, when it resolves. `seen` resolves with {@link Seen}.
 */
export type Verb = 'invite' | 'join' | 'send' | 'clock' | 'exhaust' | 'seen';

/** The messages of the group, as the app got them, and as the group has them now. */
export interface Seen {
  readonly heard: readonly string[];
  readonly history: readonly string[];
}

const { clockMs: wrongMs, ...options } = JSON.parse(process.argv[2] ?? '') as FriendOptions;
let clockMs = wrongMs;
const rightNow = Date.now;
Date.now = () => rightNow() + clockMs;

const node = await createNode(options);
const group = await node.group<string>('surroundings');
const heard: string[] = [];
group.messages$.subscribe(({ data }) => {
  heard.push(data);
  say({ heard: heard.length });
});

async function perform(verb: Verb, value: string): Promise<unknown> {
  switch (verb) {
    case 'invite':
      return group.invite();
    case 'join':
      await node.accept(value);
      return undefined;
    case 'send':
      return group.send(value);
    case 'clock':
      clockMs = Number(value);
      return undefined;
    case 'exhaust':
      return exhaust(Number(value));
    case 'seen':
      return { heard, history: group.history.map(({ data }) => data) } satisfies Seen;
  }
}

async function exhaust(ms: number): Promise<void> {
  const files: number[] = [];
  try {
    for (;;) files.push(openSync('/dev/null', 'r'));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EMFILE') throw error;
  }
  await after(ms);
  for (const file of files) closeSync(file);
}

serveCommands(perform);
const [address = ''] = node.addresses;
say({ ready: true, address });
