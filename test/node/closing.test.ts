import { describe, expect, test } from '@jest/globals';
import type { Observable } from 'rxjs';
import * as z from 'zod';
import { defineMarks, fact, poke, save, withGossip, type Agent } from '../../src/gossip.ts';
import { ManualClock } from '../support/clock.ts';
import { TestNetwork, befriend, next } from '../support/core-nodes.ts';

const marks = defineMarks({ number: z.number() });
const numbers: Agent = {
  onPoke: ({ data }) => [save('last', data), marks.invent('number', data as number)],
};

const textMarks = defineMarks({ text: z.string() });
const texts = () =>
  withGossip({ onPoke: ({ data }) => textMarks.invent('text', data as string) }, { marks: textMarks });

describe('closing a node', () => {
  test('completes every accepted poke, and others hear the results', async () => {
    const [network, clock] = [new TestNetwork(), new ManualClock()];
    const [ann, bob] = [await network.node('ann', { clock }), await network.node('bob', { clock })];
    const [atAnn, atBob] = [
      await ann.run('numbers', withGossip(numbers, { marks })),
      await bob.run('numbers', withGossip(numbers, { marks })),
    ];
    await befriend(ann, bob);
    const heard: unknown[] = [];
    atBob.received$.subscribe(({ data }) => heard.push(data));
    const all = Array.from({ length: 500 }, (_, i) => i);
    const last = next(atBob.received$, ({ data }) => data === 499);
    const said = all.map((i) => atAnn.poke('say', i));
    const closing = ann.close();
    await expect(atAnn.poke('say', 500)).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    await Promise.all(said);
    await closing;
    await last;
    expect(heard).toEqual(all);
  });

  test('waits until a connected peer has all rumors, without waiting for its delayed acknowledgement', async () => {
    const [network, clock] = [new TestNetwork(), new ManualClock()];
    const [ann, bob] = [await network.node('ann', { clock }), await network.node('bob', { clock })];
    const [atAnn, atBob] = [await ann.run('texts', texts()), await bob.run('texts', texts())];
    await befriend(ann, bob);
    let count = 0;
    atBob.received$.subscribe(() => (count += 1));
    await Promise.all(Array.from({ length: 100 }, (_, i) => atAnn.poke('say', `${i}`.padEnd(50_000))));
    await ann.close();
    await bob.close();
    expect(count).toBe(100);
  });

  test('reports the rumors that a connected peer has not acknowledged after limits.closeTimeoutMs', async () => {
    const [network, clock] = [new TestNetwork(), new ManualClock()];
    const [ann, bob] = [await network.node('ann', { clock }), await network.node('bob', { clock })];
    const [atAnn] = [await ann.run('texts', texts()), await bob.run('texts', texts())];
    await befriend(ann, bob);
    const reported = next(atAnn.events$, ({ name }) => name === 'undelivered');
    network.memory.stall('bob');
    await Promise.all([atAnn.poke('say', 'one'), atAnn.poke('say', 'two')]);
    const closing = ann.close();
    clock.advance(3_000);
    expect(await reported).toMatchObject({ peer: bob.id, count: 2 });
    network.memory.unstall('bob');
    await closing;
  });

  test('also completes what one agent asks of another', async () => {
    const ann = await new TestNetwork().node('ann');
    const done: unknown[] = [];
    await ann.run('second', { onPoke: ({ data }) => void done.push(data) });
    const first = await ann.run('first', { onPoke: ({ data }, { our }) => poke('/p', our, 'second', 'm', data) });
    const asked = first.poke('m', 'go on');
    await ann.close();
    await asked;
    expect(done).toEqual(['go on']);
  });

  test('waits for a slow agent, but only for limits.closeTimeoutMs', async () => {
    const clock = new ManualClock();
    const ann = await new TestNetwork().node('ann', { clock });
    const app = await ann.run('stuck', { onPoke: () => new Promise(() => undefined) });
    const stuck = expect(app.poke('m')).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    const before = clock.timers;
    let closed = false;
    const closing = ann.close().then(() => (closed = true));
    clock.advance(2_999);
    await new Promise(setImmediate);
    expect([closed, clock.timers > 0]).toEqual([false, true]);
    clock.advance(1);
    await closing;
    await stuck;
    expect([before > 0, clock.timers]).toEqual([true, 0]);
  });

  test('ends the start of an agent and the joining of a topic with an error, and a second close does nothing', async () => {
    const clock = new ManualClock();
    const ann = await new TestNetwork().node('ann', { clock });
    const starting = expect(ann.run('slow', { onInit: () => new Promise(() => undefined) })).rejects.toMatchObject({
      code: 'HEARSAY_CLOSED',
    });
    const joining = expect(ann.join({ name: 'chat' })).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    const closing = ann.close();
    expect(ann.close()).toBe(closing);
    await joining;
    clock.advance(3_000);
    await Promise.all([closing, starting]);
    await ann.close();
    await expect(ann.run('late', {})).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    expect(clock.timers).toBe(0);
  });

  test('tells its neighbours that it has left', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    const [, atBob] = [await ann.join({ name: 'chat' }), await bob.join({ name: 'chat' })];
    await befriend(ann, bob);
    const down = next(atBob.events$, ({ type }) => type === 'NeighborDown');
    await ann.close();
    expect(await down).toEqual({ type: 'NeighborDown', peer: ann.id, reason: 'left' });
  });

  test('never emits an event after the node or an agent can no longer be read', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    const open = withGossip(numbers, { hear: 'anybody', tell: 'anybody', marks });
    const [first, second] = [await ann.run('first', open), await ann.run('second', { ...open })];
    await Promise.all([bob.run('first', open), bob.join({ name: 'chat' })]);
    const topic = await ann.join({ name: 'chat' });
    await befriend(ann, bob);
    const faults: unknown[] = [];
    const ended: string[] = [];
    const read = (): void => {
      try {
        expect([ann.pals.targets(), ann.pals.leeches(), ann.pals.mutuals()]).toEqual([[bob.id], [bob.id], [bob.id]]);
        expect([ann.pals.lists(), ann.pals.receipts().get(bob.id), ann.addresses.length]).toEqual([[], true, 1]);
        expect([ann.peers.length, ann.seenCount]).toEqual([expect.any(Number), expect.any(Number)]);
        for (const app of [first, second]) expect(app.peek('/x/~/gossip/config')).toMatchObject({ hear: 'anybody' });
      } catch (error) {
        faults.push(error);
      }
    };
    const streams = {
      node: ann.events$,
      topic: topic.events$,
      pals: ann.pals.changes$,
      first: first.events$,
      second: second.events$,
      published: first.published$,
      config: second.config$,
    };
    for (const [name, stream] of Object.entries(streams)) {
      const complete = (): void => {
        ended.push(name);
        if (name !== 'pals') read();
      };
      (stream as Observable<unknown>).subscribe({ next: read, complete });
    }
    const said = first.poke('say', 1);
    await ann.close();
    await said;
    expect(faults).toEqual([]);
    expect(ended.sort()).toEqual(Object.keys(streams).sort());
  });

  test('completes all streams and local watches', async () => {
    const ann = await new TestNetwork().node('ann');
    const app = await ann.run('app', { onPoke: () => fact(['/p'], 'm', 1) });
    const ended: string[] = [];
    app.watch('/p').subscribe({ complete: () => ended.push('watch') });
    app.events$.subscribe({ complete: () => ended.push('events') });
    ann.events$.subscribe({ complete: () => ended.push('node') });
    await ann.close();
    expect(ended).toEqual(['node', 'events', 'watch']);
  });
});
