/**
 * A relay has all that Ann has left for others while they were offline:
 * - The group `home`, with a document and a file. She has removed Cat, so Bob needs the sealed box with the new key.
 * - From 0.5 on, Dad's personal link, which he has never opened.
 * - From 0.7 on, her outbox with a short line, a long one and an item for Joe. Eve's answer to her invite waits in her
 *   mailbox.
 * - From 0.8 on, Joe's registration for push. It blocks his friend Cat, and has a push that the service has not taken.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as Y from 'yjs';
import * as z from 'zod';
import { startPostgres } from '../../bench/lib/postgres.js';
import type { PushResult, PushSender } from '../../src/extensions/keepers/server/open/push/push-sender.ts';
import type { Agent, Group, HearsayNode, NodeOptions } from '../../src/index.ts';
import type { Node } from '../../src/full/node.ts';
import type { KeeperHosting, OpenKeeper } from '../../src/full/relay-node.ts';
import { befriend, Nodes, RELAY, settle, until, type Library } from './nodes.ts';
import { loadRelayLibrary, type RelayLibrary } from './relays-build.ts';
import type { Scene, Stage } from './scene.ts';
import { hashOf, linesOf, namesOf, sendFile, viewOfGroup, type GroupView } from './views.ts';

export interface FrozenRelay {
  /** Ann's view. */
  readonly home: GroupView;
  readonly plan: string;
  readonly link: string | undefined;
  /** As Ann has published them. */
  readonly news: { readonly lines: readonly string[]; readonly offers: readonly string[] } | undefined;
  readonly totals: Partial<ReturnType<typeof totalsOf>>;
}

export const DUMP = 'relay.sql';
export const AS_PAGE: NodeOptions = {
  listen: false,
  direct: false,
  storeForFriends: false,
  keepers: ['memory://relay'],
};
const TOTALS = ['bytes', 'stores', 'boxes', 'outboxes', 'outboxBytes', 'registrations'] as const;

export const isKept = ({ keepers }: Group): boolean => keepers.some(({ hasAll }) => hasAll);

export const totalsOf = (keeper: OpenKeeper | undefined): Record<string, number | undefined> =>
  Object.fromEntries(TOTALS.map((total) => [total, keeper?.gauges[total]]));

/** A push service in memory. */
export function pushService(send: (endpoint: string) => PushResult): Pick<KeeperHosting, 'pushSenderFor'> {
  const sender: PushSender = {
    key: new Uint8Array(65),
    services: ['push'],
    serviceOf: () => 'push',
    send: async ({ endpoint }) => send(endpoint),
    close: () => undefined,
  };
  return { pushSenderFor: () => sender };
}

/** Nodes whose relay starts as that of `hearsay relay` does, in a release that has `startRelayNode`. */
export class HostedNodes extends Nodes {
  readonly #started: { keeper?: OpenKeeper | undefined };

  constructor(
    library: Library & Partial<Pick<RelayLibrary, 'startRelayNode'>>,
    folder: string,
    hosting: KeeperHosting,
    options?: NodeOptions,
  ) {
    const started: { keeper?: OpenKeeper | undefined } = {};
    async function createNode(given: NodeOptions = {}): Promise<HearsayNode> {
      if (given.storeForAnybody === undefined || library.startRelayNode === undefined) return library.createNode(given);
      const { node, keeper } = await library.startRelayNode(given, {}, hosting);
      started.keeper = keeper;
      return node;
    }
    super({ ...library, createNode }, folder, options);
    this.#started = started;
  }

  async startRelay(): Promise<OpenKeeper | undefined> {
    await this.start('relay', RELAY);
    return this.#started.keeper;
  }
}

/** Registers as a page does, which is then hidden. */
export async function registerForPush(
  { implementationOf, PushRegistrar }: Pick<RelayLibrary, 'implementationOf' | 'PushRegistrar'>,
  node: HearsayNode,
): Promise<void> {
  const registrar = new PushRegistrar((implementationOf(node) as Node).push!, { connected() {}, answered() {} });
  registrar.setVisible(true);
  registrar.review();
  await until(() => registrar.key);
  await registrar.register({ endpoint: `push/${node.name}`, p256dh: 'B'.repeat(87), auth: 'A'.repeat(22) });
  registrar.setVisible(false);
}

export type Phone = Awaited<ReturnType<typeof startPhone>>;

/** A node with an outbox, from 0.7 on. It has read the relay when this resolves. */
export async function startPhone(nodes: Nodes, host: string, canNotify = true) {
  const { defineMarks, withGossip } = nodes.library;
  const node = await nodes.start(host, { ...AS_PAGE, outbox: true });
  const marks = defineMarks({
    line: { schema: z.string(), ...(canNotify && { notify: true }) },
    offer: { schema: z.object({ id: z.string() }), signed: true, key: 'id', ttlMs: 30 * 86_400_000 },
  });
  const lines: string[] = [];
  const onAgent: Agent['onAgent'] = (wire, sign) => {
    const heard = marks.heard(wire, sign);
    if (heard?.mark === 'line') lines.push(briefly(heard.data));
  };
  const app = await node.run('news', withGossip({ onAgent }, { marks }));
  const synced = () => until(() => app.status.unconfirmed === 0 && !app.status.isSyncing);
  const offers = () => app.items('offer').map(({ data, address, by }) => `${data.id} ${hashOf(address + by)}`);
  const leave = (): Promise<void> => synced().then(() => nodes.stop(host));
  await synced();
  return { node, app, lines, offers, leave };
}

