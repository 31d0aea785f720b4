/** A friend notices twins of earlier releases, which in turn must not take its warning for a breach of the protocol. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { createNode, type NodeEvent } from '../../src/index.ts';
import { quietly } from '../../src/node/problems/problems-option.ts';
import { next } from '../support/nodes.ts';
import {
  EIGHTH,
  ELEVENTH,
  FIFTH,
  FIRST,
  FOURTH,
  NINTH,
  SECOND,
  SEVENTH,
  SIXTH,
  TENTH,
  THIRD,
  versionOf,
} from '../support/version.ts';

const home = mkdtempSync(join(tmpdir(), 'hearsay-twins-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

test.each([FIRST, SECOND, THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH, NINTH, TENTH, ELEVENTH])(
  'twins that run %s are reported at their friend, and go on linking',
  async (commit) => {
    const earlier = await versionOf(commit);
    const [dir, copy] = [join(home, commit), join(home, `${commit}-copy`)];
    await using bob = await createNode({ dir: join(home, `${commit}-bob`), listen: 'ws://127.0.0.1:0', ...quietly() });
    const ann = await earlier.createNode({ dir, listen: 'ws://127.0.0.1:0' });
    await bob.pals.redeem(await ann.pals.invite());
    await ann.close();
    cpSync(dir, copy, { recursive: true });
    // By the second report, the first warning has arrived.
    const reported = next(bob.events$, (event) => event.type === 'misbehaved' && event.count === 2);
    const twins = await Promise.all([dir, copy].map((one) => earlier.createNode({ dir: one, listen: false })));
    const events: NodeEvent[] = [];
    for (const { events$ } of [bob, ...twins]) events$.subscribe((event) => events.push(event));
    await expect(reported.finally(() => Promise.all(twins.map((twin) => twin.close())))).resolves.toMatchObject({
      peer: ann.id,
      reason: 'twin',
    });
    expect(events.filter((event) => 'reason' in event && event.reason.startsWith('bad-'))).toEqual([]);
  },
);
