import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { Level } from 'level';
import type { MemoryLevel } from 'memory-level';
import { firstValueFrom } from 'rxjs';
import { nodeLimits } from '../../src/base/limits.ts';
import { defineMarks, withGossip, type HearsayNode, type NodeEvent } from '../../src/index.ts';
import { startRelayNode } from '../../src/full/relay-node.ts';
import { VIEW } from '../../src/store/database/abstract-level-operations.ts';
import { agentKey, AgentPart, JOURNAL_RANGE } from '../../src/store/database/key-layout.ts';
import { repairMarkerIn } from '../../src/store/database/repair-marker.ts';
import { CHECKPOINT_KEY } from '../../src/store/journal/write-behind.ts';
import { openStore } from '../../src/store/open-store.ts';
import { befriend, newRemains, TestNetwork, type Remains } from '../support/nodes.ts';
import { turn, until } from '../support/until.ts';

const root = mkdtempSync(join(tmpdir(), 'trust-after-damage-'));
afterAll(() => rmSync(root, { recursive: true }));

type Restartable = HearsayNode & { readonly remains: Remains };

const marks = defineMarks({ note: String });

async function run(node: HearsayNode) {
  const events: NodeEvent['type'][] = [];
  node.events$.subscribe(({ type }) => events.push(type));
  const app = await node.run('notes', withGossip({}, { marks }));
  const heard: unknown[] = [];
  app.received$.subscribe(({ data }) => heard.push(data));
  await turn();
  return { node, app, heard, events };
}

/** Ann has a directory, and the friends Bob and Cat. */
async function scene() {
  const network = new TestNetwork();
  const dir = mkdtempSync(join(root, 'ann-'));
  const { identity, listen } = newRemains('ann');
  const start = async () => run(await network.node('ann', { dir }, { identity, listen } as Remains));
  const [ann, bob, cat] = [await start(), await run(await network.node('bob')), await run(await network.node('cat'))];
  await befriend(ann.node, bob.node);
  await befriend(ann.node, cat.node);
  return { network, dir, start, ann, bob, cat };
}

/** Flips a bit in each of the pals agent's values whose name begins with `prefix`, and drops them from the journal. */
async function spoil(dir: string, prefix: string): Promise<void> {
  const db = new Level<Uint8Array, Uint8Array>(join(dir, 'db'), { keyEncoding: 'view', valueEncoding: 'view' });
  const range = { gte: agentKey('pals', AgentPart.saved, prefix), lt: agentKey('pals', AgentPart.saved, `${prefix}~`) };
  const found = await db.iterator(range).all();
  expect(found).not.toEqual([]);
  for (const [key, value] of found)
    await db.put(
      key,
      value.map((byte, at) => (at === 0 ? byte ^ 1 : byte)),
    );
  await db.close();
  for (const name of readdirSync(join(dir, 'db'))) if (name.startsWith('journal-')) rmSync(join(dir, 'db', name));
}

