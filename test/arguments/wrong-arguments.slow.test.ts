/**
 * Calls every public function and method with missing and wrong arguments. The methods are read from the real objects,
 * so a new one fails here until subjects.ts names its parameters.
 */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { firstValueFrom, isObservable } from 'rxjs';
import { HearsayError } from '../../src/index.ts';
import { Friends, people } from '../extensions/groups/support/friends.ts';
import { methodsOf, wrongCalls } from './parameters.ts';
import { ENTRY_POINTS, OBJECTS, type Method, type World } from './subjects.ts';

const closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function newWorld(): Promise<World> {
  const [friends, dir] = [new Friends(), await mkdtemp(join(tmpdir(), 'hearsay-arguments-'))];
  closers.push(() => rm(dir, { recursive: true }));
  const node = await friends.node('Ann', { dir, store: undefined as never });
  const bob = await friends.node('Bob');
  closers.push(() => node.close());
  const group = await node.group<string>('trip');
  await bob.accept(await group.invite());
  await people(group, (all) => all.filter(({ online }) => online).length === 2);
  await group.send('hi');
  return { node, group, bob: bob.id, dir, later: (close) => void closers.push(close) };
}

/** All that a refused call could leave behind, as far as an app can see it. */
function stateOf({ node, group }: World): unknown {
  const { name, groups, pals, me } = node;
  return {
    node: [name, groups, node.metrics().apps.map((app) => app.name), me.devices.length],
    pals: [pals.targets(), pals.lists(), pals.blocked()],
    people: group.people.map(({ id, role, muted, status }) => [id, role, muted, status]),
    history: group.history.map(({ data }) => data),
  };
}

/** @returns how the call went wrong, or `undefined` if it was refused as it should */
async function faultOf(call: () => unknown, { within = (run) => run(), denies }: Method): Promise<string | undefined> {
  try {
    const result = within(call);
    const answer: unknown = await (isObservable(result) ? firstValueFrom(result) : result);
    return denies !== undefined && answer === denies.answer ? undefined : 'accepted';
  } catch (error) {
    if (!(error instanceof HearsayError)) return String(error);
    // These codes blame hearsay, the disk or a handler.
    const isBlamed = /INVARIANT|STORE_FAILED/.test(error.code) || (error.cause as Error)?.name === 'TypeError';
    return isBlamed ? `${error.code}: ${error.message}` : undefined;
  }
}

test('every entry point of the package is tried', async () => {
  const { exports } = JSON.parse(await readFile('package.json', 'utf8')) as { exports: object };
  expect([...Object.keys(ENTRY_POINTS), './package.json'].sort()).toEqual(Object.keys(exports).sort());
});

test.each(Object.entries({ ...ENTRY_POINTS, ...OBJECTS }))(
  'each method of %s refuses wrong arguments with a HearsayError, and changes nothing',
  async (_, subject) => {
    const world = await newWorld();
    const [object, methods] = await subject(world);
    const before = stateOf(world);
    const faults: string[] = [];
    for (const [name, given] of Object.entries(methods)) {
      const method = 'parameters' in given ? given : { parameters: given };
      const target = Reflect.get(object, name) as (...values: unknown[]) => unknown;
      for (const [title, values] of wrongCalls(method.parameters)) {
        const isClass = /^[A-Z]/.test(name);
        const call = (): unknown => (isClass ? Reflect.construct(target, values) : target.apply(object, values));
        const fault = await faultOf(call, method);
        if (fault !== undefined) faults.push(`${name}, argument ${title}: ${fault}`);
      }
    }
    expect(Object.keys(methods).sort()).toEqual(methodsOf(object));
    expect(faults).toEqual([]);
    expect(stateOf(world)).toEqual(before);
  },
);
