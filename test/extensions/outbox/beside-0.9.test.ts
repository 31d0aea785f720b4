/** What today's outbox has for the first time, as release 0.9 reads it. The clock is real. */
import { expect, test } from '@jest/globals';
import * as today from '../../../src/index.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import { closedLater } from '../keepers/server/open/earlier-clients.ts';
import { newDir } from '../../store/keeper/embedded.ts';
import { befriend, next } from '../../support/nodes.ts';
import { until } from '../../support/until.ts';
import { NINTH, versionOf } from '../../support/version.ts';

const LINES = ['first'.padEnd(20_000), 'second'.padEnd(20_000), 'third'];

const placeOf = (name: string) => ({ dir: newDir(), listen: `memory://${name}` });
type Place = ReturnType<typeof placeOf>;

async function town(quotaBytes: number) {
  const old = await versionOf(NINTH);
  const memory = new MemoryNetwork();
  const start = async (library: typeof today, place: Place, options: Partial<today.NodeOptions>) =>
    closedLater(await library.createNode({ ...place, transports: [memory.transport(place.listen)], ...options }));
  const relayPlace = placeOf('relay');
  const startRelay = (quotaBytes: number) =>
    start(old, relayPlace, {
      storeForFriends: false,
      relay: 'anybody',
      storeForAnybody: { maxBytes: 2 ** 26, quotaBytes },
    });
  async function come(library: typeof today, place: Place, options?: Partial<today.NodeOptions>) {
    const node = await start(library, place, { keepers: [relayPlace.listen], outbox: true, ...options });
    const got: unknown[] = [];
    const marks = library.defineMarks({ line: String });
    const onAgent: today.Agent['onAgent'] = (wire, sign) => void got.push(marks.heard(wire, sign)?.data ?? []);
    const app = await node.run('chat', library.withGossip({ onAgent }, { marks }));
    const rest = () => next(app.status$, ({ unconfirmed, isSyncing }) => unconfirmed === 0 && isSyncing !== true);
    return { node, app, place, rest, lines: () => got.flat() };
  }
  return { old, come, startRelay, relay: await startRelay(quotaBytes) };
}

test('a reader on 0.9 gets a line that had a placeholder at a full relay, in its order', async () => {
  const { old, come, startRelay, relay } = await town(65_536);
  const [ann, bob] = [await come(today, placeOf('ann')), await come(old, placeOf('bob'))];
  await befriend(ann.node, bob.node);
  await until(() => ann.node.metrics().outbox?.readers === 1);
  await bob.node.close();
  for (const line of LINES) await ann.app.publish('line', line);
  await next(ann.app.status$, ({ isKeeperFull, unconfirmed }) => isKeeperFull === true && unconfirmed === 1);
  await ann.node.close();
  await relay.close();

  await startRelay(2 ** 24);
  const again = await come(today, ann.place);
  await again.rest();
  await again.node.close();
  const reader = await come(old, bob.place);
  await until(() => reader.lines().length === LINES.length);
  expect(reader.lines()).toEqual(LINES);
});

test('a removed phone on 0.9 takes the notice of its removal, and its successor goes on', async () => {
  const { old, come } = await town(2 ** 24);
  const [lost, bob] = [await come(old, placeOf('ann')), await come(today, placeOf('bob'))];
  await befriend(lost.node, bob.node);
  const backup = await lost.node.me.backup();
  await lost.node.close();
  const phone = await come(today, placeOf('phone'), { backup });
  await phone.node.me.remove(lost.node.id, { now: true });
  await until(() => !bob.node.pals.targets().includes(lost.node.id));
  await phone.node.close();

  const found = await come(old, lost.place);
  await until(() => !found.node.pals.mutuals().includes(bob.node.id));
  await found.rest();
  await found.app.publish('line', 'from the lost phone');
  await (await come(today, phone.place)).app.publish('line', 'from the next');
  await until(() => bob.lines().length > 0);
  expect(bob.lines()).toEqual(['from the next']);
});