describe('with its second copy', () => {
  test('a node regains a block that a repair has deleted, and goes on', async () => {
    const { dir, start, ann: before, bob, cat } = await scene();
    await before.node.pals.block(cat.node.id);
    await before.node.close();
    await spoil(dir, '/blocked/');

    const ann = await start();
    expect([ann.node.pals.blocked(), ann.node.pals.isTrustLost()]).toEqual([[cat.node.id], false]);
    expect(ann.events).toContain('damaged');
    await ann.app.publish('note', 'for Bob');
    await until(() => bob.heard.includes('for Bob'));
    expect(cat.heard).toEqual([]);
  });

  test('a start that ends after its repair leaves the next one to restore the block, and to report', async () => {
    const { dir, start, ann: before, cat } = await scene();
    await before.node.pals.block(cat.node.id);
    await before.node.close();
    await spoil(dir, '/blocked/');
    const store = await openStore({ dir }, nodeLimits(), Date.now, { repairMarker: repairMarkerIn(dir) });
    // After a kill, the journal is ahead of the second copy.
    store.writeMeta('filler', new Uint8Array(100_000));
    await store.close();

    const ann = await start();
    expect([ann.node.pals.blocked(), ann.events.includes('damaged')]).toEqual([[cat.node.id], true]);
    await ann.node.close();
    expect((await start()).events).not.toContain('damaged');
  });

  test('a start that fails after its repair leaves the report to the next one', async () => {
    const { network, dir, start, ann: before, bob, cat } = await scene();
    await before.node.pals.block(cat.node.id);
    await before.node.close();
    await spoil(dir, '/blocked/');
    const taken = { identity: newRemains('ann').identity, listen: (bob.node as Restartable).remains.listen };
    await expect(network.node('ann', { dir }, taken as Remains)).rejects.toThrow();

    const ann = await start();
    expect([ann.events.filter((type) => type === 'damaged'), ann.node.pals.isTrustLost()]).toEqual([
      ['damaged'],
      false,
    ]);
    await ann.node.close();
    expect((await start()).events).not.toContain('damaged');
  });

  test('a parting, a used invite and a config survive when the database alone goes back', async () => {
    const { network, dir, start, ann: first, bob, cat } = await scene();
    const invite = await first.node.pals.invite();
    await first.node.close();
    cpSync(join(dir, 'db'), `${dir}-db`, { recursive: true });
    const second = await start();
    const dan = await network.node('dan');
    await dan.pals.redeem(invite);
    for (const { id } of [cat.node, dan]) await second.node.pals.part(id);
    await second.app.configure({ hops: 0 });
    await second.node.close();
    rmSync(join(dir, 'db'), { recursive: true });
    cpSync(`${dir}-db`, join(dir, 'db'), { recursive: true });

    const ann = await start();
    expect(ann.node.pals.targets()).toEqual([bob.node.id]);
    expect(await firstValueFrom(ann.app.config$)).toMatchObject({ hops: 0 });
    expect(ann.events).toContain('damaged');
    await expect((await network.node('eve')).pals.redeem(invite)).rejects.toMatchObject({
      code: 'HEARSAY_INVITE_USED',
    });
  });

  test('a new database begins with the blocks and the configs, and without friends', async () => {
    const { dir, start, ann: before, cat } = await scene();
    await before.node.pals.block(cat.node.id);
    await before.app.configure({ hops: 0 });
    await before.node.close();
    rmSync(join(dir, 'db'), { recursive: true });

    for (const isFirst of [true, false]) {
      const { node, app, events } = await start();
      expect([node.pals.blocked(), node.pals.targets(), node.pals.isTrustLost()]).toEqual([[cat.node.id], [], false]);
      expect(await firstValueFrom(app.config$)).toMatchObject({ hops: 0 });
      expect(events.includes('damaged')).toBe(isFirst);
      await node.close();
    }
  });

  test('an outdated copy does not overrule a sound database', async () => {
    const { dir, start, ann: first, bob, cat } = await scene();
    await first.node.pals.block(bob.node.id);
    await first.node.close();
    const outdated = readFileSync(join(dir, 'db.trust'));
    const second = await start();
    await second.node.pals.unblock(bob.node.id);
    await second.node.pals.part(cat.node.id);
    await second.node.close();
    writeFileSync(join(dir, 'db.trust'), outdated);

    const { node, events } = await start();
    expect([node.pals.blocked(), node.pals.targets()]).toEqual([[], [bob.node.id]]);
    expect(events).not.toContain('damaged');
  });

  test('a lost copy is written anew, without a report', async () => {
    const { dir, start, ann: first, cat } = await scene();
    await first.node.pals.block(cat.node.id);
    await first.node.close();
    rmSync(join(dir, 'db.trust'));
    const second = await start();
    expect(second.events).not.toContain('damaged');
    await second.node.close();
    await spoil(dir, '/blocked/');
    expect((await start()).node.pals.blocked()).toEqual([cat.node.id]);
  });

  test('messages do not touch the copy', async () => {
    const { dir, ann, bob } = await scene();
    const exchange = async (note: string): Promise<void> => {
      await Promise.all([ann.app.publish('note', `${note} of Ann`), bob.app.publish('note', `${note} of Bob`)]);
      await until(() => ann.heard.includes(`${note} of Bob`) && bob.heard.includes(`${note} of Ann`));
    };
    const copy = (): unknown => [readFileSync(join(dir, 'db.trust')), statSync(join(dir, 'db.trust')).mtimeMs];
    await exchange('first');
    const before = copy();
    await exchange('second');
    expect(copy()).toEqual(before);
  });
});

