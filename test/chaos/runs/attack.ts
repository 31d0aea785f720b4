/**
 * Attacks nodes that run in processes of their own, with the full loads of test/hostile/attacks. Its table stands in
 * bench/RESULTS.md.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Setup } from '../../hostile/attacked-node.ts';
import type { Attack, Outcome, Start, Target, Verb } from '../../hostile/attacks/attack.ts';
import { ATTACKS } from '../../hostile/attacks/index.ts';
import { NodeProcess } from './node-process.ts';

export interface AttackOptions {
  /** Runs only the attacks whose names contain this. */
  readonly only: string;
  readonly progress?: (line: string) => void;
}

const HEAD = ['| attack | load | result | limit |', '|---|---|---|---|'];

/** @returns whether all was withstood, and the table */
export async function runAttacks({
  only,
  progress,
}: AttackOptions): Promise<{ readonly ok: boolean; readonly table: string }> {
  const chosen = ATTACKS.filter(({ name }) => name.includes(only));
  const rows: string[] = [];
  let ok = chosen.length > 0;
  for (const attack of chosen) {
    const { held, load, result, limit } = await run(attack);
    const row = `| ${attack.name} | ${load} | ${result} | ${limit} |`;
    progress?.(held ? row : `${row} BROKEN`);
    rows.push(row);
    ok &&= held;
  }
  return { ok, table: [...HEAD, ...rows].join('\n') };
}

async function run(attack: Attack): Promise<Outcome> {
  const dir = await mkdtemp(join(tmpdir(), 'hearsay-attack-'));
  const nodes: NodeProcess<Verb>[] = [];
  const start: Start = async (name, apps, more) => {
    const setup: Setup = { dir: join(dir, name), apps, ...more };
    const node = new NodeProcess<Verb>('attacked.js', [JSON.stringify(setup)]);
    nodes.push(node);
    await node.ready;
    return remote(node);
  };
  try {
    return await attack.run(start, 'full');
  } finally {
    await Promise.all(nodes.map((node) => node.kill()));
    await rm(dir, { recursive: true });
  }
}

/** The methods of a node in another process. */
function remote(node: NodeProcess<Verb>): Target {
  const call =
    (verb: Verb) =>
    (...given: unknown[]) =>
      node.ask(verb, JSON.stringify(given));
  // Its promises resolve with what the methods return there.
  return new Proxy({}, { get: (_, verb) => (verb === 'then' ? undefined : call(verb as Verb)) }) as Target;
}
