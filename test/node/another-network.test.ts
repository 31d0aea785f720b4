/** A directory that starts in another network gives the strangers there nothing of its log so far. */
import { scryptSync } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { MemoryLevel } from 'memory-level';
import { primitives } from '../../src/base/crypto/index.ts';
import { valueKey } from '../../src/store/database/key-layout.ts';
import { Visitor } from '../extensions/outbox/visitors.ts';
import { SmallTown, WINDOW } from '../runtime/host/small-journal.ts';
import { next, type TestOptions } from '../support/nodes.ts';

const FIRM: TestOptions = { network: 'firm' };
const CLUB: TestOptions = { network: 'club' };
const limits = { maxPayloadWindowBytes: WINDOW };

// The town's clock would run on while the thread pool derives a key.
const { scrypt } = primitives();
beforeAll(() => {
  primitives().scrypt = (password, salt) => Promise.resolve(scryptSync(password, salt, 32, { N: 2 }));
});
afterAll(() => void (primitives().scrypt = scrypt));

function member(name: string, options: TestOptions): Visitor {
  return Object.assign(new Visitor(name), { sharing: { hear: 'anybody', tell: 'anybody', hops: 5 }, options });
}

/** Ann has Bob's line in her log, and still runs. */
async function annWithALine(network: TestOptions = FIRM) {
  const town = Object.assign(new SmallTown(), { keepers: [] });
  const ann = member('ann', { ...network, limits });
  await town.come(ann);
  const bob = member('bob', { ...network, bootstrap: ann.node.addresses });
  await town.visit(bob, () => bob.app.publish('line', 'secret'));
  expect(ann.got).toEqual(['secret']);

  /** Ann starts, and writes a line. @returns the lines of a stranger who comes after that */
  const strangerGets = async (options: TestOptions, line = 'hello'): Promise<readonly string[]> => {
    ann.options = { ...options, limits };
    await town.come(ann);
    await town.until(ann.app.publish('line', line));
    const cat = member('cat', { ...options, bootstrap: ann.node.addresses });
    await town.visit(cat);
    await town.leave(ann);
    return cat.got;
  };
  const startWithoutApp = async (options: TestOptions): Promise<void> => {
    ann.node = await town.until(town.node('ann', ann.remains, { ...options, limits }));
  };
  return { town, ann, strangerGets, startWithoutApp };
}

test.each<[string, TestOptions, TestOptions, readonly string[]]>([
  ['the same network', FIRM, FIRM, ['secret', 'hello']],
  ['the same password', { password: 'one' }, { password: 'one' }, ['secret', 'hello']],
  ['another network', FIRM, CLUB, ['hello']],
  ['a network, after none', {}, CLUB, ['hello']],
  ['another password', { password: 'one' }, { password: 'two' }, ['hello']],
  ['no password any more', { password: 'one' }, {}, ['hello']],
])('a stranger gets the recent lines of one network, after a start with %s', async (_change, first, second, lines) => {
  const { town, ann, strangerGets } = await annWithALine(first);
  await town.leave(ann);
  expect(await strangerGets(second)).toEqual(lines);
});

test('a second start in the new network offers its lines, and a return to the first one offers none', async () => {
  const { town, ann, strangerGets } = await annWithALine();
  await town.leave(ann);
  await strangerGets(CLUB, 'one');
  expect([await strangerGets(CLUB, 'two'), await strangerGets(FIRM, 'three')]).toEqual([['one', 'two'], ['three']]);
});

describe('an app that is closed at the first start in the new network', () => {
  test.each(['leave', 'crash'] as const)('keeps its lines to itself after a %s', async (end) => {
    const { town, ann, strangerGets, startWithoutApp } = await annWithALine();
    await town.crash(ann);
    await startWithoutApp(CLUB);
    await town[end](ann);
    expect(await strangerGets(CLUB)).toEqual(['hello']);
  });

  test('keeps to itself the lines that a truncation has copied for a friend', async () => {
    const town = new SmallTown();
    const [ann, bob] = await town.friends(['ann', 'bob'], false);
    ann.sharing = member('ann', {}).sharing;
    await town.visit(ann, () => ann.app.publish('line', 'secret'));
    const first = ann.options;
    ann.options = { ...first, ...CLUB };
    ann.node = await town.until(town.node('ann', ann.remains, ann.options));
    await town.fill(ann, 4);
    await town.leave(ann);
    await town.come(ann);
    await town.until(ann.app.publish('line', 'hello'));
    const cat = member('cat', { ...CLUB, bootstrap: ann.node.addresses });
    await town.visit(cat);
    await town.leave(ann);
    ann.options = first;
    await town.meet(ann, bob);
    expect([cat.got, bob.got]).toEqual([['hello'], ['secret', 'hello']]);
  });
});

test('a directory without a record of its network counts as unchanged', async () => {
  const { town, ann, strangerGets } = await annWithALine();
  await town.leave(ann);
  await (ann.remains.store as MemoryLevel).del(valueKey('~network'), { keyEncoding: 'view' });
  expect(await strangerGets(CLUB)).toEqual(['secret', 'hello']);
});

test('an own line that no neighbour has got is reported as stranded in the new network', async () => {
  const town = Object.assign(new SmallTown(), { keepers: [] });
  const ann = member('ann', FIRM);
  await town.visit(ann, () => ann.app.publish('line', 'secret'));
  ann.events.length = 0;
  ann.options = CLUB;
  await town.come(ann);
  expect(ann.app.status.unconfirmed).toBe(0);
  expect(ann.events).toContainEqual(expect.objectContaining({ name: 'stranded', count: 1 }));
});

test("a topic's first message for a stranger is one of the new network", async () => {
  const { town, ann, startWithoutApp } = await annWithALine();
  const say = (text: string): Promise<unknown> =>
    town.until(ann.node.join({ name: 'news' }).then((topic) => topic.gossip(new TextEncoder().encode(text))));
  await say('secret');
  await town.leave(ann);
  await startWithoutApp(CLUB);
  await say('hello');
  const cat = await town.until(town.node('cat', undefined, CLUB));
  const first = cat.join({ name: 'news', bootstrap: ann.node.addresses }).then((topic) => next(topic.messages$));
  expect(new TextDecoder().decode(await town.until(first))).toBe('hello');
});
