/** `hearsay chat` ends in a terminal as it does in a pipe: it names the friends who lack what was sent. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, test } from '@jest/globals';
import { createNode } from '../../../src/index.ts';
import { main } from '../../../src/tools/cli/main.ts';
import { until } from '../../support/until.ts';
import { Paper } from './command.ts';
import { newDir } from './processes.ts';

test.each(['a line', 'a file'])('Ctrl-C after %s names the absent friend, and ends with 0', async (what) => {
  const [dir, file] = [newDir(), join(newDir(), 'photo.jpg')];
  const ann = await createNode({ dir, name: 'Ann', listen: 'ws://127.0.0.1:0' });
  const bob = await createNode({ dir: join(file, '..'), name: 'Bob', listen: false });
  await bob.accept(await (await ann.group('home')).invite());
  await Promise.all([ann.close(), bob.close()]);
  writeFileSync(file, 'photo');

  const input = Object.assign(new PassThrough(), { isTTY: true });
  const output = Object.assign(new Paper(), { isTTY: true });
  const shown = (): string => output.lines.join('\n');
  const ended = main(['chat', 'home', '--dir', dir, '-a', 'localhost'], { input, output, errors: output });
  await until(() => shown().includes('Ann: '));
  // The chat shows no own line again, but answers a later command.
  input.write(what === 'a line' ? 'hello\r/help\r' : `/file ${file}\r`);
  await until(() => shown().includes(what === 'a line' ? '/invite' : '[photo.jpg]'));
  input.write('\x03');
  expect([await ended, shown()]).toEqual([0, expect.stringContaining('Not confirmed by Bob')]);
});
