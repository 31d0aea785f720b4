/** Ann and Bob are never online together. Cat's computer runs `hearsay up`, and is a friend of both. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { Level } from 'level';
import { createNode, type Group, type HearsayNode } from '../../../src/index.ts';
import { openDoc } from '../../../src/integrations/yjs/index.ts';
import { linesOf } from '../../extensions/groups/support/friends.ts';
import { next } from '../../support/nodes.ts';
import { run } from './command.ts';
import { newDir, up, type Up } from './processes.ts';

/** Words that are nowhere else. */
const GROUP = 'zanzibar';
const LIST = 'kumquats';

class Person {
  readonly name: string;
  readonly #dir: string = newDir();
  /** What came as news, also twice. */
  readonly heard: string[] = [];
  node!: HearsayNode;
  group!: Group<string>;

  constructor(name: string) {
    this.name = name;
  }

  async start(): Promise<void> {
    this.node = await createNode({ dir: this.#dir, name: this.name, listen: 'ws://127.0.0.1:0' });
  }

  open(group: Group<string>): void {
    this.group = group;
    group.messages$.subscribe(({ data, isNew, from: { me } }) => isNew && !me && this.heard.push(data));
  }

  /** Waits for these lines in the chat and on the list, and adds one to each. */
  async visit(before: readonly string[], says: string, meanwhile: () => Promise<void> = async () => {}): Promise<void> {
    await this.start();
    this.open(await this.node.group<string>(GROUP));
    const list = openDoc(this.group, LIST).getArray<string>('lines');
    await next(this.group.history$, (history) => history.length >= before.length);
    expect(linesOf(this.group)).toEqual(before);
    while (list.length < before.length) await new Promise((resolve) => list.doc!.once('update', resolve));
    expect(list.toJSON()).toEqual(before);
    list.push([`${this.name}: ${says}`]);
    await this.group.send(says);
    await meanwhile();
    await next(this.group.keepers$, (keepers) => keepers.some(({ hasAll }) => hasAll));
    await this.node.close();
  }
}

/** Everything in a directory, also what the database has packed. */
async function textIn(dir: string): Promise<string> {
  const files = readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((name) => join(dir, name));
  const found: Uint8Array[] = files.filter((path) => statSync(path).isFile()).map((path) => readFileSync(path));
  const level = new Level<Buffer, Buffer>(join(dir, 'db'), { keyEncoding: 'buffer', valueEncoding: 'buffer' });
  for await (const entry of level.iterator()) found.push(...entry);
  await level.close();
  // Keys have a zero byte before each character.
  return found.map((bytes) => Buffer.from(bytes).toString('latin1').replaceAll('\0', '')).join('\n');
}

test('messages, a list and a removal arrive both ways, once, also after `kill -9` during a write, and the keeper cannot read them', async () => {
  const home = newDir();
  const start = (): Promise<Up> => up('-d', home, '--name', 'Cat');
  let cat = await start();
  const [ann, bob, dan] = ['Ann', 'Bob', 'Dan'].map((name) => new Person(name)) as [Person, Person, Person];
  const link = (await run(['invite', '-d', home, '--people', '2'])).output[0]!;
  await Promise.all([ann, bob, dan].map((person) => person.start()));
  for (const { node } of [ann, bob]) await node.pals.redeem(link);
  ann.open(await ann.node.group<string>(GROUP));
  for (const person of [bob, dan]) person.open(await person.node.accept<string>(await ann.group.invite()));
  for (const { node } of [ann, bob, dan]) await node.close();

  await ann.visit([], 'one', async () => {
    // She waits for Cat, whose computer dies while it writes.
    await next(ann.group.keepers$, (keepers) => keepers.length > 0);
    await cat.kill();
    cat = await start();
  });
  await bob.visit(['Ann: one'], 'two');
  await ann.visit(['Ann: one', 'Bob: two'], 'three', () => ann.group.remove(dan.node.id));
  await bob.visit(['Ann: one', 'Bob: two', 'Ann: three'], 'four');
  expect(bob.group.people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob']);
  await ann.visit(['Ann: one', 'Bob: two', 'Ann: three', 'Bob: four'], 'five');
  expect([ann.heard, bob.heard]).toEqual([
    ['two', 'four'],
    ['one', 'three'],
  ]);

  await dan.start();
  dan.open(await dan.node.group<string>(GROUP));
  await next(dan.node.events$, ({ type }) => type === 'link-up');
  await dan.node.close();
  expect(dan.heard).not.toContain('four');

  expect((await run(['status', '-d', home])).output).toContainEqual(
    expect.stringMatching(/^keeps +[\d.]+ kB of sealed/),
  );
  await cat.kill();
  const disk = await textIn(home);
  // Cat knows the names of her friends. Dan's is only in the group.
  const words = ['hearsay/kept', GROUP, LIST, 'Ann: one', 'Bob: two', 'three', 'Dan'];
  expect(words.filter((word) => disk.includes(word))).toEqual(['hearsay/kept']);
});
