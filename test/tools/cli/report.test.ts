/** What `hearsay up` prints when it starts. */
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { ConsoleOutput } from '../../../src/tools/cli/up/console-output.ts';
import { unreachable } from '../../../src/transport/transport.ts';
import { Paper } from './command.ts';

const NODE = { id: 'a'.repeat(64), addresses: ['ws://localhost:7700'] } as never;

test('beside a page on a terminal, its link comes first, and neither ids nor addresses follow', () => {
  const paper = new Paper();
  const report = new ConsoleOutput({ input: Readable.from([]), output: paper, errors: paper }, undefined, []);
  report.page('http://127.0.0.1:7780/#key');
  report.started(NODE, '/home/ann/.hearsay', true, true);
  expect(paper.lines).toEqual(['Open http://127.0.0.1:7780/#key', 'Saving to /home/ann/.hearsay. Ctrl-C ends it.']);
});

test('a dial of a silent port is reported as a timeout', () => {
  const paper = new Paper();
  const address = 'ws://localhost:7701';
  const report = new ConsoleOutput({ input: Readable.from([]), output: paper, errors: paper }, undefined, [address]);
  report.started(NODE, '/home/ann/.hearsay', true, true);
  report.event({ type: 'dial-failed', peer: undefined, address, error: unreachable(address, 'timeout') });
  expect(paper.lines.at(-1)).toBe(`Could not connect to ${address}: no answer (timeout), still trying.`);
});
