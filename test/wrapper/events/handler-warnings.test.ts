/** Each misuse of `handlers` gets one warning that names the method, and the remedy that it advises works. */
import 'reflect-metadata';
import { EventEmitter } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { handlers } from '../../../src/index.ts';
import { row, share } from './rooms.ts';

const WARNINGS = ['nested-call', 'echo-loop', 'may-bypass'];
const atOnce = (name: string) => ({ send: name, receive: name, ifResolved: false });

/** Ann and Bob, who each share an object. */
async function two<T extends object>(make: () => T, methods: Record<string, unknown>) {
  const { people, nodes, settle } = await row(2);
  const events = Object.fromEntries(Object.keys(methods).map((mark) => [mark, Number]));
  const [ann, bob] = [make(), make()];
  await share(nodes[0], handlers(ann, methods as never), { events });
  const second = await share(nodes[1], handlers(bob, methods as never), { events });
  await settle();
  const warnings = () => WARNINGS.flatMap((name) => second.reported(name).map(({ method }) => `${name} ${method}`));
  return { people, settle, ann, bob, warnings, reported: second.reported };
}

describe('a shared method that calls another', () => {
  class Scores {
    total = 0;
    add(points: number): void {
      this.count(points);
    }
    count(points: number): void {
      this.total += points;
    }
    direct(points: number): void {
      this.add(points);
    }
    indirect(points: number): void {
      this.direct(points);
    }
    async later(points: number): Promise<void> {
      await Promise.resolve();
      this.add(points);
    }
    mended(points: number): void {
      this.count(points);
    }
  }

  test.each(['direct', 'indirect', 'later'] as const)('is reported once, and still shared: %s', async (name) => {
    const { settle, ann, bob, warnings } = await two(() => new Scores(), { add: 'add', bonus: atOnce(name) });
    for (const points of [1, 10]) await ann[name](points);
    await settle();
    expect([warnings(), bob.total]).toEqual([[`nested-call ${name}`], 22]);
  });

  test.each<[string, 'direct' | 'mended', Record<string, string>]>([
    ['only one is shared', 'direct', { bonus: 'direct' }],
    ['both call a third', 'mended', { add: 'add', bonus: 'mended' }],
  ])('counts once if %s', async (_, name, methods) => {
    const { settle, ann, bob, warnings } = await two(() => new Scores(), methods);
    ann[name](10);
    await settle();
    expect([warnings(), ann.total, bob.total]).toEqual([[], 10, 10]);
  });

  test('is not the user’s own call while a handler waits', async () => {
    let end = (): void => undefined;
    const make = () => ({ add(_: number) {}, slow: (_: number) => new Promise<void>((done) => (end = done)) });
    const { settle, ann, bob, warnings } = await two(make, { add: 'add', slow: atOnce('slow') });
    void ann.slow(1);
    await settle();
    bob.add(1);
    end();
    await settle();
    expect(warnings()).toEqual([]);
  });
});

describe('a handler that broadcasts what it received', () => {
  class Server {
    readonly sent: number[] = [];
    broadcast(round: number): void {
      this.sent.push(round);
    }
    async onMessage(round: number): Promise<void> {
      await Promise.resolve();
      if (round < 300) this.broadcast(round + 1);
    }
  }
  const LOOP = { line: { send: 'broadcast', receive: 'onMessage' } };

  test('is reported once, also if it changes the data', async () => {
    const { people, ann, bob, warnings, reported } = await two(() => new Server(), LOOP);
    ann.broadcast(0);
    await people.pass(30_000);
    expect([warnings(), bob.sent.length]).toEqual([['echo-loop onMessage'], 150]);
    // The calls could as well have come from requests.
    expect(reported('echo-loop')[0]?.reason).toMatch(/^`broadcast` was called while `onMessage` waited/);
  });

  test('is not reported if it does so only now and then', async () => {
    const { people, ann, bob, warnings } = await two(() => new Server(), LOOP);
    for (let left = 100; left > 0; left -= 1) for (const round of [299, 300]) ann.broadcast(round);
    await people.pass(30_000);
    expect([warnings(), bob.sent.length]).toEqual([[], 100]);
  });

  test.each(['onMessage', 'broadcast'])('broadcasts once at each node if `%s` alone is shared', async (line) => {
    const { settle, ann, bob, warnings } = await two(() => new Server(), { line: atOnce(line) });
    await ann.onMessage(0);
    await settle();
    expect([warnings(), ann.sent, bob.sent]).toEqual([[], [1], [1]]);
  });
});

describe('a method that somebody may call past its stub', () => {
  class Room {
    readonly socket = new EventEmitter();
    readonly lines: number[] = [];
    field = (line: number): void => this.plain(line);

    constructor() {
      this.socket.on('bound', this.bound.bind(this));
      this.socket.on('field', this.field);
      this.socket.on('plain', (...given: [number]) => this.plain(...given));
    }
    bound(line: number): void {
      this.plain(line);
    }
    decorated(line: number): void {
      this.plain(line);
    }
    plain(line: number): void {
      this.lines.push(line);
    }
  }
  class Lobby extends Room {}
  const decorated = Reflect.get(Room.prototype, 'decorated');
  Reflect.defineMetadata('route', 'chat', decorated);

  test.each(['bound', 'field', 'decorated'])('is reported at the start: %s', async (line) => {
    expect((await two(() => new Lobby(), { line })).warnings()).toEqual([`may-bypass ${line}`]);
  });

  test('is shared through an arrow function, and through a plain method that the others call', async () => {
    const { settle, ann, bob, warnings } = await two(() => new Lobby(), { line: 'plain' });
    for (const [line, name] of ['plain', 'bound', 'field'].entries()) ann.socket.emit(name, line);
    decorated.call(ann, 3);
    await settle();
    expect([warnings(), bob.lines]).toEqual([[], [0, 1, 2, 3]]);
  });
});

describe('an asynchronous method that refuses a call', () => {
  class Door {
    readonly entered: number[] = [];
    async enter(code: number): Promise<string> {
      await Promise.resolve();
      if (code !== 7) throw new Error('wrong code');
      return 'welcome';
    }
    onEnter(code: number): void {
      this.entered.push(code);
    }
  }

  test.each([
    [false, [1, 2, 7]],
    [true, [7]],
  ])('with `ifResolved: %s` shares %j', async (ifResolved, shared) => {
    const route = { send: 'enter', receive: 'onEnter', ifResolved };
    const { settle, ann, bob, warnings } = await two(() => new Door(), { enter: route });
    for (const code of [1, 2]) await expect(bob.enter(code)).rejects.toThrow('wrong code');
    expect(await bob.enter(7)).toBe('welcome');
    await settle();
    expect([warnings(), ann.entered]).toEqual([[], shared]);
  });

  test.each(['enter', { send: 'enter' }])('without `ifResolved` is refused at the start: %j', (enter) => {
    const refusal = { code: 'HEARSAY_BAD_CONFIG', field: 'methods.enter.ifResolved' };
    expect(() => handlers(new Door(), { enter } as never)).toThrow(expect.objectContaining(refusal));
  });

  test('that is not `async` is refused at its first call, which is not shared', async () => {
    const make = () => Object.assign(new Door(), { knock: (_: number) => Promise.resolve() });
    const { settle, ann, bob } = await two(make, { enter: { send: 'knock', receive: 'onEnter' } });
    expect(() => bob.knock(1)).toThrow('ifResolved: true');
    await settle();
    expect(ann.entered).toEqual([]);
  });
});
