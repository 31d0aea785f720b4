/** What today's relay must do with a frozen store, on any database. scripts/freeze/relays.ts has the contents. */
import { expect } from '@jest/globals';
import { until, type Nodes } from '../../scripts/freeze/nodes.ts';
import {
  AS_PAGE,
  HostedNodes,
  isKept,
  planOf,
  pushService,
  registerForPush,
  startPhone,
  totalsOf,
  type FrozenRelay,
} from '../../scripts/freeze/relays.ts';
import { linesOf, namesOf, viewOfGroup } from '../../scripts/freeze/views.ts';
import { implementationOf } from '../../src/base/util/public-api-facade.ts';
import { PushRegistrar } from '../../src/extensions/outbox/push/push-registrar.ts';
import * as today from '../../src/index.ts';
import type { Group, LogFields } from '../../src/index.ts';
import * as yjs from '../../src/integrations/yjs/index.ts';
import { startRelayNode } from '../../src/full/relay-node.ts';
import type { KeeperDatabase } from '../../src/store/keeper/keeper-database.ts';
import type { SetClock } from '../support/clock.ts';
import { expectSoon, type OpenFixture } from './open-fixture.ts';

/** Longer than the pause after a push. */
const PAUSE_MS = 11 * 60_000;

/** Opens a member's group with only the relay online, and expects what Ann has left there. */
async function expectHome(group: Group, { home, plan }: FrozenRelay, later: readonly string[] = []): Promise<void> {
  const text = planOf(yjs, group);
  await expectSoon(() => [linesOf(group), text.toString()], [[...home.history, ...later], plan]);
  const history = group.history.slice(0, home.history.length);
  const frozen = { history, unread: [], people: group.people, file: group.file.bind(group) } as unknown as Group;
  const { stamps, files, roles } = await viewOfGroup(frozen, Infinity);
  expect({ stamps, files, roles }).toEqual({ stamps: home.stamps, files: home.files, roles: home.roles });
}

async function homeOf(nodes: Nodes, host: string): Promise<Group> {
  return (await nodes.start(host, AS_PAGE)).group('home', { create: false });
}

export async function expectServed(
  { nodes: { folder }, expected, clock }: OpenFixture<FrozenRelay>,
  minor: number,
  database?: KeeperDatabase,
): Promise<void> {
  const pushed: string[] = [];
  const hosting = { database, ...pushService((endpoint) => (pushed.push(endpoint), { outcome: 'sent' })) };
  const damage: LogFields[] = [];
  const note = (fields: LogFields): void => void (fields['type'] === 'damaged' && damage.push(fields));
  const logger = { debug: note, info: note, warn: note, error: note };
  const nodes = new HostedNodes({ ...today, startRelayNode }, folder, hosting, { clock, logger });
  await visit(nodes, expected, minor, clock, pushed).finally(() => nodes.stopAll());
  expect(damage).toEqual([]);
}

/** @param pushed the endpoints of the relay's pushes so far */
async function visit(
  nodes: HostedNodes,
  expected: FrozenRelay,
  minor: number,
  clock: SetClock,
  pushed: readonly string[],
): Promise<void> {
  const { link, news } = expected;
  const keeper = await nodes.startRelay();
  if (minor >= 6) expect(totalsOf(keeper)).toMatchObject(expected.totals);
  if (minor >= 8) await expectSoon(() => pushed, ['push/Joe']);

  const atBob = await homeOf(nodes, 'bob');
  await expectHome(atBob, expected);
  expect(namesOf(atBob)).not.toContain('Cat');
  await atBob.send('back');
  await until(() => isKept(atBob));
  await nodes.stop('bob');

  if (news !== undefined) {
    const joe = await startPhone(nodes, 'joe');
    await expectSoon(() => ({ lines: joe.lines, offers: joe.offers() }), news);
    await joe.app.publish('line', 'thanks');
    await joe.leave();
  }
  if (minor >= 8) {
    // The frozen registration blocks Cat.
    clock.jump(PAUSE_MS);
    const cat = await startPhone(nodes, 'cat');
    await cat.app.publish('line', 'unwelcome');
    await cat.leave();
    expect(pushed).toEqual(['push/Joe']);
    const joe = await startPhone(nodes, 'joe');
    await registerForPush({ implementationOf, PushRegistrar }, joe.node);
    await joe.leave();
  }

  await nodes.stop('relay');
  await nodes.startRelay();
  await expectHome(await homeOf(nodes, 'bob'), expected, ['Bob: back']);
  await nodes.stop('bob');
  if (link !== undefined) {
    const atDad = await (await nodes.start('dad-phone', AS_PAGE)).accept(link);
    await expectHome(atDad, expected, ['Bob: back']);
    await nodes.stop('dad-phone');
  }
  if (news === undefined) await expectHome(await homeOf(nodes, 'ann'), expected, ['Bob: back']);
  else {
    const ann = await startPhone(nodes, 'ann');
    const lines = minor >= 8 ? ['thanks', 'unwelcome'] : ['thanks'];
    const friends = () => ann.node.pals.people().flatMap(({ name, isMutual }) => (isMutual ? name : []));
    await expectSoon(() => [ann.lines.toSorted(), ann.offers(), friends().includes('Eve')], [lines, news.offers, true]);
    await expectHome(await ann.node.group('home'), expected, ['Bob: back']);
    clock.jump(PAUSE_MS);
    await ann.app.publish('line', 'again');
    await ann.leave();
    if (minor >= 8) await expectSoon(() => pushed, ['push/Joe', 'push/Joe']);
    const joe = await startPhone(nodes, 'joe');
    await expectSoon(() => joe.lines, ['again']);
  }
}
