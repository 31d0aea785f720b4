/** Proxy passing with `passWaitMs`, among whole nodes that are never online together. */
import { describe, expect, test } from '@jest/globals';
import { BehaviorSubject } from 'rxjs';
import { defineMarks, withGossip, type ItemAudience, type SharingOptions } from '../../../src/index.ts';
import { runList } from '../../node/status/lists.ts';
import { DAY_MS, named, Town, type Visitor } from './visitors.ts';

const STEM: SharingOptions = { hops: 2, pass: 'stem', passWaitMs: 3 * DAY_MS };

/** Ann is the only friend of Bob and of Cat, so whoever is her proxy publishes. */
async function circle() {
  const town = await new Town().startRelay();
  const [bob, ann, cat] = await town.line(['bob', 'ann', 'cat']);
  for (const one of [ann, bob, cat]) one.sharing = STEM;
  const visits = async (...all: Visitor[]) => {
    for (const one of all) await town.visit(one);
  };
  /** Ann says a line. @returns its proxy, and the other friend */
  const write = async (): Promise<readonly [Visitor, Visitor]> => {
    await town.come(ann);
    const proxy = proxyOf(ann, await town.say(ann, 'rumor'));
    expect([proxy === undefined, ann.app.status.unconfirmed, ann.app.status.isSyncing]).toEqual([false, 0, undefined]);
    await town.leave(ann);
    return proxy === bob.id ? [bob, cat] : [cat, bob];
  };
  return { town, ann, bob, cat, visits, write };
}

const proxyOf = ({ app }: { app: Pick<Visitor['app'], 'explain'> }, id: string | undefined) =>
  app.explain(id ?? '')?.peers.find(({ state, reason }) => state === 'sent' && reason === 'passing')?.peer;
const warnings = (one: Visitor) => named(one, 'pass-hides-nothing').length;