describe('without its second copy', () => {
  async function lost() {
    const all = await scene();
    await all.ann.node.pals.block(all.cat.node.id);
    await all.ann.node.close();
    await spoil(all.dir, '/blocked/');
    rmSync(join(all.dir, 'db.trust'));
    return all;
  }

  test('a damaged node says so at each start, and neither dials nor accepts', async () => {
    const { network, start } = await lost();
    await (await start()).node.close();

    const { node, events } = await start();
    expect([node.pals.isTrustLost(), events.includes('trust-lost')]).toEqual([true, true]);
    const dan = await network.node('dan');
    await expect(node.pals.redeem(await dan.pals.invite())).rejects.toMatchObject({ field: 'trust' });
    await expect(dan.pals.redeem(await node.pals.invite())).rejects.toThrow();
    expect(events).not.toContain('link-up');
  });

  test('after `confirmTrust`, waiting messages go to those whom the user trusts then', async () => {
    const { start, bob, cat } = await lost();
    const ann = await start();
    await ann.app.publish('note', 'for Bob');
    await ann.node.pals.block(cat.node.id);
    await ann.node.pals.confirmTrust();
    await until(() => bob.heard.includes('for Bob'));
    await ann.node.close();
    expect(cat.heard).toEqual([]);

    const { node, events } = await start();
    expect([node.pals.isTrustLost(), events.includes('trust-lost')]).toEqual([false, false]);
  });

  test.each([true, false])(
    'a damaged record in a given store loses trust unless it was applied: %s',
    async (isApplied) => {
      const network = new TestNetwork();
      const before = await network.node('ann');
      await before.pals.block(newRemains('cat').identity.id);
      await (await run(before)).app.publish('note', 'this record stays in the journal');
      await before.close();
      const store = before.remains.store as MemoryLevel;
      for (const [key, value] of await store.iterator<Uint8Array, Uint8Array>({ ...JOURNAL_RANGE, ...VIEW }).all())
        await store.put(key, value.subarray(0, -1), VIEW);
      if (!isApplied) await store.del(CHECKPOINT_KEY, VIEW);

      const { node, events } = await run(await network.node('ann', {}, before.remains));
      expect([events.includes('damaged'), node.pals.isTrustLost()]).toEqual([true, !isApplied]);
    },
  );

  test('a damaged relay stays online', async () => {
    const { network, dir } = await lost();
    const { identity, listen } = newRemains('relay');
    const options = { dir, identity, listen, transports: [network.memory.transport('relay')] };
    const { node } = await startRelayNode(options, {}, {});
    try {
      const dan = await network.node('dan', { bootstrap: node.addresses });
      await until(() => dan.peers.includes(node.id));
      expect(node.pals.isTrustLost()).toBe(false);
    } finally {
      await node.close();
    }
  });
});

describe('on an earlier copy of its whole directory', () => {
  test('a node learns of a later parting from the peer, says so, and sends that peer nothing', async () => {
    const { dir, start, ann: first, bob, cat } = await scene();
    await first.node.close();
    cpSync(dir, `${dir}-copy`, { recursive: true });
    const second = await start();
    await second.node.pals.part(cat.node.id);
    await until(() => cat.node.pals.leeches().length === 0);
    await second.node.close();
    rmSync(dir, { recursive: true });
    cpSync(`${dir}-copy`, dir, { recursive: true });

    const ann = await start();
    await ann.app.publish('note', 'for Bob');
    await until(() => ann.events.includes('gone-back') && bob.heard.includes('for Bob'));
    expect(ann.node.pals.targets()).toEqual([bob.node.id]);
    await ann.node.close();
    expect([cat.heard, cat.node.pals.leeches()]).toEqual([[], []]);
  });
});
