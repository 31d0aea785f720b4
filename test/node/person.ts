/** A node that runs an app of lines, and notes what it hears. */
import * as z from 'zod';
import {
  defineMarks,
  withGossip,
  type GossipApp,
  type HearsayNode,
  type PeerId,
  type SharingOptions,
} from '../../src/index.ts';
import type { ManualClock } from '../support/clock.ts';
import type { Remains, TestNetwork } from '../support/nodes.ts';

const schemas = { line: z.string(), signed: { schema: z.string(), signed: true } } as const;
export const marks = defineMarks(schemas);

export interface Person {
  readonly node: HearsayNode & { readonly remains: Remains };
  readonly id: PeerId;
  readonly app: GossipApp<typeof schemas>;
  readonly heard: readonly unknown[];
}

export async function person(
  network: TestNetwork,
  options: SharingOptions = {},
  remains?: Remains,
  clock?: ManualClock,
): Promise<Person> {
  const node = await network.node('someone', clock && { clock }, remains);
  const app = await node.run('lines', withGossip({}, { marks, ...options }));
  const heard: unknown[] = [];
  app.received$.subscribe(({ data }) => heard.push(data));
  return { node, id: node.id, app, heard };
}
