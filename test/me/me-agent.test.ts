import { expect, test } from '@jest/globals';
import { refuse } from '../../src/agent.ts';
import type { Bowl } from '../../src/agent.ts';
import { HearsayError } from '../../src/errors.ts';
import type { PeerId } from '../../src/ids.ts';
import { DEVICES, meAgent } from '../../src/me/me-agent.ts';

test('a friend hears that there is no room for a new device, and the agent does not fail', async () => {
  const shown = (): Promise<never> =>
    Promise.reject(new HearsayError('HEARSAY_OVERLOADED', { field: 'meet', message: 'No room.' }));
  const { onPoke } = meAgent({ knocked: () => undefined, shown, returned: () => Promise.resolve() });
  const bowl = { our: 'a'.repeat(64) as PeerId, src: 'b'.repeat(64) as PeerId, saved: new Map() } as unknown as Bowl;
  expect(await onPoke!({ mark: DEVICES, data: {} }, bowl)).toEqual(refuse('full'));
});
