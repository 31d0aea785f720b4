/** Runs nodes as processes, to kill them and close them. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createIdentity, createNode, withGossip } from '../../src/index.ts';
import { seededRandom } from '../../src/base/random.ts';
import { spawnFixture, type Fixture } from '../support/child.ts';
import type { Command, Start } from './fixtures/gossiper.ts';
import { marks, numbers } from './fixtures/numbers.ts';

const KILLS = 4;
const SEED = process.env['SEED'] ?? '1';

let dir: string;
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-node-kill-'));
});
afterAll(async () => {
  await rm(dir, { recursive: true });
});

/** Sends commands to a gossiper, and reads the numbers that it hears. */
class Follower {
  readonly #fixture: Fixture;
  readonly #onHeard: (number: number) => void;

  constructor(fixture: Fixture, onHeard: (number: number) => void) {
    this.#fixture = fixture;
    this.#onHeard = onHeard;
  }

  async hears(count: number): Promise<void> {
    for (let i = 0; i < count; i += 1) this.#onHeard(((await this.#fixture.next()) as { heard: number }).heard);
  }

  async perform(command: Command): Promise<void> {
    this.#fixture.tell(command);
    for (;;) {
      const said = (await this.#fixture.next()) as { heard: number } | { done: string };
      if ('done' in said) return;
      this.#onHeard(said.heard);
    }
  }

  /** Reads the rest of its output after its end. */
  async ends(): Promise<void> {
    for (;;) {
      const said = await this.#fixture.next().catch(() => undefined);
      if (said === undefined) return;
      this.#onHeard((said as { heard: number }).heard);
    }
  }
}

describe('a killed process', () => {
  test(`a node that is killed ${KILLS} times keeps its identity, pals, config and state, and delivers nothing twice (SEED=${SEED})`, async () => {
    const random = seededRandom(SEED);
    await using ann = await createNode({
      store: new MemoryLevel(),
      identity: createIdentity(),
      listen: 'ws://127.0.0.1:0',
    });
    const app = await ann.run('numbers', withGossip(numbers, { hops: 1, marks }));
    const confirmed = new Set<number>();
    const confirm = (number: number): void => {
      if (confirmed.has(number)) throw new Error(`${number} was delivered twice`);
      confirmed.add(number);
    };
    let said = 0;
    let flowing = false;
    const flow = async (): Promise<void> => {
      flowing = true;
      while (flowing) await app.poke('say', (said += 1));
    };

    let fixture = spawnFixture('node/fixtures/gossiper', [join(dir, 'bob')]);
    const first = (await fixture.next()) as Start;
    expect(first).toMatchObject({ targets: [], mutuals: [], hops: 1, heard: [], seen: 0 });
    await new Follower(fixture, confirm).perform({ verb: 'redeem', value: await ann.pals.invite() });
    const targets: string[] = [ann.id];
    let hops = 1;
    for (let kill = 1; kill <= KILLS; kill += 1) {
      const bob = new Follower(fixture, confirm);
      const flown = flow();
      await bob.hears(1 + random.below(30));
      hops = random.below(16);
      await bob.perform({ verb: 'hops', value: String(hops) });
      const met = createIdentity().id;
      await bob.perform({ verb: 'meet', value: met });
      targets.push(met);
      await bob.hears(random.below(30));
      expect(await fixture.kill()).toEqual({ code: null, signal: 'SIGKILL' });
      flowing = false;
      await Promise.all([flown, bob.ends()]);

      fixture = spawnFixture('node/fixtures/gossiper', [join(dir, 'bob')]);
      const restarted = (await fixture.next()) as Start;
      expect(restarted).toMatchObject({ id: first.id, targets: [...targets].sort(), mutuals: [ann.id], hops });
      const heard = new Set(restarted.heard);
      expect([...confirmed].filter((number) => !heard.has(number))).toEqual([]);
      expect(restarted.seen).toBeGreaterThanOrEqual(heard.size);
      // It may have saved numbers that it could not report. Those must not arrive again either.
      for (const number of heard) confirmed.add(number);
    }
    await app.poke('say', (said += 1));
    const bob = new Follower(fixture, confirm);
    while (!confirmed.has(said)) await bob.hears(1);
  });
});

describe('a clean close', () => {
  test('after closing its nodes, a process ends by itself, without open files, sockets or timers', async () => {
    const fixture = spawnFixture('node/fixtures/closing', [join(dir, 'closing')]);
    const { before, after, ...answers } = (await fixture.next()) as { before: string[]; after: string[] };
    expect(answers).toEqual({ redeemed: 'HEARSAY_CLOSED', waits: [], read: true });
    expect(after).toEqual(before);
    expect(await fixture.ended).toEqual({ code: 0, signal: null });
  });
});
