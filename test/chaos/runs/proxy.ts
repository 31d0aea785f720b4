/**
 * Runs five pals as processes that pass rumors through proxies, and kills one of them in the middle.
 * Even if it held some rumors, the other four must hear everything they say to each other, once.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EMBARGO_MAX_MS, EMBARGO_MIN_MS } from '../../../src/wrapper/core/proxy-passing-delays.ts';
import { NodeProcess } from './node-process.ts';
import type { HeardRumors, Verb } from './proxy-node.ts';
import { after } from './verdict.ts';

export interface ProxyOptions {
  readonly pass: true | 'stem';
  /** Rumors in total. @defaultValue 200 */
  readonly count?: number;
  /** The speed of the nodes' clocks. In real time, a run takes about four minutes. @defaultValue 1 */
  readonly speed?: number;
  readonly progress?: (said: number) => void;
}

export interface ProxyVerdict {
  readonly ok: boolean;
  readonly pass: true | 'stem';
  readonly said: number;
  /** Each as `<node> <rumor>`. */
  readonly lost: readonly string[];
  readonly twice: readonly string[];
  /** Rumors that reached a node only after an embargo, because the killed node held them. */
  readonly byEmbargo: number;
  /** The longest time from publishing to hearing, by the nodes' clocks. */
  readonly slowestMs: number;
}

const NODES = 5;
const COUNT = 200;
/** How long after all embargoes the run waits for missing rumors. Our choice, for busy machines. */
const EXTRA_WAIT_MS = 60_000;

export async function runProxy({
  pass,
  count = COUNT,
  speed = 1,
  progress = () => undefined,
}: ProxyOptions): Promise<ProxyVerdict> {
  const dir = await mkdtemp(join(tmpdir(), 'hearsay-proxy-'));
  const nodes = Array.from(
    { length: NODES },
    (_, n) => new NodeProcess<Verb>('proxy-node.js', [join(dir, String(n)), String(pass), String(speed)]),
  );
  const [proxy, ...speakers] = nodes as [NodeProcess<Verb>, ...NodeProcess<Verb>[]];
  try {
    await befriend(nodes);
    const said: string[] = [];
    for (let n = 0; n < count; n += 1) {
      if (n === Math.floor(count / 2)) void proxy.kill();
      const by = n % speakers.length;
      await speakers[by]?.ask('say', `${by}/${n}`);
      said.push(`${by}/${n}`);
      if (said.length % 50 === 0) progress(said.length);
    }
    const wanted = (node: number): readonly string[] => said.filter((name) => !name.startsWith(`${node}/`));
    const all = Promise.all(speakers.map((speaker, n) => speaker.hears(wanted(n).length)));
    await Promise.race([all, after(EMBARGO_MAX_MS / speed + EXTRA_WAIT_MS)]);
    // After another embargo no node holds a rumor any more, so no repeat can follow.
    await after(EMBARGO_MAX_MS / speed);
    const heard = await Promise.all(speakers.map(async (speaker) => (await speaker.ask('heard')) as HeardRumors));
    return { pass, ...verdictOf(heard, wanted), said: said.length };
  } finally {
    await Promise.all(nodes.map((node) => node.kill()));
    await rm(dir, { recursive: true });
  }
}

/** @param wanted the rumors that a node has to hear */
export function verdictOf(
  heard: readonly HeardRumors[],
  wanted: (node: number) => readonly string[],
): Omit<ProxyVerdict, 'pass' | 'said'> {
  const lost = heard.flatMap((ofNode, node) =>
    wanted(node)
      .filter((name) => ofNode[name] === undefined)
      .map((name) => `${node} ${name}`),
  );
  const entries = heard.flatMap((ofNode, node) =>
    Object.entries(ofNode).map(([name, { times, afterMs }]) => ({ node, name, times, afterMs })),
  );
  const twice = entries.filter(({ times }) => times > 1).map(({ node, name }) => `${node} ${name}`);
  const byEmbargo = new Set(entries.filter(({ afterMs }) => afterMs >= EMBARGO_MIN_MS).map(({ name }) => name)).size;
  return {
    ok: lost.length === 0 && twice.length === 0,
    lost,
    twice,
    byEmbargo,
    slowestMs: Math.max(0, ...entries.map(({ afterMs }) => afterMs)),
  };
}

async function befriend(nodes: readonly NodeProcess<Verb>[]): Promise<void> {
  await Promise.all(nodes.map(({ ready }) => ready));
  for (const [n, node] of nodes.entries()) {
    for (const other of nodes.slice(n + 1)) await other.ask('redeem', String(await node.ask('invite')));
  }
}
