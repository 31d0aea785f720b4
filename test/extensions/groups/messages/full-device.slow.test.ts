/** Members whose disk has no room for what the others write. */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { filter } from 'rxjs';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import type { Group } from '../../../../src/index.ts';
import { next } from '../../../support/nodes.ts';
import { ManualClock } from '../../../support/clock.ts';
import { Friends, history } from '../support/friends.ts';

const MESSAGES = 30;
const BYTES = 30_000;
const textOf = (number: number): string => `${number} `.padEnd(BYTES, '.');

/** @param documentBytes what a document takes on Bob's device, which has room for 512 KiB */
async function fill(
  documentBytes: number,
): Promise<{ bob: Group<string>; events: string[]; minute: () => Promise<number> }> {
  const friends = new Friends();
  const clock = new ManualClock(Date.now());
  const ann = await (await friends.node('Ann', { clock })).group<string>('trip');
  const node = await friends.node('Bob', { clock, limits: { maxSavedBytes: 512 * 1_024 } });
  const bob = await node.accept<string>(await ann.invite());
  await (implementationOf(bob) as GroupHandle).command((core) =>
    core.save({ 'doc/notes/1': new Uint8Array(documentBytes) }),
  );
  const events: string[] = [];
  const unsaved$ = bob.events$.pipe(filter(({ name }) => name === 'not-saved'));
  unsaved$.subscribe(({ name, reason }) => events.push(`${name}: ${reason}`));
  const isFull = next(unsaved$);
  for (let i = 1; i <= MESSAGES; i += 1) await ann.send(textOf(i));
  await isFull;
  const minute = async (): Promise<number> => {
    const { traffic } = friends.network;
    for (let second = 0; second < 60; second += 1) {
      clock.advance(1_000);
      for (let i = 0; i < 30; i += 1) await turn();
    }
    return friends.network.traffic - traffic;
  };
  await minute();
  return { bob, events, minute };
}

test('a full device says so, stores the newest messages, and does not ask for the others again', async () => {
  const { bob, events, minute } = await fill(290_000);
  await history(bob, (lines) => lines.at(-1)?.startsWith(`Ann: ${MESSAGES} `) === true);
  expect(bob.history.length).toBeGreaterThan(3);
  expect(events).toEqual(['not-saved: this device is full, so it stores fewer messages']);
  expect(await minute()).toBeLessThan(60);
});

test('a device that is full of other things shows what comes, and does not ask for it again', async () => {
  const { bob, events, minute } = await fill(500_000);
  expect(bob.history.length).toBeGreaterThan(0);
  expect(events).toEqual(['not-saved: this device is full, so it stores no messages of others']);
  expect(await minute()).toBeLessThan(60);
  await expect(bob.send(textOf(1))).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
});