const briefly = (line: string): string => (line.length > 100 ? hashOf(line) : line);

export const planOf = ({ HearsayProvider }: Pick<RelayLibrary, 'HearsayProvider'>, group: Group): Y.Text =>
  new HearsayProvider(group, new Y.Doc(), 'plan').doc.getText('text');

async function writeGroup(nodes: Nodes, library: RelayLibrary, minor: number) {
  const home = await (await nodes.start('ann', AS_PAGE)).group('home');
  await home.send('first');
  for (const host of ['bob', 'cat']) {
    const group = await (await nodes.start(host, AS_PAGE)).accept(await home.invite());
    await group.send('hello');
    await until(() => isKept(group) && linesOf(home).some((line) => line.toLowerCase() === `${host}: hello`));
    await nodes.stop(host);
  }
  const link = minor >= 5 ? await home.invite({ for: 'Dad' }) : undefined;
  await home.remove(home.people.find(({ name }) => name === 'Cat')!.id);
  const plan = planOf(library, home);
  plan.insert(0, 'Only the relay has this');
  await home.send('under the new key');
  await sendFile(home, 'map.txt');
  await settle();
  await until(() => isKept(home) && !namesOf(home).includes('Cat'));
  const contents = { home: await viewOfGroup(home, minor), plan: plan.toString(), link };
  await nodes.stop('ann');
  return contents;
}

async function writeOutboxes(nodes: Nodes, library: RelayLibrary, minor: number): Promise<FrozenRelay['news']> {
  const come = (host: string): Promise<Phone> => startPhone(nodes, host, minor >= 8);
  const [ann, joe, cat] = [await come('ann'), await come('joe'), await come('cat')];
  for (const friend of [ann, cat]) await befriend(joe.node, friend.node);
  // Up to 0.12, the group's invite has made them friends.
  if (minor >= 13) await befriend(ann.node, cat.node);
  // They exchange the secrets of their outboxes.
  await settle();
  await settle();
  await cat.leave();
  await joe.node.pals.block(cat.node.id);
  if (minor >= 8) await registerForPush(library, joe.node);
  await settle();
  await joe.leave();

  const lines = ['short', 'long'.padEnd(5_000, '.')];
  for (const line of lines) await ann.app.publish('line', line);
  await ann.app.publish('offer', { id: 'tent' });
  const invite = await ann.node.pals.invite();
  await settle();
  const news = { lines: lines.map(briefly), offers: ann.offers() };
  await ann.leave();
  const eve = await come('eve');
  eve.node.pals.redeem(invite, { wait: true }).catch(() => undefined);
  await settle();
  await eve.leave();
  return news;
}

async function write(stage: Stage, url?: string): Promise<FrozenRelay> {
  const { commit, minor } = stage.release;
  const library = await loadRelayLibrary(commit);
  const database = url === undefined ? undefined : await library.PostgresDatabase.open(url);
  const hosting = { database, ...pushService(() => ({ outcome: 'busy' })) };
  const nodes = new HostedNodes(library, stage.folder, hosting);
  const keeper = await nodes.startRelay();
  const group = await writeGroup(nodes, library, minor);
  const news = minor >= 7 ? await writeOutboxes(nodes, library, minor) : undefined;
  const totals = totalsOf(keeper);
  await nodes.stopAll();
  await database?.close();
  return { ...group, news, totals };
}

export const relay: Scene = { name: 'relay', isFor: ({ minor }) => minor >= 4, write: (stage) => write(stage) };

export const relayOnPostgres: Scene = {
  name: 'relay-postgres',
  isFor: ({ minor }) => minor === 6 || minor >= 12,
  async write(stage) {
    const postgres = await startPostgres();
    try {
      const expected = await write(stage, postgres.url);
      const dump = execFileSync('pg_dump', ['--no-owner', '--inserts', postgres.url], { encoding: 'utf8' });
      // Without comments and the commands of `psql`, any client can run it.
      writeFileSync(join(stage.folder, DUMP), dump.replace(/^(--|\\).*\n/gm, ''));
      return expected;
    } finally {
      await postgres.stop();
    }
  },
};

/** Kim is Ann's keeper, and has got five files in the order of their sizes. 0.2 saved no time with them. */
export const keptFiles: Scene = {
  name: 'kept-files',
  isFor: ({ minor }) => minor === 2,
  async write({ folder, load }): Promise<readonly number[]> {
    const nodes = new Nodes(await load('index'), folder);
    const [ann, bob, kim] = [await nodes.start('ann'), await nodes.start('bob'), await nodes.start('kim')];
    await befriend(kim, ann);
    const album = await ann.group('album');
    await bob.accept(await album.invite());
    await nodes.stop('bob');
    const sizes = [1_000, 2_000, 3_000, 4_000, 5_000];
    for (const size of sizes) {
      await sendFile(album, `${size}.txt`, size);
      await settle();
      await until(() => isKept(album));
    }
    await nodes.stopAll();
    return sizes;
  },
};
