import { describe, expect, test } from '@jest/globals';
import { asapScheduler, buffer, mergeAll, NEVER, observeOn, pipe } from 'rxjs';
import { handlers } from '../../../src/index.ts';
import { MAX_START_EVENTS } from '../../../src/node/handles/app-events.ts';
import { befriend } from '../../support/nodes.ts';
import { room, row, share } from './rooms.ts';

/** Each job lasts until the test ends it, and then gets a reply. */
class Worker {
  readonly begun: string[] = [];
  end: (error?: Error) => void = () => undefined;
  isSlow = true;

  reply(_text: string): void {}

  async onJob(job: string): Promise<void> {
    this.begun.push(job);
    if (this.isSlow) await new Promise<void>((done, fail) => (this.end = (error) => (error ? fail(error) : done())));
    this.reply(`${job} done`);
  }
}

describe.each(['among friends', 'in a group'])('%s', (place) => {
  async function withJobs(waits?: boolean, options: object = {}) {
    const { people, nodes, settle } = await row(2);
    const group = place === 'in a group' ? await nodes[0].group('us') : undefined;
    if (group) await people.until(nodes[1].accept(await group.invite()));
    const worker = new Worker();
    const target = handlers(worker, { chat: { send: 'reply', receive: 'onJob' } }, { waits });
    const start = async () => share(nodes[1], target, options, group && (await nodes[1].group('us')));
    const [ann, bob] = [await room(nodes[0], {}, group), await start()];
    await Promise.all(['a', 'b', 'c'].map((job) => ann.app.publish('chat', job)));
    await settle();
    return { people, nodes, settle, ann, bob, worker, start };
  }

  test('one handler runs at a time, and its reply does not wait for the backlog', async () => {
    const { settle, ann, worker } = await withJobs();
    expect(worker.begun).toEqual(['a']);
    worker.end();
    await settle();
    expect([worker.begun, ann.got]).toEqual([['a', 'b'], ['a done']]);
    worker.isSlow = false;
    worker.end();
  });

  describe.each([
    ['a delivery', {}],
    ['a delivery that `incoming` has delayed', { incoming: observeOn(asapScheduler) }],
  ])('while %s runs', (_, options) => {
    test('own messages leave in order, and the next delivery waits', async () => {
      const { people, settle, ann, bob, worker } = await withJobs(true, options);
      worker.reply('sent');
      await people.until(bob.app.publish('chat', 'published'));
      await settle();
      expect([worker.begun, ann.got]).toEqual([['a'], ['sent', 'published']]);
      worker.isSlow = false;
      worker.end();
      await settle();
      expect(ann.got).toEqual(['sent', 'published', 'a done', 'b done', 'c done']);
      expect(bob.reported('failed')).toEqual([]);
    });

    if (place === 'in a group') return;

    test('a change of trust applies at once, and to no message before it', async () => {
      const { people, nodes, settle, ann, bob, worker } = await withJobs(true, options);
      worker.reply('before');
      await settle();
      await people.until(bob.app.configure({ tell: { label: 'family' } }));
      worker.reply('family only');
      await settle();
      await people.until(nodes[1].pals.meet(nodes[0].id, ['family']));
      worker.reply('after');
      await settle();
      expect([worker.begun, ann.got]).toEqual([['a'], ['before', 'after']]);
      worker.isSlow = false;
      worker.end();
    });

    test('a block drops the messages that wait', async () => {
      const { people, nodes, settle, worker } = await withJobs(true, options);
      await people.until(nodes[1].pals.block(nodes[0].id));
      worker.isSlow = false;
      worker.end();
      await settle();
      expect(worker.begun).toEqual(['a']);
    });

    test('a new friend gets nothing from before', async () => {
      const { people, nodes, settle, worker } = await withJobs(true, options);
      worker.reply('before');
      await settle();
      const node = await people.node('newcomer');
      const newcomer = await room(node);
      await people.until(befriend(nodes[1], node));
      worker.reply('after');
      await settle();
      expect(newcomer.got).toEqual(['after']);
      worker.isSlow = false;
      worker.end();
    });
  });

  test('a handler can await its own app', async () => {
    const { settle, ann, bob, worker } = await withJobs();
    worker.onJob = async (job) => {
      await bob.app.publish('chat', `${job} begun`);
      if (place === 'among friends') await bob.app.configure({ hops: 3 });
      worker.reply(`${job} done`);
    };
    worker.end();
    await settle();
    expect(ann.got).toEqual(['a done', 'b begun', 'b done', 'c begun', 'c done']);
  });

  test('with `waits: false`, all run at once', async () => {
    expect((await withJobs(false)).worker.begun).toEqual(['a', 'b', 'c']);
  });

  test.each(['app', 'node'])('a close of the %s finishes the running one, and the rest come later', async (closed) => {
    const { people, nodes, settle, ann, bob, worker, start } = await withJobs();
    let isClosed = false;
    const closing = (closed === 'app' ? bob.app : nodes[1]).close().then(() => (isClosed = true));
    await people.pass(15_000);
    expect(isClosed).toBe(false);
    worker.isSlow = false;
    worker.end();
    await people.pass(2_000);
    expect([isClosed, worker.begun]).toEqual([true, ['a']]);
    await closing;
    if (closed === 'node') nodes[1] = await people.node('person1', nodes[1].remains);
    // In a group, a message over a new link can overtake one from before it, so the link comes first.
    if (place === 'in a group') await people.until(nodes[1].group('us')).then(settle);
    await people.until(start());
    await people.pass(60_000);
    expect([worker.begun, ann.got]).toEqual([
      ['a', 'b', 'c'],
      ['a done', 'b done', 'c done'],
    ]);
  });

  test('a rejection hands its event back, a time-out is reported, and the next begins after either', async () => {
    const { people, settle, bob, worker, start } = await withJobs();
    worker.end(new Error('no'));
    await settle();
    worker.isSlow = false;
    await people.pass(31_000);
    expect(bob.reported('failed')).toMatchObject([
      { error: { cause: { message: 'no' } }, value: [{ mark: 'chat', data: 'a' }] },
      { error: { code: 'HEARSAY_TIMEOUT' }, value: [{ mark: 'chat', data: 'b' }] },
    ]);
    await people.until(bob.app.close());
    await people.until(start());
    await settle();
    expect(worker.begun).toEqual(['a', 'b', 'c']);
  });

  test('the handlers of what `incoming` gives up at a close can still reply', async () => {
    const { people, settle, ann, bob, worker } = await withJobs(true, { incoming: pipe(buffer(NEVER), mergeAll()) });
    worker.isSlow = false;
    await people.until(bob.app.close());
    await settle();
    expect(ann.got).toEqual(['a done', 'b done', 'c done']);
  });
});

test('in a group, each event of a stored backlog that fails is handed back', async () => {
  const { people, nodes, settle } = await row(2);
  const group = await nodes[0].group('us');
  const joined = await people.until(nodes[1].accept(await group.invite()));
  const ann = await room(nodes[0], {}, group);
  await Promise.all(Array.from({ length: 2 * MAX_START_EVENTS }, () => ann.app.publish('chat', 'job')));
  await settle();
  let done!: () => void;
  let left = 2 * MAX_START_EVENTS;
  const tried = new Promise<void>((resolve) => (done = resolve));
  const next = (): Promise<void> => {
    if ((left -= 1) === 0) done();
    return Promise.reject(new Error('down'));
  };
  const bob = await share(nodes[1], { subscribe() {}, next, waits: true, echoes: false }, {}, joined);
  await tried;
  await settle();
  expect(bob.reported('failed')).toHaveLength(2 * MAX_START_EVENTS);
});
