/**
 * Two friends take turns at a relay, and are never online together. Once a visitor may close the app, the relay loses
 * power, and so does the visitor. The friend's next visit must bring every number, once.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seededRandom } from '../../../src/base/random.ts';
import { Machine, RELAY } from './machine.ts';
import type { NodeState } from './numbers.ts';
import { settled, verdictOf, type RunOptions, type Verdict } from './verdict.ts';

const MAX_NUMBERS_PER_VISIT = 8;

/** @param port stays free while the relay is down */
export async function runRelayCuts(options: RunOptions, port: number): Promise<Verdict> {
  const { count, seed, durability = 'power', progress } = options;
  const beganMs = Date.now();
  const random = seededRandom(`${seed}/relay`);
  const home = await mkdtemp(join(tmpdir(), 'hearsay-chaos-'));
  const listen = `ws://127.0.0.1:${port}`;
  const relay = new Machine({ ...RELAY, dir: join(home, 'relay'), index: 2, listen, durability });
  const machines = [relay];
  const cut = (machine: Machine): Promise<void> => machine.losePower(random.below(2) === 0 ? random : undefined);
  try {
    const keepers = [await relay.start()];
    const user = (index: number): Machine =>
      new Machine({ dir: join(home, String(index)), index, keepers, outbox: true, durability });
    const [ann, bob] = [user(0), user(1)];
    machines.push(ann, bob);
    await Promise.all([ann.start(), bob.start()]);
    await ann.befriend(bob);
    await Promise.all([ann.ask('rest'), bob.ask('rest')]);
    await Promise.all([cut(ann), cut(bob)]);

    /** Each as its user left. */
    let states: readonly NodeState[] = [0, 1].map(() => ({ last: 0, heard: {} }));
    for (let done = 0; ; done += 1) {
      const index = done % 2;
      const visitor = index === 0 ? ann : bob;
      await visitor.start();
      // The absent friend still lacks nothing, since the visitor has published nothing yet.
      const groups = await settled(async () => [states.with(index, await visitor.state())]);
      const verdict = verdictOf(options, groups, beganMs);
      if (!verdict.ok || done === count) return verdict;
      for (let left = random.below(MAX_NUMBERS_PER_VISIT); left >= 0; left -= 1) await visitor.ask('say');
      states = states.with(index, await visitor.state());
      await visitor.ask('rest');
      await Promise.all([relay.kill(), visitor.kill()]);
      for (const machine of [relay, visitor]) await cut(machine);
      await relay.start();
      progress?.(done + 1);
    }
  } finally {
    await Promise.all(machines.map((machine) => machine.kill()));
    await rm(home, { recursive: true, force: true });
  }
}
