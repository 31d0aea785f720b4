import 'reflect-metadata';
import { afterEach, describe, expect, test } from '@jest/globals';
import { configure, makeAutoObservable } from 'mobx';
import { handlers, withGossip, type Agent } from '../../src/index.ts';
import { row } from './events/rooms.ts';

interface Lines {
  readonly lines: string[];
  announce(text: string): void;
}

describe.each<[string, (object: Lines) => Agent]>([
  ['handlers', (object) => withGossip(handlers(object, { line: 'announce' }), { events: { line: String } })],
  [
    'inPlace',
    (object) =>
      withGossip(object, {
        methods: { announce: String },
        reset: () => undefined,
        existing: 'discard',
        inPlace: true,
        hops: 1,
      }),
  ],
])('under `%s`', (_, wrap) => {
  afterEach(() => configure({ safeDescriptors: true }));

  test('a shared method keeps the metadata, the properties and the name by which a framework guards it', async () => {
    class News {
      lines: string[] = [];
      announce(text: string): void {
        this.lines.push(text);
      }
    }
    const original = Object.assign(Reflect.get(News.prototype, 'announce'), { roles: ['editor'] });
    const guards = [{ canActivate: () => false }];
    Reflect.defineMetadata('guards', guards, original);
    const { people, nodes } = await row(1);
    const news = new News();
    await people.until(nodes[0].run('news', wrap(news)));
    const stub = Reflect.get(news, 'announce') as typeof original;
    expect(stub).not.toBe(original);
    expect(Reflect.getOwnMetadata('guards', stub)).toBe(guards);
    expect([stub.name, stub.length, stub.roles]).toEqual(['announce', 1, ['editor']]);
  });

  test('the error for a bound action of MobX names it, and a remedy that works', async () => {
    class News {
      lines: string[] = [];
      constructor() {
        makeAutoObservable(this, {}, { autoBind: true });
      }
      announce(text: string): void {
        this.lines.push(text);
      }
    }
    expect(() => wrap(new News())).toThrow(/`configure\({ safeDescriptors: false }\)`.*announce/);
    configure({ safeDescriptors: false });
    const { people, nodes, settle } = await row(2);
    const [ann, bob] = [new News(), new News()];
    await people.until(Promise.all([nodes[0].run('news', wrap(ann)), nodes[1].run('news', wrap(bob))]));
    ann.announce('hello');
    await settle();
    expect([...bob.lines]).toEqual(['hello']);
  });
});
