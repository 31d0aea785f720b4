/**
 * The CPU of a wrapped object in a group: a call beside `group.send`, and a start with 50,000 calls and a snapshot
 * beside an empty one. Each ratio is the median of five alternating pairs. Build first, then `node bench/in-group.js`.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNode, withGossip } from '../dist/index.js';

const root = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));

async function member(name, link) {
  const node = await createNode({ dir: join(root, name), keep: false });
  const group = await (link === undefined ? node.group('trip') : node.accept(link));
  const counter = { sum: 0, add: (n) => void (counter.sum += n) };
  const snapshot = { save: () => counter.sum, load: (sum) => void (counter.sum = sum) };
  const shared = withGossip(counter, { methods: { add: Number }, reset: () => (counter.sum = 0), snapshot });
  return { node, group, counter, app: await node.run('sum', shared, { in: group }) };
}

async function repeat(count, write) {
  for (let done = 0; done < count; done += 100) await Promise.all(Array.from({ length: 100 }, write));
}

async function until(holds) {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5));
}

async function cpuMs(run) {
  const before = process.cpuUsage();
  await run();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

async function compare(what, one, other) {
  const pairs = [];
  for (let i = 0; i < 5; i += 1) pairs.push([await cpuMs(one), await cpuMs(other)]);
  const [a, b] = pairs.sort(([p, q], [r, s]) => p / q - r / s)[2];
  console.log(`${what}: ${(a / b).toFixed(2)} (${a.toFixed(0)} ms and ${b.toFixed(0)} ms)`);
}

const ann = await member('ann');
const bob = await member('bob', await ann.group.invite());
await compare(
  '1,000 calls beside 1,000 messages, at both members',
  () => repeat(1_000, () => ann.app.call.add(1)).then(() => until(() => bob.counter.sum === ann.counter.sum)),
  () =>
    repeat(1_000, () => ann.group.send(1)).then(() =>
      until(() => bob.group.history.length === ann.group.history.length),
    ),
);
await Promise.all([ann.node.close(), bob.node.close()]);

const cat = await member('cat');
await repeat(50_000, () => cat.app.call.add(1));
const dan = await member('dan', await cat.group.invite());
await until(() => dan.counter.sum === cat.counter.sum);
console.log(`the sum of a newcomer after 50,000 calls: ${dan.counter.sum}, in ${cat.app.storage.usedBytes} bytes`);
await Promise.all([cat.node.close(), dan.node.close()]);

const restart = (name) => async () => (await member(name)).node.close();
await restart('empty')();
await compare('start and close of node, group and object, 50,000 calls beside none', restart('cat'), restart('empty'));
rmSync(root, { recursive: true });
