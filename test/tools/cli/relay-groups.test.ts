/** Groups whose members reach each other only through `hearsay relay`. */
import { expect, test } from '@jest/globals';
import { freePort } from '../../../bench/lib/free-port.js';
import { next } from '../../support/nodes.ts';
import { end } from './processes.ts';
import { SEED, startRelay } from './relay-process.ts';
import { hasItems, user, type Online } from './relay-users.ts';

/** The first member invites the others, who are therefore not each other's friends. */
async function groupAt(url: string, size: number): Promise<Online[]> {
  const members = [await user({ bootstrap: [url] })()];
  while (members.length < size) members.push(await user({ bootstrap: [url] })(await members[0]!.group.invite()));
  await Promise.all(members.map(({ group }) => next(group.people$, ({ length }) => length === size)));
  return members;
}

test.each([3, 7])('a group of %i goes on when its inviter has left', async (size) => {
  const relay = await startRelay();
  const [inviter, ...others] = await groupAt(relay.url, size);
  await inviter!.node.close();
  await Promise.all(others.map(({ add }) => add(1)));
  await Promise.all(others.map((member) => hasItems(member, others.length)));
  expect(new Set(others.map(({ list }) => list.items.length))).toEqual(new Set([others.length]));
  await end(relay);
});

test('no change is lost when the relay is killed, and redeployed with its seed and no disk', async () => {
  const deploy = (port: number) => startRelay([], { HEARSAY_SEED: SEED, PORT: `${port}` });
  const relay = await deploy(await freePort());
  const members = await groupAt(relay.url, 4);
  const write = (): Promise<unknown> => Promise.all(members.map(({ add }) => add(5)));
  const inFlight = write();
  relay.process.kill('SIGKILL');
  await Promise.all([inFlight, relay.ended]);
  await write();
  expect(members.filter(({ list }) => list.items.length === 40)).toEqual([]);

  const redeployed = await deploy(relay.port);
  await write();
  await Promise.all(members.map((member) => hasItems(member, 60)));
  expect(members.map(({ list }) => list.items.length)).toEqual([60, 60, 60, 60]);
  await end(redeployed);
});
