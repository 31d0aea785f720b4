/** What `hearsay up` prints when it starts. */
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { ConsoleOutput } from '../../../src/tools/cli/up/console-output.ts';
import { Paper } from './command.ts';

const NODE = { id: 'a'.repeat(64), addresses: ['ws://localhost:7700'] } as never;

test('beside a page on a terminal, its link comes first, and neither ids nor addresses follow', () => {
  const paper = new Paper();
  const report = new ConsoleOutput({ input: Readable.from([]), output: paper, errors: paper }, undefined, []);
  report.page('http://127.0.0.1:7780/#key');
  report.started(NODE, '/home/ann/.hearsay', true, true);
  expect(paper.lines).toEqual(['Open http://127.0.0.1:7780/#key', 'Saving to /home/ann/.hearsay. Ctrl-C ends it.']);
});
