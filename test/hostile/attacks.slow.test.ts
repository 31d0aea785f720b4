/** The attacks of `npm run chaos -- attack`, with small loads. */
import { expect } from '@jest/globals';
import { ATTACKS } from './attacks/index.ts';
import { startAttacked } from './in-process.ts';
import { testWithAliases } from '../support/loopback-aliases.ts';

testWithAliases.each(ATTACKS)('a node withstands: $name', async ({ run }) => {
  expect(await run(startAttacked, 'small')).toMatchObject({ held: true });
});
