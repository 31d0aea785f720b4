/** Each public call that takes options refuses an unknown one, and names the known ones. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { limits } from '../../src/base/limits.ts';
import {
  MemoryNetwork,
  openIdentity,
  tabNode,
  withGossip,
  wsTransport,
  type Group,
  type HearsayNode,
} from '../../src/index.ts';
import { mqttTransport } from '../../src/integrations/mqtt/index.ts';
import { share } from '../../src/integrations/share/index.ts';
import { simulate, simulateApp } from '../../src/tools/sim/index.ts';
import { showPage } from '../../src/tools/web/index.ts';
import { createIdentity } from '../../src/transport/identity.ts';
import { TestNetwork } from '../support/nodes.ts';

const typo = { typo: 'hunter2' } as never;
const { id } = createIdentity();
const start = (options = {}): Promise<HearsayNode> => new TestNetwork().node('ann', options);
const inNode = (call: (node: HearsayNode) => unknown) => async () => call(await start());
const inGroup = (call: (group: Group) => unknown) => inNode(async (node) => call(await node.group('trip')));

test.each<[call: string, known: string, run: () => unknown]>([
  ['createNode', 'password', () => start(typo)],
  ['limits', 'maxPals', () => limits(typo)],
  ['overlay', 'activeViewSize', () => start({ overlay: typo })],
  ['storeForAnybody', 'maxBytes', () => start({ storeForAnybody: typo })],
  ['tabNode', 'bootstrap', () => tabNode(typo)],
  ['openIdentity', 'allowGroupAccess', () => openIdentity('unused', typo)],
  ['wsTransport', 'origins', () => wsTransport(typo)],
  ['tls', 'cert', () => wsTransport({ tls: typo })],
  ['mqttTransport', 'username', () => mqttTransport([typo])],
  ['MemoryNetwork', 'schedule', () => new MemoryNetwork(typo)],
  ['simulate', 'nodes', () => simulate('overlay', typo)],
  ['simulateApp', 'people', () => simulateApp(typo)],
  ['the texts of share', ',', () => share({ name: 'a', relay: 'wss://relay.example', keys: ['a'], texts: typo })],
  ['showPage', 'port', inNode((node) => showPage(node, typo))],
  ['node.run', 'in', inNode((node) => node.run('chat', withGossip({}, { events: { line: z.string() } }), typo))],
  ['node.join', 'hops', inNode((node) => node.join(typo))],
  ['node.group', 'create', inNode((node) => node.group('trip', typo))],
  ['node.accept', 'wait', inNode((node) => node.accept('hearsay:invite', typo))],
  ['pals.invite', 'ttlMs', inNode(({ pals }) => pals.invite(typo))],
  ['pals.redeem', 'wait', inNode(({ pals }) => pals.redeem('hearsay:invite', typo))],
  ['pals.block', 'forget', inNode(({ pals }) => pals.block(id, typo))],
  ['me.link', 'confirm', inNode(({ me }) => me.link(typo))],
  ['me.remove', 'revoke', inNode(({ me }) => me.remove(id, typo))],
  ['group.send', 'ephemeral', inGroup((group) => group.send('hello', typo))],
  ['group.invite', 'people', inGroup((group) => group.invite(typo))],
  ['group.attach', 'name', inGroup((group) => group.attach(new Uint8Array(1), typo))],
  ['group.remove', 'force', inGroup((group) => group.remove(id, typo))],
  ['group.mute', 'everywhere', inGroup((group) => group.mute(id, true, typo))],
  ['group.setRole', 'force', inGroup((group) => group.setRole(id, 'reader', typo))],
  ['group.setInviters', 'now', inGroup((group) => group.setInviters('admins', typo))],
  ['group.handOver', 'now', inGroup((group) => group.handOver(id, typo))],
  ['group.takeOver', 'now', inGroup((group) => group.takeOver(typo))],
  ['group.leave', 'successor', inGroup((group) => group.leave(typo))],
])('%s refuses an unknown option, and quotes no value', async (_call, known, run) => {
  const refusal = (async () => run())();
  await expect(refusal).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', value: 'typo' });
  await expect(refusal).rejects.toThrow(new RegExp(`typo.*known options: .*${known}`));
});

test('a proxy that is no IP address is refused', () => {
  expect(() => wsTransport({ proxies: ['nginx'] })).toThrow('`proxies`');
});
