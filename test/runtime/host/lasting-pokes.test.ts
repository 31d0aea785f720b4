/** A lasting poke is saved with its event, and reaches its peer over whichever link comes next. */
import { expect, test } from '@jest/globals';
import { Subject } from 'rxjs';
import {
  defineMarks,
  withGossip,
  type Agent,
  type Effect,
  type HearsayNode,
  type PeerId,
} from '../../../src/gossip.ts';
import {
  addDelivery,
  LastingPokeTable,
  MAX_BYTES_PER_PEER,
  restoredPoke,
} from '../../../src/runtime/host/lasting/lasting-poke-table.ts';
import { befriend, next, TestNetwork } from '../../support/core-nodes.ts';

const marks = defineMarks({ line: String });
const DAY_MS = 86_400_000;

async function run(node: HearsayNode, pokes = ['note']) {
  const [notes$, answers$] = [new Subject<unknown>(), new Subject<string>()];
  const [notes, answers] = [[] as unknown[], [] as string[]];
  notes$.subscribe((note) => notes.push(note));
  answers$.subscribe((answer) => answers.push(answer));
  const agent: Agent = {
    open: { pokes },
    onPoke: ({ mark, data }) => (mark === 'do' ? (data as Effect[]) : notes$.next(data)),
    onAgent: (wire, sign) => void (sign.type === 'poke-ack' && answers$.next(`${wire} ${sign.refused ?? 'left'}`)),
  };
  const app = await node.run('notes', withGossip(agent, { marks }));
  const send = (peer: PeerId, data: unknown, lastsUntilMs = Date.now() + DAY_MS) =>
    app.poke('do', [{ type: 'poke', wire: '/note', peer, agent: 'notes', mark: 'note', data, lastsUntilMs }]);
  const answered = (count = 1) => (answers.length >= count ? undefined : next(answers$, () => answers.length >= count));
  return { app, send, notes, answers, answered };
}

async function friends() {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann'), await network.node('bob')];
  await befriend(ann, bob);
  return { network, ann, bob };
}

test('a poke for an absent pal counts as unconfirmed, survives a restart, and arrives over the next link', async () => {
  const { network, ann, bob } = await friends();
  await bob.close();
  const before = await run(ann);
  await before.send(bob.id, 'hello');
  expect(before.app.status.unconfirmed).toBe(1);
  await ann.close();

  const after = await run(await network.node('ann', {}, ann.remains));
  expect(after.app.status.unconfirmed).toBe(1);
  const atBob = await run(await network.node('bob', {}, bob.remains));
  await after.answered();
  expect([atBob.notes, after.answers, after.app.status.unconfirmed]).toEqual([['hello'], ['/note left'], 0]);
});

test('a poke that has arrived is not sent again after a restart', async () => {
  const { network, ann, bob } = await friends();
  const [atAnn, atBob] = [await run(ann), await run(bob)];
  await atAnn.send(bob.id, 'first');
  await atAnn.answered();
  await ann.close();
  const again = await run(await network.node('ann', {}, ann.remains));
  await again.send(bob.id, 'second');
  await again.answered();
  expect(atBob.notes).toEqual(['first', 'second']);
});

test('pokes wait for a pal whose agent does not run yet, and then arrive in order', async () => {
  const { ann, bob } = await friends();
  const atAnn = await run(ann);
  const sent = Array.from({ length: 100 }, (_, index) => index);
  for (const number of sent) await atAnn.send(bob.id, number);
  expect(atAnn.answers).toEqual([]);
  const atBob = await run(bob);
  await atAnn.answered(sent.length);
  expect(atBob.notes).toEqual(sent);
});

test('the refusal of a running agent is final', async () => {
  const { ann, bob } = await friends();
  await run(bob, []);
  const atAnn = await run(ann);
  await atAnn.send(bob.id, 'hello');
  await atAnn.answered();
  expect([atAnn.answers, atAnn.app.status.unconfirmed]).toEqual([['/note forbidden'], 0]);
});

test('a block ends the pokes that wait, and the agent learns why a poke cannot go', async () => {
  const { ann, bob } = await friends();
  await bob.close();
  const atAnn = await run(ann);
  await atAnn.send(bob.id, 'late', Date.now() - 3 * 86_400_000);
  await atAnn.send(bob.id, 'x'.repeat(20_000));
  await atAnn.send(bob.id, 'waits');
  await ann.pals.block(bob.id);
  await atAnn.answered(3);
  expect(atAnn.answers).toEqual(['/note expired', '/note failed', '/note blocked']);
});

test('a full queue gives up the pokes that have left, and then refuses the new one', () => {
  const table = new LastingPokeTable();
  const add = (key: string, hasLeft: boolean) => {
    const poke = restoredPoke(key, ['notes', 'note', new Uint8Array(Math.floor(0.4 * MAX_BYTES_PER_PEER)), 0, []]);
    addDelivery(poke, ['b' as PeerId, '/note', hasLeft]);
    return table.add([...poke.deliveries][0]!).map((surplus) => surplus.poke.key);
  };
  expect([add('a', true), add('b', false), add('c', false), add('d', false)]).toEqual([[], [], ['a'], ['d']]);
  expect(table.countUnconfirmed([])).toBe(2);
});

test('the app is told of a poke that finds the queue of its peer full', async () => {
  const { ann, bob } = await friends();
  await bob.close();
  const { app, send } = await run(ann);
  const evicted = next(app.events$, ({ name }) => name === 'evicted');
  await Promise.all(Array.from({ length: MAX_BYTES_PER_PEER / 8_192 }, () => send(bob.id, new Uint8Array(8_192))));
  expect(await evicted).toMatchObject({ peer: bob.id, count: 1 });
});
