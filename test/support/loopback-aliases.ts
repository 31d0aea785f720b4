import { createServer } from 'node:net';
import { test } from '@jest/globals';

const canBind = await new Promise<boolean>((resolve) => {
  const server = createServer().on('error', () => resolve(false));
  server.listen(0, '127.0.0.2', () => server.close(() => resolve(true)));
});

/** Adds a test that uses all of 127.0.0.0/8, as Linux allows. Jest reports it as skipped elsewhere, as on macOS. */
export const testWithAliases = canBind ? test : test.skip;
