import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { FileConfirmations } from '../../../../src/extensions/groups/attachments/file-confirmations.ts';
import { VirtualTime } from '../../../../src/tools/sim/apps/virtual-time.ts';

const BOB = 'b'.repeat(64) as PeerId;
const FILE = `${'1'.repeat(64)}-9`;

test('a member is probed again for a file that a later entry names, although nothing else has happened', async () => {
  const [time, files] = [new VirtualTime(), new Set<string>()];
  const core = { unconfirmedData: { files } };
  const shell = {
    core,
    command: async (run: (given: unknown) => void) => run(core),
    topic: { unicast: (_to: PeerId, _mark: string, _request: Uint8Array, answer: () => void) => answer() },
  };
  const context = { bulkTransfers: { expect: () => 1, forget: () => undefined } };
  const confirmations = new FileConfirmations(() => shell as never, context as never, time.clockOf(0));
  for (let entry = 0; entry < 2; entry += 1) {
    files.add(FILE);
    confirmations.seek([BOB], [FILE]);
    await time.pass(2_000);
    expect([...files]).toEqual([]);
  }
});
