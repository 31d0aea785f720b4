/** What has resolved, was acknowledged or was confirmed survives a power cut, in real directories and by default. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { freePort } from '../../bench/lib/free-port.js';
import { builtFile } from '../support/child.ts';
import { pause, until } from '../support/until.ts';
import { ANY_PORT, Machine, RELAY } from './runs/machine.ts';
import type { VisitorOptions } from './runs/visitor.ts';

const onLinux = process.platform === 'linux' ? test : test.skip;
const ONLY_THE_FIRST = { upTo: 1, ahead: [], repeats: [] };

let home = '';
const machines: Machine[] = [];
beforeEach(() => void (home = mkdtempSync(join(tmpdir(), 'hearsay-power-'))));
afterEach(async () => {
  await Promise.all(machines.splice(0).map((one) => one.kill()));
  rmSync(home, { recursive: true });
});

/** The machines of a test have the indexes 0, 1 and so on. */
function machine(options: Partial<VisitorOptions> = { listen: ANY_PORT }): Machine {
  const index = machines.length;
  const made = new Machine({ ...options, index, dir: join(home, `${index}`) }, builtFile('test/chaos/runs/visitor.js'));
  machines.push(made);
  return made;
}

const hears = (reader: Machine): Promise<void> =>
  until(async () => Object.keys((await reader.state()).heard).length > 0, pause);

onLinux('a new node keeps its identity and the friend whose invite it has redeemed', async () => {
  const [ann, bob] = [machine(), machine()];
  await Promise.all([ann.start(), bob.start()]);
  const id = await ann.ask('id');
  await bob.befriend(ann);
  await ann.losePower();

  await ann.start();
  expect(await ann.ask('id')).toBe(id);
  expect(await ann.ask('pals')).toEqual({ targets: [await bob.ask('id')], blocked: [] });
});

onLinux('a block that has resolved holds', async () => {
  const [ann, bob] = [machine(), machine()];
  await Promise.all([ann.start(), bob.start()]);
  await ann.befriend(bob);
  const id = (await bob.ask('id')) as string;
  await ann.ask('block', id);
  await ann.losePower();

  await ann.start();
  expect(await ann.ask('pals')).toMatchObject({ blocked: [id] });
});

onLinux('a message that was acknowledged, and not yet handled, reaches the handler without its author', async () => {
  const [ann, bob] = [machine(), machine()];
  await Promise.all([ann.start(), bob.start({ isStuck: true })]);
  await ann.befriend(bob);
  await ann.ask('say');
  await ann.ask('rest');
  await Promise.all([bob.losePower(), ann.kill()]);

  await bob.start();
  await hears(bob);
  expect((await bob.state()).heard).toEqual({ 0: ONLY_THE_FIRST });
});

onLinux('a message that a relay has confirmed reaches an absent friend without its author', async () => {
  const relay = machine({ ...RELAY, listen: `ws://127.0.0.1:${await freePort()}` });
  const options = { keepers: [await relay.start()], outbox: true };
  const [ann, bob] = [machine(options), machine(options)];
  await Promise.all([ann.start(), bob.start()]);
  await ann.befriend(bob);
  await bob.ask('close');
  await bob.kill();
  await ann.ask('say');
  await ann.ask('rest');
  await Promise.all([relay.losePower(), ann.kill()]);

  await relay.start();
  await bob.start();
  await hears(bob);
  expect((await bob.state()).heard).toEqual({ 1: ONLY_THE_FIRST });
});
