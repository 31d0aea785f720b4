/** The relay fails a request for the outbox that has a device's removal, and answers those for that device's own. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { firstValueFrom, ReplaySubject } from 'rxjs';
import { Introductions } from '../../../src/extensions/outbox/mailbox/introductions.ts';
import { KeeperSession } from '../../../src/extensions/outbox/relays/keeper-session.ts';
import { named, Town, Visitor } from './visitors.ts';
import '../../support/cheap-scrypt.ts';

const { read, follow } = KeeperSession.prototype;
const { receive } = Introductions.prototype;
afterEach(() => void jest.restoreAllMocks());

/** A thief has written on Bob's phone, and Bob has removed it. Ann's requests for his new outbox fail. */
async function afterTheft(request: 'read' | 'follow') {
  const town = await new Town().startRelay();
  const [stolen, ann, cat] = await town.line(['Bob', 'Ann', 'Cat']);
  const follows = jest.spyOn(KeeperSession.prototype, 'follow');
  await town.visit(ann);
  const known = follows.mock.calls.flatMap(([ends]) => [...ends.keys()]);
  const next = new Visitor('Next');
  await town.visit(stolen, async () => (next.options = { outbox: true, backup: await stolen.node.me.backup() }));
  await town.visit(stolen, () => stolen.chat.say('from the thief'));
  await town.visit(next, () => next.node.me.remove(stolen.id));
  await town.visit(cat, () => cat.chat.say('from Cat'));

  let isFailing = true;
  const fails = (kind: string, ids: string[]) => kind === request && ids.some((id) => !known.includes(id)) && isFailing;
  jest.spyOn(KeeperSession.prototype, 'read').mockImplementation(async function (this: KeeperSession, ...given) {
    return fails('read', [given[0]]) ? undefined : read.apply(this, given);
  });
  // The introduction comes just too late for the first request, which would otherwise fail for all outboxes.
  const followed$ = new ReplaySubject<void>();
  jest.spyOn(Introductions.prototype, 'receive').mockImplementation(async function (this: Introductions, ...given) {
    await firstValueFrom(followed$);
    return receive.apply(this, given);
  });
  follows.mockImplementation(async function (this: KeeperSession, ends) {
    followed$.next();
    return fails('follow', [...ends.keys()]) ? 'failed' : follow.call(this, ends);
  });
  await town.come(ann);
  return { town, ann, stolen, recover: () => (isFailing = false) };
}

test.each(['read', 'follow'] as const)(
  'a removal whose `%s` fails at first still precedes the messages',
  async (request) => {
    const { town, ann, stolen, recover } = await afterTheft(request);
    expect([ann.got, ann.app.status.isSyncing]).toEqual([[], true]);
    recover();
    await town.pass(10_000);
    expect([ann.got, named(ann, 'missed')]).toMatchObject([['from Cat'], [{ peer: stolen.id, count: 1 }]]);
  },
);

test('an outbox that keeps failing holds up the others for three retries', async () => {
  const { town, ann } = await afterTheft('read');
  await town.pass(15_000);
  expect([ann.got.includes('from Cat'), ann.app.status.isSyncing]).toEqual([true, true]);
});
