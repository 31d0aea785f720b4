/** Whatever docs/guides/migrating.md names exists, and does what the page says if no other test shows it. */
import { existsSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import * as hearsay from '../../src/index.ts';
import type { GossipApp, HearsayNode, MarkSchemas, Topic } from '../../src/index.ts';
import { next, TestNetwork } from '../support/nodes.ts';

const ROOT = new URL('../../', import.meta.url);
const page = readFileSync(new URL('docs/guides/migrating.md', ROOT), 'utf8');
/** The code in the last column. */
const spans = [
  ...new Set(
    page
      .split('\n')
      .filter((line) => line.startsWith('| '))
      .flatMap((line) => [...(line.split(' | ').at(-1) ?? '').matchAll(/`([^`]+)`/g)])
      .map(([, code = '']) => code),
  ),
];

const marks = hearsay.defineMarks({ note: String });
let network: TestNetwork;
let node: HearsayNode;
let topic: Topic;
let app: GossipApp<MarkSchemas>;

beforeAll(async () => {
  network = new TestNetwork();
  node = await network.node('ann');
  topic = await node.join({ name: 'news' });
  app = (await node.run('notes', hearsay.withGossip({}, { marks }))) as unknown as GossipApp<MarkSchemas>;
});
afterAll(() => node.close());

test('everything that the page names exists', () => {
  const known: Readonly<Record<string, unknown>> = {
    ...hearsay,
    node,
    topic,
    app,
    marks,
    subscription: topic.subscribe(),
  };
  const valueOf = (path: string): unknown =>
    path.split('.').reduce<unknown>((value, name) => (value as Record<string, unknown> | undefined)?.[name], known);
  const paths = spans.flatMap((span) => /^((?:node|topic|app|marks|subscription)\.[\w.$]+)/.exec(span)?.[1] ?? []);
  const calls = spans.flatMap((span) => /^([a-zA-Z]+(?:\.both)?)\(/.exec(span)?.[1] ?? []);
  const examples = spans.filter((span) => span.startsWith('examples/'));
  expect([paths.length, calls.length, examples.length].every((count) => count >= 3)).toBe(true);
  expect([...paths, ...calls].filter((path) => path !== 'close' && valueOf(path) === undefined)).toEqual([]);
  expect(examples.filter((path) => !existsSync(new URL(path, ROOT)))).toEqual([]);
});

test('somebody from a topic is found by the id alone', async () => {
  const [bob, cat] = [await network.node('bob'), await network.node('cat')];
  const atBob = await bob.join({ name: 'bears' });
  const atCat = await cat.join({ name: 'bears', bootstrap: bob.addresses });
  await atCat.gossip(Uint8Array.of(1));
  const ended = next(cat.events$, ({ type }) => type === 'link-down');
  await Promise.all([atBob.leave(), atCat.leave()]);
  await ended;
  const linked = next(cat.events$, ({ type }) => type === 'link-up');
  await cat.pals.meet(bob.id);
  expect(await linked).toMatchObject({ peer: bob.id });
});
