/** A node whose directory was lost, and whose backup takes its place. */
import { cpSync, rmSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { filter, firstValueFrom } from 'rxjs';
import { createNode, type Group, type HearsayNode } from '../../src/index.ts';
import { newDir } from '../tools/cli/processes.ts';
import { history } from '../extensions/groups/support/friends.ts';

test('after a restore from a backup, nothing that was written before or after it is lost', async () => {
  const [dir, backup] = [newDir(), newDir()];
  const start = (): Promise<HearsayNode> => createNode({ dir, name: 'Ann', listen: 'ws://127.0.0.1:0' });
  let ann = await start();
  let trip = await ann.group<string>('trip');
  await using bob = await createNode({ dir: newDir(), name: 'Bob', listen: 'ws://127.0.0.1:0' });
  const atBob = await bob.accept<string>(await trip.invite());
  const both = (group: Group<string>, count: number): Promise<string[]> =>
    history(group, ({ length }) => length === count);
  await trip.send('before');
  await ann.close();
  cpSync(dir, backup, { recursive: true });
  ann = await start();
  trip = await ann.group<string>('trip');
  await trip.send('lost here');
  await both(atBob, 2);
  await ann.close();
  rmSync(dir, { recursive: true });
  cpSync(backup, dir, { recursive: true });

  ann = await start();
  trip = await ann.group<string>('trip');
  // At once, before she can learn anything from Bob.
  await trip.send('after');
  expect(await firstValueFrom(trip.events$)).toMatchObject({ name: 'restored' });
  const all = ['Ann: before', 'Ann: lost here', 'Ann: after'];
  expect(await both(atBob, 3)).toEqual(all);
  expect(await both(trip, 3)).toEqual(all);
  await ann.close();

  // The same directory is no news.
  ann = await start();
  trip = await ann.group<string>('trip');
  const quiet = firstValueFrom(trip.events$.pipe(filter(({ name }) => name === 'restored')), { defaultValue: 'quiet' });
  await ann.close();
  expect(await quiet).toBe('quiet');
});
