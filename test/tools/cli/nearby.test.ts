/** Two people who find each other with the command, by real multicast on the loopback interface. */
import { expect, test } from '@jest/globals';
import { run } from './command.ts';
import { end, hearsay, newDir, up } from './processes.ts';
import type { Running } from '../../support/child.ts';

async function greet(search: Running, name: string): Promise<string> {
  const found = await search.line((line) => line.endsWith(`  ${name}`));
  search.write(found.split(' ')[0]!);
  return search.line((line) => /^\d{3} \d{3}$/.test(line));
}

test('two people greet each other, compare six digits, and become pals', async () => {
  const [ann, bob] = await Promise.all(
    ['Ann', 'Bob'].map((name) => up('--dir', newDir(), '--name', `${name} at the bar`)),
  );
  const [anns, bobs] = [ann!, bob!].map(({ dir }) => hearsay('pals', 'nearby', '--dir', dir)) as [Running, Running];
  const codes = await Promise.all([greet(anns, 'Bob at the bar'), greet(bobs, 'Ann at the bar')]);
  expect(codes[0]).toBe(codes[1]);
  for (const search of [anns, bobs]) search.write('yes');
  for (const search of [anns, bobs]) expect(await search.ended).toEqual({ code: 0, signal: null });
  expect(anns.errors).toContain('You and Bob at the bar are now pals.');
  expect((await run(['pals', 'list', '--dir', ann!.dir])).output).toEqual([
    expect.stringContaining(`${bob!.id}  mutual`),
  ]);
  await end(ann!, bob!);
});
