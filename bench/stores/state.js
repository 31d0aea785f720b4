// The CPU time of one edit of a shared store, from the action until it is on disk: npm run bench -- state
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';
import { createNode, withGossip } from '../../dist/index.js';
import { zustandState } from '../../dist/integrations/stores/index.js';

const [ROUNDS, EDITS] = [7, 40];
const card = z.object({ id: z.string(), title: z.string(), likes: z.number(), done: z.boolean() });

/** @param {number} size @param {string} kind */
async function msPerEdit(size, kind) {
  const fix = kind === 'frozen' ? Object.freeze : (/** @type {any} */ value) => value;
  const cards = Array.from({ length: size }, (_, n) =>
    fix({ id: randomUUID(), title: `Card ${n}`, likes: 0, done: false }),
  );
  const store = createStore(() => ({ cards: fix([...cards]) }));
  const state = { ...zustandState({ cards: [] })(store), immutable: kind === 'immutable: true' };
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-state-'));
  const node = await createNode({ dir, listen: false });
  const app = await node.run(
    'board',
    withGossip(store, { state, schemas: { 'cards.*': card }, existing: 'share', hops: 1 }),
  );
  const rounds = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    const start = process.cpuUsage();
    for (let edit = 0; edit < EDITS; edit += 1) {
      const at = (edit * size) / EDITS;
      cards[at] = fix({ ...cards[at], likes: round + 1 });
      store.setState({ cards: fix([...cards]) });
      await app.saved();
    }
    const { user, system } = process.cpuUsage(start);
    rounds.push((user + system) / 1_000 / EDITS);
  }
  await node.close();
  rmSync(dir, { recursive: true });
  return rounds.sort((a, b) => a - b)[ROUNDS >> 1] ?? NaN;
}

await msPerEdit(1_000, 'frozen');
process.stdout.write('| store | 1,000 items | 10,000 items | ratio |\n|---|--:|--:|--:|\n');
for (const kind of ['frozen', 'immutable: true', 'neither']) {
  const [small, large] = [await msPerEdit(1_000, kind), await msPerEdit(10_000, kind)];
  process.stdout.write(
    `| ${kind} | ${small.toFixed(1)} ms | ${large.toFixed(1)} ms | ${(large / small).toFixed(1)} |\n`,
  );
}
