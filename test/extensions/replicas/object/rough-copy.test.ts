/** A first start without `adopt` erases nothing unseen, also without a `snapshot` that can be saved. */
import { describe, expect, test } from '@jest/globals';
import { withGossip, type AgentEvent } from '../../../../src/index.ts';
import { TestNetwork } from '../../../support/nodes.ts';

class Film {
  title = 'Stalker';
}

async function start(object: object, options: object, limits = {}) {
  const node = await new TestNetwork().node('ann', { limits });
  const app = await node.run('tips', withGossip(object as Set<string>, { methods: { add: String }, ...options }));
  const events: AgentEvent[] = [];
  app.events$.subscribe((event) => events.push(event));
  return { events, saved: app.peek('/previous') };
}

describe.each([{}, { inPlace: true }])('with %j', (form) => {
  function tips(films: unknown[]) {
    const object = { films, token: 'secret', self: {}, add: (film: string) => object.films.push(film) };
    object.self = object;
    return { object, reset: () => (object.films = []) };
  }

  test('the fields that `reset` changes are handed over, and no others', async () => {
    const { object, reset } = tips([new Film(), new Date(5)]);
    const previous = { films: [{ title: 'Stalker' }, new Date(5)] };
    const { events, saved } = await start(object, { ...form, reset });
    expect([events, saved]).toEqual([[expect.objectContaining({ name: 'state-replaced', previous })], previous]);
  });

  test('an empty object gets no event', async () => {
    const { object, reset } = tips([]);
    expect((await start(object, { ...form, reset })).events).toEqual([]);
  });

  test('the items of a Set are handed over', async () => {
    const set = new Set(['Alien']);
    expect((await start(set, { ...form, reset: () => set.clear() })).saved).toEqual(new Set(['Alien']));
  });

  test('a snapshot with instances of classes is handed over as plain data', async () => {
    const { object, reset } = tips([new Film()]);
    const snapshot = { save: () => object.films, load: () => undefined };
    expect((await start(object, { ...form, reset, snapshot })).saved).toEqual([{ title: 'Stalker' }]);
  });

  test('data that are too large to save are still in the event', async () => {
    const { object, reset } = tips(['x'.repeat(200_000)]);
    const { events, saved } = await start(object, { ...form, reset }, { maxSavedBytes: 100_000 });
    expect([events[0]!.reason, saved]).toEqual([expect.stringContaining('could not be saved'), undefined]);
    expect(events[0]!.previous).toEqual({ films: ['x'.repeat(200_000)] });
  });

  class Hidden {
    #films = ['Alien'];
    add(film: string): void {
      this.#films.push(film);
    }
    clear(): void {
      this.#films = [];
    }
  }

  test('private fields of a base class get a warning', async () => {
    const object = new (class extends Hidden {
      title = 'Mine';
    })();
    const { events } = await start(object, { ...form, reset: () => object.clear() });
    expect(events).toMatchObject([{ name: 'state-unseen' }]);
  });

  test('private fields get a warning beside public ones that are handed over', async () => {
    const object = Object.assign(new Hidden(), { count: 1 });
    const { events } = await start(object, { ...form, reset: () => Object.assign(object, { count: 0 }).clear() });
    expect(events).toMatchObject([{ name: 'state-replaced', previous: { count: 1 } }, { name: 'state-unseen' }]);
  });

  test('data in a closure get a warning', async () => {
    const films = ['Alien'];
    const { events } = await start(
      { add: (film: string) => films.push(film) },
      { ...form, reset: () => (films.length = 0) },
    );
    expect(events).toMatchObject([{ name: 'state-unseen' }]);
  });
});