describe('a message with `passWaitMs`', () => {
  test('waits for its absent proxy, and its author reads before she gives up', async () => {
    const { town, ann, visits, write } = await circle();
    const [proxy, other] = await write();
    await visits(other, proxy);
    expect([other.got, proxy.got]).toEqual([[], ['rumor']]);
    await town.skipDays(4);
    await town.main.stop();
    await visits(ann);
    await town.main.start();
    await visits(ann, other, proxy);
    expect([ann.got, other.got, proxy.got, warnings(ann)]).toEqual([[], ['rumor'], ['rumor'], 0]);
  });

  test('is taken back from a proxy who stays away, and goes to another', async () => {
    const { town, ann, visits, write } = await circle();
    const [proxy, other] = await write();
    await town.skipDays(1);
    await visits(ann, proxy, other);
    expect([proxy.got, other.got]).toEqual([[], ['rumor']]);
  });

  test('is taken back from a proxy whom the author drops', async () => {
    const { town, ann, visits, write } = await circle();
    const [proxy, other] = await write();
    await town.visit(ann, () => ann.node.pals.part(proxy.id));
    await visits(proxy, other);
    expect([proxy.got, other.got]).toEqual([[], ['rumor']]);
  });

  test('is refused by a proxy who does not hear its sender, which costs a retry', async () => {
    const { town, ann, visits, write } = await circle();
    const [proxy, other] = await write();
    proxy.sharing = { ...STEM, hear: { label: 'family' } };
    await visits(proxy);
    await town.skipDays(1);
    await visits(ann, other);
    expect([proxy.got, other.got]).toEqual([[], ['rumor']]);
  });

  test('is published by its author in the end, who is told', async () => {
    const { town, ann, bob, cat, visits, write } = await circle();
    await write();
    const counts = [];
    for (const days of [1, 1, 1.1]) {
      await town.skipDays(days);
      await visits(ann);
      counts.push(warnings(ann));
    }
    await visits(bob, cat);
    expect([counts, bob.got, cat.got]).toEqual([[0, 0, 1], ['rumor'], ['rumor']]);
  });

  test('is not published by its author while no friend can be its proxy', async () => {
    const { town, ann, bob, cat, visits } = await circle();
    await town.visit(ann, async () => {
      for (const friend of [bob, cat]) await ann.node.pals.part(friend.id);
      await town.say(ann, 'rumor');
    });
    await town.skipDays(7);
    await visits(ann);
    expect([warnings(ann), named(ann, 'no-proxy').length > 0]).toEqual([0, true]);
  });

  test('is retried by a node that stays online', async () => {
    const { town, ann } = await circle();
    ann.sharing = { ...STEM, passWaitMs: 72_000 };
    await town.come(ann);
    const id = await town.say(ann, 'rumor');
    const proxies = new Set();
    for (let step = 0; step < 5; step += 1) {
      proxies.add(proxyOf(ann, id));
      await town.pass(5_000);
    }
    proxies.delete(undefined);
    expect([proxies.size, warnings(ann)]).toEqual([2, 0]);
    await town.pass(50_000);
    expect(warnings(ann)).toBe(1);
  });

  test('reaches the relay if the node closes at once', async () => {
    const { town, ann, bob, cat, visits } = await circle();
    await town.come(ann);
    ann.chat.say('rumor');
    await town.leave(ann);
    await visits(bob, cat);
    expect([...bob.got, ...cat.got]).toEqual(['rumor']);
  });

  test('is unconfirmed until a relay has it, also as the call of an object', async () => {
    const { town, ann } = await circle();
    await town.come(ann);
    const list = await town.until(runList(ann.node, undefined, STEM));
    await town.pass(5_000);
    await town.main.stop();
    await town.until(list.add(1));
    const id = await town.say(ann, 'rumor');
    const state = () => [ann.app.status.unconfirmed, list.app.status.unconfirmed, proxyOf(ann, id) !== undefined];
    expect(state()).toEqual([1, 1, false]);
    await town.main.start();
    await town.pass(60_000);
    expect(state()).toEqual([0, 0, true]);
  });

  test('waits in a burst beyond a mailbox, and arrives once', async () => {
    const { town, ann, bob, cat, visits } = await circle();
    const lines = Array.from({ length: 120 }, (_, at) => `line ${at}`).sort();
    await town.visit(ann, async () => {
      for (const line of lines) ann.chat.say(line);
      await town.pass(10_000);
      expect(ann.app.status.unconfirmed).toBeGreaterThanOrEqual(120 - 2 * 48);
    });
    await visits(bob, cat, ann, bob, cat, ann, bob, cat);
    expect([bob.got.sort(), cat.got.sort(), ann.got, warnings(ann)]).toEqual([lines, lines, [], 0]);
  });

  test('is refused beyond `maxHeld`, and an object then lacks that call', async () => {
    const { town, ann } = await circle();
    ann.options = { outbox: true, limits: { maxHeld: 2 } };
    await town.come(ann);
    const { add, list } = await town.until(runList(ann.node, undefined, STEM));
    await town.until(add(2));
    await expect(town.until(add(1))).rejects.toMatchObject({ code: 'HEARSAY_OVERLOADED' });
    await town.pass(5_000);
    expect(list.items).toHaveLength(2);
  });

  test("warns ahead of `maxHeld`, and then tells of a target's event that was refused", async () => {
    const { town, ann } = await circle();
    ann.options = { outbox: true, limits: { maxHeld: 2 } };
    await town.visit(ann, () => ['a', 'b', 'c'].forEach((line) => ann.chat.say(line)));
    expect(named(ann, 'many-held')).toHaveLength(1);
    expect(named(ann, 'failed')).toMatchObject([{ error: { code: 'HEARSAY_OVERLOADED' } }]);
  });

  test('of a store is rejected whole if not all of its calls can wait', async () => {
    const { town, ann } = await circle();
    ann.options = { outbox: true, limits: { maxHeld: 2 } };
    await town.come(ann);
    const store = new BehaviorSubject({ text: '' });
    const state = {
      initial: store.value,
      get: () => store.value,
      set: (next: { text: string }) => store.next(next),
      subscribe: (changed: () => void) => store.subscribe(changed),
    };
    const app = await town.until(ann.node.run('store', withGossip(store, { state, ...STEM })));
    store.next({ text: 'x'.repeat(100_000) });
    await expect(town.until(app.saved())).rejects.toMatchObject({ code: 'HEARSAY_OVERLOADED' });
    store.next({ text: 'finds the room untouched' });
    await town.until(app.saved());
  });

  test('of a store travels, and is rejected beyond `maxHeld`', async () => {
    const { town, ann, bob } = await circle();
    bob.options = { outbox: true, limits: { maxHeld: 2 } };
    const visit = async (one: Visitor, keys = '') => {
      const store = new BehaviorSubject<Record<string, boolean>>({});
      const state = {
        initial: {},
        get: () => store.value,
        set: (next: Record<string, boolean>) => store.next(next),
        subscribe: (changed: () => void) => store.subscribe(changed),
      };
      await town.visit(one, async () => {
        const app = await one.node.run('store', withGossip(store, { state, ...STEM }));
        app.events$.subscribe((event) => one.events.push(event));
        if (one === ann) await app.configure({ pass: false });
        await town.pass(2_000);
        for (const key of keys) {
          store.next({ ...store.value, [key]: true });
          await town.pass(2_000);
        }
      });
      return Object.keys(store.value).sort().join('');
    };
    expect([await visit(bob, 'abc'), named(bob, 'call-rejected').length]).toEqual(['ab', 1]);
    expect([await visit(ann), await visit(bob, 'd'), await visit(ann)]).toEqual(['ab', 'abd', 'abd']);
  });

  test('needs an outbox, and a wait that a relay can keep', async () => {
    const town = new Town();
    const node = await town.until(town.node('ann'));
    for (const options of [STEM, { passWaitMs: 0 }, { passWaitMs: 31 * DAY_MS }, { ...STEM, durable: false }])
      await expect(town.until(runList(node, undefined, options))).rejects.toMatchObject({ field: 'passWaitMs' });
    await town.until(node.close());
  });
});

