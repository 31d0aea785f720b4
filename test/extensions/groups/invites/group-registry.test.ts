import { expect, test } from '@jest/globals';
import {
  groupRegistryAgent,
  GROUPS,
  type RegistryCommand,
} from '../../../../src/extensions/groups/invites/group-registry-agent.ts';
import { HearsayError } from '../../../../src/index.ts';
import type { SavedInvite } from '../../../../src/pals/invite-table.ts';
import { FRIEND, loneHost, OUR, STRANGER } from '../../../support/lone-host.ts';

const admission = (): Promise<never> => Promise.reject(new Error('Nobody has such a link here.'));

test('whoever has redeemed an invite to a group may come again, and others need a free slot', async () => {
  const { host, watchFrom } = await loneHost();
  const letIn: string[] = [];
  const invite: SavedInvite = { group: 'trip', expiresMs: Infinity, people: 2, by: [FRIEND] };
  const invites = new Map<string, SavedInvite>([
    ['token', invite],
    ['used', { ...invite, people: 1 }],
    ['for friends', { ...invite, group: undefined }],
    ['left', { ...invite, group: null }],
  ]);
  const agent = groupRegistryAgent({
    invite: (token) => invites.get(token),
    admission,
    admit: (name, _isOwn, person, called) => {
      letIn.push(called);
      return Promise.resolve({ name, creator: OUR, secret: new Uint8Array(32), person });
    },
  });
  await host.run(GROUPS, agent);
  const group = { creator: OUR, secret: new Uint8Array(32) };
  await host.poke(GROUPS, 'command', { type: 'group', name: 'trip', group } satisfies RegistryCommand);
  const refusals: unknown[] = [];
  for (const [peer, path] of [
    [FRIEND, 'token/bob'],
    [FRIEND, 'token/bob'],
    [STRANGER, 'token/eve'],
    [STRANGER, 'used/eve'],
    [STRANGER, 'guessed/eve'],
    [FRIEND, 'for friends/bob'],
    [FRIEND, 'left/bob'],
  ] as const)
    refusals.push((await watchFrom(peer, GROUPS, `/welcome/${path}`)).refused);
  expect([refusals, letIn]).toEqual([
    [undefined, undefined, undefined, 'invite-used', 'bad-invite', 'bad-invite', 'not-a-member'],
    ['bob', 'bob', 'eve'],
  ]);
});

test('whoever cannot come in hears why if the group says so, and otherwise that it failed', async () => {
  const { host, watchFrom } = await loneHost();
  const errors = [
    new HearsayError('HEARSAY_REFUSED', { field: 'group', message: 'Full.', value: 'full' }),
    new HearsayError('HEARSAY_OVERLOADED', { field: 'group', message: 'Too much waits.', value: 1_024 }),
    new HearsayError('HEARSAY_CLOSED', { field: 'group', message: 'Closed.' }),
  ];
  const letIn = (): Promise<never> => Promise.reject(errors.shift()!);
  const invite: SavedInvite = { group: 'trip', expiresMs: Infinity, people: 2, by: [FRIEND] };
  await host.run(GROUPS, groupRegistryAgent({ invite: () => invite, admit: letIn, admission }));
  const group = { creator: OUR, secret: new Uint8Array(32) };
  await host.poke(GROUPS, 'command', { type: 'group', name: 'trip', group } satisfies RegistryCommand);
  const refusals: unknown[] = [];
  while (errors.length > 0) refusals.push((await watchFrom(FRIEND, GROUPS, '/welcome/token/bob')).refused);
  expect(refusals).toEqual(['full', 'failed', 'failed']);
});
