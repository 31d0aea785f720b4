/** The messages that wait for the first subscriber of `received$`. */
import { describe, expect, test } from '@jest/globals';
import { firstValueFrom, switchMap, take, tap, type Observable } from 'rxjs';
import { defineMarks, withGossip, type Agent, type HearsayNode } from '../../src/index.ts';
import { BACKLOG_MS } from '../../src/base/unread-buffer.ts';
import { liveOf } from '../../src/node/received-backlog.ts';
import { befriend } from '../support/nodes.ts';
import { row } from '../wrapper/events/rooms.ts';
import { eventsOf } from '../extensions/replicas/object/shared.ts';

const marks = defineMarks({ note: String });
const run = (node: HearsayNode, options: object = {}, agent: Agent = {}) =>
  node.run('notes', withGossip(agent, { marks, hops: 2, ...options }));

function collect(received$: Observable<{ readonly data: unknown }>): unknown[] {
  const got: unknown[] = [];
  received$.subscribe(({ data }) => got.push(data));
  return got;
}

describe('`received$` without `onAgent`', () => {
  async function afterThree(options: object = {}, agent?: Agent) {
    const { people, nodes, settle } = await row(1);
    const bob = await people.node('bob', undefined, options);
    await people.until(befriend(nodes[0], bob));
    const [ann, app] = [await run(nodes[0]), await run(bob, {}, agent)];
    for (const text of ['a', 'b', 'c']) await ann.publish('note', text);
    await settle();
    return { people, app };
  }

  test('gives the first subscriber what came before, although a logger listens', async () => {
    const ignore = (): void => undefined;
    const { app } = await afterThree({ logger: { debug: ignore, info: ignore, warn: ignore, error: ignore } });
    expect([liveOf(app.received$), app.received$, app.received$].map(collect)).toEqual([[], ['a', 'b', 'c'], []]);
  });

  test('keeps the rest if the first subscriber takes only one', async () => {
    const { app } = await afterThree();
    expect([(await firstValueFrom(app.received$)).data, collect(app.received$)]).toEqual(['a', ['b', 'c']]);
  });

  test('gives the rest to a subscriber that the first one starts as it leaves', async () => {
    const { app } = await afterThree();
    const rest$ = app.received$.pipe(
      take(1),
      switchMap(() => app.received$),
    );
    expect(collect(rest$)).toEqual(['b', 'c']);
  });

  test('gives all to the first subscriber, although that starts another', async () => {
    const { app } = await afterThree();
    expect(collect(app.received$.pipe(tap(() => app.received$.subscribe())))).toEqual(['a', 'b', 'c']);
  });

  test('hands the rest back if its subscriber closes the app', async () => {
    const { app } = await afterThree();
    const unheard = eventsOf(app, 'unheard');
    app.received$.pipe(take(1)).subscribe(() => void app.close());
    expect(unheard).toMatchObject([{ count: 2, value: [{ data: 'b' }, { data: 'c' }] }]);
  });

  test('drops the oldest past its limit, and says so', async () => {
    const { app } = await afterThree({ limits: { maxUnread: 2 } });
    const lagged = eventsOf(app, 'lagged');
    expect([collect(app.received$), lagged]).toMatchObject([['b', 'c'], [{ count: 1 }]]);
  });

  test('holds nothing after 30 s, or for an agent that has `onAgent`', async () => {
    const [late, handled] = [await afterThree(), await afterThree({}, { onAgent: () => undefined })];
    await late.people.pass(BACKLOG_MS);
    expect([collect(late.app.received$), collect(handled.app.received$)]).toEqual([[], []]);
  });

  test('in a group gives what the start has delivered', async () => {
    const { people, nodes, settle } = await row(2);
    const group = await nodes[0].group('us');
    const joined = await people.until(nodes[1].accept(await group.invite()));
    const notes = withGossip({}, { marks });
    await (await nodes[0].run('notes', notes, { in: group })).publish('note', 'a');
    await settle();
    expect(collect((await nodes[1].run('notes', notes, { in: joined })).received$)).toEqual(['a']);
  });
});
