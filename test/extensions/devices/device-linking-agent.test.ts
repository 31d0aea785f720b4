import { expect, test } from '@jest/globals';
import { refuse, type Bowl } from '../../../src/base/agent.ts';
import { HearsayError } from '../../../src/base/errors.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import { DEVICES, meAgent } from '../../../src/extensions/devices/device-linking-agent.ts';

test('a friend hears that there is no room for a new device, and the agent does not fail', async () => {
  const shown = (): Promise<never> =>
    Promise.reject(new HearsayError('HEARSAY_OVERLOADED', { field: 'meet', message: 'No room.' }));
  const { onPoke } = meAgent({
    onLinkRequest: () => undefined,
    onDeviceList: shown,
    onMissingStatements: () => Promise.resolve(),
    onMissingGroups: () => Promise.resolve(),
  });
  const bowl = { our: 'a'.repeat(64) as PeerId, src: 'b'.repeat(64) as PeerId, saved: new Map() } as unknown as Bowl;
  expect(await onPoke!({ mark: DEVICES, data: {} }, bowl)).toEqual(refuse('full'));
});
