/** A network's password links whichever way an editor has saved its accents. */
import { expect, test } from '@jest/globals';
import { Timed } from '../../extensions/groups/support/timed.ts';
import { PREVIOUS, versionOf } from '../../support/version.ts';

const [NFC, NFD] = ['NFC', 'NFD'].map((form) => 'café au lait 1234'.normalize(form)) as [string, string];

async function dial(dialler: string, responder: string, earlier?: 'dialler' | 'responder'): Promise<void> {
  const [world, { startNode }] = [new Timed(), await versionOf(PREVIOUS, 'node/node')];
  const ann = await world.device('Ann', { password: dialler }, earlier === 'dialler' ? startNode : undefined);
  const bob = await world.device('Bob', { password: responder }, earlier === 'responder' ? startNode : undefined);
  await ann.befriend(bob);
}

test.each([
  ['composed dials decomposed', NFC, NFD, undefined],
  ['decomposed dials composed', NFD, NFC, undefined],
  ['the previous release dials the other form', NFD, NFC, 'dialler'],
  ['this release dials the other form at the previous one', NFC, NFD, 'responder'],
] as const)('a link comes up if %s', async (_how, dialler, responder, earlier) => {
  await expect(dial(dialler, responder, earlier)).resolves.toBeUndefined();
});

test('a password without the accent is refused', async () => {
  await expect(dial('cafe au lait 1234', NFD)).rejects.toThrow(/password/);
});
