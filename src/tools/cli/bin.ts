#!/usr/bin/env node
/** The executable behind `hearsay`. */
import { isMainThread } from 'node:worker_threads';
import { main, simulateInThread } from '#command';

// A broken pipe, as after `head`, is no failure, and must not end the process before its node has closed.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') process.exitCode = 1;
});
process.stderr.on('error', () => undefined);

// When the command is bundled into one file, the simulator's worker thread starts from this file, too.
if (isMainThread) {
  const terminal = { input: process.stdin, output: process.stdout, errors: process.stderr };
  const code = await main(process.argv.slice(2), terminal, simulateInThread);
  if (code !== 0) process.exitCode = code;
}
