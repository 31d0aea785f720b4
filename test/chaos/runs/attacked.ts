/**
 * The process of one node in the attack run. Its argument is the setup as JSON, and its commands are the methods of the
 * node.
 */
import { AttackedNode, type Setup } from '../../hostile/attacked-node.ts';
import type { Verb } from '../../hostile/attacks/attack.ts';
import { say, serveCommands } from './commands.ts';

const node = await AttackedNode.start(JSON.parse(process.argv[2] ?? '') as Setup);
serveCommands<Verb>((verb, value) =>
  (node[verb] as (...given: unknown[]) => Promise<unknown>).apply(node, JSON.parse(value) as unknown[]),
);
say({ ready: true });
