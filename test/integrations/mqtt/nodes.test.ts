import { describe, expect, test } from '@jest/globals';
import { withGossip, type HearsayNode } from '../../../src/index.ts';
import { mqttTransport, type MqttBroker } from '../../../src/integrations/mqtt/index.ts';
import { startBalancer, startMosquitto, startNats } from '../../support/brokers.ts';
import { befriend, next, TestNetwork, type Remains } from '../../support/nodes.ts';
import { changesOf, until } from '../../support/until.ts';

const network = new TestNetwork();

function start(name: string, brokers: readonly (string | MqttBroker)[], remains?: Remains) {
  return network.node(name, { name, listen: false, transports: [mqttTransport(brokers)] }, remains);
}

async function runList(node: HearsayNode) {
  const list = { items: [] as string[], add: (item: string) => void list.items.push(item) };
  const app = await node.run(
    'list',
    withGossip(list, { methods: { add: String }, reset: () => (list.items = []), adopt: () => [], hops: 1 }),
  );
  return { node, list, app, has: (count: number) => until(() => list.items.length >= count, app.changed$) };
}

/** Everybody writes before, during and after `fault`, and must end with every item once, in one order. */
async function losesNothing(nodes: readonly HearsayNode[], fault: () => Promise<void>): Promise<void> {
  const users = await Promise.all(nodes.map(runList));
  const written: string[] = [];
  const write = async (): Promise<void> => {
    for (let i = 0; i < 20; i += 1)
      await Promise.all(users.map(({ app }) => app.call.add(written[written.push(`item ${written.length}`) - 1]!)));
  };
  await write();
  await Promise.all(users.map(({ has }) => has(written.length)));
  const broken = Promise.race(nodes.map((node) => next(node.events$, ({ type }) => type === 'link-down')));
  await Promise.all([write(), fault(), broken]);
  await write();
  await Promise.all(users.map(({ has }) => has(written.length)));
  expect(users[0]!.list.items.toSorted()).toEqual(written.toSorted());
  // A late call takes its place at the next replay.
  const apps = users.map(({ app }) => app);
  await until(() => new Set(users.map(({ list }) => list.items.join())).size === 1, changesOf(apps));
}

async function friendsAt(urls: readonly string[]): Promise<HearsayNode[]> {
  const nodes: HearsayNode[] = [];
  for (const name of ['ann', 'bob', 'cat']) {
    const node = await start(name, urls);
    // A new cluster refuses clients until it has elected a leader.
    while (!(await node.pals.invite().then(Boolean, () => false))) await new Promise((done) => setTimeout(done, 100));
    for (const other of nodes) await befriend(other, node);
    nodes.push(node);
  }
  return nodes;
}

describe('no change is lost', () => {
  test('when one of three NATS servers is killed, and the nodes name all three', async () => {
    const servers = await startNats(3);
    const nodes = await friendsAt(servers.map(({ url }) => url));
    const used = nodes.flatMap((node) => node.links()).find(({ address }) => address !== undefined)!.address!;
    await losesNothing(nodes, servers.find(({ url }) => used.includes(url))!.kill);
  });

  test('when one of three NATS servers is killed, behind one URL', async () => {
    const servers = await startNats(3);
    const balancer = await startBalancer(servers);
    try {
      await losesNothing(await friendsAt([balancer.url]), () => balancer.inUse()[0]!.kill());
    } finally {
      balancer.close();
    }
  });

  test('when the only broker is killed, and comes back', async () => {
    const broker = await startMosquitto();
    await losesNothing(await friendsAt([broker.url]), () => broker.kill().then(broker.start));
  });
});

test('friends have a relayed link, and find each other again after both restart', async () => {
  const { url } = await startMosquitto();
  const [ann, bob] = [await start('ann', [url]), await start('bob', [url])];
  await befriend(ann, bob);
  for (const node of [ann, bob]) expect(node.links()).toMatchObject([{ isCarried: true }]);
  const { addresses } = ann;
  expect(addresses).toEqual([expect.stringMatching(`^mqtt\\+${url}/to/[0-9a-f]{32}#${ann.id}$`)]);
  await Promise.all([ann.close(), bob.close()]);

  const writer = await runList(await start('ann', [url], ann.remains));
  await writer.app.call.add('while Bob is away');
  const reader = await runList(await start('bob', [url], bob.remains));
  await reader.has(1);
  expect(reader.list.items).toEqual(['while Bob is away']);
  expect(writer.node.addresses).toEqual(addresses);
});

test('six members of a group talk through one broker after their inviter has left', async () => {
  const { url } = (await startNats(1))[0]!;
  const founder = await start('founder', [url]);
  const founded = await founder.group<string>('chat');
  const groups = [];
  for (let i = 0; i < 6; i += 1)
    groups.push(await (await start(`m${i}`, [url])).accept<string>(await founded.invite(), { as: 'chat' }));
  await Promise.all(groups.map(({ people$ }) => next(people$, ({ length }) => length === 7)));
  await founder.close();
  await Promise.all(groups.map((group, i) => group.send(`from ${i}`)));
  for (const { history$ } of groups) {
    const history = await next(history$, ({ length }) => length === 6);
    expect(history.map(({ data }) => data).sort()).toEqual(groups.map((_, i) => `from ${i}`));
  }
});

test('a node starts while its broker is down, and `invite` and `reach` say so until it is back', async () => {
  const broker = await startMosquitto();
  await broker.kill();
  const ann = await start('ann', [broker.url]);
  await expect(ann.pals.invite()).rejects.toMatchObject({
    code: 'HEARSAY_NO_ADDRESS',
    message: expect.stringContaining(`The MQTT broker ${broker.url} cannot be reached (connect ECONNREFUSED`),
  });
  expect(ann.reach.who).toBe('nobody');
  await broker.start();
  while (ann.reach.who === 'nobody') await new Promise((done) => setTimeout(done, 20));
  await befriend(ann, await start('bob', [broker.url]));
});

test('a broker with a login admits the right password, and the error for a wrong one shows neither', async () => {
  const login = { username: 'äpp', password: 'right secret' };
  const { url } = await startMosquitto(login);
  const [ann, bob] = [await start('ann', [{ url, ...login }]), await start('bob', [{ url, ...login }])];
  await befriend(ann, bob);
  const cat = await start('cat', [{ url, ...login, password: 'wrong secret' }]);
  for (const attempt of [() => cat.pals.invite(), async () => cat.pals.redeem(await ann.pals.invite())]) {
    const { message } = await attempt().then(
      () => new Error('It worked.'),
      (error: Error) => error,
    );
    expect(message).toContain(`${url} refused the login`);
    expect(message).not.toContain('secret');
  }
});

test('an invite at a broker that the node does not use fails with advice', async () => {
  const [one, other] = [await startMosquitto(), await startMosquitto()];
  const invite = await (await start('ann', [one.url])).pals.invite();
  await expect((await start('bob', [other.url])).pals.redeem(invite)).rejects.toMatchObject({
    code: 'HEARSAY_NOT_SUPPORTED',
    message: expect.stringContaining(`does not use the MQTT broker ${one.url}`),
  });
  await expect((await network.node('cat')).pals.redeem(invite)).rejects.toMatchObject({
    code: 'HEARSAY_NOT_SUPPORTED',
    message: expect.stringContaining('hearsay/mqtt'),
  });
});
