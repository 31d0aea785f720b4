/** Shared data at members whose app does not open them, on real nodes. */
import { afterEach, expect, jest, test } from '@jest/globals';
import * as Y from 'yjs';
import { implementationOf } from '../../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../../src/extensions/groups/api/group-handle.ts';
import { KeeperStores } from '../../../../../src/extensions/keepers/server/keeper-stores.ts';
import { MemberHostedStores } from '../../../../../src/extensions/keepers/server/member-hosted-stores.ts';
import type { Replica } from '../../../../../src/extensions/groups/sync/anti-entropy.ts';
import type { Group } from '../../../../../src/index.ts';
import { decodePayload, encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import { HearsayProvider } from '../../../../../src/integrations/yjs/index.ts';
import { next, type TestOptions } from '../../../../support/nodes.ts';
import { Friends, type Friend } from '../../support/friends.ts';

afterEach(() => void jest.restoreAllMocks());

/** A list to which everybody can only add. */
class Lines implements Replica {
  readonly all = new Set<string>();
  readonly #stop: () => void;
  readonly #group: Group<string>;
  #waiting: (() => void)[] = [];

  constructor(group: Group<string>) {
    this.#group = group;
    this.#stop = group.share('lines', this);
  }

  async add(line: string): Promise<void> {
    this.all.add(line);
    const handle = implementationOf(this.#group) as GroupHandle;
    await handle.replicas.whenShared();
    await handle.command((core) => core.replicas.changed('lines'));
    await handle.barrier.caughtUp(1_000);
  }

  /** The app does not open it any more. */
  async close(): Promise<void> {
    this.#stop();
    await (implementationOf(this.#group) as GroupHandle).command(() => undefined);
  }

  async has(...lines: readonly string[]): Promise<void> {
    while (!lines.every((line) => this.all.has(line)))
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  summary = (): unknown => [...this.all].sort();
  lacks = (theirs: unknown): boolean => listIn(theirs).some((line) => !this.all.has(line));
  missing = (theirs: unknown): Uint8Array | undefined => {
    const lines = [...this.all].filter((line) => !listIn(theirs).includes(line));
    return lines.length === 0 ? undefined : encodePayload(lines);
  };
  merge = (bytes: Uint8Array): boolean => {
    const decoded = decodePayload(bytes);
    const before = this.all.size;
    for (const line of listIn(decoded.ok ? decoded.value : undefined)) this.all.add(line);
    for (const run of this.#waiting.splice(0)) run();
    return this.all.size > before;
  };
}

function listIn(theirs: unknown): readonly string[] {
  return Array.isArray(theirs) ? (theirs as readonly string[]) : [];
}

/** A computer that is always on, and whose app opens nothing. */
class Household {
  readonly friends = new Friends();
  server!: Friend;
  group!: Group<string>;

  static async make(options: TestOptions = {}): Promise<Household> {
    const home = new Household();
    home.server = await home.friends.node('Server', options);
    home.group = await home.server.group<string>('trip');
    return home;
  }

  async join(name: string): Promise<[Friend, Group<string>]> {
    const node = await this.friends.node(name);
    return [node, await node.accept<string>(await this.group.invite())];
  }

  async back(friend: Friend, name: string): Promise<[Friend, Group<string>]> {
    const node = await this.friends.again(friend, name);
    return [node, await node.group<string>('trip')];
  }
}

test('a member whose app opens no document keeps them all, and the next one has them when `whenSynced` resolves', async () => {
  const home = await Household.make();
  const open = async (group: Group<string>, name: string): Promise<Y.Array<string>> => {
    const provider = new HearsayProvider(group, new Y.Doc(), name);
    await provider.whenSynced;
    return provider.doc.getArray('lines');
  };
  const [ann, atAnn] = await home.join('Ann');
  for (const name of ['list', 'a/b']) (await open(atAnn, name)).push([`milk in ${name}`]);
  await ann.close();
  const [, atBob] = await home.join('Bob');
  for (const name of ['list', 'a/b']) expect((await open(atBob, name)).toJSON()).toEqual([`milk in ${name}`]);
});

test('an app that opens shared data later finds what others left there, also after a restart and alone', async () => {
  const home = await Household.make();
  const [ann, atAnn] = await home.join('Ann');
  await new Lines(atAnn).add('milk');
  await ann.close();
  await home.server.close();
  const [, group] = await home.back(home.server, 'Server');
  await new Lines(group).has('milk');
});

test('others get what an app wrote before it closed shared data', async () => {
  const home = await Household.make();
  const lines = new Lines(home.group);
  const [ann] = await home.join('Ann');
  await ann.close();
  await lines.add('milk');
  await lines.close();
  const [, atBob] = await home.join('Bob');
  await new Lines(atBob).has('milk');
});

test('after somebody was removed and the group got a new secret, members still get what was left before', async () => {
  const home = await Household.make();
  const [ann, atAnn] = await home.join('Ann');
  const [mallory] = await home.join('Mallory');
  await new Lines(atAnn).add('milk');
  await ann.close();
  await home.group.remove(mallory.id);
  const [, atBob] = await home.join('Bob');
  await new Lines(atBob).has('milk');
  const [, again] = await home.back(ann, 'Ann');
  await new Lines(again).has('milk');
});

test('a node with `storeForFriends: false` keeps nothing for members, and its own app has documents as before', async () => {
  const home = await Household.make({ storeForFriends: false });
  const lines = new Lines(home.group);
  await lines.add('milk');
  const [ann, atAnn] = await home.join('Ann');
  await new Lines(atAnn).has('milk');
  await lines.close();
  const [, atBob] = await home.join('Bob');
  const bobs = new Lines(atBob);
  await bobs.has('milk');
  await ann.close();
  await bobs.add('bread');
  expect(bobs.all).toEqual(new Set(['milk', 'bread']));
});

/** Resolves when the next upload arrives at any node's store. */
function nextUpload(): Promise<void> {
  return new Promise((resolve) => {
    const put = jest.spyOn(KeeperStores.prototype, 'put').mockImplementation(function (this: KeeperStores, ...given) {
      put.mockRestore();
      resolve();
      return this.put(...given);
    });
  });
}

/**
 * Reproduces a race at a newcomer: its agent refuses a member's subscription to its store, and the group grants access
 * before that refusal has been sent.
 */
function refuseJustBeforeAccess(): void {
  const { mayUse } = MemberHostedStores.prototype;
  const spy = jest.spyOn(MemberHostedStores.prototype, 'mayUse');
  spy.mockImplementation(function (this: MemberHostedStores, peer, storeId) {
    const isAllowed = mayUse.call(this, peer, storeId);
    if (!isAllowed || peer === this.our) return isAllowed;
    spy.mockRestore();
    this.peers.reconsider(this.topic);
    return false;
  });
}

test.each([2, 3] as const)(
  'under group protocol v%i, the only other member stores shared data that were open before its invite',
  async (version) => {
    const friends = new Friends(version);
    const [[ann, atAnn]] = await friends.group('Ann');
    await new Lines(atAnn).add('milk');
    refuseJustBeforeAccess();
    const uploaded = nextUpload();
    const atBob = await (await friends.node('Bob')).accept<string>(await atAnn.invite());
    await uploaded;
    await ann.close();
    await new Lines(atBob).has('milk');
  },
);

test('a node that leaves a group reports that it could not delete the shared data that it stored there', async () => {
  const home = await Household.make();
  jest.spyOn(KeeperStores.prototype, 'drop').mockImplementation(() => {
    throw new Error('no space left');
  });
  const damaged = next(home.server.events$, ({ type }) => type === 'damaged');
  await home.group.leave();
  expect(await damaged).toMatchObject({
    error: { code: 'HEARSAY_STORE_FAILED', message: expect.stringContaining('no space left') },
  });
});

test('a node that stores nothing for members reports no failed deletion when it leaves a group', async () => {
  const home = await Household.make({ storeForFriends: false });
  const types: string[] = [];
  home.server.events$.subscribe(({ type }) => types.push(type));
  await home.group.leave();
  await home.server.close();
  expect(types).not.toContain('damaged');
});
