/**
 * Each command that writes, on the stopped directory of an app with a relay, while nobody is online. After exit code 0,
 * the next visitor has the effect, or a printed line names what is missing. No command costs the app any data.
 */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { Command } from 'commander';
import { shownGroupOf } from '../../../src/extensions/groups/api/group-internals.ts';
import { createNode, type Group } from '../../../src/index.ts';
import { program } from '../../../src/tools/cli/main.ts';
import { until } from '../../support/until.ts';
import { buildPages } from '../web/support.ts';
import { AppFamily, type Ended } from './app-family.ts';
import { Paper, run } from './command.ts';
import { complains, directory, end, hearsay, newDir } from './processes.ts';

const ID = 'ab'.repeat(32);

/** They change nothing of an app. `relay forget` changes only a relay's store. */
const READERS = ['id', 'store inspect', 'seen export', 'service', 'relay largest', 'relay forget'];

/** They need a running node, with these arguments. */
const OF_RUNNING: Readonly<Record<string, readonly string[]>> = {
  status: [],
  peers: [],
  explain: [],
  invite: [],
  uninvite: [],
  'pals meet': [ID],
  'pals part': [ID],
  'pals list': [],
  'pals block': [ID],
  'pals unblock': [ID],
  'pals blocked': [],
  'pals confirm': [],
  'pals nearby': [],
  'config get': [],
  'config set': ['hops', '1'],
};

const said = ({ code, errors }: Ended) => [code, errors];
const exits = (code: number, text: RegExp) => [code, expect.stringMatching(text)];

async function newBackup(family: AppFamily): Promise<{ readonly file: string; readonly words: string }> {
  const file = join(directory, `${family.phone}.backup`);
  const { code, output } = await family.command(['backup', file]);
  expect(code).toBe(0);
  return { file, words: output[0]! };
}

/** Each title begins with the command's name. */
const WRITERS: Readonly<Record<string, (family: AppFamily) => Promise<void>>> = {
  async 'devices: a removal keeps what the relay has confirmed, and reaches the next visitor'(family) {
    expect(said(await family.command(['devices', '--remove', family.phone]))).toEqual(exits(0, /of this\.\n$/));
    await family.expectPhoneOut();
    await family.visit(family.ann, ({ texts }) => until(() => texts().includes('last')));
  },
  async 'devices: without the relay, a removal names its loss, and the page that it names tells the relay'(family) {
    const ended = await family.withoutRelay(() => family.command(['devices', '--remove', family.phone]));
    expect(said(ended)).toEqual(exits(0, /Open your app now[^]*hearsay --dir[^]*only there is lost/));
    await buildPages();
    const page = hearsay('up', '--web', '0', '-a', 'localhost', '-d', family.ann);
    await page.line((line) => line.startsWith('Open '));
    await family.expectPhoneOut();
    await end(page);
  },
  async 'backup: a restored device has the document and the photo'(family) {
    const { file, words } = await newBackup(family);
    const dir = newDir();
    expect((await run(['restore', file, '-d', dir], words)).code).toBe(0);
    await family.withoutRelay(() => family.visit(dir, (visitor) => family.expectContent(visitor)));
  },
  async 'backup: a revocation brings the next visitor a key that the backup lacks'(family) {
    const keyOf = (group: Group): string => shownGroupOf(group).shell.members.secrets.join();
    let backedUp = '';
    await family.visit(family.ann, async ({ group }) => (backedUp = keyOf(group)));
    await newBackup(family);
    const { id } = JSON.parse((await family.command(['backup', '--list', '--json'])).output[0]!) as { id: string };
    expect(said(await family.command(['backup', '--revoke', id]))).toEqual(exits(0, /of this\.\n$/));
    await family.visit(family.bob, ({ group }) => until(() => keyOf(group) !== backedUp));
  },
  async 'restore: it refuses the directory'(family) {
    const { file, words } = await newBackup(family);
    expect((await family.command(['restore', file], words)).code).toBe(2);
  },
  async 'chat: a piped line reaches the next visitor'(family) {
    expect((await family.command(['chat', 'home', '-a', 'localhost'], 'Bins tonight')).code).toBe(0);
    await family.visit(family.bob, ({ texts }) => until(() => texts().includes('Bins tonight')));
  },
  async 'chat: without the relay, a pipe fails'(family) {
    const ended = await family.withoutRelay(() => family.command(['chat', 'home', '-a', 'localhost'], 'Bins tonight'));
    expect(said(ended)).toEqual(exits(1, /Not confirmed by Bob/));
  },
  async 'link: it says what it does not copy'(family) {
    const old = hearsay('link', '-a', 'localhost', '-d', family.ann);
    const joining = run(['link', await old.line(), '-d', newDir()]);
    await complains(old, /Type yes or no/);
    old.write('yes');
    const { code, errors } = await joining;
    await end(old);
    expect([code, errors.join()]).toEqual(exits(0, /Files and documents are not copied/));
  },
  async 'name: it says when friends learn of it'(family) {
    expect(said(await family.command(['name', 'Anna']))).toEqual(exits(0, /will call you Anna once `hearsay chat`/));
  },
  async 'up: a piped line that reaches nobody fails'(family) {
    expect((await family.command(['up', '--stdin'], 'Hello')).code).toBe(1);
  },
  async 'relay: it leaves the data of the app'(family) {
    const relay = hearsay('relay', '--json', '--host', '127.0.0.1', '-p', '0', '-d', family.ann);
    await relay.line();
    await end(relay);
  },
  async 'seen import: the app has the ids'(family) {
    const seen = async () => (await family.command(['seen', 'export', '-t', 'chat'])).output;
    const entry = JSON.stringify({ ...(JSON.parse((await seen())[0]!) as object), id: ID });
    expect((await family.command(['seen', 'import', '-t', 'chat'], entry)).code).toBe(0);
    expect((await seen()).join()).toContain(ID);
  },
};

test('each command is in one of the tables', () => {
  const namesIn = ({ commands }: Command, above = ''): readonly string[] =>
    commands.flatMap((one) => {
      const name = above + one.name();
      const hasAction = one.commands.length === 0 || one.options.length > 0;
      return [...(hasAction ? [name] : []), ...namesIn(one, `${name} `)];
    });
  const terminal = { input: process.stdin, output: new Paper(), errors: new Paper() };
  const listed = [...READERS, ...Object.keys(OF_RUNNING), ...Object.keys(WRITERS).map((row) => row.split(':')[0])];
  expect(new Set(listed)).toEqual(new Set(namesIn(program(terminal, () => undefined))));
});

test.each(Object.entries(OF_RUNNING))('`%s` fails while the node is stopped', async (name, args) => {
  const dir = newDir();
  await (await createNode({ dir, listen: false })).close();
  const { code, errors } = await run([...name.split(' '), ...args, '-d', dir]);
  expect([code, errors.join()]).toEqual(exits(1, /No node is running/));
});

test.each(Object.entries(WRITERS))('%s', async (_, row) => {
  const family = await AppFamily.start();
  await row(family);
  await family.expectNothingLost();
});
