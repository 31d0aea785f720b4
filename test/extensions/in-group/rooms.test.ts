import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { withGossip } from '../../../src/index.ts';
import { TestNetwork } from '../../support/nodes.ts';

test.each([
  ['presence', { events: { line: z.string() }, presence: z.string() }],
  ['reply', { events: { price: { schema: z.string(), reply: z.number() } } }],
])('an app in a group refuses `%s`', async (field, options) => {
  const node = await new TestNetwork().node('ann');
  const running = node.run('chat', withGossip({}, options as { events: Record<string, z.ZodString> }), {
    in: await node.group('us'),
  });
  await expect(running).rejects.toMatchObject({ code: 'HEARSAY_NOT_SUPPORTED', field });
});
