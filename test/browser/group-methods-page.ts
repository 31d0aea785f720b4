/**
 * A page whose nodes store in IndexedDB. Each story calls methods of a group or of `node.me`, and returns their
 * effects.
 */
import { filter, firstValueFrom, interval } from 'rxjs';
import {
  createNode,
  type Attachment,
  type Group,
  type HearsayNode,
  type NodeOptions,
  type Person,
} from '../../src/index.ts';

const offered = new Set<string>();
const called = new Set<string>();
const nodes: HearsayNode[] = [];
let keepers: readonly string[] = [];

/** Notes the methods that an object has, and those that are used. */
function watched<T extends object>(kind: string, object: T): T {
  for (const name of Reflect.ownKeys(object))
    if (typeof Reflect.get(object, name) === 'function') offered.add(`${kind}.${String(name)}`);
  return new Proxy(object, {
    get(target, name) {
      called.add(`${kind}.${String(name)}`);
      return Reflect.get(target, name) as unknown;
    },
  });
}

async function start(name: string, options: Partial<NodeOptions> = {}): Promise<HearsayNode> {
  const node = await createNode({ dir: crypto.randomUUID(), name, keepers, direct: false, ...options });
  nodes.push(node);
  return node;
}

const open = async (node: HearsayNode, latest = 100) => watched('group', await node.group('trip', { latest }));
const until = (holds: () => boolean) => firstValueFrom(interval(25).pipe(filter(holds)));
const person = ({ people }: Group, name: string): Person => people.find((one) => one.name === name)!;
const roles = ({ people }: Group): string[] => people.map(({ name, role }) => `${name} ${role}`).sort();
const texts = ({ history }: Group): unknown[] => history.flatMap(({ data }) => data ?? []);

async function annAndBob(): Promise<readonly [Group, Group]> {
  const ann = await open(await start('Ann'));
  const bob = watched('group', await (await start('Bob')).accept(await ann.invite({ for: 'Bob' })));
  await until(() => person(ann, 'Bob').online && person(bob, 'Ann').online);
  return [ann, bob];
}

export const stories = {
  async alone() {
    const node = await start('Ann');
    const first = await open(node);
    for (const text of ['one', 'two', 'three', 'four']) await first.send(text);
    await first.edit(first.history[0]!.id, 'first');
    await first.takeBack(first.history[1]!.id);
    await first.upgrade();
    await first.close();
    const group = await open(node, 1);
    const { hasOlder } = group;
    await group.showOlder();
    const history = texts(group);
    const link = await group.invite({ people: 2 });
    const places = [group.placesLeft(link)];
    await group.uninvite(link);
    places.push(group.placesLeft(link));
    const map = await group.attach(new Blob(['map']));
    const next = await node.group('next');
    await group.send(map);
    await next.send(map);
    await group.moveTo(next);
    await group.leave();
    const moved = await (await next.file(map).blob()).text();
    await watched('group', next)[Symbol.asyncDispose]();
    return { hasOlder, history, places, moved, groups: node.groups, left: texts(await open(node)) };
  },

  async full() {
    const options = { dir: crypto.randomUUID(), keepers: [] };
    const node = await start('Ann', options);
    const first = await node.group('trip');
    const outcomeOf = (group: Group) =>
      group.send('x'.repeat(10_000)).then(
        () => 'sent',
        ({ value }) => value,
      );
    const outcomes: unknown[] = [];
    while (outcomes.every((one) => one === 'sent'))
      outcomes.push(...(await Promise.all(Array.from({ length: 100 }, () => outcomeOf(first)))));
    await node.close();
    const group = await (await start('Ann', options)).group('trip');
    const missing = outcomes.filter((one) => one === 'sent').length - group.history.length;
    return { textMib: Math.round((group.history.length * 10_000) / 2 ** 20), missing, next: await outcomeOf(group) };
  },

  async together() {
    const [ann, bob] = await annAndBob();
    await ann.send(await ann.attach(new Blob(['photo'])));
    await until(() => bob.unread.length === 1);
    const file = await (await bob.file(bob.history[0]!.data as Attachment).blob()).text();
    await bob.markRead();
    const unread = bob.unread.length;
    await bob.show('typing');
    await until(() => person(ann, 'Bob').status === 'typing');
    const maxima = [7, 0];
    for (const [at, group] of [ann, bob].entries())
      group.share('maximum', {
        summary: () => maxima[at],
        lacks: (theirs) => Number(theirs) > maxima[at]!,
        missing: (theirs) => (Number(theirs ?? 0) < maxima[at]! ? Uint8Array.of(maxima[at]!) : undefined),
        merge: ([theirs = 0]) => theirs > maxima[at]! && Boolean((maxima[at] = theirs)),
      });
    await until(() => maxima[1] === 7);
    await bob.mute(person(bob, 'Ann').id);
    const muted = texts(bob);
    await bob.leave({ everywhere: true });
    await until(() => ann.people.length === 1);
    return { file, unread, muted };
  },

  async roles() {
    const [ann, bob] = await annAndBob();
    const { id } = person(ann, 'Bob');
    await ann.setRole(id, 'admin');
    await ann.setInviters('admins');
    await until(() => bob.inviters === 'admins');
    const promoted = roles(bob);
    await ann.handOver(id);
    await until(() => person(bob, 'Bob').role === 'owner');
    await ann.takeOver();
    await until(() => bob.proposals.length === 1);
    await bob.follow(person(bob, 'Ann').id);
    const [followed] = roles(bob);
    await ann.remove(id);
    return { promoted, followed, left: roles(ann) };
  },

  async devices() {
    const node = await start('Ann');
    const me = watched('me', node.me);
    await (await open(node)).send('saved');
    await until(() => node.addresses.length > 0);
    const tablet = await start('Ann', { link: await me.link({ confirm: () => true }) });
    await until(() => me.devices.length === 2);
    await me.remove(tablet.id);
    const devices = me.devices.length;
    const next = await start('Ann', { backup: await me.backup() });
    await watched('me', next.me).confirmRestore();
    const restored = texts(await open(next));
    await me.revoke(me.backups[0]!.id);
    return { devices, restored, backups: me.backups };
  },

  async oneLinkTwice() {
    const ann = await open(await start('Ann'));
    await ann.send('milk');
    const link = await ann.invite({ for: 'Bob' });
    const openers = [await start('Bob'), await start('Bob')];
    return Promise.all(openers.map(async (node) => texts(await node.accept(link))));
  },

  unusedMethods: async () => (offered.size === 0 ? undefined : [...offered].filter((name) => !called.has(name))),
};

export async function tell(story: keyof typeof stories, relay: string): Promise<unknown> {
  keepers = [relay];
  try {
    return await stories[story]();
  } finally {
    await Promise.all(nodes.splice(0).map((node) => node.close()));
  }
}
