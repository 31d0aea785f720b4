/** The commands that a run sends to its node processes, as lines of JSON. The run's side is node-process.ts. */
import { createInterface } from 'node:readline';
import type { HearsayNode } from '../../../src/full/hearsay-node.ts';

export interface Command<Verb extends string> {
  readonly id: number;
  readonly verb: Verb;
  readonly value?: string;
}

/** A process reports its start, how many rumors its agent has received, and the result of each command. */
export type Output =
  | { readonly ready: true; readonly address?: string }
  | { readonly heard: number }
  | { readonly id: number; readonly result?: unknown; readonly error?: string };

export function say(output: Output): void {
  process.stdout.write(`${JSON.stringify(output)}\n`);
}

/** Neither a kill nor a power cut may count as damage. The run fails with this process. */
export function endAtDamage(node: HearsayNode): void {
  node.events$.subscribe((event) => {
    if (event.type !== 'damaged') return;
    process.stderr.write(`It reports damage: ${event.error.message}`);
    process.exit(1);
  });
}

/** Answers commands, which may run at the same time. The process ends with its parent. */
export function serveCommands<Verb extends string>(perform: (verb: Verb, value: string) => Promise<unknown>): void {
  const lines = createInterface({ input: process.stdin });
  lines.on('close', () => process.exit(0));
  lines.on('line', (line) => {
    const { id, verb, value = '' } = JSON.parse(line) as Command<Verb>;
    perform(verb, value).then(
      (result) => say({ id, result }),
      (error: unknown) => say({ id, error: String(error) }),
    );
  });
}
