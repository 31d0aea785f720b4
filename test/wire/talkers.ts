/** Nodes of any release that talk in an app or a topic. */
import { afterEach } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { map, type Observable } from 'rxjs';
import type * as today from '../../src/gossip.ts';
import type { Agent, HearsayNode } from '../../src/gossip.ts';

export type Library = typeof today;
/** Someone in an app, a topic or a group. */
export interface Talker {
  readonly heard$: Observable<string>;
  say(text: string): Promise<unknown>;
}

const open: HearsayNode[] = [];
afterEach(() => Promise.all(open.splice(0).map((node) => node.close())));

export async function start({ createNode, createIdentity }: Library, name: string): Promise<HearsayNode> {
  const options = { name, identity: createIdentity(), store: new MemoryLevel(), listen: 'ws://127.0.0.1:0' };
  const node = await createNode(options);
  open.push(node);
  return node;
}

export async function inApp({ defineMarks, withGossip }: Library, node: HearsayNode): Promise<Talker> {
  const marks = defineMarks({ note: String });
  const agent: Agent = { onPoke: ({ data }) => marks.invent('note', String(data)) };
  const app = await node.run('notes', withGossip(agent, { marks }));
  return { heard$: app.received$.pipe(map(({ data }) => String(data))), say: (text) => app.poke('say', text) };
}

export async function inTopic(node: HearsayNode): Promise<Talker> {
  const topic = await node.join({ name: 'news' });
  return {
    heard$: topic.messages$.pipe(map((message) => Buffer.from(message).toString())),
    say: (text) => topic.gossip(Buffer.from(text)),
  };
}
