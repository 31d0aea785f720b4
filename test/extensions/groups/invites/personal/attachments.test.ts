/** A personal link and its attachments, over real sockets and disks. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { systemClock } from '../../../../../src/base/clock.ts';
import { createNode, type Attachment, type HearsayNode, type NodeOptions } from '../../../../../src/index.ts';
import { SetClock } from '../../../../support/clock.ts';

const home = mkdtempSync(join(tmpdir(), 'hearsay-personal-'));
const clock = new SetClock(systemClock);
const nodes: HearsayNode[] = [];
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.close()));
  rmSync(home, { recursive: true });
});

async function start(name: string, options: NodeOptions): Promise<HearsayNode> {
  nodes.push(await createNode({ dir: join(home, name), clock, listen: false, direct: false, ...options }));
  return nodes.at(-1)!;
}

test('a link brings back the history and its attachments after 365 days in which nobody visited', async () => {
  const ofRelay = { relay: 'anybody', storeForAnybody: { maxBytes: 2 ** 26 } } as const;
  const relay = await start('relay', { ...ofRelay, listen: 'ws://127.0.0.1:0' });
  const keepers = [relay.addresses[0]!.split('#')[0]!];
  const [ann, photo] = [await start('ann', { name: 'Ann', keepers }), randomBytes(300_000)];
  const board = await ann.group<Attachment>('board');
  await board.send(await board.attach(photo));
  const link = await board.invite({ for: 'Bob' });
  await ann.close();
  await relay.close();
  clock.jump(365 * 86_400_000);
  await start('relay', { ...ofRelay, listen: keepers });
  const again = await (await start('bob', { keepers })).accept<Attachment>(link);
  const blob = await again.file(again.history[0]!.data).blob();
  expect(photo.equals(Buffer.from(await blob.arrayBuffer()))).toBe(true);
});
