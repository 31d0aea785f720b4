/** The command changes the config of apps, and never that of a group. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { createNode, defineMarks, withGossip, type App } from '../../src/index.ts';
import { run } from '../tools/cli/command.ts';
import { newDir } from '../tools/cli/processes.ts';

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
