import { describe, expect, test } from '@jest/globals';
import { EventEmitter } from 'node:events';
import { buffer, map, mergeAll, pipe, Subject } from 'rxjs';
import * as z from 'zod';
import { handlers } from '../../../src/index.ts';
import { snapshotOf } from '../../../src/wrapper/events/snapshot-of.ts';
import { room, row, share } from './rooms.ts';

class Point {
  x = 1;
  readonly socket = new EventEmitter();
  toJSON(): object {
    return { x: this.x };
  }
}

class Secret {
  #x = 1;
  get x(): number {
    return this.#x;
  }
  set x(x: number) {
    this.#x = x;
  }
  describe(): string {
    return `at ${this.#x}`;
  }
}

const point = z.object({ x: z.number() });
const events = { chat: point };

describe.each([Point, Secret])('friends get an instance of %p as it was', (Kind) => {
  test.each([[{}], [{ outgoing: map((one: object) => one) }]])('before its method changed it (%#)', async (more) => {
    const { nodes, settle } = await row(2);
    const [game, bob] = [{ move: (tile: { x: number }) => (tile.x *= 32) }, await room(nodes[1], { events })];
    await share(nodes[0], handlers(game, { chat: 'move' }), { events, ...more });
    game.move(new Kind());
    await settle();
    expect(bob.got).toEqual([{ x: 1 }]);
  });

  test.each(['among friends', 'in a group'])('when it entered an operator, or was published, %s', async (place) => {
    const { people, nodes, settle } = await row(2);
    const group = place === 'in a group' ? await nodes[0].group('us') : undefined;
    const joined = group && (await people.until(nodes[1].accept(await group.invite())));
    const gate = new Subject<void>();
    const ann = await room(nodes[0], { events, outgoing: pipe(buffer(gate), mergeAll()) }, group);
    const bob = await room(nodes[1], { events }, joined);
    const position = new Kind();
    for (position.x = 1; position.x <= 2; position.x += 1) ann.emitter.emit('chat', position);
    const published = ann.app.publish('chat', position as never);
    position.x = 4;
    await people.until(published);
    gate.next();
    await settle();
    expect(bob.got).toEqual([{ x: 1 }, { x: 2 }, { x: 3 }]);
  });
});

test('a copy is an instance whose methods see the copied fields, and shares the undeclared ones', () => {
  const original = new Point();
  const [copy] = snapshotOf([original], z.array(point)) as [Point];
  original.x = 2;
  expect([copy instanceof Point, copy.constructor, JSON.stringify(copy)]).toEqual([true, Point, '{"x":1}']);
  expect(copy.socket).toBe(original.socket);
});

test('a method that needs a private field runs on the original, also from a copy of a copy', () => {
  expect((snapshotOf(snapshotOf(new Secret(), point), point) as Secret).describe()).toBe('at 1');
});

test('nested instances are copied, also for a schema that builds them again', () => {
  const line = Object.assign(new (class Line {})(), { ends: [new Point()] });
  const rebuilt = point.transform(({ x }) => Object.assign(new Point(), { x }));
  const copy = snapshotOf(line, z.object({ ends: z.array(rebuilt) })) as typeof line;
  line.ends[0]!.x = 2;
  line.ends.push(new Point());
  expect(copy.ends.map(({ x }) => x)).toEqual([1]);
});

test('an instance that does not fit the schema reaches `outgoing` as the same object', () => {
  const player = new Point();
  expect(snapshotOf(player, z.number())).toBe(player);
});
