/** The messages that wait for a subscriber of `received$`. */
import { describe, expect, test } from '@jest/globals';
import { firstValueFrom, switchMap, take, tap, type Observable } from 'rxjs';
import { defineMarks, withGossip, type Agent, type HearsayNode } from '../../src/index.ts';
import { liveOf } from '../../src/node/handles/received-readers.ts';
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

/** The lists, once the waiting messages have followed. */
const afterTurn = <Lists>(lists: Lists): Promise<Lists> => Promise.resolve(lists);

describe('`received$` without `onAgent`', () => {
  async function afterThree(options: object = {}, agent?: Agent) {
    const { people, nodes, settle } = await row(1);
    const bob = await people.node('bob', undefined, options);
    await people.until(befriend(nodes[0], bob));
    const [ann, app] = [await run(nodes[0]), await run(bob, {}, agent)];
    for (const text of ['a', 'b', 'c']) await ann.publish('note', text);
    await settle();
    return { people, bob, app };
  }

  test('gives the subscribers of one turn what came before, although a logger listens', async () => {
    const ignore = (): void => undefined;
    const { app } = await afterThree({ logger: { debug: ignore, info: ignore, warn: ignore, error: ignore } });
    const lists = await afterTurn([liveOf(app.received$), app.received$, app.received$].map(collect));
    expect([...lists, await afterTurn(collect(app.received$))]).toEqual([[], ['a', 'b', 'c'], ['a', 'b', 'c'], []]);
  });

  test('keeps the rest if the first subscriber takes only one', async () => {
    const { app } = await afterThree();
    expect([(await firstValueFrom(app.received$)).data, await afterTurn(collect(app.received$))]).toEqual([
      'a',
      ['b', 'c'],
    ]);
  });

  test('gives the rest to a subscriber that the first one starts as it leaves', async () => {
    const { app } = await afterThree();
    const rest$ = app.received$.pipe(
      take(1),
      switchMap(() => app.received$),
    );
    expect(await afterTurn(collect(rest$))).toEqual(['b', 'c']);
  });

  test('gives all to the first subscriber, although that starts another', async () => {
    const { app } = await afterThree();
    expect(await afterTurn(collect(app.received$.pipe(tap(() => app.received$.subscribe()))))).toEqual(['a', 'b', 'c']);
  });

  test('keeps the rest for the next start if its subscriber closes the app', async () => {
    const { people, bob, app } = await afterThree();
    await people.until(firstValueFrom(app.received$.pipe(tap(() => void app.close()))));
    await people.until(app.close());
    const got = collect((await run(bob)).received$);
    await people.pass(2_000);
    expect(got).toEqual(['b', 'c']);
  });

  test('leaves in the log what exceeds its limit', async () => {
    const { people, app } = await afterThree({ limits: { maxUnread: 2 } });
    const [lagged, got] = [eventsOf(app, 'lagged'), collect(app.received$)];
    expect(await afterTurn(got)).toEqual(['a', 'b']);
    await people.pass(100);
    expect([got, lagged]).toEqual([['a', 'b', 'c'], []]);
  });

  test('goes on past its limit for a page that shows the app', async () => {
    const { people, app } = await afterThree({ limits: { maxUnread: 2 } });
    const shown = collect(liveOf(app.received$));
    await people.pass(100);
    expect(shown).toEqual(['c']);
  });

  test('holds nothing for an agent that has `onAgent`', async () => {
    expect(await afterTurn(collect((await afterThree({}, { onAgent: () => undefined })).app.received$))).toEqual([]);
  });

  test('in a group gives what the start has delivered', async () => {
    const { people, nodes, settle } = await row(2);
    const group = await nodes[0].group('us');
    const joined = await people.until(nodes[1].accept(await group.invite()));
    const notes = withGossip({}, { marks });
    await (await nodes[0].run('notes', notes, { in: group })).publish('note', 'a');
    await settle();
    const app = await nodes[1].run('notes', notes, { in: joined });
    expect(await afterTurn(collect(app.received$))).toEqual(['a']);
  });
});
