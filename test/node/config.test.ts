/** The command changes the config of apps, and never that of a group. */
import { expect, test } from '@jest/globals';
import { Subject } from 'rxjs';
import * as z from 'zod';
import { createNode, defineMarks, poke, withGossip, type App } from '../../src/index.ts';
import { run } from '../tools/cli/command.ts';
import { newDir } from '../tools/cli/processes.ts';
import { newRemains, next, TestNetwork } from '../support/nodes.ts';
import { FIRST, versionOf } from '../support/version.ts';

const marks = defineMarks({ line: z.string() });
const configOf = (app: App): unknown => app.peek('/x/~/gossip/config');

test('`hearsay config set` takes the only app, and a group refuses any change', async () => {
  const dir = newDir();
  await using node = await createNode({ dir, listen: false });
  await node.group('trip');
  const [group] = node.metrics().apps.map(({ name }) => name);
  const set = (...more: string[]): ReturnType<typeof run> => run(['config', 'set', 'hops', '0', '-d', dir, ...more]);
  expect(await set()).toMatchObject({ code: 2, errors: [expect.stringContaining('runs no app that gossips')] });
  const app = await node.run('notes', withGossip({}, { marks }));
  expect((await set()).output).toEqual(['hops 0']);
  expect(await set('--topic', group!)).toMatchObject({ code: 1 });
  const { topics } = JSON.parse((await run(['status', '--json', '-d', dir])).output.join('')) as {
    readonly topics: readonly { readonly name: string; readonly config: unknown }[];
  };
  expect(topics).toMatchObject([
    { name: group, config: { hops: 15 } },
    { name: 'notes', config: { hops: 0 } },
  ]);
  expect(configOf(app)).toMatchObject({ hops: 0 });
});

test('a group whose config was changed by the first version speaks again', async () => {
  const network = new TestNetwork();
  const { startNode } = await versionOf(FIRST, 'node/node');
  const remains = newRemains('ann');
  const before = await startNode({ ...remains, transports: [network.memory.transport('ann')] });
  await before.group('trip');
  const [group] = before.metrics().apps.map(({ name }) => name);
  const answers = new Subject<unknown>();
  const command = await before.run('command', {
    onPoke: (_, { our }) => poke('/', our, group!, 'gossip-config', { hops: 0 }),
    onAgent: (_, sign) => answers.next(sign),
  });
  const answer = next(answers);
  await command.poke('go');
  expect(await answer).toEqual({ type: 'poke-ack' });
  await before.close();
  const trip = await (await network.node('ann', {}, remains)).group<string>('trip');
  const atBob = await (await network.node('bob')).accept<string>(await trip.invite());
  const heard = next(atBob.messages$, ({ data }) => data === 'I can speak');
  await trip.send('I can speak');
  await heard;
});