describe('an item with `passWaitMs`', () => {
  interface Post {
    readonly id: number;
    readonly text: string;
    readonly for: ItemAudience;
  }
  const marks = defineMarks({
    post: {
      schema: (data: unknown) => data as Post,
      key: 'id',
      ttlMs: 30 * DAY_MS,
      audience: (post: Post) => post.for,
    },
  });
  const run = ({ node, sharing }: Visitor, texts: string[]) =>
    node.run(
      'board',
      withGossip({}, { marks, ...STEM, hops: sharing?.hops ?? 2, accept: ({ data }) => texts.push(data.text) > 0 }),
    );

  /** @returns the texts that have reached the visitor's node, also as stems */
  async function visit(town: Town, one: Visitor, work?: (app: Awaited<ReturnType<typeof run>>) => unknown) {
    const texts: string[] = [];
    await town.visit(one, async () => {
      const app = await run(one, texts);
      await work?.(app);
    });
    return [...new Set(texts)].sort();
  }

  test('loses its unread stem when it is edited, narrowed or withdrawn', async () => {
    const { town, ann, bob, cat } = await circle();
    await visit(town, bob, async (app) => {
      for (const id of [1, 2, 3]) await app.publish('post', { id, text: 'first', for: {} });
    });
    await visit(town, bob, async (app) => {
      await app.publish('post', { id: 1, text: 'edited', for: {} });
      await app.publish('post', { id: 2, text: 'narrowed', for: { hops: 2 } });
      await app.withdraw('post', 3);
    });
    // Without `pass`, Ann publishes each stem as she reads it.
    expect(await visit(town, ann, (app) => app.configure({ pass: false }))).toEqual(['edited', 'narrowed']);
    expect(await visit(town, cat)).toEqual(['edited', 'narrowed']);
  });

  test('takes the same walk for an edit, and so reaches the same readers', async () => {
    const town = await new Town().startRelay();
    // Eve is within two hops only if Bob passes on.
    const [ann, bob, cat, dan, eve] = await town.line(['ann', 'bob', 'cat', 'dan', 'eve']);
    const reachingEve = async (text: string) => {
      await visit(town, ann, async (app) => {
        for (let id = 0; id < 24; id += 1) await app.publish('post', { id, text: `${id} ${text}`, for: {} });
      });
      for (const one of [bob, cat, dan]) await visit(town, one);
      return (await visit(town, eve)).map((got) => parseInt(got));
    };
    const first = await reachingEve('first');
    expect(first).not.toEqual([]);
    expect(await reachingEve('edited')).toEqual(first);
  });

  test('reaches its readers with an edit that another friend publishes, unless that edit has fewer hops', async () => {
    const town = await new Town().startRelay();
    const [eve, ann, bob, cat, dan] = await town.line(['eve', 'ann', 'bob', 'cat', 'dan']);
    for (const one of [eve, ann, bob, cat, dan]) one.sharing = { hops: 3 };
    const post = (text: string, hops?: number) =>
      visit(town, ann, (app) => app.publish('post', { id: 1, text, for: {} }, hops));
    /** Ann tries both of her friends within three days, and only this one comes. */
    const through = async (proxy: Visitor) => {
      for (const _ of [1, 2]) {
        await visit(town, proxy);
        await town.skipDays(1);
        await visit(town, ann);
      }
      for (const one of [bob, cat]) await visit(town, one);
      return visit(town, dan);
    };
    await visit(town, bob, (app) => app.configure({ pass: false }));
    await post('first');
    expect(await through(bob)).toEqual(['first']);
    await post('edited');
    expect(await through(eve)).toEqual(['edited']);
    await post('narrowed', 2);
    expect(await through(eve)).toEqual([]);
  });

  test('keeps its proxy for all edits, and tells only its day', async () => {
    const { town, ann } = await circle();
    const proxies = new Set();
    for (let edit = 0; edit < 8; edit += 1)
      await visit(town, ann, async (app) => {
        const id = await app.publish('post', { id: 1, text: `edit ${edit}`, for: {} });
        await town.pass(5_000);
        proxies.add(proxyOf({ app }, id));
        expect(app.items('post').map((one) => [one.publishedAt % DAY_MS, one.expiresAt % DAY_MS])).toEqual([[edit, 0]]);
      });
    expect([...proxies]).toEqual([expect.any(String)]);
  });
});
