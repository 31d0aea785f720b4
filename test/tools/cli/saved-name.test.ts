/** The name with which a command starts a node in a directory that a program made. */
import { expect, test } from '@jest/globals';
import { createNode } from '../../../src/index.ts';
import { run } from './command.ts';
import { newDir } from './processes.ts';

test.each([
  { given: 'Alice', renamed: undefined, expected: 'Alice' },
  { given: 'Alice', renamed: 'Bea', expected: 'Bea' },
  { given: undefined, renamed: 'Bea', expected: 'Bea' },
])('the backup of a stopped node that began as $given has the name $expected', async ({ given, renamed, expected }) => {
  const [dir, file] = [newDir(), `${newDir()}.backup`];
  const node = await createNode({ dir, listen: false, ...(given !== undefined && { name: given }) });
  if (renamed !== undefined) await node.rename(renamed);
  await node.close();
  const [words] = (await run(['backup', file, '-d', dir])).output;
  const { errors } = await run(['restore', file, '-d', newDir()], words);
  expect(errors.at(-1)).toContain(`You are ${expected} here`);
});

test('`name` prints the name of the last start, unless the user has given the command one', async () => {
  const dir = newDir();
  const nameAfterStartAs = async (name: string): Promise<readonly string[]> => {
    await (await createNode({ dir, name, listen: false })).close();
    return (await run(['name', '-d', dir])).output;
  };
  expect([await nameAfterStartAs('Alice'), await nameAfterStartAs('Bea')]).toEqual([['Alice'], ['Bea']]);
  await run(['name', 'Zoë', '-d', dir]);
  expect(await nameAfterStartAs('Alice')).toEqual(['Zoë']);
});
